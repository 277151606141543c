// Opens a store from its plan.

import type { StoreKind, StorePlan } from "../topology/plan.ts";
import { KeyValueStore } from "./key_value_store.ts";
import { OuterJoinStore } from "./outer_join_store.ts";
import { SessionStore } from "./session_store.ts";
import type { StoreContext, TaskStore } from "./store_context.ts";
import { StreamBuffer } from "./stream_buffer.ts";
import { SuppressStore } from "./suppress_store.ts";
import { TableHistory } from "./table_history.ts";
import { VersionedStore } from "./versioned_store.ts";
import { WindowStore } from "./window_store.ts";

const STORES: Readonly<
  Record<StoreKind, new (plan: StorePlan, context: StoreContext) => TaskStore>
> = {
  keyValue: KeyValueStore,
  window: WindowStore,
  session: SessionStore,
  versioned: VersionedStore,
  history: TableHistory,
  suppress: SuppressStore,
  buffer: StreamBuffer,
  outerJoin: OuterJoinStore,
};

/** Opens a store, with its previous content if its tables were kept. */
export function openStore(plan: StorePlan, context: StoreContext): TaskStore {
  return new STORES[plan.of](plan, context);
}
