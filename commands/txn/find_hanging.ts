// kq txn find-hanging

import { command } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import {
  connectionFlags,
  listingFlags,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import { printRows } from "../../core/tools/cli/formats/rows.ts";
import { parseDuration } from "../../core/tools/cli/expressions/time_expression.ts";
import {
  parseTopicSpec,
  type TopicSpec,
} from "../../core/tools/cli/expressions/topic_spec.ts";
import { ExitError, UsageError } from "../../core/tools/cli/usage_error.ts";
import type { Admin } from "../../core/client/admin.ts";
import {
  partitionKey,
  type TopicPartition,
} from "../../core/client/metadata.ts";
import { reportItems } from "../../core/tools/cli/item_errors.ts";
import { withAdmin } from "../../core/tools/connection/connect.ts";
import { partitionsOf } from "../../core/tools/topics/topic_partitions.ts";
import {
  findOwners,
  openTransactions,
  producersOf,
} from "../../core/tools/transactions/transactions.ts";
import { incompleteIfHidden } from "../../core/tools/access/visibility.ts";
import { commandLine } from "../../core/platform/base/command_call.ts";

const MINUTE_MS = 60_000;

export default command({
  details: `
    Finds transactions that are open in a partition, have been idle for longer than the maximum
    transaction timeout, and that no transaction coordinator will end. They block read_committed
    consumers until \`kq txn abort\` aborts them.`,
  args: [],
  flags: {
    broker: {
      kind: "whole",
      also: ["broker-id"],
      min: 0,
      value: "ID",
      doc: "Query this broker, for the partitions it has a replica of",
    },
    topic: {
      kind: "text",
      doc: "Only this topic, or some of its partitions (orders:0,2)",
    },
    partition: {
      kind: "whole",
      short: "p",
      min: 0,
      doc: "Only this partition of --topic",
    },
    "max-transaction-timeout": {
      kind: "text",
      value: "TIME",
      default: "15m",
      doc: "The brokers' transaction.max.timeout.ms, such as 15m; a plain " +
        "number is minutes",
    },
    ...listingFlags,
    ...outputFlags,
    ...connectionFlags,
  },
  permissions: {
    needs: "Read Topic",
    note: "and Describe on all transactional ids",
  },
  examples: [
    "kq txn find-hanging",
    "kq txn find-hanging --topic orders --max-transaction-timeout 1h -o json",
  ],
  run: (context, { flags }) => {
    const { broker, topic, partition } = flags;
    if (partition !== undefined && topic === undefined) {
      throw new UsageError("--partition needs --topic");
    }
    const maxMs = durationOf(flags["max-transaction-timeout"]);
    return withAdmin(context, flags, async (admin) => {
      const partitions = await searched(admin, { broker, topic, partition });
      if (topic === undefined) {
        await incompleteIfHidden(context, admin, "topics");
      }
      const results = await producersOf(admin, partitions, broker, {
        openOnly: true,
      });
      const nowMs = context.host.clock.wallMs();
      const candidates = openTransactions(results).filter(({ producer }) =>
        nowMs - producer.lastTimestampMs > maxMs
      );
      const owned = await findOwners(admin, candidates);
      const hanging = owned.filter(({ owner }) => owner === null)
        .map(({ transaction }) => transaction);
      await printRows(context.out, flags.output, {
        columns: [
          { field: "topic" },
          { field: "partition" },
          { field: "producerId" },
          { field: "producerEpoch" },
          { field: "coordinatorEpoch" },
          { field: "startOffset" },
          { field: "lastTimestampMs", wide: true },
          { field: "durationMs" },
        ],
        nameField: "name",
        rows: hanging.map(({ topic, partition, producer }) => ({
          name: `${topic}:${partition}`,
          topic,
          partition,
          producerId: producer.producerId,
          producerEpoch: producer.producerEpoch,
          coordinatorEpoch: producer.coordinatorEpoch,
          startOffset: producer.currentTransactionStartOffset,
          lastTimestampMs: producer.wideLastTimestampMs ??
            producer.lastTimestampMs,
          durationMs: nowMs - producer.lastTimestampMs,
        })),
      });
      for (const { topic, partition, producer } of hanging) {
        context.note(
          `${
            commandLine({
              command: "txn abort",
              args: [`${topic}:${partition}`],
              flags: {
                "start-offset": `${producer.currentTransactionStartOffset}`,
                "dry-run": true,
              },
            })
          } previews its abort`,
        );
      }
      return reportItems(
        context,
        results.map(({ topic, partition, error }) => ({
          name: `${topic}:${partition}`,
          error,
        })),
      );
    });
  },
});

/** The partitions to search, optionally only those with a replica on one broker. */
async function searched(
  admin: Admin,
  asked: {
    readonly broker: number | undefined;
    readonly topic: string | undefined;
    readonly partition: number | undefined;
  },
): Promise<TopicPartition[]> {
  const { broker, topic, partition } = asked;
  const partitions = topic === undefined
    ? null
    : await partitionsOf(admin, [specOf(topic, partition)]);
  if (partitions !== null && broker === undefined) return partitions;
  const names = topic === undefined
    ? (await admin.listTopics({ includeInternal: true })).map(({ name }) =>
      name
    )
    : [partitions![0].topic];
  // A topic that has been deleted since then has no partitions.
  const described = (await admin.describeTopics(names)).flatMap((topic) =>
    topic.partitions
  );
  if (broker === undefined) return described;
  const { nodes } = await admin.describeCluster();
  if (!nodes.some(({ id }) => id === broker)) {
    throw new ExitError(ExitCode.NOT_FOUND, `broker ${broker} does not exist`);
  }
  const wanted = partitions === null
    ? null
    : new Set(partitions.map(partitionKey));
  return described.filter((place) =>
    place.replicas.includes(broker) &&
    (wanted === null || wanted.has(partitionKey(place)))
  );
}

function specOf(text: string, partition: number | undefined): TopicSpec {
  const spec = parseTopicSpec(text);
  if (partition === undefined) return spec;
  if (spec.partitions === null) return { ...spec, partitions: [partition] };
  throw new UsageError("--partition and TOPIC:N are mutually exclusive");
}

function durationOf(text: string): number {
  const ms = /^\d{1,9}$/.test(text)
    ? Number(text) * MINUTE_MS
    : parseDuration(text);
  if (ms !== null) return ms;
  throw new UsageError(
    "--max-transaction-timeout: expected a duration such as 15m, or minutes, " +
      `got ${JSON.stringify(text)}`,
  );
}
