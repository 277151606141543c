// Lists and acknowledges the data losses that a kq cluster has recorded.

import type { Admin } from "../../client/admin.ts";
import { exchange } from "../../platform/rpc/exchange.ts";
import { ErrorCode, KafkaError } from "../../platform/wire/kafka/errors.ts";
import {
  acknowledgeDataLossesRequest,
  acknowledgeDataLossesResponse,
  listDataLossesRequest,
  listDataLossesResponse,
} from "../../platform/wire/kafka/messages/data_losses.ts";
import type { Infer } from "../../platform/wire/kafka/schema.ts";

const LIST = exchange(listDataLossesRequest, listDataLossesResponse);
const ACKNOWLEDGE = exchange(
  acknowledgeDataLossesRequest,
  acknowledgeDataLossesResponse,
);

type Response = Infer<typeof listDataLossesResponse>;
export type ListedLosses = Response["losses"];

/** The unacknowledged losses, oldest first. */
export async function listLosses({ cluster }: Admin): Promise<ListedLosses> {
  const options = { deadlineMs: cluster.deadline() };
  return lossesOf(await cluster.callAny(LIST, {}, options));
}

/** Acknowledges exactly these losses, and none that was recorded since they were listed. */
export async function acknowledgeLosses(
  { cluster }: Admin,
  losses: ListedLosses,
): Promise<void> {
  const ids = losses.map(({ id }) => id);
  const options = { deadlineMs: cluster.deadline() };
  lossesOf(await cluster.callAny(ACKNOWLEDGE, { ids }, options));
}

function lossesOf({ errorCode, errorMessage, losses }: Response): ListedLosses {
  if (errorCode === ErrorCode.NONE) return losses;
  throw KafkaError.ofCode(errorCode, errorMessage);
}
