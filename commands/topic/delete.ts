// kq topic delete

import { command } from "../../core/tools/cli/command.ts";
import {
  connectionFlags,
  listingFlags,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import { printRows } from "../../core/tools/cli/formats/rows.ts";
import {
  errorField,
  nameList,
  reportItems,
} from "../../core/tools/cli/item_errors.ts";
import { requireConfirmation } from "../../core/tools/cli/confirmation.ts";
import { withAdmin } from "../../core/tools/connection/connect.ts";
import type { Admin, ItemResult } from "../../core/client/admin.ts";
import { purgeFromTrash } from "./_trash.ts";
import {
  internalFlags,
  topicsToChange,
} from "../../core/tools/topics/name_patterns.ts";
import { deniedTopics } from "../../core/tools/access/permissions.ts";
import { KafkaError } from "../../core/platform/wire/kafka/errors.ts";
import {
  ConfigResourceType,
  type TopicDescription,
} from "../../core/client/admin/types.ts";
import { ifAvailable } from "../../core/tools/topics/replica_status.ts";
import { noteTopicDeletions } from "../../core/tools/groups/deletion_impact.ts";
import { noteDryRun } from "../../core/tools/cli/dry_run.ts";
import { runChange, undoFlags } from "../../core/tools/change/change.ts";
import {
  cannotRestore,
  joinUndos,
  type Undo,
  undoBy,
  undoOf,
} from "../../core/tools/change/undo.ts";
import { ifSupported } from "../../core/tools/inventory/read_errors.ts";
import { configUndo } from "../../core/tools/configs/config_undo.ts";
import {
  offsetUndo,
  scopesOfOffsets,
} from "../../core/tools/offsets/offset_undo.ts";
import {
  replicasKey,
  SIDES,
} from "../../core/replication/controller/reassignment/decide_throttle.ts";
import { asError } from "../../core/client/client_error.ts";
import { SHARE } from "../../core/tools/groups/group_positions.ts";
import { offsetsOf } from "../../core/tools/inventory/groups.ts";
import { throwFirst } from "../../core/client/results.ts";
import { type Effects, errorsOf } from "../../core/tools/change/effects.ts";
import { byTopic } from "../../core/platform/base/by_topic.ts";
import { entityName } from "../../core/tools/configs/config_entity.ts";

export default command({
  details: `
    Asks for confirmation on a terminal; otherwise needs --yes. On kq brokers the topic stays in the
    trash for log.trash.retention.ms (24 hours), and kq topic undelete restores it.`,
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
    yes: { kind: "switch", short: "y", doc: "Do not ask for confirmation" },
    purge: {
      kind: "switch",
      doc: "Delete for good, also topics of this name that are in the trash",
    },
    "if-exists": {
      kind: "switch",
      doc: "Do not fail if a topic does not exist",
    },
    "dry-run": { kind: "switch", doc: "Show what would be deleted" },
    ...internalFlags,
    ...listingFlags,
    ...undoFlags,
    ...outputFlags,
    ...connectionFlags,
  },
  permissions: { needs: "Delete Topic" },
  examples: [
    "kq topic delete orders --yes",
    "kq topic delete -r 'test-.*' --dry-run",
  ],
  run: (context, { flags, args }) =>
    withAdmin(context, flags, async (admin) => {
      const names = await topicsToChange(context, admin, args, flags);
      const topics = names.length === 0
        ? []
        : await admin.describeTopics(names);
      const { results, purged } = await runChange(context, admin, flags, {
        undo: () => deletionUndo(admin, topics, flags.purge),
        confirm: async () => {
          if (names.length === 0) return;
          await noteTopicDeletions(context, flags, admin, names);
          const list = nameList(names);
          const question = flags.purge
            ? `Delete ${list} for good, also earlier topics with the same name in the trash?`
            : `Delete ${list} with all records?`;
          await requireConfirmation(context, flags.yes, question);
        },
        isCompound: names.length > 1,
        run: async (isDryRun, effects) => {
          if (names.length === 0) return { results: [], purged: [] };
          const results = isDryRun
            ? await preview(admin, topics)
            : await effects.track(
              topics.map(({ name, error }) =>
                error?.errorName === "UNKNOWN_TOPIC_OR_PARTITION"
                  ? null
                  : `topic ${name}`
              ),
              () => admin.deleteTopics(names),
              errorsOf,
            );
          return {
            results,
            purged: flags.purge
              ? await purge(admin, effects, results, isDryRun)
              : [],
          };
        },
      });
      const items = results.map((result) =>
        purged.includes(result.name) ? { ...result, error: null } : result
      ).filter(({ error }) =>
        !flags["if-exists"] || error?.errorName !== "UNKNOWN_TOPIC_OR_PARTITION"
      );
      if (flags["dry-run"]) {
        const found = results.filter(({ error }) => error === null).map((
          { name },
        ) => name);
        await noteTopicDeletions(context, flags, admin, found);
        for (const name of purged) {
          noteDryRun(context, `delete ${name} from the trash`);
        }
      }
      await printRows(context.out, flags.output, {
        columns: [{ field: "name" }, { field: "deleted" }],
        nameField: "name",
        rows: items.map(({ name, error }) => ({
          name,
          deleted: error === null && !flags["dry-run"],
          ...errorField(error),
        })),
      });
      return reportItems(context, items);
    }),
});

