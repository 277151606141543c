// Prints the comparison of two clusters.

import {
  isFailure,
  type Item,
  STATUSES,
} from "../../core/tools/mirror/compare/item.ts";
import { printable } from "../../core/tools/cli/formats/rows.ts";
import type { CommandContext } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { KafkaError } from "../../core/platform/wire/kafka/errors.ts";
import { isRetriable } from "../../core/tools/mirror/topic_errors.ts";
import type { CutoverFailure } from "../../core/tools/mirror/failover/cutover.ts";

/** More excluded items of one kind than this would bury the others. */
const EXCLUDED_LINES_MAX = 20;

function lineOf({ kind, name, status, detail }: Item): string {
  return printable(`${status}: ${kind} ${name}: ${detail}`);
}

export function summaryOf(items: readonly Item[]): string {
  const byStatus = Map.groupBy(items, ({ status }) => status);
  const counts = STATUSES.filter((status) => byStatus.has(status))
    .map((status) => `${byStatus.get(status)!.length} ${status}`);
  return `compared the clusters: ${counts.join(", ") || "no items"}`;
}

/** The items that fail a command. */
export function failedItems(
  context: CommandContext,
  items: readonly Item[],
  isStrict: boolean,
): Item[] {
  return items.filter((item) =>
    (item.isWarning ? isStrict : isFailure(item)) &&
    !(item.isHidden && context.allowsHidden)
  );
}

/** Names the items that are not equal, on standard error. */
export function noteItems(
  context: CommandContext,
  items: readonly Item[],
): void {
  const excluded = items.filter(({ status }) => status === "excluded");
  for (const [kind, own] of Map.groupBy(excluded, ({ kind }) => kind)) {
    for (const item of own.slice(0, EXCLUDED_LINES_MAX)) {
      context.note(lineOf(item));
    }
    if (own.length <= EXCLUDED_LINES_MAX) continue;
    context.note(
      `excluded: ${
        own.length - EXCLUDED_LINES_MAX
      } more of the kind ${kind}; kq mirror check --items lists all`,
    );
  }
  for (const item of items) {
    if (item.status !== "equal" && item.status !== "excluded") {
      context.note(lineOf(item));
    }
  }
  context.note(summaryOf(items));
}

/**
 * Ends a cutover's output.
 *
 * @returns The exit code: a failure if a cluster rejected a change. An outage is a reason to fail over.
 */
export function reportCutover(
  context: CommandContext,
  done: string,
  items: readonly Item[],
  failures: readonly CutoverFailure[],
  isStrict = false,
): number {
  for (const { error: { message } } of failures) {
    context.note(printable(`not copied: ${message}`));
  }
  const count = failures.length +
    items.filter((item) =>
      isFailure(item) || item.isWarning || item.status === "not transferable"
    ).length;
  context.note(
    count === 0
      ? done
      : `${done}, but ${count} ${
        count === 1 ? "item above needs" : "items above need"
      } your attention`,
  );
  return failures.some(({ error, isWarning }) =>
      isStrict || !isWarning &&
        error instanceof KafkaError && !isRetriable(error)
    )
    ? ExitCode.FAILED
    : ExitCode.DONE;
}
