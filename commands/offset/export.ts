// kq offset export

import { command } from "../../core/tools/cli/command.ts";
import {
  connectionFlags,
  listingFlags,
} from "../../core/tools/cli/args/flags.ts";
import { reportItems } from "../../core/tools/cli/item_errors.ts";
import { withAdmin } from "../../core/tools/connection/connect.ts";
import {
  GROUPS_ARGUMENT,
  selectedOffsets,
  selectionFlags,
  unmatchedItems,
} from "./_committed.ts";
import { offsetCsv } from "../../core/tools/offsets/offset_csv.ts";

export default command({
  details: `
    Prints GROUP,TOPIC,PARTITION,OFFSET lines, or TOPIC,PARTITION,OFFSET for a single group. kq
    offset import and Kafka's --from-file read this format.`,
  args: [GROUPS_ARGUMENT],
  flags: {
    ...selectionFlags,
    "with-group": {
      kind: "switch",
      doc: "Include the group column even for a single group",
    },
    ...listingFlags,
    ...connectionFlags,
  },
  permissions: { needs: "Describe Group, Describe Topic" },
  examples: [
    "kq offset export billing > offsets.csv",
    "kq offset export --all-groups > offsets.csv",
  ],
  run: (context, { flags, args }) =>
    withAdmin(context, flags, async (admin) => {
      const { chosen, items, names, unmatched } = await selectedOffsets(
        context,
        admin,
        args,
        flags,
        "committing",
      );
      await offsetCsv(context.out, chosen, {
        namesGroup: flags["with-group"] || names.length > 1 ||
          flags.regex || flags["all-groups"],
      });
      return reportItems(
        context,
        unmatched.length > 0 ? unmatchedItems(unmatched) : items,
      );
    }),
});
