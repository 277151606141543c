// DescribeEvents (key 15032): a broker's recent events, one page at a time.
// kq's own API, advertised only to kq's clients.

import { message } from "../schema.ts";

const OPTIONAL_TEXT = {
  type: "string",
  nullableSince: 0,
  default: null,
} as const;

export const describeEventsRequest = message({
  key: 15032,
  name: "DescribeEventsRequest",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    /** From the previous response. They are ignored if the broker has lost its history since. */
    startedMs: { type: "int64", default: -1 },
    revision: { type: "int64", default: 0 },
    sinceMs: { type: "int64", default: 0 },
    /** `null` for all. */
    kinds: { array: "string", nullableSince: 0, default: null },
    topic: OPTIONAL_TEXT,
    group: OPTIONAL_TEXT,
    /** A client id, user, host or transactional id. */
    client: OPTIONAL_TEXT,
  },
});

export const describeEventsResponse = message({
  key: 15032,
  name: "DescribeEventsResponse",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    throttleTimeMs: "int32",
    errorCode: "int16",
    errorMessage: OPTIONAL_TEXT,
    /** When the history began. */
    startedMs: { type: "int64", default: -1 },
    /** The next request gets the events that are new or have repeated after this revision. */
    revision: { type: "int64", default: 0 },
    hasMore: { type: "bool", default: false },
    /** The time of the latest event that was dropped for lack of memory. */
    droppedMs: { type: "int64", default: -1 },
    /** Whether ACLs apply to the caller. It does not reveal whether they have hidden an event. */
    isRestricted: { type: "bool", default: false },
    events: {
      array: {
        id: "int64",
        firstMs: "int64",
        lastMs: "int64",
        count: "int64",
        kind: "string",
        cause: "string",
        topic: OPTIONAL_TEXT,
        group: OPTIONAL_TEXT,
        transactionalId: OPTIONAL_TEXT,
        topics: {
          array: {
            name: "string",
            partitions: { array: "int32" },
            epochs: { array: "int32" },
          },
        },
        clientId: OPTIONAL_TEXT,
        principal: OPTIONAL_TEXT,
        host: OPTIONAL_TEXT,
        brokerId: { type: "int32", default: -1 },
        /** The same on every broker that reports this event. */
        identity: OPTIONAL_TEXT,
      },
    },
  },
});
