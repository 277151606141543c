// kq offset copy

import { command } from "../../core/tools/cli/command.ts";
import {
  connectionFlags,
  listingFlags,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import { reportItems } from "../../core/tools/cli/item_errors.ts";
import { withAdmin } from "../../core/tools/connection/connect.ts";
import { committedOf, topicFilter, unmatchedItems } from "./_committed.ts";
import {
  changeFlags,
  changeOffsets,
} from "../../core/tools/offsets/offset_changes.ts";
import { planGiven } from "../../core/tools/offsets/offset_file.ts";

export default command({
  details: `
    Copies committed offsets, with their metadata, from one group to another. Shows the old and new
    offsets, and changes nothing without --execute.`,
  args: [],
  flags: {
    from: { kind: "text", value: "GROUP", doc: "The group to copy from" },
    to: { kind: "text", value: "GROUP", doc: "The group to copy to" },
    topic: {
      kind: "text",
      many: true,
      doc: "Only this topic, or some of its partitions (orders:0,2)",
    },
    ...listingFlags,
    ...changeFlags,
    ...outputFlags,
    ...connectionFlags,
  },
  permissions: { needs: "Describe Group, Read Group @g2, Read Topic" },
  examples: ["kq offset copy --from billing --to billing-2 --execute"],
  run: async (context, { flags }) => {
    const { from, to } = flags;
    if (from === undefined || to === undefined) {
      throw new UsageError("specify both groups: --from GROUP --to GROUP");
    }
    const isAsked = topicFilter(flags.topic);
    return await withAdmin(context, flags, async (admin) => {
      const { offsets, unmatched, items: [{ error }] } = await committedOf(
        context,
        admin,
        [from],
        flags.topic,
      );
      if (error !== null) throw error;
      if (unmatched.length > 0) {
        return reportItems(context, unmatchedItems(unmatched));
      }
      const wanted = offsets.filter(isAsked).map((offset) => ({
        ...offset,
        group: to,
        newMetadata: offset.metadata,
      }));
      const changes = await planGiven(admin, wanted);
      return await changeOffsets(context, admin, changes, flags);
    });
  },
});
