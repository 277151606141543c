// Explains where a join of a stream with a table has not used the row of a record's time.

import type { LookupCounts } from "../../streams/operators/lookup_by_time.ts";

export function noLookups(): LookupCounts {
  return { matched: 0, later: 0, unmatched: 0, unordered: 0 };
}

export function lookupLines(
  table: string,
  { matched, later, unmatched, unordered }: LookupCounts,
): string[] {
  const records = (count: number): string =>
    `${count} ${count === 1 ? "record" : "records"}`;
  return [
    later > 0 &&
    `${
        records(later)
      } met a later row of ${table}, because the join knows no earlier row of the key; ` +
      `a bounded query matches later rows only with JOIN (SELECT * FROM ${table}), ` +
      "and WHERE t.ROWTIME <= s.ROWTIME rejects them, for a table t and a stream s",
    // A few such records are normal, such as a user's visits before the sign-up.
    unmatched > matched + later &&
    `${
        records(unmatched)
      } met no row of ${table}, because the key's first row has a later timestamp; to match them, join with this table: ` +
      `CREATE TABLE timeless WITH (TIMESTAMP='since') AS SELECT *, CAST(0 AS BIGINT) AS since FROM ${table}`,
    unordered > 0 &&
    `${
        records(unordered)
      } of ${table} replaced a row with a later timestamp, which a bounded join would keep; ` +
      "write the rows of each key in timestamp order",
  ].filter((line) => line !== false);
}
