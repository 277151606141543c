// Joins: both sides by the same key, their rows side by side.

import type { KStream } from "../../streams/api.ts";
import { json } from "../formats/json.ts";
import { isFramed } from "../formats/registry.ts";
import { compileTyped } from "../plan/compile.ts";
import { DEFAULT_GRACE_MS } from "../plan/group_plan.ts";
import type { JoinPlan } from "../plan/join_plan.ts";
import type { Scope } from "../plan/scope.ts";
import type { SideFormat, Source } from "../plan/source.ts";
import type { Expression } from "../text/syntax.ts";
import { widenTo } from "../../values/cast.ts";
import { type Row, sameType, type SqlType } from "../../values/sql_type.ts";
import { withTimeKeys } from "../../values/time_keys.ts";
import { type Key, KeyForm, keySerde } from "./keys.ts";
import { rowSerde } from "./row_serde.ts";
import type { Rows, TableRows } from "./source_rows.ts";
import {
  forwardEveryChange,
  keepHistory,
} from "../../streams/builder/table_sources.ts";
import { noLookups } from "../engine/lookups.ts";

/** Rows so far: of a stream or of a table, their keys and the types of their columns. */
export type Stage =
  & {
    readonly keys: KeyForm;
    readonly types: readonly SqlType[];
    /** See `rowSerde`. */
    readonly tailCount?: number;
  }
  & (
    | { readonly kind: "stream"; readonly rows: Rows }
    | { readonly kind: "table"; readonly rows: TableRows }
  );

/** The format of keys that no topic has. */
export const NEUTRAL: SideFormat = {
  format: json,
  isBare: true,
  delimiter: ",",
};

/** A source's keys by their values, whatever whitespace or schema they were written with. */
export function neutralKeyForm({ keys, window }: Source): KeyForm {
  const format = keys.length === 1 ? NEUTRAL : { ...NEUTRAL, isBare: false };
  return new KeyForm(keys, format, window);
}

/** How far a record may be behind its stream, and still meet the table's row of its time. */
const HISTORY_MS = 3_600_000;

export function historyStore(prefix: string): string {
  return `${prefix}Join-History`;
}

export function addJoin(
  left: Stage,
  right: Stage,
  join: JoinPlan,
  { scope, keyFormat, prefix, keepsHistory }: {
    /** Whether a table keeps its replaced rows for a stream. */
    readonly keepsHistory: boolean;
    /** The prefix of its topic and store names. */
    readonly prefix: string;
    readonly scope: Scope;
    /** The format of keys that neither side has. */
    readonly keyFormat: SideFormat;
  },
): Stage {
  const types = [...left.types, ...right.types];
  const side = (row: Row | null, { types }: Stage) =>
    row ?? types.map(() => null);
  const rowOf = (a: Row | null, b: Row | null): Row => [
    ...side(a, left),
    ...side(b, right),
  ];
  const formOf = (format: SideFormat) =>
    new KeyForm(
      [{ name: "ROWKEY", type: join.keyType }],
      format,
      left.keys.window,
    );
  // Keys with the id of a schema differ wherever their writers' schemas do.
  const neutral = isFramed(right.keys.format) || join.hasTimeKeys
    ? formOf(NEUTRAL)
    : null;
  if (join.isForeign && left.kind === "table" && right.kind === "table") {
    const other = neutral === null ? right : keyed(right, join.right, false, {
      join,
      keys: neutral,
      name: `${prefix}Right`,
      scope,
    }) as typeof right;
    const keyOf = joinKey(join.left, join, other.keys, scope);
    const options = {
      name: `${prefix}Join`,
      on: (row: Row) => keyOf(row),
      key: keySerde,
      value: rowSerde(types),
    };
    const rows = join.kind === "LEFT"
      ? left.rows.leftJoin<Key, Row, Row>(other.rows, rowOf, options)
      : left.rows.join<Key, Row, Row>(other.rows, rowOf, options);
    return { kind: "table", rows, keys: left.keys, types };
  }
  // One side may have to be converted to the other's key format.
  const kept = [
    ...join.isKeyed ? [left.keys] : [],
    ...join.isRightKeyed ? [right.keys] : [],
  ]
    .find(({ columns }) => columns[0].type.kind === join.keyType.kind);
  const keys = kept === undefined
    ? formOf(
      keyFormat.format.whyNot(
          [{ name: "ROWKEY", type: join.keyType }],
          true,
        ) === null
        ? keyFormat
        : NEUTRAL,
    )
    : isFramed(kept.format)
    ? formOf(NEUTRAL)
    : kept;
  const a = keyed(left, join.left, join.isKeyed, {
    join,
    keys,
    scope,
    name: `${prefix}Left`,
  });
  const b = keyed(right, join.right, join.isRightKeyed, {
    join,
    keys,
    scope,
    name: `${prefix}Right`,
  });
  if (a.kind === "stream" && b.kind === "table") {
    const { name } = join.source,
      counts = scope.lookups?.get(name) ?? noLookups();
    scope.lookups?.set(name, counts);
    if (b !== right) forwardEveryChange(right.rows as TableRows);
    keepHistory(b.rows, {
      store: historyStore(prefix),
      retentionMs: keepsHistory ? HISTORY_MS : null,
      counts,
    });
  }
  const joined = joinedRows(a, b, join, rowOf, `${prefix}Join`);
  if (!join.addsKey) return { ...joined, keys, types } as Stage;
  const withKey = (row: Row, key: Key | null) => [
    ...row,
    key === null ? null : keys.decode(key).columns[0],
  ];
  const rows = joined.kind === "stream"
    ? joined.rows.mapValues((row, key) => row && withKey(row, key))
    : joined.rows.mapValues((row, key) => withKey(row, key));
  const allTypes = [...types, join.keyType];
  return { kind: joined.kind, rows, keys, types: allTypes } as Stage;
}

