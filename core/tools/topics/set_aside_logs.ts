// Deletes the logs that one kq broker has set aside.

import type { Admin } from "../../client/admin.ts";
import { exchange } from "../../platform/rpc/exchange.ts";
import { ErrorCode, KafkaError } from "../../platform/wire/kafka/errors.ts";
import {
  purgeSetAsideLogsRequest,
  purgeSetAsideLogsResponse,
} from "../../platform/wire/kafka/messages/trash.ts";
import type { Infer } from "../../platform/wire/kafka/schema.ts";

const PURGE = exchange(purgeSetAsideLogsRequest, purgeSetAsideLogsResponse);

export type SetAsideLogs = Infer<typeof purgeSetAsideLogsResponse>["logs"];

/** @returns The logs that were deleted, or with `validateOnly` all that are set aside. */
export async function purgeSetAsideLogs(
  { cluster }: Admin,
  brokerId: number,
  request: Infer<typeof purgeSetAsideLogsRequest>,
): Promise<SetAsideLogs> {
  const { errorCode, errorMessage, logs } = await cluster.callNode(
    brokerId,
    PURGE,
    request,
    { deadlineMs: cluster.deadline() },
  );
  if (errorCode === ErrorCode.NONE) return logs;
  throw KafkaError.ofCode(errorCode, errorMessage);
}
