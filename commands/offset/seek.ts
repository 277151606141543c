// kq offset seek

import { command, type CommandContext } from "../../core/tools/cli/command.ts";
import {
  connectionFlags,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import { parseOffset } from "../../core/tools/cli/expressions/offset_expression.ts";
import { parseTopicSpec } from "../../core/tools/cli/expressions/topic_spec.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import { withAdmin } from "../../core/tools/connection/connect.ts";
import {
  changeFlags,
  changeOffsets,
  noteMoment,
} from "../../core/tools/offsets/offset_changes.ts";
import {
  type OffsetChange,
  planOffsets,
} from "../../core/tools/offsets/offset_plan.ts";
import { partitionsOf } from "../../core/tools/topics/topic_partitions.ts";

export default command({
  details: `
    Sets a group's offset in the given partitions. Shows the old and new offsets, and changes
    nothing without --execute.`,
  args: [
    { name: "GROUP", flag: "group", doc: "A group" },
    {
      name: "TOPIC",
      flag: "topic",
      doc: "A topic, or some of its partitions (orders:0,2)",
    },
    {
      name: "OFFSET",
      doc:
        "The next offset to read: N, +N (after the start), -N (before the end), earliest, latest, @TIME",
    },
  ],
  flags: { ...changeFlags, ...outputFlags, ...connectionFlags },
  permissions: { needs: "Read Group, Read Topic" },
  examples: [
    "kq offset seek billing orders:0 2 --execute",
    "kq offset seek billing orders @-1h",
  ],
  run: async (context, { flags, args: [group, topic, text] }) => {
    const expression = parseOffset(text, context.host.clock.wallMs());
    if (expression.kind === "stored") {
      throw new UsageError("the group is already at its stored offset");
    }
    const spec = parseTopicSpec(topic);
    noteMoment(context, expression);
    return await withAdmin(context, flags, async (admin) => {
      const partitions = await partitionsOf(admin, [spec]);
      const changes = await planOffsets(admin, [{ group, partitions }], {
        kind: "expression",
        expression,
      });
      checkDirection(context, text, changes);
      return await changeOffsets(context, admin, changes, flags);
    });
  },
});

/** In kcl, `+N` and `-N` count from the committed offset. */
function checkDirection(
  context: CommandContext,
  text: string,
  changes: readonly OffsetChange[],
): void {
  const sign = /^[+-]/.exec(text)?.[0];
  const opposite = changes.find(({ old, new: offset }) =>
    old !== null && offset !== null &&
    (sign === "+" ? offset < old : sign === "-" && offset > old)
  );
  if (opposite === undefined) return;
  const { group, topic, partition, old } = opposite;
  const meaning =
    `${text} counts from the ${
      sign === "+" ? "start" : "end"
    } of ${topic}:${partition}, and moves ` +
    `the group from ${old} to ${opposite.new}; to move by ${text}, use kq offset reset ${group} --shift-by ${
      Number(text)
    }`;
  if (sign === "+") {
    throw new UsageError(`${meaning}, and to rewind, --to-offset ${text}`);
  }
  context.note(`warning: ${meaning}`);
}
