// MovePartitions (key 15002, kq's own): AlterPartitionReassignments with a throttle.
// The controller sets it together with the reassignments, and removes it when they
// complete.

import { ErrorCode, KafkaError } from "../../../platform/wire/kafka/errors.ts";
import {
  movePartitionsRequest,
  movePartitionsResponse,
} from "../../../platform/wire/kafka/messages/move_partitions.ts";
import { serve } from "../../api/context.ts";
import { moveTopics } from "./reassignment_topics.ts";

const NO_LIMIT = -1;

export const movePartitions = serve(
  movePartitionsRequest,
  movePartitionsResponse,
  {
    versions: [0, 0],
    requires: [["Alter", "Cluster"]],
    handle: async ({ topics, bytesPerSecond }, { broker }) => {
      const limit = Number(bytesPerSecond);
      if (limit !== NO_LIMIT && limit <= 0) {
        throw new KafkaError(
          "INVALID_REQUEST",
          `A throttle of ${limit} bytes/s would never let the reassignment ` +
            "finish; use -1 for no limit.",
        );
      }
      const throttle = limit === NO_LIMIT ? null : limit;
      if (topics.length === 0) await broker.cluster.throttleMoves(throttle);
      return {
        throttleTimeMs: 0,
        errorCode: ErrorCode.NONE,
        responses: await moveTopics(topics, throttle, broker),
      };
    },
    failure: (failure) => ({ throttleTimeMs: 0, ...failure, responses: [] }),
  },
);
