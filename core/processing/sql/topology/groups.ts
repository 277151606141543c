// GROUP BY on unbounded streams and tables: each group's state is in a store, and every
// change is emitted.

import type { KStream, KTable } from "../../streams/api.ts";
import type { Serde, Windowed } from "../../streams/serde.ts";
import { isFramed } from "../formats/registry.ts";
import type { State } from "../functions/aggregate.ts";
import { compileTyped } from "../plan/compile.ts";
import {
  DEFAULT_GRACE_MS,
  graceOf,
  type GroupPlan,
} from "../plan/group_plan.ts";
import { countDrop, DROP_REASONS, type Scope } from "../plan/scope.ts";
import type { SideFormat } from "../plan/source.ts";
import type { Row } from "../../values/sql_type.ts";
import type { Stage } from "./joins.ts";
import { type Key, KeyForm, keySerde } from "./keys.ts";
import { rowSerde } from "./row_serde.ts";

export const GROUPS_STORE = "Aggregate-Aggregate-Materialize";
export const GROUPS_REPARTITION = "Aggregate-GroupBy";

interface Grouped {
  /** States of groups: keys, then a state for each aggregate. */
  readonly rows: KTable<Key, Row> | KTable<Windowed<Key>, Row>;
  readonly keys: KeyForm;
}

interface GroupOptions {
  readonly group: GroupPlan;
  readonly scope: Scope;
  /** The key format of the result's topic. */
  readonly format: SideFormat;
  readonly emitsFinal: boolean;
  /** Whether the rows are already keyed by these keys. */
  readonly isKeyed: boolean;
  /** Whether the caller deletes expired windows from the changelog, instead of the broker. */
  readonly expiresWindows: boolean;
}

export function addGroups(stage: Stage, options: GroupOptions): Grouped {
  const { group, scope, emitsFinal } = options;
  // A table's groups encode their keys, which needs a schema with a lasting id.
  const lacksId = stage.kind === "table" && isFramed(stage.keys.format) &&
    stage.keys.format.schemas.writeId === null;
  const keys = options.isKeyed && !lacksId
    ? stage.keys
    : new KeyForm(group.keys, options.format);
  const by = group.by.map((key) => compileTyped(key, scope).f);
  const args = group.aggregates.map(({ args }) =>
    args.map((arg) => compileTyped(arg, scope).f)
  );
  const steps = group.aggregates.map(({ aggregator }) => aggregator);
  const keyCount = by.length;
  const step = (
    name: "add" | "undo",
  ) =>
  (group: Row, row: Row): Row => {
    const next = by.map((f) => f(row));
    for (let index = 0; index < steps.length; index++) {
      const state = group[keyCount + index] as State;
      next.push(steps[index][name]!(state, args[index].map((f) => f(row))));
    }
    return next;
  };
  const stored = {
    store: GROUPS_STORE,
    key: keySerde,
    value: groupSerde(group),
  };
  const from = (): Row => [
    ...by.map(() => null),
    ...steps.map((aggregator) => aggregator.start()),
  ];
  const keyOf = (row: Row): Key | null => {
    const columns = by.map((f) => f(row));
    if (!columns.includes(null)) return keys.encode(columns);
    countDrop(scope, DROP_REASONS.nullGroupKey);
    return null;
  };
  const serdes = {
    name: GROUPS_REPARTITION,
    key: keySerde,
    value: rowSerde(stage.types, stage.tailCount),
  };
  if (stage.kind === "table") {
    const rows = stage.rows.groupBy<Key, Row>(
      (row) => [keyOf(row) as Key, row],
      serdes,
    ).aggregate<Row>({
      ...stored,
      from,
      add: step("add"),
      subtract: step("undo"),
    });
    return { rows, keys };
  }
  const present = stage.rows.filter((row) => {
    if (row === null) return false;
    const hasKey = by.every((f) => f(row) !== null);
    if (!hasKey) countDrop(scope, DROP_REASONS.nullGroupKey);
    return hasKey;
  }) as KStream<Key, Row>;
  const grouped = options.isKeyed
    ? present.groupByKey(serdes)
    : present.groupBy((row) => keyOf(row)!, serdes);
  const { window } = group;
  const aggregation = { ...stored, from, add: step("add") };
  if (window === null) return { rows: grouped.aggregate(aggregation), keys };
  const graceMs = graceOf(window, emitsFinal);
  const emit = { emit: emitsFinal ? "close" : "update" } as const;
  // Time may have jumped far beyond a session that closes now.
  const jumpMs = emitsFinal && window.kind === "SESSION" ? DEFAULT_GRACE_MS : 0;
  const retention = {
    changelog: options.expiresWindows ? { "retention.ms": "-1" } : undefined,
    retentionMs: Math.max(
      window.retentionMs ?? 0,
      window.sizeMs + graceMs + jumpMs,
    ),
  };
  const keyWindow = {
    kind: window.kind,
    sizeMs: window.kind === "SESSION" ? null : window.sizeMs,
  };
  const windowedKeys = new KeyForm(keys.columns, keys.format, keyWindow);
  if (window.kind !== "SESSION") {
    const { sizeMs, advanceMs } = window;
    const windows = grouped.windowedBy({ sizeMs, advanceMs, graceMs }, emit);
    const rows = windows.aggregate({ ...aggregation, ...retention });
    return { rows, keys: windowedKeys };
  }
  const merge = (a: Row, b: Row): Row => [
    ...(a[0] === null ? b : a).slice(0, keyCount),
    ...steps.map((aggregator, index) =>
      aggregator.merge(a[keyCount + index], b[keyCount + index])
    ),
  ];
  const rows = grouped.windowedBy({ gapMs: window.sizeMs, graceMs }, emit)
    .aggregate({ ...aggregation, ...retention, merge });
  return { rows, keys: windowedKeys };
}

/** The format of a group in its store: the keys, then a state for each aggregate. */
export function groupSerde({ keys, aggregates }: GroupPlan): Serde<Row> {
  return rowSerde([
    ...keys.map(({ type }) => type),
    ...aggregates.map(({ aggregator }) => aggregator.stateType),
  ]);
}

/** The row from which a query's columns are computed: keys, bounds, results. */
export function groupRow(
  { aggregates, by }: GroupPlan,
  states: Row,
  key: Key | Windowed<Key>,
): Row {
  const bounds = key instanceof Uint8Array
    ? [null, null]
    : [BigInt(key.startMs), BigInt(key.endMs)];
  const keyCount = by.length;
  return [
    ...states.slice(0, keyCount),
    ...bounds,
    ...aggregates.map(({ aggregator }, index) =>
      aggregator.result(states[keyCount + index])
    ),
  ];
}
