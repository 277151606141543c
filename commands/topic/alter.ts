// kq topic alter

import { command, type CommandContext } from "../../core/tools/cli/command.ts";
import {
  connectionFlags,
  listingFlags,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import { printRows } from "../../core/tools/cli/formats/rows.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import type { Admin } from "../../core/client/admin.ts";
import {
  type ConfigChange,
  type ConfigResource,
  ConfigResourceType,
} from "../../core/client/admin/types.ts";
import { errorField, reportItems } from "../../core/tools/cli/item_errors.ts";
import { parseKeyValues } from "../../core/tools/cli/args/key_values.ts";
import { withAdmin } from "../../core/tools/connection/connect.ts";
import { configItems } from "../../core/tools/configs/config_items.ts";
import {
  changeFactor,
  planFactor,
} from "../../core/tools/reassignment/replication_factor.ts";
import { checkDeletedConfigs } from "../../core/tools/configs/unknown_configs.ts";
import { replicaCounts, warnOfReplicas } from "./_replica_counts.ts";
import {
  internalFlags,
  topicsToChange,
} from "../../core/tools/topics/name_patterns.ts";
import { warnOfMovedKeys } from "../../core/tools/topics/added_partitions.ts";
import { runChange, undoFlags } from "../../core/tools/change/change.ts";
import {
  confirmRetention,
  retentionFlags,
  warnOfRetention,
} from "../../core/tools/configs/retention_cost.ts";
import { configUndo } from "../../core/tools/configs/config_undo.ts";
import { reassignmentUndo } from "../../core/tools/reassignment/reassignment_undo.ts";
import {
  cannotRestore,
  joinUndos,
  type Undo,
} from "../../core/tools/change/undo.ts";

export default command({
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
    config: {
      kind: "text",
      short: "c",
      also: ["add-config"],
      many: true,
      value: "KEY=VALUE",
      doc: "Set a topic config",
    },
    "delete-config": {
      kind: "text",
      many: true,
      value: "KEY",
      doc: "Reset a topic config to its default",
    },
    "dry-run": { kind: "switch", doc: "Validate only; change nothing" },
    ...internalFlags,
    ...listingFlags,
    ...retentionFlags,
    ...undoFlags,
    ...outputFlags,
    ...connectionFlags,
  },
  permissions: { needs: "AlterConfigs Topic", note: "Alter for --partitions" },
  examples: [
    "kq topic alter orders --partitions 6",
    "kq topic alter orders --config retention.ms=3600000",
    "kq topic alter orders --replication-factor 3",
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
    const { items, perBroker } = await withAdmin(
      context,
      flags,
      async (admin) => {
        const names = await topicsToChange(context, admin, args, flags);
        if (!flags["dry-run"]) context.stopIfIncomplete();
        await checkDeletedConfigs(
          context,
          admin,
          names.map((name) => ({ type: ConfigResourceType.topic, name })),
          changes,
        );
        if (factor !== undefined && flags.partitions !== undefined) {
          // Added partitions cannot be removed, so an impossible factor must fail first.
          await planFactor(admin, names, factor);
        }
        if (flags.partitions !== undefined) {
          await warnOfMovedKeys(context, admin, names);
        }
        // Counted first, because a mutation quota throttles the requests after the change.
        const perBroker = flags.partitions === undefined
          ? null
          : await replicasWith(admin, names, flags.partitions);
        const alteration = {
          changes,
          partitionCount: flags.partitions,
          factor,
        };
        const { resources, rejected } = await validateConfigs(
          admin,
          names,
          changes,
        );
        const deletesRecords = await warnOfRetention(
          context,
          admin,
          resources.map((resource) => ({ resource, changes })),
        );
        const sent = names.filter((name) => !rejected.has(name));
        const errors = await runChange(context, admin, flags, {
          undo: () => alterationUndo(admin, resources, alteration),
          confirm: () =>
            confirmRetention(context, {
              yes: flags.yes,
              deletesRecords,
              typed: flags.config,
            }),
          run: (isDryRun) =>
            alter(context, admin, sent, {
              ...alteration,
              validateOnly: isDryRun,
            }),
        });
        const items = names.map((name) => ({
          name,
          error: rejected.get(name) ?? errors.get(name) ?? null,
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

interface Alteration {
  readonly changes: readonly ConfigChange[];
  readonly partitionCount: number | undefined;
  readonly factor: number | undefined;
}

/** The topics that accept the new settings, and the errors of those to leave unchanged. */
async function validateConfigs(
  admin: Admin,
  names: readonly string[],
  changes: readonly ConfigChange[],
): Promise<{ resources: ConfigResource[]; rejected: Map<string, Error> }> {
  const resources = names.map((name) => ({
    type: ConfigResourceType.topic,
    name,
  }));
  if (changes.length === 0) return { resources, rejected: new Map() };
  const results = await admin.incrementalAlterConfigs(
    resources.map((resource) => ({ resource, changes })),
    { validateOnly: true },
  );
  return {
    resources: results.filter(({ error }) => error === null).map((
      { resource },
    ) => resource),
    // A denied change is still sent, because the audit log omits validations.
    rejected: new Map(
      results.flatMap(({ resource, error }) =>
        error === null || error.errorName === "TOPIC_AUTHORIZATION_FAILED"
          ? []
          : [[resource.name, error]]
      ),
    ),
  };
}

async function alterationUndo(
  admin: Admin,
  resources: readonly ConfigResource[],
  { changes, partitionCount, factor }: Alteration,
): Promise<Undo> {
  const names = resources.map(({ name }) => name);
  const parts = [await configUndo(admin, resources, changes)];
  if (factor !== undefined) {
    parts.push(
      await reassignmentUndo(
        admin,
        (await planFactor(admin, names, factor)).moves,
      ),
    );
  }
  if (partitionCount !== undefined) {
    parts.push(
      cannotRestore(
        "the partition count, because partitions cannot be removed",
      ),
    );
  }
  return joinUndos(parts);
}

/** @returns The errors, by topic. */
async function alter(
  context: CommandContext,
  admin: Admin,
  names: readonly string[],
  { changes, partitionCount, factor, validateOnly }: Alteration & {
    readonly validateOnly: boolean;
  },
): Promise<Map<string, Error>> {
  const errors = new Map<string, Error>();
  if (changes.length === 0 && partitionCount === undefined) {
    // A plan for a new replication factor has no entry for a missing topic.
    for (const { name, error } of await admin.describeTopics(names)) {
      if (error !== null) errors.set(name, error);
    }
  }
  if (changes.length > 0 && names.length > 0) {
    const results = await admin.incrementalAlterConfigs(
      names.map((name) => ({
        resource: { type: ConfigResourceType.topic, name },
        changes,
      })),
      { validateOnly },
    );
    for (const { resource, error } of results) {
      if (error !== null) errors.set(resource.name, error);
    }
  }
  const rest = names.filter((name) => !errors.has(name));
  if (partitionCount !== undefined && rest.length > 0) {
    const topics = rest.map((name) => ({ name, partitionCount }));
    for (
      const { name, error } of await admin.createPartitions(topics, {
        validateOnly,
      })
    ) {
      if (error !== null) errors.set(name, error);
    }
  }
  if (factor !== undefined) {
    const rejected = await changeFactor(context, admin, {
      names: names.filter((name) => !errors.has(name)),
      factor,
      validateOnly,
    });
    for (const [name, error] of rejected) errors.set(name, error);
  }
  return errors;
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
