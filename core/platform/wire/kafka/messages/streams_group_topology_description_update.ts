// StreamsGroupTopologyDescriptionUpdate (key 93): a member of a streams group sends
// the description of its topology, for StreamsGroupDescribe.

import { type Infer, message, struct } from "../schema.ts";

const node = struct({
  name: "string",
  nodeType: "int8",
  sourceTopics: { array: "string" },
  sinkTopic: { type: "string", nullableSince: 0, default: null },
  stores: { array: "string" },
  successors: { array: "string" },
});

/** The nodes of a topology; also part of StreamsGroupDescribe's response. */
export const topologyDescription = struct({
  subtopologies: { array: { subtopologyId: "string", nodes: { array: node } } },
  globalStores: {
    array: { source: { struct: node }, processor: { struct: node } },
  },
});

export const streamsGroupTopologyDescriptionUpdateRequest = message({
  key: 93,
  name: "StreamsGroupTopologyDescriptionUpdateRequest",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    groupId: "string",
    memberId: "string",
    topologyEpoch: "int32",
    topologyDescription: { struct: topologyDescription },
  },
});

export const streamsGroupTopologyDescriptionUpdateResponse = message({
  key: 93,
  name: "StreamsGroupTopologyDescriptionUpdateResponse",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    throttleTimeMs: "int32",
    errorCode: "int16",
    errorMessage: { type: "string", nullableSince: 0, default: null },
  },
});

export type StreamsGroupTopologyDescriptionUpdateRequest = Infer<
  typeof streamsGroupTopologyDescriptionUpdateRequest
>;
export type StreamsGroupTopologyDescriptionUpdateResponse = Infer<
  typeof streamsGroupTopologyDescriptionUpdateResponse
>;
