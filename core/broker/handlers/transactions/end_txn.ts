// EndTxn (key 26): commits or aborts a transaction. From version 5 on the client
// continues with the producer id and epoch in the response: every transaction has its
// own epoch (KIP-890).
//
// Source: KIP-98, KIP-890.

import { ErrorCode } from "../../../platform/wire/kafka/errors.ts";
import {
  endTxnRequest,
  endTxnResponse,
} from "../../../platform/wire/kafka/messages/end_txn.ts";
import { type HandlerContext, serve } from "../../api/context.ts";
import { commitPause } from "./commit_pause.ts";
import { fencingCode } from "../../transactions/producer_fencing.ts";

/** First version of clients that have an epoch for each transaction. */
const NEW_EPOCH_SINCE = 5;

export const endTxn = serve(endTxnRequest, endTxnResponse, {
  versions: [0, 5],
  requires: [[
    "Write",
    "TransactionalId",
    ({ transactionalId }) => transactionalId,
  ]],
  handle: (
    { committed, ...producer },
    { broker, apiVersion }: HandlerContext<"transactions">,
  ) => {
    const isNewer = apiVersion >= NEW_EPOCH_SINCE;
    const end = () =>
      broker.transactions.endTransaction({
        ...producer,
        isCommit: committed,
        clientVersion: isNewer ? 2 : 0,
      });
    const pause = committed ? commitPause(broker) : undefined;
    const ended = pause === undefined ? end() : pause.then(end);
    const respond = (identity: Awaited<typeof ended>) => ({
      throttleTimeMs: 0,
      errorCode: ErrorCode.NONE,
      ...identity,
    });
    return ended instanceof Promise ? ended.then(respond) : respond(ended);
  },
  failure: ({ errorCode }, _request, { apiVersion }) => ({
    throttleTimeMs: 0,
    errorCode: fencingCode(errorCode, "endTxn", apiVersion),
    producerId: -1,
    producerEpoch: -1,
  }),
});
