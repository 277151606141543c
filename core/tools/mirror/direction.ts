// The direction in which a flow's state is copied or compared: forward, or back for a failback.

import type { Flow } from "./flows.ts";
import type { Admin } from "../../client/admin.ts";
import type { FlowClients } from "./clients.ts";

export interface Direction {
  readonly flow: Flow;
  readonly isBack: boolean;
  readonly from: Admin;
  readonly to: Admin;
  readonly fromAlias: string;
  readonly toAlias: string;
}

/**
 * What the receiving topics are: mirror topics with the source's offsets, which reject clients'
 * writes; mirror topics that are written like any topic; or topics that clients are about to use.
 */
export type Stage = "exact" | "translated" | "cutover";

export function forwardOf({ flow, source, target }: FlowClients): Direction {
  return {
    flow,
    isBack: false,
    from: source,
    to: target,
    fromAlias: flow.source.alias,
    toAlias: flow.target.alias,
  };
}

export function backwardOf({ flow, source, target }: FlowClients): Direction {
  return {
    flow,
    isBack: true,
    from: target,
    to: source,
    fromAlias: flow.target.alias,
    toAlias: flow.source.alias,
  };
}
