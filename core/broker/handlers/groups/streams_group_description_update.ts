// StreamsGroupTopologyDescriptionUpdate (key 93) needs a Java plug-in. kq rejects it as
// Kafka does without one. A member sends it only on request, and kq never requests it.

import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import {
  streamsGroupTopologyDescriptionUpdateRequest,
  streamsGroupTopologyDescriptionUpdateResponse,
} from "../../../platform/wire/kafka/messages/streams_group_topology_description_update.ts";
import { serve } from "../../api/context.ts";

export const streamsGroupDescriptionUpdate = serve(
  streamsGroupTopologyDescriptionUpdateRequest,
  streamsGroupTopologyDescriptionUpdateResponse,
  {
    versions: [0, 0],
    requires: [["Read", "Group", ({ groupId }) => groupId]],
    handle: () => {
      throw new KafkaError(
        "UNSUPPORTED_VERSION",
        "kq does not store topology descriptions, which need a Java plug-in.",
      );
    },
    failure: (failure) => ({ throttleTimeMs: 0, ...failure }),
  },
);
