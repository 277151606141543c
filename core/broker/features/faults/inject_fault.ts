// InjectFault (key 15030, kq's own) on an ordinary broker: always rejected. With
// `fault.injection.enable`, core/broker/features/faults/injector.ts replaces this handler.

import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import {
  injectFaultRequest,
  injectFaultResponse,
} from "../../../platform/wire/kafka/messages/inject_fault.ts";
import { serve } from "../../api/context.ts";

export const injectFault = serve(injectFaultRequest, injectFaultResponse, {
  versions: [0, 0],
  requires: [["Alter", "Cluster"]],
  handle: (_request, { broker }) => {
    throw new KafkaError(
      "POLICY_VIOLATION",
      `Fault injection is disabled on broker ${broker.brokerId}: start it with --faults`,
    );
  },
  failure: (failure) => ({
    throttleTimeMs: 0,
    ...failure,
    injectorId: "",
    faults: [],
  }),
});
