// Parses the start and end offset expressions that users type.
//
//   earliest | beginning | start | oldest     the first available record
//   latest | end | newest                     after the last one
//   stored                                    the group's committed offset
//   N    -N    +N                             offset N, N before the end, N after the start
//   @T                                        the first record at or after a time

import { readTime, TIME_FORMS } from "./time_expression.ts";
import { UsageError } from "../usage_error.ts";

export type OffsetExpression =
  | { readonly kind: "earliest" | "latest" | "stored" }
  | { readonly kind: "offset"; readonly offset: number }
  | { readonly kind: "beforeEnd" | "afterStart"; readonly count: number }
  | { readonly kind: "time"; readonly timestampMs: number };

const NAMES: { readonly [name: string]: OffsetExpression } = {
  earliest: { kind: "earliest" },
  beginning: { kind: "earliest" },
  start: { kind: "earliest" },
  oldest: { kind: "earliest" },
  latest: { kind: "latest" },
  end: { kind: "latest" },
  newest: { kind: "latest" },
  stored: { kind: "stored" },
};

/**
 * Parses an offset expression.
 *
 * @param nowMs The base for relative times.
 * @throws {UsageError} If the text is not a valid expression.
 */
export function parseOffset(text: string, nowMs: number): OffsetExpression {
  const named = Object.hasOwn(NAMES, text.toLowerCase())
    ? NAMES[text.toLowerCase()]
    : undefined;
  if (named !== undefined) return named;
  const number = /^([+-]?)(\d{1,16})$/.exec(text);
  if (number !== null && Number.isSafeInteger(Number(number[2]))) {
    const count = Number(number[2]);
    if (number[1] === "") return { kind: "offset", offset: count };
    return { kind: number[1] === "-" ? "beforeEnd" : "afterStart", count };
  }
  if (text.startsWith("@")) {
    return { kind: "time", timestampMs: momentOf(text, text.slice(1), nowMs) };
  }
  throw new UsageError(
    "expected an offset: earliest, latest, stored, N, -N (before the end), " +
      "+N (after the start), or @ and a time such as @2024-05-01, " +
      `@1700000000000 or @-1h30m; got ${JSON.stringify(text)}`,
  );
}

/**
 * Parses a time that the user typed, for a search by timestamp.
 *
 * @param shown How errors quote it.
 * @throws {UsageError} With the reason why it is invalid.
 */
export function momentOf(shown: string, text: string, nowMs: number): number {
  const reading = readTime(text, nowMs);
  if ("reason" in reading) {
    throw new UsageError(
      `expected a time, got ${
        JSON.stringify(shown)
      }: ${reading.reason}; ${TIME_FORMS}`,
    );
  }
  // Negative timestamps are reserved for special positions, such as the end.
  return Math.max(reading.timestampMs, 0);
}

/** The lookups that resolve an expression for one partition. */
interface OffsetLookup {
  /** The log start offset. */
  earliest(): Promise<number>;
  /** The offset after the last record. */
  latest(): Promise<number>;
  /** The first offset at or after a time; `null` if there is none. */
  atTime(timestampMs: number): Promise<number | null>;
  /** The group's committed offset; `null` if there is none. */
  stored(): Promise<number | null>;
}

/**
 * Resolves an expression for a partition. Relative offsets are clamped to the partition;
 * an absolute offset is used as given.
 */
export async function resolveOffset(
  expression: OffsetExpression,
  lookup: OffsetLookup,
): Promise<number> {
  switch (expression.kind) {
    case "earliest":
      return await lookup.earliest();
    case "latest":
      return await lookup.latest();
    case "offset":
      return expression.offset;
    case "stored":
      return await lookup.stored() ?? await lookup.earliest();
    case "time":
      return await lookup.atTime(expression.timestampMs) ??
        await lookup.latest();
    case "beforeEnd":
      return Math.max(
        await lookup.earliest(),
        await lookup.latest() - expression.count,
      );
    case "afterStart":
      return Math.min(
        await lookup.latest(),
        await lookup.earliest() + expression.count,
      );
  }
}
