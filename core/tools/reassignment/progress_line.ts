// Progress on standard error: a bar that is redrawn on a terminal, and a periodic line
// elsewhere.

import type { CommandContext } from "../cli/command.ts";
import { formatBytes } from "../cli/expressions/rate_expression.ts";
import { StatusLine } from "../cli/status_line.ts";
import {
  type MoveProgress,
  secondsLeft,
  type TotalProgress,
} from "./progress.ts";
import { formatClock } from "./summary.ts";

const BAR_WIDTH = 24;

export class ProgressLine {
  readonly #line: StatusLine;

  /** @param doneWord Describes a partition that is complete. */
  constructor(context: CommandContext, private readonly doneWord?: string) {
    this.#line = new StatusLine(context);
  }

  /** @param moves The first one that is stuck is shown with its reason. */
  show(progress: TotalProgress, moves: readonly MoveProgress[]): void {
    const stuck = moves.find(({ whyStuck }) => whyStuck !== null);
    const text = progressText(progress, this.doneWord) +
      (stuck ? `; ${stuck.topic}:${stuck.partition}: ${stuck.whyStuck}` : "");
    this.#line.show(text, `${barOf(progress)} ${text}`);
  }

  /** Ends the progress line, so that other output can follow. */
  end(): void {
    this.#line.end();
  }
}

function partOf(progress: TotalProgress): number {
  const { hasAllSizes, copiedBytes, totalBytes, doneCount, count } = progress;
  if (hasAllSizes && totalBytes > 0) return copiedBytes / totalBytes;
  return count === 0 ? 1 : doneCount / count;
}

export function barOf(progress: TotalProgress): string {
  const done = Math.floor(partOf(progress) * BAR_WIDTH);
  return `[${"#".repeat(done)}${"-".repeat(BAR_WIDTH - done)}]`;
}

/** `63 %, 3 of 20 partitions, 1.10 GB left at 28.0 MB/s, 0:41`. */
export function progressText(
  progress: TotalProgress,
  doneWord: string = "moved",
): string {
  const { doneCount, count, copiedBytes, totalBytes, bytesPerSecond } =
    progress;
  const parts = [
    `${Math.floor(100 * partOf(progress))} %`,
    `${doneCount} of ${count} partition${count === 1 ? "" : "s"} ${doneWord}`,
  ];
  if (totalBytes > copiedBytes) {
    const bound = progress.hasAllSizes ? "" : "at least ";
    const left = `${bound}${formatBytes(totalBytes - copiedBytes)} left`;
    const seconds = secondsLeft(progress);
    parts.push(
      seconds === null || bytesPerSecond === null
        ? left
        : `${left} at ${formatBytes(bytesPerSecond)}/s, ${bound}${
          formatClock(seconds)
        }`,
    );
  }
  return parts.join(", ");
}
