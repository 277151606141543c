// kq topic undelete

import { withAdmin } from "../../core/tools/admin/connect.ts";
import {
  connectionFlags,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import { command } from "../../core/tools/cli/command.ts";
import { printRows } from "../../core/tools/cli/formats/rows.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";

export default command({
  details:
    "Restores a deleted topic from the trash, with its records, settings and committed\n" +
    "offsets. kq topic list --deleted shows what is there.",
  args: [{ name: "TOPIC", doc: "The name that the topic had" }],
  flags: {
    as: { kind: "text", value: "NEW", doc: "Restore it under this name" },
    id: {
      kind: "text",
      value: "ID",
      doc: "Its topic id, if it is not the last one deleted with this name",
    },
    "allow-partial": {
      kind: "switch",
      doc: "Restore it even if partitions are missing from the trash",
    },
    ...outputFlags,
    ...connectionFlags,
  },
  examples: [
    "kq topic undelete orders",
    "kq topic undelete orders --as orders-old",
  ],
  run: async (context, { flags, args: [name] }) => {
    if (flags.id !== undefined && !/^[\w-]{22}$/.test(flags.id)) {
      throw new UsageError(
        "--id: expected a topic id as kq topic list --deleted shows it",
      );
    }
    const topic = await withAdmin(
      context,
      flags,
      (admin) =>
        admin.undeleteTopic(name, {
          as: flags.as,
          topicId: flags.id,
          allowPartial: flags["allow-partial"],
        }),
    );
    await printRows(context.out, flags.output, {
      columns: [{ field: "name" }, { field: "partitionCount" }, {
        field: "topicId",
      }],
      nameField: "name",
      rows: [{ ...topic }],
    });
    if (topic.missingPartitions.length > 0) {
      context.note(
        `these partitions may lack records: ${
          topic.missingPartitions.join(", ")
        }`,
      );
    }
  },
});
