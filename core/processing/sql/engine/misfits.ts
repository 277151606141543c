// Records that do not match their columns are counted and skipped, unless a setting
// makes them fail the query.

import { RecordError, UnresolvedRecordError } from "../formats/format.ts";
import type { Faults, Scope } from "../plan/scope.ts";
import { SqlError } from "../sql_error.ts";
import { lookupLines } from "./lookups.ts";

type Counts = Pick<Scope, "misfits" | "faults" | "drops" | "lookups">;

export interface RecordPlace {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly line?: number;
}

/** Where a record is, for messages. */
export function placeOf(
  { topic, partition, offset, line }: RecordPlace,
): string {
  return line === undefined
    ? `${topic}:${partition} offset ${offset}`
    : `${topic} line ${line}`;
}

/** @throws Any error that is not a record error, and record errors too if the scope is strict. */
export function leaveOut(
  error: unknown,
  place: RecordPlace | null,
  { misfits, isStrict }: Scope,
): void {
  if (!(error instanceof RecordError)) throw error;
  const text = place === null
    ? error.message
    : `${placeOf(place)}: ${error.message}`;
  misfits.count++;
  misfits.last = text;
  if (error instanceof UnresolvedRecordError) throw new RecordError(text);
  if (isStrict) {
    throw new SqlError(
      `${text}; ksql.fail.on.deserialization.error ends the query`,
    );
  }
}

/** Why a bounded result is incomplete; `null` if no record was skipped, or the user has allowed it. */
export function skippedRecords(
  count: number,
  settings: ReadonlyMap<string, string>,
): string | null {
  const setting = "ksql.fail.on.deserialization.error";
  if (count === 0 || settings.get(setting) === "false") return null;
  return `the result is incomplete: ${count} ${
    count === 1 ? "record was" : "records were"
  } skipped; SET '${setting}'='false' allows that`;
}

/** Why a bounded result is wrong; `null` if no cast, function or calculation has lost a value. */
export function failedExpressions(
  { count, zeroDivisionCount = 0 }: Faults,
): string | null {
  const lostCount = count - zeroDivisionCount;
  if (lostCount === 0) return null;
  return `the result may be wrong: ${lostCount} ${
    lostCount === 1 ? "expression" : "expressions"
  } failed and gave NULL; use TRY_CAST for a cast that may fail, or --allow-partial to accept the result`;
}

/** Adds the counts of an attempt whose rows were used. */
export function addCounts(total: Counts, own: Counts): void {
  for (const name of ["misfits", "faults"] as const) {
    total[name].count += own[name].count;
    total[name].last = own[name].last ?? total[name].last;
  }
  total.faults.zeroDivisionCount = (total.faults.zeroDivisionCount ?? 0) +
    (own.faults.zeroDivisionCount ?? 0);
  for (const [reason, count] of own.drops ?? []) {
    total.drops?.set(reason, (total.drops.get(reason) ?? 0) + count);
  }
}

/** Human-readable lines on the skipped records and the expressions that became NULL. */
export function faultLines(
  { misfits, faults, drops, lookups }: Counts,
): string[] {
  const line = ({ count, last }: Faults, one: string, many: string) =>
    count === 0 ? [] : [
      count === 1 ? `1 ${one}: ${last}` : `${count} ${many}; the last: ${last}`,
    ];
  return [
    ...line(
      misfits,
      "record did not fit the columns and was left out",
      "records did not fit the columns and were left out",
    ),
    ...line(
      faults,
      "expression failed and is NULL",
      "expressions failed and are NULL",
    ),
    ...dropLines(drops),
    ...[...lookups ?? []].flatMap(([table, counts]) =>
      lookupLines(table, counts)
    ),
  ];
}

export function dropLines(drops: Counts["drops"]): string[] {
  return [...drops ?? []].map(([reason, count]) =>
    `${count} ${count === 1 ? "row was" : "rows were"} dropped: ${reason}`
  );
}
