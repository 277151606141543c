// ksqlDB's time clauses: WINDOW TUMBLING, HOPPING and SESSION, and WITHIN of a join.

import { SqlError } from "../sql_error.ts";
import type { Join, WindowClause } from "./syntax.ts";
import type { TokenReader } from "./token_reader.ts";

const UNITS_MS: { readonly [unit: string]: number } = {
  MILLISECOND: 1,
  SECOND: 1000,
  MINUTE: 60_000,
  HOUR: 3_600_000,
  DAY: 86_400_000,
};
export function parseWithin(reader: TokenReader): Join["within"] {
  let beforeMs: number;
  let afterMs: number;
  if (reader.take("(")) {
    beforeMs = span(reader);
    reader.expect(",");
    afterMs = span(reader);
    reader.expect(")");
  } else {
    beforeMs = afterMs = span(reader);
  }
  const graceMs = reader.take("GRACE", "PERIOD") ? span(reader) : null;
  return { beforeMs, afterMs, graceMs };
}

export function parseWindow(reader: TokenReader): WindowClause {
  const { at } = reader.token;
  // A window may have a name, which nothing refers to.
  if (reader.isName && reader.peek(1).text !== "(") reader.name();
  const kind = (["TUMBLING", "HOPPING", "SESSION"] as const).find((word) =>
    reader.take(word)
  );
  if (kind === undefined) {
    throw reader.unexpected("TUMBLING, HOPPING or SESSION");
  }
  reader.expect("(");
  if (kind !== "SESSION") reader.expect("SIZE");
  const sizeMs = span(reader);
  let advanceMs = sizeMs;
  if (kind === "HOPPING") {
    reader.expect(",", "ADVANCE", "BY");
    advanceMs = span(reader);
    if (advanceMs > sizeMs || advanceMs === 0) {
      throw new SqlError(
        "ADVANCE BY must be above zero and no longer than SIZE",
        at,
      );
    }
  }
  if (sizeMs === 0) throw new SqlError("a window cannot be empty", at);
  const retentionMs = reader.take(",", "RETENTION") ? span(reader) : null;
  const graceMs = reader.take(",", "GRACE", "PERIOD") ? span(reader) : null;
  reader.expect(")");
  return { kind, sizeMs, advanceMs, retentionMs, graceMs, at };
}

/** `10 SECONDS` */
export function span(reader: TokenReader): number {
  const count = reader.whole("a length such as 10 SECONDS");
  const unit = reader.token.upper.replace(/S$/, "");
  if (!Object.hasOwn(UNITS_MS, unit)) {
    throw reader.unexpected("MILLISECONDS, SECONDS, MINUTES, HOURS or DAYS");
  }
  reader.next();
  return count * UNITS_MS[unit];
}
