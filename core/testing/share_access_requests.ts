// One request of every share group API, for the tests of access control.

import { ZERO_UUID } from "../platform/wire/kafka/schema.ts";
import type { AccessRequest } from "./access_requests.ts";

const member = {
  groupId: "app",
  memberId: "m",
  shareSessionEpoch: 0,
  topics: [],
};

const state = {
  groupId: "app",
  topics: [{
    topicId: ZERO_UUID,
    partitions: [{
      partition: 0,
      stateEpoch: 1,
      leaderEpoch: 0,
      startOffset: 0,
      stateBatches: [],
    }],
  }],
};

export const shareRequests: readonly AccessRequest[] = [
  {
    api: "ShareGroupHeartbeat",
    version: 1,
    body: { ...member, memberEpoch: 0, subscribedTopicNames: ["secret"] },
  },
  {
    api: "ShareGroupDescribe",
    version: 1,
    body: { groupIds: ["app"], includeAuthorizedOperations: true },
  },
  {
    api: "ShareFetch",
    version: 2,
    body: {
      ...member,
      maxWaitMs: 0,
      minBytes: 0,
      maxRecords: 1,
      batchSize: 1,
      forgottenTopicsData: [],
    },
  },
  { api: "ShareAcknowledge", version: 2, body: member },
  {
    api: "DescribeShareGroupOffsets",
    version: 1,
    body: { groups: [{ groupId: "app", topics: null }] },
  },
  { api: "AlterShareGroupOffsets", version: 0, body: member },
  { api: "DeleteShareGroupOffsets", version: 0, body: member },
  { api: "InitializeShareGroupState", version: 0, body: state },
  { api: "ReadShareGroupState", version: 0, body: state },
  { api: "WriteShareGroupState", version: 1, body: state },
  { api: "DeleteShareGroupState", version: 0, body: state },
  { api: "ReadShareGroupStateSummary", version: 1, body: state },
  {
    api: "FindCoordinator",
    version: 6,
    body: { keyType: 2, coordinatorKeys: [`app:${ZERO_UUID}:0`] },
  },
];
