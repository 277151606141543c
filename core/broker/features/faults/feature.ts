// Fault injection. Without an injector, InjectFault is rejected and no other API changes.

import type { BrokerFeature, RunningFeature } from "../../api/feature.ts";
import { injectFault } from "./inject_fault.ts";

export interface FaultsOptions {
  /** `FaultInjector.wrap`; one injector serves all brokers of a process. */
  readonly wrapApis?: RunningFeature["wrapApis"];
}

export function faultsFeature({ wrapApis }: FaultsOptions): BrokerFeature {
  return { apis: [injectFault], start: () => ({ wrapApis }) };
}
