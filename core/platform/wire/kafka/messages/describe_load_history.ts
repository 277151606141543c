// DescribeLoadHistory (key 15033): a broker's load in each minute of the last day.
// kq's own API, advertised only to kq's clients.

import { message } from "../schema.ts";

export const describeLoadHistoryRequest = message({
  key: 15033,
  name: "DescribeLoadHistoryRequest",
  versions: [0, 0],
  flexibleSince: 0,
  fields: { sinceMs: { type: "int64", default: 0 } },
});

export const describeLoadHistoryResponse = message({
  key: 15033,
  name: "DescribeLoadHistoryResponse",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    throttleTimeMs: "int32",
    errorCode: "int16",
    errorMessage: { type: "string", nullableSince: 0, default: null },
    samples: {
      array: {
        /** The end of the minute. */
        timeMs: "int64",
        bytesInPerSecond: "float64",
        bytesOutPerSecond: "float64",
        recordsInPerSecond: "float64",
      },
    },
  },
});
