// kq topic copy

import type { TunnelOptionNames } from "../../core/client/tunnel.ts";
import {
  checkFlags,
  connectionFlags,
  dryRunFlags,
  type FlagValues,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import { warnIgnored } from "../../core/tools/cli/args/ignored_flags.ts";
import { parseKeyValues } from "../../core/tools/cli/args/key_values.ts";
import { contentFlags } from "../../core/tools/cli/args/content_flags.ts";
import { registryFlags } from "../../core/tools/cli/args/registry_flags.ts";
import { searchFlags } from "../../core/tools/cli/args/search_flags.ts";
import { command, type CommandContext } from "../../core/tools/cli/command.ts";
import { clientConfig } from "../../core/tools/cli/connection.ts";
import { parseOffset } from "../../core/tools/cli/expressions/offset_expression.ts";
import {
  checkTopicName,
  parseTopicSpec,
  type TopicSpec,
} from "../../core/tools/cli/expressions/topic_spec.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import { configItems } from "../../core/tools/configs/config_items.ts";
import { completeSettings } from "../../core/tools/configs/setting_names.ts";
import { withAdminOf } from "../../core/tools/connection/connect.ts";
import {
  type Checkpoint,
  parseCheckpoint,
} from "../../core/tools/copy/checkpoint.ts";
import type { RecordSearch } from "../../core/tools/registry/record_search.ts";
import { copyTopic, RETRY_TIMEOUT_MS } from "./_copy_run.ts";
import type { RepartitionRequest } from "./_copy_repartition.ts";
import { COPY_PARTITIONER_NAMES } from "../../core/tools/copy/partitioners.ts";

const FLAGS = {
  "from-offset": {
    kind: "text",
    short: "s",
    value: "OFFSET",
    doc: "Start offset: earliest (default), stored, N, -N, +N, @TIME",
  },
  "to-offset": {
    kind: "text",
    short: "e",
    value: "OFFSET",
    doc:
      "Stop offset (exclusive), in the same forms (default: the end offset at startup)",
  },
  partition: {
    kind: "whole",
    short: "p",
    min: 0,
    many: true,
    doc: "Only this partition; same as SOURCE:N",
  },
  group: {
    kind: "text",
    short: "g",
    doc: "The consumer group whose offsets `stored` means; they do not change",
  },
  "max-messages": {
    kind: "whole",
    short: "n",
    min: 1,
    value: "N",
    doc: "Stop after N records",
  },
  ...searchFlags,
  decode: {
    kind: "text",
    value: "value|key|both|auto|none",
    doc:
      "What must have a schema; by default, filters decode whatever has one, and with none nothing. The original bytes are copied",
  },
  ...contentFlags,
  ...registryFlags,
  "to-bootstrap-server": {
    kind: "text",
    value: "HOST:PORT,…",
    doc: "The target's cluster (default: the source's)",
  },
  "to-profile": {
    kind: "text",
    value: "NAME",
    doc: "The profile of the target's cluster",
  },
  "to-command-config": {
    kind: "text",
    value: "FILE",
    doc: "Client settings for the target's cluster",
  },
  config: {
    kind: "text",
    short: "c",
    many: true,
    value: "KEY=VALUE",
    complete: completeSettings("=", "topic"),
    doc: "A topic config for a new target, such as retention.ms=-1",
  },
  "replication-factor": {
    kind: "whole",
    short: "r",
    min: 1,
    max: 32_767,
    doc: "The replication factor of a new target (default: the source's)",
  },
  repartition: {
    kind: "switch",
    doc:
      "Choose each record's partition from its key, as the source's producers do",
  },
  partitions: {
    kind: "whole",
    min: 1,
    value: "N",
    doc:
      "With --repartition, the number of partitions of a new target (default: the source's)",
  },
  partitioner: {
    kind: "choice",
    of: COPY_PARTITIONER_NAMES,
    value: "NAME",
    doc:
      "With --repartition, the producers' partitioner, if the source's keys do not reveal it",
  },
  resume: {
    kind: "text",
    value: "POSITION",
    doc: "Continue a copy; an interrupted copy prints the value",
  },
  yes: { kind: "switch", short: "y", doc: "Copy in spite of warnings" },
  ...dryRunFlags,
  ...checkFlags,
  ...outputFlags,
  ...connectionFlags,
} as const;

/** `--connect-to` and `--proxy` apply only to the source. */
const TARGET_TUNNEL: TunnelOptionNames = {
  mapping: "connect.to",
  proxy: "proxy.url",
  location: "the file of --to-command-config or the profile of --to-profile",
};

type Flags = FlagValues<typeof FLAGS>;

export default command({
  details: `
    Copies keys, values, tombstones, headers and timestamps to the same partitions of the target, in
    order. Only committed records are copied, up to the end offsets at the start. The records get new
    offsets; kq mirror keeps offsets and consumer groups.

    A missing target is created like the source. The command asks for confirmation if the partition
    counts differ, the target has records, its settings would delete or change the copied records,
    or its schema registry (schema.registry.url, or else the topic _schemas) lacks their schemas.

    --repartition tests the oldest and newest keys of each source partition, and exits with 3 unless
    exactly one partitioner fits: murmur2_random (Java), consistent_random (librdkafka),
    fnv1a_random (Sarama) or kafkajs_legacy. Stop the source's producers first. The source
    partitions are merged by timestamp, each in its own order. If the target is compacted, a key is in
    several source partitions, and timestamps cannot decide which value is the newest, the command warns;
    with --require-checks it fails. Without --repartition, a partition that fails does not stop the others.

    An interrupted copy prints the command that continues it. After kill -9, repeat the command
    without --yes, and it offers to continue.

    Ranges and filters are those of kq consume. With a --to-… flag for another cluster, the other
    connection flags apply only to the source. Failures are retried for 2 minutes, or for --timeout.`,
  args: [
    {
      name: "SOURCE",
      doc: "A topic, or some of its partitions (orders:0,2)",
      complete: ({ names }) => names("topic"),
    },
    {
      name: "TARGET",
      doc: "The topic to write to",
      complete: ({ names }) => names("topic"),
    },
  ],
  flags: FLAGS,
  permissions: {
    needs:
      "Read Topic, DescribeConfigs Topic, Create Topic @copy, Write Topic @copy",
    note:
      "an existing target needs DescribeConfigs in place of Create; to continue a copy, also one that created its target, grant DescribeConfigs and Read on the target; a new target also needs AlterConfigs and DescribeConfigs if it gets settings that change or reject records, such as LogAppendTime, timestamp limits or schema validation",
  },
  noUndo: "consumers may read the records at once",
  examples: [
    "kq topic copy orders orders-test",
    "kq topic copy orders orders-eu --from-offset @-1h --where 'value.region == \"eu\"' --dry-run",
    "kq topic copy orders orders --to-profile staging",
    "kq topic copy orders orders-v2 --repartition --partitions 12",
  ],
  finishesItself: true,
  run: async (context, { flags, args, argv = [] }) => {
    const spec = specOf(args[0], flags.partition);
    checkTopicName(args[1]);
    const resumed = flags.resume === undefined
      ? null
      : parseCheckpoint(flags.resume);
    const repartition = repartitionOf(flags, resumed);
    const nowMs = resumed?.nowMs ?? context.host.clock.wallMs();
    const from = parseOffset(flags["from-offset"] ?? "earliest", nowMs);
    const to = flags["to-offset"] === undefined
      ? null
      : parseOffset(flags["to-offset"], nowMs);
    if (from.kind !== "stored" && to?.kind !== "stored") {
      warnIgnored(context, flags, ["group"], "without the offset `stored`");
    }
    const configs = Object.fromEntries(
      parseKeyValues("--config", flags.config.flatMap(configItems)),
    );
    const config = await clientConfig(context, flags);
    const targetConfig = await otherClusterOf(context, flags) ?? config;
    const search = await searchOf(context, config, flags, nowMs);
    // With a client for each side, fetches do not wait behind writes.
    await withAdminOf(
      context,
      config,
      (sourceAdmin) =>
        withAdminOf(context, targetConfig, (targetAdmin) => {
          if (targetConfig !== config) {
            targetAdmin.cluster.setTunnelOptionNames(TARGET_TUNNEL);
          }
          return copyTopic(context, {
            source: { admin: sourceAdmin, topic: spec.topic },
            target: { admin: targetAdmin, topic: args[1] },
            spec,
            from,
            to,
            group: flags.group,
            config,
            targetConfig,
            search,
            nowMs,
            repartition,
            resumed,
            argv,
            countMax: flags["max-messages"] ?? Infinity,
            creation: {
              configs,
              replicationFactor: flags["replication-factor"],
            },
            timeoutMs: flags.timeout,
            isDryRun: flags["dry-run"],
            yes: flags.yes,
            output: flags.output,
          });
        }),
      // A resumed copy starts after the unread records, so an error must not hide them.
    ).finally(() => search?.report(context));
  },
});

function repartitionOf(
  flags: Flags,
  resumed: Checkpoint | null,
): RepartitionRequest | null {
  const { repartition, partitions, partitioner } = flags;
  if (resumed !== null && repartition !== (resumed.repartitioning !== null)) {
    throw new UsageError(
      `--resume: this position is of a copy ${
        repartition ? "without" : "with"
      } --repartition`,
    );
  }
  const used = resumed?.repartitioning?.partitioner;
  if (used !== undefined && (partitioner ?? used) !== used) {
    throw new UsageError(
      `--resume: this position is of a copy with --partitioner ${used}; omit --partitioner, or copy to a new topic`,
    );
  }
  // In `kq topic create` and `kq topic alter`, -p is the partition count.
  if (repartition && flags.partition.length > 0) {
    throw new UsageError(
      "-p selects a source partition; with --repartition, pass --partitions for the target's partition count, or write SOURCE:N",
    );
  }
  if (repartition) return { partitionCount: partitions, partitioner };
  if (partitions === undefined && partitioner === undefined) return null;
  throw new UsageError(
    `--${
      partitions === undefined ? "partitioner" : "partitions"
    } needs --repartition`,
  );
}

function specOf(text: string, partitions: readonly number[]): TopicSpec {
  const spec = parseTopicSpec(text);
  if (partitions.length === 0) return spec;
  if (spec.partitions === null) return { ...spec, partitions };
  throw new UsageError("--partition and SOURCE:N are mutually exclusive");
}

/** The client settings of the target's cluster; `null` if it is the source's. */
async function otherClusterOf(
  context: CommandContext,
  flags: Flags,
): Promise<Map<string, string> | null> {
  const named = {
    "bootstrap-server": flags["to-bootstrap-server"],
    "command-config": flags["to-command-config"],
    profile: flags["to-profile"],
  };
  if (Object.values(named).every((value) => value === undefined)) return null;
  return await clientConfig(context, {
    ...named,
    X: [],
    timeout: flags.timeout,
    isSecondCluster: true,
  });
}

async function searchOf(
  context: CommandContext,
  config: ReadonlyMap<string, string>,
  flags: Flags,
  nowMs: number,
): Promise<RecordSearch | null> {
  if (flags.grep.length + flags.where.length === 0) {
    warnIgnored(
      context,
      flags,
      ["decode", "key-type", "value-type", "schema-registry"],
      "without --grep or --where",
    );
    return null;
  }
  const { RecordSearch } = await import(
    "../../core/tools/registry/record_search.ts"
  );
  const patience = { limitMs: flags.timeout ?? RETRY_TIMEOUT_MS, hasEnd: true };
  return new RecordSearch(flags, nowMs, { context, config, patience });
}
