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
import {
  offsetCsv,
  omittedMetadataWarning,
} from "../../core/tools/offsets/offset_csv.ts";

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
    "with-metadata": {
      kind: "switch",
      doc:
        "Add a header line and the metadata of each offset; only kq reads this format",
    },
    ...listingFlags,
    ...connectionFlags,
  },
  permissions: { needs: "Describe Group, Describe Topic" },
  examples: [
    "kq offset export billing > offsets.csv",
    "kq offset export --all-groups --with-metadata > offsets.csv",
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
        withMetadata: flags["with-metadata"],
      });
      const omitted = chosen.filter(({ metadata }) => metadata);
      if (omitted.length > 0 && !flags["with-metadata"]) {
        context.note(omittedMetadataWarning(omitted));
      }
      return reportItems(
        context,
        unmatched.length > 0 ? unmatchedItems(unmatched) : items,
      );
    }),
});
