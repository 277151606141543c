// ReadMbeans (key 15003, kq's own): the broker's MBeans that match any of the given
// patterns.

import {
  readMbeansRequest,
  readMbeansResponse,
} from "../../platform/wire/kafka/messages/read_mbeans.ts";
import { type RequestContext, serve } from "../api/context.ts";

export const readMbeans = serve(readMbeansRequest, readMbeansResponse, {
  versions: [0, 0],
  requires: [["Describe", "Cluster"]],
  handle: async ({ patterns }, context: RequestContext) => {
    const { mbeanValues } = await import("../monitor/mbean_values.ts");
    const mbeans = await mbeanValues(patterns, context);
    return { throttleTimeMs: 0, errorCode: 0, mbeans };
  },
  failure: (failure) => ({ throttleTimeMs: 0, ...failure, mbeans: [] }),
});
