// What planning a query needs to know of its surroundings.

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
  /** Where the result is kept, it needs its keys and names that are free. */
  readonly isPersistent: boolean;
}
