// kq topic create

import { createOrFindTopics } from "../../core/tools/topics/unconfirmed_results.ts";
import { command } from "../../core/tools/cli/command.ts";
import {
  connectionFlags,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import {
  isTableForPerson,
  printRows,
} from "../../core/tools/cli/formats/rows.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import type { Admin } from "../../core/client/admin.ts";
import type { CreatedTopic, NewTopic } from "../../core/client/admin/types.ts";
import { errorField, reportItems } from "../../core/tools/cli/item_errors.ts";
import { parseKeyValues } from "../../core/tools/cli/args/key_values.ts";
import { topicNames } from "../../core/tools/topics/topic_names.ts";
import { withAdmin } from "../../core/tools/connection/connect.ts";
import { configItems } from "../../core/tools/configs/config_items.ts";
import {
  type ReplicaCounts,
  replicaCounts,
  warnOfReplicas,
} from "./_replica_counts.ts";
import { likeTopic } from "./_template.ts";
import { completeSettings } from "../../core/tools/configs/setting_names.ts";

export default command({
  args: [{
    name: "TOPIC",
    flag: "topic",
    doc: "Name of a new topic",
    many: true,
  }],
  flags: {
    partitions: {
      kind: "whole",
      short: "p",
      min: 1,
      doc: "Number of partitions (default: the broker's num.partitions)",
    },
    "replication-factor": {
      kind: "whole",
      short: "r",
      also: ["replicas"],
      min: 1,
      max: 32_767,
      doc: "Replication factor (default: the broker's)",
    },
    "replica-assignment": {
      kind: "text",
      value: "0:1,1:2,…",
      doc: "Broker ids for each partition, instead of -p and -r",
    },
    config: {
      kind: "text",
      short: "c",
      also: ["topic-config"],
      many: true,
      value: "KEY=VALUE",
      complete: completeSettings("=", "topic"),
      doc: "A topic config",
    },
    like: {
      kind: "text",
      value: "TOPIC",
      doc:
        "Copy this topic's partition count, replication factor and configs; other flags override them",
    },
    "if-not-exists": { kind: "switch", doc: "Do not fail if the topic exists" },
    "dry-run": { kind: "switch", doc: "Validate only; create nothing" },
    ...outputFlags,
    ...connectionFlags,
  },
  permissions: { needs: "Create Topic" },
  noUndo: "kq topic delete deletes the topic, with any new records",
  reportsEachItem: true,
  examples: [
    "kq topic create orders --partitions 3",
    "kq topic create prices -p 6 -r 3 --config cleanup.policy=compact",
    "kq topic create orders-v2 --like orders -p 12",
  ],
  run: async (context, { flags, args }) => {
    const settings = {
      partitionCount: flags.partitions,
      replicationFactor: flags["replication-factor"],
      assignments: assignments(flags["replica-assignment"]),
      configs: Object.fromEntries(
        parseKeyValues("--config", flags.config.flatMap(configItems)),
      ),
    };
    if (
      settings.assignments && (flags.partitions ?? flags["replication-factor"])
    ) {
      throw new UsageError(
        "--replica-assignment sets both the partitions and their replicas: " +
          "omit --partitions and --replication-factor",
      );
    }
    const names = topicNames(args);
    const { items, perBroker } = await withAdmin(
      context,
      flags,
      async (admin) => {
        const shape = flags.like === undefined
          ? settings
          : await likeTopic(admin, flags.like, settings);
        const topics = names.map((name): NewTopic => ({ name, ...shape }));
        // Counted first, because a mutation quota throttles the requests after the change.
        const before = await replicaCounts(admin);
        const created = await createOrFindTopics(
          admin,
          topics,
          before.topics,
          context.note,
          { validateOnly: flags["dry-run"] },
        );
        const perBroker = replicasWith(before, created);
        const items = created.map((topic) =>
          flags["if-not-exists"] &&
            topic.error?.errorName === "TOPIC_ALREADY_EXISTS"
            ? { ...topic, error: null, exists: true }
            : { ...topic, exists: false }
        );
        return { items: await withCounts(admin, items), perBroker };
      },
    );
    // Scripts get -1 for a count that is unknown.
    const isForPerson = isTableForPerson(context.out, flags.output);
    const shown = (count: number): number | null =>
      isForPerson && count < 0 ? null : count;
    const rows = items.filter(({ error }) =>
      error === null || flags.output === "json"
    ).map((topic) => ({
      name: topic.name,
      partitionCount: shown(topic.partitionCount),
      replicationFactor: shown(topic.replicationFactor),
      topicId: topic.topicId,
      created: topic.error === null && !topic.exists && !flags["dry-run"],
      ...errorField(topic.error),
    }));
    await printRows(context.out, flags.output, {
      columns: [
        { field: "name" },
        { field: "partitionCount" },
        { field: "replicationFactor" },
        { field: "topicId", wide: true },
        { field: "created", wide: true },
      ],
      nameField: "name",
      rows,
    });
    if (perBroker !== null) warnOfReplicas(context, perBroker);
    return reportItems(context, items);
  },
});

interface CreatedItem extends CreatedTopic {
  /** Whether the topic already existed. */
  readonly exists: boolean;
}

/** Fetches the counts that the response omits: for existing topics, without DescribeConfigs, and on brokers before 2.4. */
async function withCounts(
  admin: Admin,
  items: readonly CreatedItem[],
): Promise<CreatedItem[]> {
  const unreported = items.filter((
    { error, exists, partitionCount, replicationFactor },
  ) =>
    error === null && (exists || partitionCount < 0 || replicationFactor < 0)
  );
  const described = new Map(
    (await admin.describeTopics(unreported.map(({ name }) => name)))
      .filter(({ error }) => error === null)
      .map((topic) => [topic.name, topic]),
  );
  return items.map((item) => {
    const found = described.get(item.name);
    return found === undefined ? item : {
      ...item,
      topicId: found.topicId,
      partitionCount: found.partitions.length,
      replicationFactor: found.partitions[0]?.replicas.length ?? 0,
    };
  });
}

/** Replicas per broker with these topics; `null` if none is new or the count is unknown. */
function replicasWith(
  { brokerCount, perBroker }: ReplicaCounts,
  created: readonly CreatedTopic[],
): number | null {
  let added = 0;
  const fresh = created.filter(({ error }) => error === null);
  for (const { partitionCount, replicationFactor } of fresh) {
    added += Math.max(0, partitionCount) * Math.max(1, replicationFactor);
  }
  if (added === 0) return null;
  return perBroker + Math.ceil(added / brokerCount);
}

// `0:1,1:2` is Kafka's format: commas separate partitions, and colons their brokers.
function assignments(text: string | undefined): number[][] | undefined {
  if (text === undefined) return undefined;
  return text.split(",").map((part) => {
    if (!/^\d{1,9}(:\d{1,9})*$/.test(part.trim())) {
      throw new UsageError(
        "--replica-assignment: expected comma-separated partitions, each " +
          "with colon-separated broker ids, such as 0:1,1:2, got " +
          `${JSON.stringify(text)}`,
      );
    }
    return part.trim().split(":").map(Number);
  });
}
