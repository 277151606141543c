// kq topic delete

import { command, type CommandContext } from "../../core/tools/cli/command.ts";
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
import type { Admin } from "../../core/client/admin.ts";
import { purgeFromTrash } from "./_trash.ts";
import {
  holdsClusterState,
  internalFlags,
  topicsToChange,
} from "../../core/tools/topics/name_patterns.ts";
import {
  deleteOrMissTopics,
  type DeletionResult,
} from "../../core/tools/topics/unconfirmed_results.ts";
import { noteTopicDeletions } from "../../core/tools/groups/deletion_impact.ts";
import { noteDryRun } from "../../core/tools/cli/dry_run.ts";
import { runChange, undoFlags } from "../../core/tools/change/change.ts";
import { type Effects, errorsOf } from "../../core/tools/change/effects.ts";
import {
  deletionUndo,
  previewDeletion,
} from "../../core/tools/configs/topic_deletion.ts";
import { previewFlags } from "../../core/tools/cli/preview.ts";
import { topicState } from "./_topic_state.ts";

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
    ...previewFlags,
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
      for (const { name, error } of topics) {
        if (error === null) warnOfClusterState(context, name);
      }
      const { results, purged } = await runChange(context, admin, flags, {
        state: () => topicState(admin, names),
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
            ? await previewDeletion(admin, topics)
            : await effects.track(
              topics.map(({ name, error }) =>
                error?.errorName === "UNKNOWN_TOPIC_OR_PARTITION"
                  ? null
                  : `topic ${name}`
              ),
              () => deleteOrMissTopics(admin, topics, context.note),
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

function warnOfClusterState({ note }: CommandContext, name: string): void {
  if (name === "_schemas") {
    note(
      "warning: _schemas is the schema registry; without it, no client can decode the records that have a schema, and new schemas reuse their ids",
    );
  } else if (holdsClusterState(name)) {
    note(
      `warning: ${name} is named like an internal topic, and may hold the state of the brokers or of a tool`,
    );
  }
}

/** Purges the deleted topics from the trash; returns those that were in it. */
async function purge(
  admin: Admin,
  effects: Effects,
  results: readonly DeletionResult[],
  isDryRun: boolean,
): Promise<string[]> {
  const names = results.filter(({ error }) =>
    error === null || error.errorName === "UNKNOWN_TOPIC_OR_PARTITION"
  ).map(({ name }) => name);
  // Without a quorum, the purge would time out even if it had nothing to do.
  if (
    results.some(({ isUnconfirmed }) => isUnconfirmed) &&
    (await purgeFromTrash(admin, names, true)).length === 0
  ) return [];
  // A retry does not list the topics that an attempt without a response has purged. The list
  // decides the exit code only for a topic that this command did not delete.
  const hasMissing = results.some(({ error }) =>
    error?.errorName === "UNKNOWN_TOPIC_OR_PARTITION"
  );
  const listed = hasMissing && !isDryRun
    ? await purgeFromTrash(admin, names, true)
    : [];
  const purged = await effects.track(
    names.map((name) => `${name} in the trash`),
    () => purgeFromTrash(admin, names, isDryRun),
  );
  return [...new Set([...purged, ...listed])];
}