/** Restores the topics from the trash, if they go there. */
async function deletionUndo(
  admin: Admin,
  topics: readonly TopicDescription[],
  isPurged: boolean,
): Promise<Undo> {
  if (topics.length === 0) return undoBy();
  const valid = (await preview(admin, topics)).filter(({ error }) =>
    error === null
  ).map(({ name }) => name);
  if (valid.length === 0) return undoBy();
  const reason = isPurged
    ? "--purge skips the trash"
    : await ifSupported(admin.listDeletedTopics()) === null
    ? "this cluster has no trash"
    : await controllerHas(admin, "log.trash.retention.ms", "0")
    ? "log.trash.retention.ms=0 turns the trash off"
    : null;
  if (reason !== null) {
    return cannotRestore(`${nameList(valid)}, because ${reason}`);
  }
  return joinUndos([
    ...topics.filter(({ name }) => valid.includes(name)).map((
      { name, topicId },
    ) =>
      undoOf(
        `topic ${name}`,
        undoBy({
          command: "topic undelete",
          args: [name],
          flags: { id: topicId, "if-deleted": true },
        }),
      )
    ),
    // The trash keeps neither throttles nor the state of share groups.
    await configUndo(
      admin,
      valid.map((name) => ({ type: ConfigResourceType.topic, name })),
      SIDES.map((side) => ({
        name: replicasKey(side),
        operation: "delete",
        value: null,
      })),
      entityName,
    )
      .catch((error) =>
        cannotRestore(`any replication throttles: ${asError(error).message}`)
      ),
    await shareOffsetUndo(admin, valid).catch((error) =>
      cannotRestore(
        `the offsets of any share groups: ${asError(error).message}`,
      )
    ),
  ]);
}

async function shareOffsetUndo(
  admin: Admin,
  topics: readonly string[],
): Promise<Undo> {
  const groups = (await admin.listGroups()).filter(({ type }) =>
    type === SHARE
  );
  const { offsets, failed } = await offsetsOf(
    admin,
    new Map(groups.map(({ group }) => [group, SHARE])),
  );
  throwFirst(failed);
  const parts: Undo[] = [];
  for (const [topic, own] of byTopic(offsets)) {
    if (!topics.includes(topic)) continue;
    parts.push(
      undoOf(`topic ${topic}`, await offsetUndo(admin, scopesOfOffsets(own))),
    );
  }
  return joinUndos(parts);
}

/** False if this user may not read the setting. */
async function controllerHas(
  admin: Admin,
  key: string,
  wanted: string,
): Promise<boolean> {
  const { controllerId, nodes } = admin.cluster.metadata;
  if (!nodes.has(controllerId)) return false;
  const described = await ifAvailable(
    admin.describeConfigs([{
      type: ConfigResourceType.broker,
      name: `${controllerId}`,
    }], { keys: [key] }),
  );
  return described.flatMap(({ entries }) => entries).some(({ name, value }) =>
    name === key && value === wanted
  );
}

/** The results that a deletion would have. */
async function preview(
  admin: Admin,
  topics: readonly TopicDescription[],
): Promise<ItemResult[]> {
  const denied = await deniedTopics(
    admin,
    "Delete",
    topics.map(({ name }) => name),
  );
  const disabled = await controllerHas(admin, "delete.topic.enable", "false")
    ? new KafkaError(
      "TOPIC_DELETION_DISABLED",
      "the brokers have delete.topic.enable=false",
    )
    : null;
  return topics.map(({ name, error }) => ({
    name,
    error: denied.get(name) ?? error ?? disabled,
  }));
}

/** Purges the deleted topics from the trash; returns those that were in it. */
async function purge(
  admin: Admin,
  effects: Effects,
  results: readonly ItemResult[],
  isDryRun: boolean,
): Promise<string[]> {
  const names = results.filter(({ error }) =>
    error === null || error.errorName === "UNKNOWN_TOPIC_OR_PARTITION"
  ).map(({ name }) => name);
  return await effects.track(
    names.map((name) => `${name} in the trash`),
    () => purgeFromTrash(admin, names, isDryRun),
  );
}
