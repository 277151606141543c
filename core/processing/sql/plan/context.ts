// The environment that planning a query needs.

import type { AggregateTable } from "../functions/aggregates/all.ts";
import type { Scope } from "./scope.ts";
import type { Settings } from "./settings.ts";
import type { Source } from "./source.ts";

export interface PlanContext {
  readonly scope: Scope;
  readonly aggregates: AggregateTable;
  readonly settings: Settings;
  /** @throws {SqlError} If there is none. */
  source(name: string, at: number): Source;
  /** A persistent result needs its keys, and column names that are not reserved. */
  readonly isPersistent: boolean;
}
