// What a pull query reports about a persistent query that feeds it. It gets only counts, because
// the reader of a table may not be allowed to see its input.

import {
  countName,
  type LookupCounts,
} from "../../streams/operators/lookup_by_time.ts";
import { MetadataKey } from "../../streams/task/event_times.ts";
import { lookupLines, noLookups } from "../engine/lookups.ts";
import { dropLines } from "../engine/misfits.ts";
import type { QueryPlan } from "../plan/query_plan.ts";
import { DROP_REASONS, type Scope } from "../plan/scope.ts";
import { prefixOf } from "../topology/joined_stage.ts";
import { historyStore } from "../topology/joins.ts";

/**
 * @param scope Has the counts of this server.
 * @param committed The counts of all servers.
 */
export function lossLines(
  plan: QueryPlan,
  scope: Scope | undefined,
  committed: ReadonlyMap<string, number>,
): string[] {
  const drops = new Map(scope?.drops);
  const lateCount = committed.get(MetadataKey.lateCount) ?? 0;
  if (lateCount > (drops.get(DROP_REASONS.late) ?? 0)) {
    drops.set(DROP_REASONS.late, lateCount);
  }
  if (scope?.misfits.count) {
    drops.set("not fitting the columns", scope.misfits.count);
  }
  const lines = dropLines(drops), failedCount = scope?.faults.count ?? 0;
  if (failedCount > 0) {
    lines.push(
      `${failedCount} ${
        failedCount === 1 ? "expression" : "expressions"
      } failed and gave NULL (the server's log shows why)`,
    );
  }
  for (const [index, { source: { name } }] of plan.joins.entries()) {
    const counts = { ...scope?.lookups?.get(name) ?? noLookups() };
    const store = historyStore(prefixOf(plan, index));
    for (const outcome of Object.keys(counts) as (keyof LookupCounts)[]) {
      counts[outcome] = Math.max(
        counts[outcome],
        committed.get(countName(store, outcome)) ?? 0,
      );
    }
    lines.push(...lookupLines(name, counts));
  }
  return lines;
}
