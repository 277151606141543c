// kq offset list

import { command } from "../../core/tools/cli/command.ts";
import {
  connectionFlags,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import { printRows } from "../../core/tools/cli/formats/rows.ts";
import { reportItems, withAdmin } from "../../core/tools/admin/connect.ts";
import { chosenGroups, groupFlags } from "../../core/tools/admin/groups.ts";
import { committedOf, failedRows, topicFilter } from "./_committed.ts";

export default command({
  details: "For a share group, shows its start offsets.",
  args: [{
    name: "GROUP",
    doc: "A group; with --regex, a pattern",
    optional: true,
    many: true,
  }],
  flags: {
    ...groupFlags,
    topic: {
      kind: "text",
      many: true,
      doc: "Only this topic, or some of its partitions (orders:0,2)",
    },
    ...outputFlags,
    ...connectionFlags,
  },
  examples: [
    "kq offset list billing",
    "kq offset list --all-groups --topic orders -o ndjson",
  ],
  run: (context, { flags, args }) =>
    withAdmin(context, flags, async (admin) => {
      const isAsked = topicFilter(flags.topic);
      const names = await chosenGroups(context, admin, args, flags);
      const { offsets, items, unmatched } = await committedOf(
        context,
        admin,
        names,
        flags.topic,
      );
      await printRows(context.out, flags.output, {
        columns: [
          { field: "group" },
          { field: "topic" },
          { field: "partition" },
          { field: "offset" },
          { field: "leaderEpoch", wide: true },
          { field: "metadata" },
        ],
        nameField: "group",
        rows: [
          ...offsets.filter(isAsked).map((row) => ({
            group: row.group,
            topic: row.topic,
            partition: row.partition,
            offset: row.offset,
            leaderEpoch: row.leaderEpoch,
            metadata: row.metadata,
          })),
          ...failedRows(items, flags.output),
        ],
      });
      for (const text of unmatched) {
        context.note(`warning: no committed offset matches ${text}`);
      }
      return reportItems(context, items);
    }),
});
