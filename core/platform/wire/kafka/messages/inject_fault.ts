// InjectFault (key 15030): controls fault injection on a broker that was started for tests.
// kq's own API, advertised only to kq's clients.

import { message } from "../schema.ts";

export const injectFaultRequest = message({
  key: 15030,
  name: "InjectFaultRequest",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    /** A `FaultOperation` as JSON. */
    operation: "string",
  },
});

export const injectFaultResponse = message({
  key: 15030,
  name: "InjectFaultResponse",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    throttleTimeMs: "int32",
    errorCode: "int16",
    errorMessage: { type: "string", nullableSince: 0, default: null },
    /** Equal for brokers that share one process, and therefore one set of rules. */
    injectorId: "string",
    /** An `ActiveFault` as JSON each. */
    faults: { array: "string" },
  },
});
