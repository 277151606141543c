// kq offset list

import { command } from "../../core/tools/cli/command.ts";
import {
  connectionFlags,
  listingFlags,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import { printRows } from "../../core/tools/cli/formats/rows.ts";
import { reportItems } from "../../core/tools/cli/item_errors.ts";
import { withAdmin } from "../../core/tools/connection/connect.ts";
import {
  failedRows,
  GROUPS_ARGUMENT,
  selectedOffsets,
  selectionFlags,
} from "./_committed.ts";

export default command({
  details: `
    For a share group, shows its start offsets.`,
  args: [GROUPS_ARGUMENT],
  flags: {
    ...selectionFlags,
    ...listingFlags,
    ...outputFlags,
    ...connectionFlags,
  },
  permissions: { needs: "Describe Group, Describe Topic" },
  examples: [
    "kq offset list billing",
    "kq offset list --all-groups --topic orders -o ndjson",
  ],
  run: (context, { flags, args }) =>
    withAdmin(context, flags, async (admin) => {
      const { chosen, items, unmatched } = await selectedOffsets(
        context,
        admin,
        args,
        flags,
        "any",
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
          ...chosen.map((row) => ({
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
