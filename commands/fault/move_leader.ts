// kq fault move-leader

import {
  connectionFlags,
  dryRunFlags,
} from "../../core/tools/cli/args/flags.ts";
import { command } from "../../core/tools/cli/command.ts";
import { parseTopicSpec } from "../../core/tools/cli/expressions/topic_spec.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import { moveLeader } from "../../core/broker/features/faults/client.ts";
import { withFaultAdmin } from "./_faults.ts";
import { noteDryRun } from "../../core/tools/cli/dry_run.ts";

export default command({
  details: `
    The new leader also becomes the preferred replica.`,
  args: [{ name: "TOPIC:PARTITION", doc: "Such as orders:0" }],
  flags: {
    to: {
      kind: "whole",
      min: 0,
      value: "ID",
      doc: "The new leader (default: another in-sync replica)",
    },
    ...dryRunFlags,
    ...connectionFlags,
  },
  permissions: { needs: "Alter Cluster" },
  noUndo: "it is meant for test clusters",
  examples: ["kq fault move-leader orders:0 --to 2"],
  run: (context, { flags, args: [spec] }) => {
    const { topic, partitions } = parseTopicSpec(spec);
    if (partitions === null) {
      throw new UsageError(`expected a partition, as in ${topic}:0`);
    }
    return withFaultAdmin(context, flags, async (admin) => {
      for (const partition of partitions) {
        const id = await moveLeader(
          admin,
          { topic, partition, to: flags.to },
          flags["dry-run"],
        );
        if (flags["dry-run"]) {
          noteDryRun(
            context,
            `make broker ${id} the leader of ${topic}:${partition}`,
          );
        } else {await context.out.line(
            `broker ${id} leads ${topic}:${partition}`,
          );}
      }
    });
  },
});
