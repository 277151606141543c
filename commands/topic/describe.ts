// kq topic describe

import { isDenied } from "../../core/tools/inventory/read_errors.ts";
import { command, type CommandContext } from "../../core/tools/cli/command.ts";
import {
  connectionFlags,
  isCsv,
  listingFlags,
  outputFlags,
  type OutputFormat,
} from "../../core/tools/cli/args/flags.ts";
import { printRows, type Row } from "../../core/tools/cli/formats/rows.ts";
import {
  errorField,
  errorText,
  reportItems,
} from "../../core/tools/cli/item_errors.ts";
import { withAdmin } from "../../core/tools/connection/connect.ts";
import {
  type ReplicaFacts,
  replicaFacts,
  type Trouble,
  troublesOf,
} from "../../core/tools/topics/replica_status.ts";
import {
  minIsrBounds,
  uncertainTopics,
  uncheckedMinIsr,
} from "../../core/tools/health/min_isr_bounds.ts";
import type { Admin } from "../../core/client/admin.ts";
import { describeWhole, type WholeTopic } from "./_details.ts";
import { chosenTopics } from "../../core/tools/topics/name_patterns.ts";
import { withUnit } from "../../core/tools/cli/expressions/setting_units.ts";
import { notCheckedLine } from "../../core/tools/cli/check_result.ts";

/** The partitions that each flag shows; several flags show their union. */
const FILTERS = [
  ["under-replicated", "underReplicated"],
  ["unavailable", "unavailable"],
  ["under-min-isr", "underMinIsr"],
  ["at-min-isr", "atMinIsr"],
] as const satisfies readonly [string, Trouble][];

export default command({
  args: [{
    name: "TOPIC",
    flag: "topic",
    doc: "A topic; with --regex, a pattern (default: all)",
    optional: true,
    many: true,
  }],
  flags: {
    regex: {
      kind: "switch",
      short: "r",
      doc: "Treat the names as regular expressions",
    },
    "under-replicated": {
      kind: "switch",
      also: ["under-replicated-partitions"],
      doc: "Only partitions with a replica outside the ISR",
    },
    unavailable: {
      kind: "switch",
      also: ["unavailable-partitions"],
      doc: "Only partitions without a live leader",
    },
    "under-min-isr": {
      kind: "switch",
      also: ["under-min-isr-partitions"],
      doc: "Only partitions whose ISR is below min.insync.replicas, which " +
        "reject acks=all",
    },
    "at-min-isr": {
      kind: "switch",
      also: ["at-min-isr-partitions"],
      doc: "Only partitions whose ISR is exactly at min.insync.replicas",
    },
    ...listingFlags,
    ...outputFlags,
    ...connectionFlags,
  },
  permissions: {
    needs: "Describe Topic",
    note: "settings need DescribeConfigs",
  },
  examples: [
    "kq topic describe orders",
    "kq topic describe --under-replicated -o json",
  ],
  run: async (context, { flags, args }) => {
    const wanted = FILTERS.filter(([flag]) => flags[flag])
      .map(([, trouble]) => trouble);
    const topics = await withAdmin(context, flags, async (admin) => {
      const names = args.length === 0
        ? await chosenTopics(context, admin, [".*"], {
          regex: true,
          "if-exists": true,
        })
        : await chosenTopics(context, admin, args, flags);
      if (names.length === 0) return [];
      if (wanted.length === 0) return await describeWhole(admin, names);
      const facts = flags["under-min-isr"] || flags["at-min-isr"]
        ? await factsWithMinIsr(context, admin, names)
        : await replicaFacts(admin, names);
      const described = await describeWhole(admin, names, (partition) => {
        const troubles = troublesOf(partition, facts);
        return wanted.some((trouble) => troubles.has(trouble));
      });
      return described.filter(({ error, partitions }) =>
        error !== null || partitions.length > 0
      );
    });
    await print(context, flags.output, topics, wanted.length > 0);
    for (const { name, partitions } of topics) {
      const unknown = partitions.filter(({ leader, error }) =>
        error !== undefined && Number(leader) >= 0
      );
      if (unknown.length > 0) {
        context.incomplete(
          `${name}:${unknown[0].partition}: ${unknown[0].error}`,
        );
      }
    }
    for (const { name, configsError } of topics) {
      if (configsError !== undefined && !isDenied(configsError)) {
        context.incomplete(
          `the configs of ${name}: ${errorText(configsError)}`,
        );
      }
    }
    if (topics.some(({ configsError }) => isDenied(configsError))) {
      context.note(
        "note: showing a topic's configs needs the DescribeConfigs permission",
      );
    }
    return reportItems(context, topics);
  },
});

async function print(
  { out }: CommandContext,
  format: OutputFormat,
  topics: readonly WholeTopic[],
  isFiltered: boolean,
): Promise<void> {
  const documents = topics.map((
    { error, configsError, partitions, ...topic },
  ) => ({
    ...topic,
    ...configsError && { configsError: errorText(configsError) },
    partitions,
    ...errorField(error),
  }));
  const found = topics.filter(({ error }) => error === null);
  const partitionRows = found.flatMap(({ name, partitions }) =>
    partitions.map((partition): Row => ({ topic: name, ...partition }))
  );
  const columns = [
    { field: "topic" },
    { field: "partition" },
    { field: "leader" },
    { field: "leaderEpoch", wide: true as const },
    { field: "replicas" },
    { field: "isr" },
    { field: "offlineReplicas", wide: true as const },
    { field: "earliestOffset" },
    { field: "latestOffset" },
  ];
  if (format !== "table" && format !== "wide") {
    const rows = isCsv(format) ? partitionRows : documents;
    const nameField = "name";
    return await printRows(out, format, { columns, nameField, rows });
  }
  // A filtered list of partitions does not give a topic's partition count.
  if (!isFiltered) await printTopics(out, format, found);
  await printRows(out, format, {
    columns,
    nameField: "topic",
    rows: partitionRows,
  });
}

async function printTopics(
  out: CommandContext["out"],
  format: OutputFormat,
  found: readonly WholeTopic[],
): Promise<void> {
  await printRows(out, format, {
    columns: [
      { field: "name" },
      { field: "partitionCount" },
      { field: "replicationFactor" },
      { field: "topicId", wide: true },
      { field: "configs" },
    ],
    nameField: "name",
    rows: found.map(({ name, topicId, configs, configsError, partitions }) => ({
      name,
      partitionCount: partitions.length,
      replicationFactor: (partitions[0]?.replicas as number[])?.length ?? 0,
      topicId,
      configs: configsError !== undefined
        ? "unknown"
        : Object.entries(configs).map(([key, value]) =>
          `${key}=${out.isTerminal ? withUnit(key, `${value}`) : value}`
        ),
    })),
  });
  if (found.length > 0) await out.line("");
}

/** Warns of the topics whose partitions cannot be compared with `min.insync.replicas`. */
async function factsWithMinIsr(
  context: CommandContext,
  admin: Admin,
  names: readonly string[],
): Promise<ReplicaFacts> {
  const bounds = await minIsrBounds(
    admin,
    names,
    await replicaFacts(admin, names),
  );
  const unbounded = await admin.describeTopics(
    names.filter((name) => bounds.minInSyncMax.get(name) === Infinity),
  );
  const unchecked = uncertainTopics(
    unbounded.flatMap(({ partitions }) => partitions),
    bounds,
  );
  if (unchecked.length > 0) {
    context.note(`warning: ${notCheckedLine(uncheckedMinIsr(unchecked))}`);
  }
  return bounds.facts;
}
