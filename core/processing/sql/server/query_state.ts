// Where the cluster holds the rows of a persistent query's table.
//
// The output topic will not do: its retention is the user's, and other queries and clients may
// have written to it. An aggregate has the changelog of its store. Any other table, such as a
// filter, a join or the closed windows of EMIT FINAL, writes each row to an internal topic too.

import { internalTopicName } from "../../streams/topology/plan.ts";
import type { PersistentQuery } from "../engine/catalog.ts";
import { graceOf } from "../plan/group_plan.ts";
import type { QueryPlan } from "../plan/query_plan.ts";
import { everyExpression } from "../text/walk.ts";
import { GROUPS_STORE } from "../topology/groups.ts";

/** The minimum if a statement sets no retention: as long as a topic keeps its records by default. */
const WINDOW_RETENTION_MS = 7 * 86_400_000;

export interface QueryState {
  readonly query: PersistentQuery;
  readonly kind: "changelog" | "rows";
  readonly topic: string;
  /** How far behind the newest window of its partition a window expires; `null` without windows. */
  readonly retentionMs: number | null;
  /** Whether the statement sets no retention, so that a longer one of the output topic applies. */
  readonly inheritsRetention: boolean;
}

/**
 * Whether a table's rows cannot be computed from a changelog. A function without arguments, such
 * as UNIX_TIMESTAMP() or UUID(), would give another result on each server and after each restart.
 */
export function needsRowsTopic(
  { group, emitsFinal, values }: QueryPlan,
): boolean {
  if (group === null || emitsFinal) return true;
  return [group.having, ...values.map(({ expression }) => expression)]
    .flatMap((expression) => expression ? [...everyExpression(expression)] : [])
    .some((part) => part.kind === "call" && part.args.length === 0);
}

/**
 * @param hasRowsTopic See `Command`.
 * @returns `null` if only the output topic has the rows.
 */
export function queryState(
  query: PersistentQuery,
  applicationId: string,
  hasRowsTopic: boolean,
): QueryState | null {
  const { plan, sink } = query;
  const isAggregate = !needsRowsTopic(plan);
  if (sink.what !== "TABLE") return null;
  // Before 0.10, a changelog kept its windows for a shorter time than the output topic.
  if (!hasRowsTopic && (!isAggregate || sink.window !== null)) return null;
  return {
    query,
    kind: isAggregate ? "changelog" : "rows",
    topic: internalTopicName(
      applicationId,
      isAggregate ? `${GROUPS_STORE}-changelog` : "Rows",
    ),
    retentionMs: sink.window === null ? null : windowRetentionMs(query),
    inheritsRetention:
      (plan.group?.window?.retentionMs ?? sink.newTopic.retentionMs ?? null) ===
        null,
  };
}

function windowRetentionMs({ plan, sink }: PersistentQuery): number {
  const window = plan.group?.window;
  // RETENTION_MS of the WITH clause, which is negative for no limit.
  const declaredMs = sink.newTopic.retentionMs ?? 0;
  return Math.max(
    window?.retentionMs ?? (declaredMs || WINDOW_RETENTION_MS),
    declaredMs < 0 ? Infinity : declaredMs,
    window ? window.sizeMs + graceOf(window, plan.emitsFinal) : 0,
  );
}
