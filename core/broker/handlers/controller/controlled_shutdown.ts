// ControlledShutdown (key 7): a broker that is about to stop hands its leaderships to
// other brokers, so that clients need not wait for its failure to be detected.
//
// Source: Kafka documentation, "Graceful shutdown"; Kafka protocol guide.

import { ErrorCode } from "../../../platform/wire/kafka/errors.ts";
import {
  controlledShutdownRequest,
  controlledShutdownResponse,
} from "../../../platform/wire/kafka/messages/controlled_shutdown.ts";
import { serve } from "../../api/context.ts";

export const controlledShutdown = serve(
  controlledShutdownRequest,
  controlledShutdownResponse,
  {
    requires: [["ClusterAction", "Cluster"]],
    handle: async ({ brokerId, brokerEpoch }, { broker }) => ({
      errorCode: ErrorCode.NONE,
      remainingPartitions:
        (await broker.cluster.controlledShutdown(brokerId, brokerEpoch)).map((
          { topic, index },
        ) => ({ topicName: topic, partitionIndex: index })),
    }),
    failure: ({ errorCode }) => ({ errorCode, remainingPartitions: [] }),
  },
);
