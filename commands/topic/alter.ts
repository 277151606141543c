// kq topic alter

import { command, type CommandContext } from "../../core/tools/cli/command.ts";
import {
  connectionFlags,
  listingFlags,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import { printRows } from "../../core/tools/cli/formats/rows.ts";
import { hasName } from "../../core/tools/inventory/read_errors.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import type { Admin } from "../../core/client/admin.ts";
import { type ConfigChange } from "../../core/client/admin/types.ts";
import { errorField, reportItems } from "../../core/tools/cli/item_errors.ts";
import { parseKeyValues } from "../../core/tools/cli/args/key_values.ts";
import { withAdmin } from "../../core/tools/connection/connect.ts";
import { configItems } from "../../core/tools/configs/config_items.ts";
import { noteFactorPlan } from "../../core/tools/reassignment/factor_plan.ts";
import { checkDeletedConfigs } from "../../core/tools/configs/unknown_configs.ts";
import { replicaCounts, warnOfReplicas } from "./_replica_counts.ts";
import {
  internalFlags,
  topicsToChange,
} from "../../core/tools/topics/name_patterns.ts";
import { movedKeyHarms } from "../../core/tools/topics/added_partitions.ts";
import { acceptingFlag, type Harm } from "../../core/tools/cli/harm.ts";
import { runChange, undoFlags } from "../../core/tools/change/change.ts";
import {
  missingUnitHarms,
  retentionHarms,
} from "../../core/tools/configs/retention_cost.ts";
import {
  type AlterationPlan,
  alterationUndo,
  applyAlteration,
  planAlteration,
  topicResource,
} from "../../core/tools/configs/topic_alteration.ts";
import {
  parseThrottle,
  throttleFlag,
} from "../../core/tools/reassignment/throttle.ts";
import { completeSettings } from "../../core/tools/configs/setting_names.ts";
import { commandLine } from "../../core/platform/base/command_call.ts";
import { previewFlags } from "../../core/tools/cli/preview.ts";
import { topicState } from "./_topic_state.ts";
import { noteDryRun } from "../../core/tools/cli/dry_run.ts";

export default command({
  details: `
    Checks every change first: a topic for which one is rejected stays as it is. Then it changes the
    settings, the partition count and the replication factor, in that order. It does not wait for
    new replicas. If a topic already has that many partitions or more, only its settings change,
    and the command exits with 1.`,
  args: [{
    name: "TOPIC",
    flag: "topic",
    doc: "A topic; with --regex, a pattern",
    many: true,
  }],
  flags: {
    regex: {
      kind: "switch",
      short: "r",
      doc: "Treat the names as regular expressions",
    },
    partitions: {
      kind: "whole",
      short: "p",
      min: 1,
      doc: "New partition count; can only increase",
    },
    "replication-factor": {
      kind: "whole",
      also: ["replicas"],
      min: 1,
      max: 32_767,
      doc: "New replication factor",
    },
    ...throttleFlag(
      "With --replication-factor: the replication throttle per broker, such as 30MB/s",
    ),
    config: {
      kind: "text",
      short: "c",
      also: ["add-config"],
      many: true,
      value: "KEY=VALUE",
      complete: completeSettings("=", "topic"),
      doc: "Set a topic config",
    },
    "delete-config": {
      kind: "text",
      many: true,
      value: "KEY",
      complete: completeSettings("", "topic"),
      doc: "Reset a topic config to its default",
    },
    "dry-run": { kind: "switch", doc: "Validate only; change nothing" },
    ...internalFlags,
    ...listingFlags,
    yes: acceptingFlag(
      "the change deletes records, or misplaces a compacted topic's keys",
    ),
    ...undoFlags,
    ...previewFlags,
    ...outputFlags,
    ...connectionFlags,
  },
  permissions: {
    needs: "AlterConfigs Topic",
    note:
      "Alter for --partitions, and Alter on the cluster for --replication-factor",
  },
  reportsEachItem: true,
  examples: [
    "kq topic alter orders --partitions 6",
    "kq topic alter orders --config retention.ms=3600000",
    "kq topic alter orders --replication-factor 3 --throttle 30MB/s",
  ],
  run: async (context, { flags, args }) => {
    const number = flags.regex && args.length > 1 &&
      args.find((text) => /^\d+$/.test(text));
    if (number) {
      throw new UsageError(
        `-r means --regex here, so ${number} would be a pattern: use --replication-factor ${number}`,
      );
    }
    const changes: ConfigChange[] = [
      ...[
        ...parseKeyValues("--config", flags.config.flatMap(configItems)),
      ].map(([name, value]) => ({
        name,
        operation: "set" as const,
        value,
      })),
      ...flags["delete-config"].flatMap((text) => text.split(",")).map((
        name,
      ) => ({
        name,
        operation: "delete" as const,
        value: null,
      })),
    ];
    const factor = flags["replication-factor"];
    if (
      changes.length === 0 && flags.partitions === undefined &&
      factor === undefined
    ) {
      throw new UsageError(
        "nothing to alter: specify --partitions, --replication-factor, " +
          "--config or --delete-config",
      );
    }
    const bytesPerSecond = parseThrottle(flags.throttle);
    if (bytesPerSecond !== null && factor === undefined) {
      throw new UsageError("--throttle needs --replication-factor");
    }
    const { partitions: partitionCount } = flags;
    const { items, perBroker } = await withAdmin(
      context,
      flags,
      async (admin) => {
        const names = await topicsToChange(context, admin, args, flags);
        if (!flags["dry-run"]) context.stopIfIncomplete();
        await checkDeletedConfigs(
          context,
          admin,
          names.map(topicResource),
          changes,
        );
        const plan = await planAlteration(admin, names, {
          changes,
          partitionCount,
          factor,
          bytesPerSecond,
        }, flags["dry-run"]);
        await noteIfFewerPartitions(context, admin, plan);
        if (flags["dry-run"] && context.preview) {
          await noteAddedPartitions(context, admin, plan);
        }
        const found = [
          ...await showCost(context, admin, plan),
          ...missingUnitHarms(context, flags.config),
        ];
        // Counted first, because a mutation quota throttles the requests after the change.
        const perBroker = partitionCount === undefined
          ? null
          : await replicasWith(admin, plan.names, partitionCount);
        const errors = await runChange(context, admin, flags, {
          state: () =>
            topicState(admin, names, changes.map(({ name }) => name)),
          undo: () => alterationUndo(admin, plan, { throttle: flags.throttle }),
          harms: { found, flag: "yes" },
          isCompound: plan.isCompound,
          run: async (isDryRun, effects) =>
            isDryRun
              ? plan.rejected
              : await applyAlteration(context, admin, plan, effects),
        });
        const items = names.map((name) => ({
          name,
          error: errors.get(name) ?? null,
        }));
        const isAltered = items.some(({ error }) => error === null);
        return { items, perBroker: isAltered ? perBroker : null };
      },
    );
    await printRows(context.out, flags.output, {
      columns: [{ field: "name" }, { field: "altered" }],
      nameField: "name",
      rows: items.map(({ name, error }) => ({
        name,
        altered: error === null && !flags["dry-run"],
        ...errorField(error),
      })),
    });
    if (perBroker !== null) warnOfReplicas(context, perBroker);
    return reportItems(context, items);
  },
});

async function noteIfFewerPartitions(
  context: CommandContext,
  admin: Admin,
  { rejected, partitionCount }: AlterationPlan,
): Promise<void> {
  const names = [...rejected.keys()].filter((name) =>
    hasName(rejected.get(name), "INVALID_PARTITIONS")
  );
  if (names.length === 0) return;
  // The hint must not hide the rejection.
  const topics = await admin.describeTopics(names).catch(() => []);
  const larger = topics.find(({ partitions }) =>
    partitions.length > partitionCount!
  );
  if (larger === undefined) return;
  context.noteAtEnd(
    `note: partitions cannot be removed; ${
      commandLine({
        command: "topic copy",
        args: [larger.name, "NEW"],
        flags: { repartition: true, partitions: `${partitionCount}` },
      })
    } writes a topic with fewer`,
  );
}

/** A preview names the count that its confirmation expects. */
async function noteAddedPartitions(
  context: CommandContext,
  admin: Admin,
  { names, partitionCount }: AlterationPlan,
): Promise<void> {
  if (partitionCount === undefined || names.length === 0) return;
  for (const { name, partitions } of await admin.describeTopics(names)) {
    noteDryRun(
      context,
      `increase the partitions of ${name} from ${partitions.length} to ${partitionCount}`,
    );
  }
}

async function showCost(
  context: CommandContext,
  admin: Admin,
  { names, configured, changes, partitionCount, replicas, bytesPerSecond }:
    AlterationPlan,
): Promise<Harm[]> {
  const keyHarms = partitionCount === undefined
    ? []
    : await movedKeyHarms(context, admin, names);
  if (replicas !== null) {
    await noteFactorPlan(context, admin, replicas, bytesPerSecond);
  }
  const requests = configured.map((name) => ({
    resource: topicResource(name),
    changes,
  }));
  return [...keyHarms, ...await retentionHarms(context, admin, requests)];
}

/** Replicas per broker once these topics have the new partition count; `null` if there are none. */
async function replicasWith(
  admin: Admin,
  names: readonly string[],
  partitionCount: number,
): Promise<number | null> {
  if (names.length === 0) return null;
  const { brokerCount, perBroker } = await replicaCounts(admin, new Set(names));
  const topics = await admin.listTopics({ includeInternal: true });
  const count = topics.filter(({ name }) => names.includes(name))
    .reduce((sum, topic) => sum + partitionCount * topic.replicationFactor, 0);
  return perBroker + Math.ceil(count / brokerCount);
}
