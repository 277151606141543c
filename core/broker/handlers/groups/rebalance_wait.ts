// Ends the wait of a JoinGroup or SyncGroup request whose connection has closed.
//
// The group does not learn of it: as in Kafka, the member stays in the rebalance, and leaves
// when its session expires. A lack of memory ends only the waits of clients that have closed
// their side, because a rebalance completes only when all members wait together.

import { ErrorCode } from "../../../platform/wire/kafka/errors.ts";
import type { HandlerContext } from "../../api/context.ts";

/** The group's response, or `failure` as soon as the connection closes. */
export function whileConnected<T>(
  response: T | Promise<T>,
  { resources }: HandlerContext,
  failure: (errorCode: number) => T,
): T | Promise<T> {
  if (!(response instanceof Promise)) return response;
  return new Promise((resolve, reject) => {
    response.then(resolve, reject);
    resources?.onCancel(() =>
      resolve(failure(ErrorCode.REBALANCE_IN_PROGRESS))
    );
  });
}