/** Returns a function that encodes the join value; `null` for NULL. */
function joinKey(
  expression: Expression,
  { keyType, hasTimeKeys }: JoinPlan,
  keys: KeyForm,
  scope: Scope,
): (row: Row) => Key | null {
  const own = compileTyped(expression, scope);
  const widen = widenTo(own.type, keyType) ?? ((value) => value);
  return (row) => {
    const value = widen(own.f(row));
    if (value === null) return null;
    return keys.encode([hasTimeKeys ? withTimeKeys(keyType, value) : value]);
  };
}

function keyed(
  stage: Stage,
  expression: Expression,
  isKeyed: boolean,
  { join, keys, scope, name }: {
    readonly name: string;
    readonly join: JoinPlan;
    readonly keys: KeyForm;
    readonly scope: Scope;
  },
): Stage {
  const isSame = isKeyed && !join.hasTimeKeys &&
    (keys.format !== NEUTRAL || stage.keys.format === NEUTRAL) &&
    stage.keys.format.format === keys.format.format &&
    sameType(stage.keys.columns[0].type, keys.columns[0].type);
  if (isSame) return stage;
  const keyOf = joinKey(expression, join, keys, scope);
  const hasWindow = keys.window !== null;
  if (stage.kind === "stream") {
    const rows = stage.rows.selectKey<Key | null>((row, key) =>
      hasWindow ? key && keys.recode(key, stage.keys) : row && keyOf(row)
    );
    return { ...stage, rows, keys };
  }
  const rows = stage.rows.toStream().selectKey((row, key) =>
    row === null || hasWindow ? keys.recode(key, stage.keys) : keyOf(row) ?? key
  ).toTable({
    name: `${name}SourceKeyed-SelectKey`,
    store: `${name}SourceKeyed-Materialize`,
    key: keySerde,
    value: rowSerde(stage.types),
  });
  return { ...stage, rows, keys };
}

type JoinedRows =
  | { readonly kind: "stream"; readonly rows: Rows }
  | { readonly kind: "table"; readonly rows: TableRows };

function joinedRows(
  left: Stage,
  right: Stage,
  { kind, within }: JoinPlan,
  rowOf: (left: Row | null, right: Row | null) => Row,
  name: string,
): JoinedRows {
  const turned = (b: Row | null, a: Row | null) => rowOf(a, b);
  if (left.kind === "table" && right.kind === "table") {
    const options = {
      key: keySerde,
      value: rowSerde([...left.types, ...right.types]),
    };
    const rows = kind === "INNER"
      ? left.rows.join(right.rows, rowOf, options)
      : kind === "LEFT"
      ? left.rows.leftJoin(right.rows, rowOf, options)
      : kind === "RIGHT"
      ? right.rows.leftJoin(left.rows, turned, options)
      : left.rows.outerJoin(right.rows, rowOf, options);
    return { kind: "table", rows };
  }
  const streamOf = (stage: Stage) => stage.rows as KeyedRows;
  if (right.kind === "table") {
    const options = { name, key: keySerde, value: rowSerde(left.types) };
    const rows = kind === "LEFT"
      ? streamOf(left).leftJoin(right.rows, rowOf, options)
      : streamOf(left).join(right.rows, rowOf, options);
    return { kind: "stream", rows: rows as Rows };
  }
  const { beforeMs, afterMs, graceMs } = within!;
  const values = [rowSerde(left.types), rowSerde(right.types)];
  const options = (isTurned: boolean) => ({
    name,
    key: keySerde,
    value: values[isTurned ? 1 : 0],
    other: values[isTurned ? 0 : 1],
    beforeMs: isTurned ? afterMs : beforeMs,
    afterMs: isTurned ? beforeMs : afterMs,
    graceMs: graceMs ?? DEFAULT_GRACE_MS,
    // Without a GRACE PERIOD, results are not delayed.
    eager: graceMs === null,
  });
  const [a, b] = [streamOf(left), streamOf(right)];
  const rows = kind === "INNER"
    ? a.join(b, rowOf, options(false))
    : kind === "LEFT"
    ? a.leftJoin(b, rowOf, options(false))
    : kind === "RIGHT"
    ? b.leftJoin(a, turned, options(true))
    : a.outerJoin(b, rowOf, options(false));
  return { kind: "stream", rows: rows as Rows };
}

type KeyedRows = KStream<Key, Row>;
