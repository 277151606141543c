// Deletes the logs that one kq broker has set aside.

import type { Admin } from "../../core/client/admin.ts";
import { exchange } from "../../core/platform/rpc/exchange.ts";
import {
  ErrorCode,
  KafkaError,
} from "../../core/platform/wire/kafka/errors.ts";
import {
  purgeSetAsideLogsRequest,
  purgeSetAsideLogsResponse,
} from "../../core/platform/wire/kafka/messages/trash.ts";
import type { Infer } from "../../core/platform/wire/kafka/schema.ts";

const PURGE = exchange(purgeSetAsideLogsRequest, purgeSetAsideLogsResponse);

/** @returns The logs that were deleted, or with `validateOnly` would be. */
export async function purgeSetAsideLogs(
  { cluster }: Admin,
  brokerId: number,
  request: { readonly topics: string[]; readonly validateOnly: boolean },
): Promise<Infer<typeof purgeSetAsideLogsResponse>["logs"]> {
  const { errorCode, errorMessage, logs } = await cluster.callNode(
    brokerId,
    PURGE,
    request,
    { deadlineMs: cluster.deadline() },
  );
  if (errorCode === ErrorCode.NONE) return logs;
  throw KafkaError.ofCode(errorCode, errorMessage);
}
