// AddOffsetsToTxn (key 25): adds a group's offsets to a transaction, by adding the
// group's `__consumer_offsets` partition.
//
// Source: KIP-98.

import { OFFSETS_TOPIC } from "../../../coordinators/groups/group_coordinator.ts";
import { ErrorCode } from "../../../platform/wire/kafka/errors.ts";
import {
  addOffsetsToTxnRequest,
  addOffsetsToTxnResponse,
} from "../../../platform/wire/kafka/messages/add_offsets_to_txn.ts";
import { type HandlerContext, serve } from "../../api/context.ts";
import { fencingCode } from "../../transactions/producer_fencing.ts";

const DONE = { throttleTimeMs: 0, errorCode: ErrorCode.NONE } as const;

export const addOffsetsToTxn = serve(
  addOffsetsToTxnRequest,
  addOffsetsToTxnResponse,
  {
    requires: [[
      "Write",
      "TransactionalId",
      ({ transactionalId }) => transactionalId,
    ], ["Read", "Group", ({ groupId }) => groupId]],
    handle: (
      { groupId, ...producer },
      { broker }: HandlerContext<"groups" | "transactions">,
    ) => {
      const partition = broker.groups.partitionOf(groupId);
      const added = broker.transactions.addPartitions({
        ...producer,
        partitions: [{ topic: OFFSETS_TOPIC, partition }],
        clientVersion: 0,
      });
      return added instanceof Promise ? added.then(() => DONE) : DONE;
    },
    failure: ({ errorCode }, _request, { apiVersion }) => ({
      throttleTimeMs: 0,
      errorCode: fencingCode(errorCode, "addOffsetsToTxn", apiVersion),
    }),
  },
);
