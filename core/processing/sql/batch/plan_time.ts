// Expresses ksqlDB's tables and time windows with relational operators.

import type { Expression, WindowClause } from "../text/syntax.ts";
import { BIGINT, type SqlType } from "../../values/sql_type.ts";
import { resolveAggregate } from "./aggregates.ts";
import type { Column, Plan, WindowCall } from "./plan.ts";
import type { Planner } from "./planner.ts";

/** The changelog of a declared table. */
export interface TableVersions {
  readonly scan: Plan;
  readonly key: Column;
  /** What identifies a key whose bytes have a schema id; otherwise `null`. */
  readonly keyValues: readonly Column[] | null;
  readonly keyColumns: readonly Column[];
  readonly isTombstone: Column;
  /** The order in which the records were read. */
  readonly sequence: Column;
  readonly time: Column;
}

const at = 0;

function windowCall(
  column: Column,
  own: WindowCall["function"],
  argument: Expression,
  partitionBy: readonly Expression[],
  order: readonly Expression[],
): WindowCall {
  return {
    column,
    function: own,
    args: [argument],
    isDistinct: false,
    filter: null,
    partitionBy,
    orderBy: order.map((of) => ({ of, descending: false, nullsFirst: true })),
    frame: null,
  };
}

/** The rows of a changelog, each with the time of the next record of its key. */
function withNextTime(
  planner: Planner,
  { scan, key, keyValues, isTombstone, time }: TableVersions,
  order: readonly Column[],
): [Plan, Column] {
  const next = planner.newColumn("next update", BIGINT);
  const timeOrZero = planner.call(BIGINT, [time], (ms) => ms ?? 0n);
  const [input, [ms]] = planner.materialize(scan, [timeOrZero]);
  const calls = [windowCall(next, "LEAD", ms, keyValues ?? [key], order)];
  const isPresent: Expression = { kind: "not", of: isTombstone, at };
  return [planner.filter({ kind: "window", input, calls }, isPresent), next];
}

/** The last row of each key, unless a tombstone has deleted it. */
export function currentRows(planner: Planner, versions: TableVersions): Plan {
  const { keyValues, time, sequence } = versions;
  // A key moves to another partition when its schema id changes, so times order the ids.
  const [plan, next] = keyValues === null
    ? withNextTime(planner, versions, [sequence])
    : withNextTime(planner, {
      ...versions,
      scan: lastRecords(planner, versions),
    }, [time, sequence]);
  return planner.filter(plan, { kind: "isNull", of: next, at });
}

/** The last record with each key's bytes, tombstones included. */
function lastRecords(
  planner: Planner,
  { scan, key, sequence }: TableVersions,
): Plan {
  const next = planner.newColumn("next record", BIGINT);
  const calls = [windowCall(next, "LEAD", sequence, [key], [sequence])];
  return planner.filter({ kind: "window", input: scan, calls }, {
    kind: "isNull",
    of: next,
    at,
  });
}

/** All versions of a table, and the join conditions that pick the one valid at a time. */
export function versionAt(
  planner: Planner,
  versions: TableVersions,
  time: Expression,
): { plan: Plan; conditions: Expression[] } {
  const [plan, next] = withNextTime(planner, versions, [
    versions.time,
    versions.sequence,
  ]);
  return {
    plan,
    conditions: [
      { kind: "binary", operator: "<=", left: versions.time, right: time, at },
      {
        kind: "binary",
        operator: "OR",
        left: { kind: "isNull", of: next, at },
        right: { kind: "binary", operator: "<", left: time, right: next, at },
        at,
      },
    ],
  };
}

const TIMES: SqlType = { kind: "ARRAY", item: BIGINT };

/** Adds the bounds of each row's windows. A row is repeated for each hopping window. */
export function withTimeWindows(
  planner: Planner,
  input: Plan,
  { kind, sizeMs, advanceMs }: WindowClause,
  { time, keys, start, end }: {
    readonly time: Expression;
    readonly keys: readonly Column[];
    readonly start: Column;
    readonly end: Column;
  },
): Plan {
  if (kind !== "SESSION") {
    const array = planner.call(TIMES, [time], (given: bigint) => {
      const ms = Number(given);
      const starts: bigint[] = [];
      let first = Math.floor(ms / advanceMs) * advanceMs;
      for (; first > ms - sizeMs && first >= 0; first -= advanceMs) {
        starts.push(BigInt(first));
      }
      return starts.reverse();
    });
    const expression = planner.call(
      BIGINT,
      [start],
      (ms) => ms + BigInt(sizeMs),
    );
    return {
      kind: "compute",
      input: { kind: "explode", input, array, column: start },
      outputs: [{ column: end, expression }],
    };
  }
  // A session's number is the count of gaps up to its rows.
  const [timed, [ms]] = planner.materialize(input, [time]);
  const previous = planner.newColumn("previous time", BIGINT);
  const session = planner.newColumn("session", BIGINT);
  const isGap = planner.call(
    BIGINT,
    [ms, previous],
    (now, before) => before !== null && now - before > sizeMs ? 1n : 0n,
  );
  const aggregate = (name: string) =>
    resolveAggregate(
      { kind: "call", name, args: [ms], at },
      planner.scope,
      new Map(),
    ).aggregate;
  return [
    [windowCall(previous, "LAG", ms, keys, [ms])],
    [windowCall(session, aggregate("SUM"), isGap, keys, [ms])],
    [
      windowCall(start, aggregate("MIN"), ms, [...keys, session], []),
      windowCall(end, aggregate("MAX"), ms, [...keys, session], []),
    ],
  ].reduce((input, calls): Plan => ({ kind: "window", input, calls }), timed);
}
