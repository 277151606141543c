// kq cluster losses

import { withAdmin } from "../../core/tools/connection/connect.ts";
import {
  acknowledgeLosses,
  listLosses,
} from "../../core/tools/health/data_losses.ts";
import {
  connectionFlags,
  needlessYesFlags,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import { command } from "../../core/tools/cli/command.ts";
import { printRows } from "../../core/tools/cli/formats/rows.ts";

export default command({
  details: `
    The cluster records each loss of acknowledged records. kq cluster health fails until you
    acknowledge the loss or delete its topic; a restart does not clear it. An acknowledgement
    removes only the report, and cannot be undone. If a message says "at least", more records than
    RECORDS may be lost. Requires kq brokers.`,
  args: [{
    name: "TOPIC",
    flag: "topic",
    doc: "Only the losses of these topics",
    optional: true,
    many: true,
  }],
  flags: {
    acknowledge: {
      kind: "switch",
      doc: "Remove the listed losses from the cluster's record",
    },
    ...needlessYesFlags,
    ...outputFlags,
    ...connectionFlags,
  },
  permissions: {
    needs: "Describe Cluster",
    note: "Alter on the cluster to acknowledge",
  },
  examples: ["kq cluster losses", "kq cluster losses orders --acknowledge"],
  run: (context, { flags, args }) =>
    withAdmin(context, flags, async (admin) => {
      // A misspelled topic must not look like one without losses.
      const topics = args.length > 0 ? await admin.describeTopics(args) : [];
      for (const { error } of topics) if (error !== null) throw error;
      const losses = (await listLosses(admin)).filter(({ topic }) =>
        args.length === 0 || args.includes(topic)
      );
      if (flags.acknowledge) await acknowledgeLosses(admin, losses);
      await printRows(context.out, flags.output, {
        columns: [
          { field: "topic" },
          { field: "partition" },
          { field: "kind" },
          { field: "records" },
          { field: "broker", wide: true },
          { field: "time", wide: true },
          { field: "acknowledged" },
          { field: "message" },
        ],
        nameField: "topic",
        rows: losses.map((loss) => ({
          topic: loss.topic,
          partition: loss.partition,
          kind: loss.kind,
          records: loss.recordCount || null,
          broker: loss.brokerId,
          time: new Date(loss.timeMs).toISOString(),
          acknowledged: flags.acknowledge,
          message: loss.message,
        })),
      });
    }),
});
