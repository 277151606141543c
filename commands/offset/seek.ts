// kq offset seek

import { command } from "../../core/tools/cli/command.ts";
import {
  connectionFlags,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import { parseOffset } from "../../core/tools/cli/expressions/offset_expression.ts";
import { parseTopicSpec } from "../../core/tools/cli/expressions/topic_spec.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import { commandLine } from "../../core/platform/base/command_call.ts";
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
      checkDirection(text, changes);
      return await changeOffsets(context, admin, changes, flags);
    });
  },
});

/** In kcl, `+N` counts from the committed offset. A `-N` that moves forward is a harm of the plan. */
function checkDirection(text: string, changes: readonly OffsetChange[]): void {
  const rewound = text.startsWith("+") &&
    changes.find(({ old, new: offset }) =>
      old !== null && offset !== null && offset < old
    );
  if (!rewound) return;
  const { group, topic, partition, old } = rewound;
  const shift = commandLine({
    command: "offset reset",
    args: [group],
    flags: { "shift-by": `${Number(text)}` },
  });
  throw new UsageError(
    `${text} counts from the start of ${topic}:${partition}, and moves the group from ${old} to ${rewound.new}; ` +
      `to move by ${text}, use ${shift}, and to rewind, --to-offset ${text}`,
  );
}
