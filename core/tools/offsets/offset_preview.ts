// What ties a change of offsets to its preview.

import { sum } from "../../platform/base/sum.ts";
import type { CommandContext } from "../cli/command.ts";
import type { OffsetChange } from "./offset_plan.ts";

/** The offsets before or after a change, in an order that does not depend on the command. */
export function offsetFacts(
  changes: readonly Pick<
    OffsetChange,
    "group" | "topic" | "partition" | "old" | "new"
  >[],
  side: "old" | "new",
  request?: unknown,
): unknown {
  const offsets = changes.map((change) =>
    `${change.topic}:${change.partition} ${change[side]} ${change.group}`
  );
  return [offsets.sort(), request];
}

/** With `--expect`, a target such as the end of a partition is where the preview found it. */
export function pinOffsets(
  { preview }: CommandContext,
  changes: readonly OffsetChange[],
): readonly OffsetChange[] {
  const resolved = changes.map((change) =>
    typeof change.new === "number" ? change.new : -1
  );
  // A consumer at an offset out of range follows auto.offset.reset, and may skip all records.
  const pinned = preview?.pin(resolved, (offset, index) => {
    const { range } = changes[index];
    return range === undefined || offset >= range.start && offset <= range.end;
  }) ?? resolved;
  return changes.map((change, index) => {
    const offset = pinned[index];
    return offset < 0 || resolved[index] < 0 || offset === change.new
      ? change
      : { ...change, wanted: offset, new: offset };
  });
}

/** Counts how far the groups move. */
export function previewOffsets(
  { preview }: CommandContext,
  changes: readonly OffsetChange[],
): void {
  const distances = changes.filter(({ old }) => old !== null)
    .map((change) => Number(change.new) - Number(change.old));
  for (
    const [name, sign] of [
      ["skippedOffsets", 1],
      ["repeatedOffsets", -1],
    ] as const
  ) {
    const count = sum(distances.map((each) => Math.max(each * sign, 0)));
    if (count > 0) preview?.count(name, count);
  }
}
