// The trash of deleted topics: ListDeletedTopics (key 15010), UndeleteTopic (15011) and
// PurgeDeletedTopics (15012); and PurgeSetAsideLogs (15013). These APIs are specific to kq.

import { message } from "../schema.ts";

export const listDeletedTopicsRequest = message({
  key: 15010,
  name: "ListDeletedTopicsRequest",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    /** Between brokers: returns `logs` instead of `topics`. */
    isLocal: "bool",
  },
});

export const listDeletedTopicsResponse = message({
  key: 15010,
  name: "ListDeletedTopicsResponse",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    throttleTimeMs: "int32",
    errorCode: "int16",
    errorMessage: { type: "string", nullableSince: 0, default: null },
    topics: {
      array: {
        name: "string",
        topicId: "uuid",
        deletedMs: "int64",
        expiresMs: "int64",
        partitionCount: "int32",
        replicationFactor: "int32",
        sizeBytes: "int64",
        missingPartitions: { array: "int32" },
      },
    },
    logs: {
      array: { topicId: "uuid", partition: "int32", sizeBytes: "int64" },
    },
    /** With `logs`: undeleted topics whose logs and committed offsets this broker has restored. */
    restoredTopicIds: { array: "uuid", tag: 0 },
  },
});

export const undeleteTopicRequest = message({
  key: 15011,
  name: "UndeleteTopicRequest",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    name: "string",
    /** Zero for the topic of this name that was deleted last. */
    topicId: "uuid",
    newName: "string",
    allowPartial: "bool",
  },
});

export const undeleteTopicResponse = message({
  key: 15011,
  name: "UndeleteTopicResponse",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    throttleTimeMs: "int32",
    errorCode: "int16",
    errorMessage: { type: "string", nullableSince: 0, default: null },
    topicId: "uuid",
    partitionCount: "int32",
    missingPartitions: { array: "int32" },
  },
});

export const purgeDeletedTopicsRequest = message({
  key: 15012,
  name: "PurgeDeletedTopicsRequest",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    names: { array: "string" },
  },
});

export const purgeDeletedTopicsResponse = message({
  key: 15012,
  name: "PurgeDeletedTopicsResponse",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    throttleTimeMs: "int32",
    errorCode: "int16",
    errorMessage: { type: "string", nullableSince: 0, default: null },
    /** The names that had a topic in the trash. */
    purged: { array: "string" },
  },
});

/** Each broker responds for its own disks. */
export const purgeSetAsideLogsRequest = message({
  key: 15013,
  name: "PurgeSetAsideLogsRequest",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    topics: { array: "string" },
    /** Only these folders are deleted. `validateOnly` ignores them, and lists all. */
    folders: { array: "string" },
    validateOnly: "bool",
  },
});

export const purgeSetAsideLogsResponse = message({
  key: 15013,
  name: "PurgeSetAsideLogsResponse",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    throttleTimeMs: "int32",
    errorCode: "int16",
    errorMessage: { type: "string", nullableSince: 0, default: null },
    logs: { array: { topic: "string", partition: "int32", folder: "string" } },
  },
});
