// DescribeTieredLog (key 15070, specific to kq): a follower that got
// OFFSET_MOVED_TO_TIERED_STORAGE requests the state at the start of its leader's local log.

import { message } from "../schema.ts";

export const describeTieredLogRequest = message({
  key: 15070,
  name: "DescribeTieredLogRequest",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    topicId: "uuid",
    partition: "int32",
    currentLeaderEpoch: "int32",
  },
});

export const describeTieredLogResponse = message({
  key: 15070,
  name: "DescribeTieredLogResponse",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    errorCode: "int16",
    /** The log start offset of both tiers. */
    startOffset: "int64",
    /** Where the follower's local log starts. */
    localStartOffset: "int64",
    /** The leader epochs before that offset. */
    epochs: { array: { epoch: "int32", startOffset: "int64" } },
    /** The producer state at that offset, as in a `.snapshot` file. As `records`, it is copied only once. */
    producerSnapshot: "records",
  },
});
