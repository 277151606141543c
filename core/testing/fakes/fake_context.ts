// How a fake broker responds to one kind of request.

import type { Host } from "../../platform/host/host.ts";
import type { FakeClusterState } from "./fake_cluster.ts";

/** What a handler knows besides the request. */
export interface FakeContext {
  readonly broker: { readonly id: number; readonly host: Host };
  readonly state: FakeClusterState;
  readonly apiVersion: number;
}

/** Responds to a request; `null` sends no response. */
export type FakeHandler = (
  // deno-lint-ignore no-explicit-any -- one table for all messages
  request: any,
  context: FakeContext,
) => unknown | Promise<unknown>;
