// The flags with which Apache Kafka's tools select target offsets.

import { momentOf, parseOffset } from "../cli/expressions/offset_expression.ts";
import { parseDuration } from "../cli/expressions/time_expression.ts";
import { UsageError } from "../cli/usage_error.ts";
import type { OffsetTarget } from "./offset_plan.ts";

/** The flags that select the target. */
export const SCENARIOS = {
  "to-earliest": { kind: "switch", doc: "To the earliest offset" },
  "to-latest": { kind: "switch", doc: "To the latest offset" },
  "to-current": {
    kind: "switch",
    doc: "To the committed offset, or the latest if there is none",
  },
  "to-offset": {
    kind: "text",
    value: "OFFSET",
    doc: "To an offset: N, -N (before the end), +N (after the start), @TIME",
  },
  "to-datetime": {
    kind: "text",
    value: "TIME",
    doc: "To the first record at or after a time, such as 2024-05-01T12:00:00",
  },
  "by-duration": {
    kind: "text",
    value: "TIME",
    doc:
      "To the first record within this duration before now (1h, PT1H, 1d, P1D)",
  },
  "shift-by": {
    kind: "whole",
    value: "N",
    doc: "Shift by N records; a negative N shifts back",
  },
  "from-file": {
    kind: "text",
    value: "FILE",
    doc: "To the offsets in a CSV file: [GROUP,]TOPIC,PARTITION,OFFSET; - is " +
      "standard input",
  },
} as const;

export const SCENARIO_NAMES = Object.keys(
  SCENARIOS,
) as (keyof typeof SCENARIOS)[];

export function targetOf(
  flags: {
    readonly "to-earliest": boolean;
    readonly "to-latest": boolean;
    readonly "to-current": boolean;
    readonly "to-offset": string | undefined;
    readonly "to-datetime": string | undefined;
    readonly "by-duration": string | undefined;
    readonly "shift-by": number | undefined;
  },
  nowMs: number,
): OffsetTarget {
  const atTime = (timestampMs: number): OffsetTarget => ({
    kind: "expression",
    expression: { kind: "time", timestampMs },
  });
  if (flags["to-current"]) return { kind: "current" };
  if (flags["shift-by"] !== undefined) {
    return { kind: "shift", count: flags["shift-by"] };
  }
  if (flags["to-datetime"] !== undefined) {
    const text = flags["to-datetime"];
    return atTime(momentOf(text, text.replace(/^@/, ""), nowMs));
  }
  if (flags["by-duration"] !== undefined) {
    const durationMs = parseDuration(flags["by-duration"]);
    if (durationMs !== null) return atTime(Math.max(nowMs - durationMs, 0));
    throw new UsageError(
      "--by-duration: expected a duration such as 1h30m or PT1H30M, got " +
        JSON.stringify(flags["by-duration"]),
    );
  }
  const text = flags["to-earliest"]
    ? "earliest"
    : flags["to-latest"]
    ? "latest"
    : flags["to-offset"]!;
  const expression = parseOffset(text, nowMs);
  return { kind: "expression", expression };
}
