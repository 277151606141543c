// kq offset export

import { command } from "../../core/tools/cli/command.ts";
import { connectionFlags } from "../../core/tools/cli/args/flags.ts";
import { reportItems, withAdmin } from "../../core/tools/admin/connect.ts";
import { committedOf, topicFilter, unmatchedItems } from "./_committed.ts";
import { chosenGroups, groupFlags } from "../../core/tools/admin/groups.ts";
import { offsetCsv } from "../shared/offset_csv.ts";

export default command({
  details: "Prints GROUP,TOPIC,PARTITION,OFFSET lines, or " +
    "TOPIC,PARTITION,OFFSET for a single\n" +
    "group. kq offset import and Kafka's --from-file read this format.",
  args: [{
    name: "GROUP",
    doc: "A group; with --regex, a pattern",
    optional: true,
    many: true,
  }],
  flags: {
    ...groupFlags,
    "with-group": {
      kind: "switch",
      doc: "Include the group column even for a single group",
    },
    topic: {
      kind: "text",
      many: true,
      doc: "Only this topic, or some of its partitions (orders:0,2)",
    },
    ...connectionFlags,
  },
  examples: [
    "kq offset export billing > offsets.csv",
    "kq offset export --all-groups > offsets.csv",
  ],
  run: (context, { flags, args }) =>
    withAdmin(context, flags, async (admin) => {
      const isAsked = topicFilter(flags.topic);
      const names = await chosenGroups(
        context,
        admin,
        args,
        flags,
        "committing",
      );
      const { offsets, items, unmatched } = await committedOf(
        context,
        admin,
        names,
        flags.topic,
      );
      await offsetCsv(context.out, offsets.filter(isAsked), {
        namesGroup: flags["with-group"] || names.length > 1 ||
          flags.regex || flags["all-groups"],
      });
      return reportItems(
        context,
        unmatched.length > 0 ? unmatchedItems(unmatched) : items,
      );
    }),
});
