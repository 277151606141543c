// ReadMbeans (key 15003): a broker's metrics, by MBean name. This is kq's own API,
// advertised only to kq's clients.

import { message } from "../schema.ts";

export const readMbeansRequest = message({
  key: 15003,
  name: "ReadMbeansRequest",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    /** As in JMX. */
    patterns: { array: "string" },
  },
});

export const readMbeansResponse = message({
  key: 15003,
  name: "ReadMbeansResponse",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    throttleTimeMs: "int32",
    errorCode: "int16",
    errorMessage: { type: "string", nullableSince: 0, default: null },
    mbeans: {
      array: {
        domain: "string",
        keys: { array: { name: "string", value: "string" } },
        numbers: { array: { name: "string", value: "float64" } },
        texts: { array: { name: "string", value: "string" } },
      },
    },
  },
});
