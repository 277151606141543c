// kq cluster verify

import { command } from "../../core/tools/cli/command.ts";
import {
  connectionFlags,
  listingFlags,
  needlessYesFlags,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import { parseTopicSpec } from "../../core/tools/cli/expressions/topic_spec.ts";
import { printRows, type Row } from "../../core/tools/cli/formats/rows.ts";
import { asError } from "../../core/client/client_error.ts";
import { partitionKey } from "../../core/client/metadata.ts";
import { errorField, reportItems } from "../../core/tools/cli/item_errors.ts";
import { withAdmin } from "../../core/tools/connection/connect.ts";
import { partitionsOf } from "../../core/tools/topics/topic_partitions.ts";
import { verifyReplicas } from "../../core/tools/health/verify_replicas.ts";
import { parseThrottle } from "../../core/tools/reassignment/throttle.ts";
import { incompleteIfHidden } from "../../core/tools/access/visibility.ts";

export default command({
  details: `
    Reads every committed batch of each in-sync replica, checks its checksum, and compares it with
    the other replicas. No records cross the network. Without --repair, a bad replica is only
    reported, also by kq cluster health. Exits with 1 unless all replicas are equal or being
    rebuilt. Compacted replicas are equal if each key has the same last value and each transaction
    the same outcome.`,
  args: [{
    name: "TOPIC",
    flag: "topic",
    doc: "Only these topics or partitions (orders:0,2)",
    optional: true,
    many: true,
  }],
  flags: {
    repair: {
      kind: "switch",
      doc: "Set a bad replica aside, and rebuild it from a good one",
    },
    throttle: {
      kind: "text",
      value: "RATE",
      doc: "Read each replica at most this fast, such as 50MB/s",
    },
    ...listingFlags,
    ...needlessYesFlags,
    ...outputFlags,
    ...connectionFlags,
  },
  permissions: {
    needs: "Read Topic",
    note: "Alter on the cluster to repair a replica",
  },
  examples: ["kq cluster verify", "kq cluster verify orders:0 --repair"],
  run: (context, { flags, args }) => {
    const options = {
      bytesPerSecond: parseThrottle(flags.throttle),
      repairs: flags.repair,
    };
    return withAdmin(context, flags, async (admin) => {
      if (args.length === 0) await incompleteIfHidden(context, admin, "topics");
      const specs = args.length > 0
        ? args.map((text) => parseTopicSpec(text))
        : (await admin.listTopics({ includeInternal: true })).map((
          { name },
        ) => ({ topic: name, partitions: null }));
      const wanted = await partitionsOf(admin, specs);
      const rows: Row[] = [];
      const items: { name: string; error: Error | null }[] = [];
      for (const [name, ofTopic] of Map.groupBy(wanted, ({ topic }) => topic)) {
        // A check may take hours, so each topic's leaders are looked up just before it.
        const [described] = await admin.describeTopics([name]);
        if (described.error !== null) {
          items.push({ name, error: described.error });
        }
        const keys = new Set(ofTopic.map(partitionKey));
        for (
          const each of described.partitions.filter((each) =>
            keys.has(partitionKey(each))
          )
        ) {
          const { topic, partition, isr } = each;
          let error: Error | null = null;
          try {
            const { state, readBytes, findings } = await verifyReplicas(
              admin,
              each,
              options,
            );
            rows.push({ topic, partition, isr, state, readBytes, findings });
            if (state === "bad" || state === "partial") {
              error = new Error(findings.join("; "));
            }
          } catch (failure) {
            error = asError(failure);
            rows.push({
              topic,
              partition,
              isr,
              state: "unknown",
              ...errorField(error),
            });
          }
          items.push({ name: `${topic}:${partition}`, error });
        }
      }
      await printRows(context.out, flags.output, {
        columns: [
          { field: "topic" },
          { field: "partition" },
          { field: "isr" },
          { field: "state" },
          { field: "readBytes" },
          { field: "findings", wide: true },
        ],
        nameField: "topic",
        rows,
      });
      return reportItems(context, items);
    });
  },
});
