// Records of `__share_group_state`: the delivery state of share-partitions (KIP-932).
//
// The version of a key is the record type. A snapshot holds the whole state; an update
// holds changes to the snapshot with the same `snapshotEpoch`.

import { type Infer, message, struct } from "../schema.ts";
import { deliveryTotals } from "./share_extensions.ts";

const sharePartition = struct({
  groupId: "string",
  topicId: "uuid",
  partition: "int32",
});

const stateBatch = struct({
  firstOffset: "int64",
  lastOffset: "int64",
  deliveryState: "int8",
  deliveryCount: "int16",
});

export const shareSnapshotKey = message({
  name: "ShareSnapshotKey",
  versions: [0, 0],
  fields: sharePartition,
});

export const shareSnapshotValue = message({
  name: "ShareSnapshotValue",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    snapshotEpoch: "int32",
    stateEpoch: "int32",
    leaderEpoch: "int32",
    startOffset: "int64",
    deliveryCompleteCount: { type: "int32", tag: 0, default: -1 },
    createTimestamp: "int64",
    writeTimestamp: "int64",
    totals: deliveryTotals,
    stateBatches: { array: stateBatch },
  },
});

export const shareUpdateKey = message({
  name: "ShareUpdateKey",
  versions: [1, 1],
  fields: sharePartition,
});

export const shareUpdateValue = message({
  name: "ShareUpdateValue",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    snapshotEpoch: "int32",
    leaderEpoch: "int32",
    startOffset: "int64",
    deliveryCompleteCount: { type: "int32", tag: 0, default: -1 },
    stateBatches: { array: stateBatch },
    totals: deliveryTotals,
  },
});

export type ShareSnapshotKey = Infer<typeof shareSnapshotKey>;
export type ShareSnapshotValue = Infer<typeof shareSnapshotValue>;
export type ShareUpdateKey = Infer<typeof shareUpdateKey>;
export type ShareUpdateValue = Infer<typeof shareUpdateValue>;
