// `consume --since` and `--until`. Timestamps need not rise with offsets, so each record's own
// timestamp decides, and the read continues to the end of each partition.

import {
  momentOf,
  type OffsetExpression,
} from "../../core/tools/cli/expressions/offset_expression.ts";
import { formatMoment } from "../../core/tools/cli/expressions/time_expression.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import type { ConsumeFlags } from "./_flags.ts";

/** The timestamps from `sinceMs` up to, but not including, `untilMs`. */
export interface TimeRange {
  readonly sinceMs: number;
  readonly untilMs: number;
}

/** Whether a range has a timestamp. */
export function isWithin(range: TimeRange, timestampMs: number): boolean {
  return timestampMs >= range.sinceMs && timestampMs < range.untilMs;
}

/** A start time may be this far ahead without a warning, because clocks differ. */
const CLOCK_SKEW_MS = 60_000;

/**
 * @returns `null` without `--since` and `--until`.
 * @throws {UsageError} If a time is invalid, or another flag sets the same bound.
 */
export function timeRangeOf(
  flags: ConsumeFlags,
  nowMs: number,
): TimeRange | null {
  const { since, until } = flags;
  if (since === undefined && until === undefined) return null;
  const conflict = Object.entries({
    "--since and --from-offset": since !== undefined &&
      flags["from-offset"] !== undefined,
    "--since and --from-beginning": since !== undefined &&
      flags["from-beginning"],
    "--until and --to-offset": until !== undefined &&
      flags["to-offset"] !== undefined,
  }).find(([, isGiven]) => isGiven);
  if (conflict !== undefined) {
    throw new UsageError(`${conflict[0]} are mutually exclusive`);
  }
  const parse = (text: string): number =>
    momentOf(text, text.replace(/^@/, ""), nowMs);
  return {
    sinceMs: since === undefined ? -Infinity : parse(since),
    untilMs: until === undefined ? Infinity : parse(until),
  };
}

/** Warns of a range of time that is probably mistyped, since its empty result looks like a fact. */
export function timeRangeWarning(
  { from, to }: {
    readonly from: OffsetExpression;
    readonly to: OffsetExpression | null;
  },
  times: TimeRange | null,
  nowMs: number,
): string | null {
  if (from.kind !== "time") return null;
  const endMs = to?.kind === "time" ? to.timestampMs : times?.untilMs;
  const isReversed = endMs !== undefined && endMs < from.timestampMs;
  if (!isReversed && from.timestampMs <= nowMs + CLOCK_SKEW_MS) return null;
  return `warning: the start time ${formatMoment(from.timestampMs)} ${
    isReversed
      ? "is after the end time, so the range is empty"
      : `is in the future: the time in UTC is now ${formatMoment(nowMs)}`
  }`;
}
