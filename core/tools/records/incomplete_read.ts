// Connects a range reader to a command: its waits, its interrupt and its exit code.

import type { TopicPartition } from "../../client/metadata.ts";
import type {
  MissingRange,
  RangeReaderOptions,
} from "../../client/range_reader.ts";
import type { WaitContext } from "../cli/command.ts";
import { ExitCode } from "../cli/exit_code.ts";
import { ExitError } from "../cli/usage_error.ts";
import {
  exitCodeOfWait,
  type WaitLimits,
  WaitReporter,
} from "../connection/wait_reporter.ts";

/** The options of a reader that reports long waits and ends on an interrupt. */
export function readerOptions(
  context: WaitContext,
  limits: WaitLimits,
): RangeReaderOptions {
  const waits = new WaitReporter(context, limits);
  return {
    signal: context.interrupted,
    stallLimits: limits,
    onObstacles: (obstacles) => waits.look(obstacles),
  };
}

/**
 * The error that names what a read is missing; `null` if it is complete.
 *
 * @param offline Partitions that were skipped because they had no leader.
 */
export function incompleteRead(
  missing: readonly MissingRange[],
  offline: readonly TopicPartition[] = [],
): ExitError | null {
  if (missing.length + offline.length === 0) return null;
  if (missing.some(({ cause }) => cause === "interrupted")) {
    return new ExitError(ExitCode.INTERRUPTED);
  }
  const parts = [
    ...offline.map(({ topic, partition }) =>
      `${topic}:${partition} (no leader)`
    ),
    ...missing.map((range) =>
      `${rangeText(range)} (${range.reason.replace(/\.$/, "")})`
    ),
  ];
  return new ExitError(
    missing.length === 0 ? ExitCode.FAILED : exitCodeOfMissing(missing[0]),
    `the result is incomplete: could not read ${parts.join(", ")}`,
  );
}

/** Such as `orders:0 offsets 3 to 9`; `to` is exclusive. */
export function rangeText(
  { topic, partition, from, to }: TopicPartition & {
    readonly from: number;
    readonly to: number;
  },
): string {
  return `${topic}:${partition} ${
    to - from === 1 ? `offset ${from}` : `offsets ${from} to ${to - 1}`
  }`;
}

/** @throws {ExitError} If anything is missing. */
export function requireComplete(missing: readonly MissingRange[]): void {
  const error = incompleteRead(missing);
  if (error !== null) throw error;
}

function exitCodeOfMissing({ cause, error }: MissingRange): number {
  if (error !== undefined) return exitCodeOfWait(error);
  return cause === "deadline" ? ExitCode.TIMED_OUT : ExitCode.FAILED;
}
