// kq log dirs

import { command } from "../../core/tools/cli/command.ts";
import {
  connectionFlags,
  outputFlags,
  partialFlags,
} from "../../core/tools/cli/args/flags.ts";
import { printRows, type Row } from "../../core/tools/cli/formats/rows.ts";
import { parseTopicSpec } from "../../core/tools/cli/expressions/topic_spec.ts";
import type { BrokerLogDirs } from "../../core/client/admin/types.ts";
import { errorField, reportItems } from "../../core/tools/cli/item_errors.ts";
import { withAdmin } from "../../core/tools/connection/connect.ts";
import { parseBrokerIds } from "../../core/tools/brokers/broker_ids.ts";
import { partitionsOf } from "../../core/tools/topics/topic_partitions.ts";

export default command({
  args: [{
    name: "TOPIC",
    flag: "topic",
    doc: "Only these topics or partitions (orders:0,2)",
    optional: true,
    many: true,
  }],
  flags: {
    "broker-list": {
      kind: "text",
      value: "ID,…",
      doc: "Only these brokers",
    },
    ...partialFlags,
    ...outputFlags,
    ...connectionFlags,
  },
  permissions: { needs: "Describe Cluster" },
  examples: ["kq log dirs", "kq log dirs orders -o json"],
  run: async (context, { flags, args }) => {
    const specs = args.map((text) => parseTopicSpec(text));
    const list = flags["broker-list"];
    const brokers = await withAdmin(context, flags, async (admin) => {
      await partitionsOf(admin, specs);
      if (list !== undefined) {
        return await admin.describeLogDirs({
          brokers: parseBrokerIds("--broker-list", list),
        });
      }
      const found = await admin.describeLogDirs();
      const names = specs.length > 0
        ? specs.map(({ topic }) => topic)
        : (await admin.listTopics({ includeInternal: true })).map(({ name }) =>
          name
        );
      const offline = new Set(
        (await admin.describeTopics(names)).flatMap(({ partitions }) =>
          partitions
        ).flatMap(({ replicas }) => replicas)
          .filter((id) => !found.some(({ brokerId }) => brokerId === id)),
      );
      for (const id of offline) context.incomplete(`broker ${id} is offline`);
      return found;
    });
    const isShown = (topic: string, partition: number) =>
      specs.length === 0 ||
      specs.some((spec) =>
        spec.topic === topic && (spec.partitions?.includes(partition) ?? true)
      );
    await printRows(context.out, flags.output, {
      columns: [
        { field: "broker" },
        { field: "directory" },
        { field: "topic" },
        { field: "partition" },
        { field: "sizeBytes" },
        { field: "offsetLag", wide: true },
        { field: "isFuture", wide: true },
      ],
      nameField: "directory",
      rows: brokers.flatMap((broker) => rowsOf(broker, isShown)),
    });
    return reportItems(context, brokers.flatMap(itemsOf));
  },
});

function rowsOf(
  { brokerId, directories }: BrokerLogDirs,
  isShown: (topic: string, partition: number) => boolean,
): Row[] {
  return directories.flatMap(({ path, replicas, error }): Row[] => {
    const where = { broker: brokerId, directory: path };
    if (error !== null) return [{ ...where, ...errorField(error) }];
    return replicas.filter(({ topic, partition }) => isShown(topic, partition))
      .map((replica) => ({ ...where, ...replica }));
  });
}

function itemsOf({ brokerId, error, directories }: BrokerLogDirs) {
  return [
    { name: `broker ${brokerId}`, error },
    ...directories.map(({ path, error }) => ({
      name: `broker ${brokerId}, ${path}`,
      error,
    })),
  ];
}
