// Reports a scheduled backup to the brokers, whose metrics then show if the next one is overdue.

import type { Admin } from "../../../client/admin.ts";
import { asError, errorOfCode } from "../../../client/client_error.ts";
import { exchange } from "../../../platform/rpc/exchange.ts";
import {
  reportBackupRequest,
  reportBackupResponse,
} from "../../../platform/wire/kafka/messages/backup.ts";
import { type Job, retrying } from "../../transfer/retries.ts";

const REPORT_BACKUP = exchange(reportBackupRequest, reportBackupResponse);

/** A failure is only a warning, because the backup itself is complete. */
export async function reportBackup(
  job: Job,
  { cluster }: Admin,
  alertAfterMs: number,
): Promise<void> {
  try {
    await retrying(job, async () => {
      const response = await cluster.callAny(REPORT_BACKUP, { alertAfterMs }, {
        deadlineMs: cluster.deadline(),
      });
      const error = errorOfCode(response.errorCode, response.errorMessage);
      if (error !== null) throw error;
    });
  } catch (error) {
    job.note(
      `warning: the brokers have not recorded this backup; --alert-after needs kq brokers, and Alter on the cluster: ${
        asError(error).message
      }`,
    );
  }
}
