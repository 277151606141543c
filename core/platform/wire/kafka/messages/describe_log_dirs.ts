// DescribeLogDirs (key 35): the replicas in a broker's log directories, and their
// sizes.
//
// v2 is the first flexible version; v3 adds `errorCode`; v4 adds `totalBytes`
// and `usableBytes`. Kafka 4 no longer has v0.
//
// v5 adds `isCordoned`.

import { type Infer, message } from "../schema.ts";

export const describeLogDirsRequest = message({
  key: 35,
  name: "DescribeLogDirsRequest",
  versions: [0, 5],
  flexibleSince: 2,
  fields: {
    /** Null requests all. */
    topics: {
      nullableSince: 0,
      array: {
        topic: "string",
        partitions: { array: "int32" },
      },
    },
  },
});

export const describeLogDirsResponse = message({
  key: 35,
  name: "DescribeLogDirsResponse",
  versions: [0, 5],
  flexibleSince: 2,
  fields: {
    throttleTimeMs: "int32",
    errorCode: { type: "int16", since: 3, ignorable: true },
    results: {
      array: {
        errorCode: "int16",
        logDir: "string",
        topics: {
          array: {
            name: "string",
            partitions: {
              array: {
                partitionIndex: "int32",
                partitionSize: "int64",
                /** How far it is behind the log end offset or the current replica. */
                offsetLag: "int64",
                /** A future replica, which is being moved to another directory. */
                isFutureKey: "bool",
              },
            },
          },
        },
        totalBytes: { type: "int64", since: 4, default: -1, ignorable: true },
        usableBytes: { type: "int64", since: 4, default: -1, ignorable: true },
        /** The directory accepts no new replicas (`cordoned.log.dirs`). */
        isCordoned: { type: "bool", since: 5, default: false, ignorable: true },
      },
    },
  },
});

export type DescribeLogDirsRequest = Infer<typeof describeLogDirsRequest>;
export type DescribeLogDirsResponse = Infer<typeof describeLogDirsResponse>;
