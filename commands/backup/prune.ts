// kq backup prune

import { type Job, retrying } from "../../core/tools/transfer/retries.ts";
import { listDatedBackups } from "../../core/tools/backup/backup_times.ts";
import {
  describeLastBackup,
  type LastBackup,
  lastBackupsOfTopics,
} from "../../core/tools/backup/last_backups.ts";
import { withLocation } from "../../core/tools/backup/location.ts";
import { noBackups } from "../../core/tools/backup/open_snapshot.ts";
import {
  checkKeepsFullBackup,
  expiredBackups,
  prune,
  supersededBackups,
} from "../../core/tools/backup/prune.ts";
import { counted } from "../../core/platform/base/counted.ts";
import { outputFlags } from "../../core/tools/cli/args/flags.ts";
import { command } from "../../core/tools/cli/command.ts";
import { printRows } from "../../core/tools/cli/formats/rows.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { ExitError, UsageError } from "../../core/tools/cli/usage_error.ts";
import { noteImpact } from "../../core/tools/groups/deletion_impact.ts";
import { fromFlags } from "./_backup.ts";
import { requireConfirmation } from "../../core/tools/cli/confirmation.ts";
import { topicPattern } from "../../core/tools/topics/topic_names.ts";

export default command({
  details: `
    Deletes the backups that no --keep flag keeps, and then the data that no backup needs. The
    newest backup is always kept. So are the last backup of each topic, and the last backup with
    records that a partition has lost, for example with its disk. It is safe while backups and
    restores are running. --keep-within trusts this machine's clock.

    Records that kq topic erase has removed are gone from the location once the backups from before
    the erasure are deleted.`,
  args: [],
  flags: {
    ...fromFlags,
    "keep-last": {
      kind: "whole",
      min: 1,
      value: "N",
      doc: "Keep the newest N backups",
    },
    "keep-within": {
      kind: "duration",
      value: "TIME",
      doc: "Keep the backups that are younger than this, such as 12h",
    },
    "keep-daily": {
      kind: "whole",
      min: 1,
      value: "N",
      doc: "Keep the last backup of each of the newest N days (UTC)",
    },
    "forget-topic": {
      kind: "text",
      many: true,
      value: "PATTERN",
      doc:
        "Do not keep the last backup of these topics' deleted or lost records",
    },
    "dry-run": { kind: "switch", doc: "Show what would be deleted" },
    yes: { kind: "switch", short: "y", doc: "Do not ask for confirmation" },
    ...outputFlags,
  },
  permissions: null,
  noUndo: "deleted backups do not come back",
  examples: [
    "kq backup prune --from /var/backups/kq --keep-within 24h --keep-daily 30 --yes",
  ],
  run: (context, { flags }) => {
    const { "keep-last": last, "keep-within": within, "keep-daily": daily } =
      flags;
    if ((last ?? within ?? daily) === undefined) {
      throw new UsageError(
        "specify --keep-last, --keep-within or --keep-daily",
      );
    }
    const policy = {
      lastCount: last ?? 1,
      withinMs: within ?? 0,
      dailyCount: daily ?? 0,
    };
    const forgotten = flags["forget-topic"].map((text) => topicPattern(text));
    return withLocation(
      context,
      ["--from", flags.from],
      flags,
      async (repository, job) => {
        const { ids, old } = await retrying(job, async () => {
          const backups = await listDatedBackups(job, repository);
          const ids = backups.map(({ id }) => id);
          if (ids.length === 0) throw noBackups(repository);
          const old = expiredBackups(backups, policy, job.clock.wallMs());
          await checkKeepsFullBackup(repository, [
            ...new Set(ids).difference(new Set(old)),
          ]);
          return { ids, old };
        });
        const topics = old.length + forgotten.length === 0
          ? []
          : await lastBackupsOfTopics(job, repository, ids);
        checkForgotten(
          job,
          flags["forget-topic"],
          topics.filter(({ backupId }) => backupId !== ids.at(-1)),
        );
        const isOld = new Set(old);
        const former = topics.filter(({ name, backupId, hasRecords }) =>
          hasRecords && isOld.has(backupId) &&
          !forgotten.some((each) => each.test(name))
        );
        const needed = Map.groupBy(former, ({ backupId }) => backupId);
        for (const [id, topics] of needed) {
          job.note(
            `keeping ${id}, the last backup of ${
              topics.map(describeLastBackup).join(", ")
            }: --forget-topic releases it`,
          );
        }
        const expired = old.filter((id) => !needed.has(id));
        await noteImpact(
          context,
          flags,
          "delete",
          () => describeExpired(expired, topics),
        );
        const isDryRun = flags["dry-run"];
        const question =
          `Delete ${expired.length} of ${ids.length} backups in ${repository.url}?`;
        if (
          expired.length > 0 && !isDryRun
        ) await requireConfirmation(context, flags.yes, question);
        const { idsBeforeErasure, ...result } = await prune(
          job,
          context.host,
          repository,
          expired,
          isDryRun,
          forgotten.length > 0,
        );
        if (idsBeforeErasure.length > 0) {
          job.note(
            `note: erased records may remain in ${
              counted(idsBeforeErasure.length, "kept backup")
            }, up to ${idsBeforeErasure.at(-1)}`,
          );
        }
        if (!isDryRun && old.length === ids.length - 1) {
          // A --follow may have finished one more backup of the old data meanwhile.
          for (
            const id of await retrying(job, () => repository.listBackups())
          ) {
            if (id > ids.at(-1)!) await checkKeepsFullBackup(repository, [id]);
          }
          const spared = [...isOld.difference(new Set(result.deletedIds))];
          for (
            const id of await retrying(
              job,
              () => supersededBackups(repository, spared),
            )
          ) {
            job.note(
              `warning: backup ${id} was kept, with the records of all its topics from before the last full backup, including erased ones`,
            );
          }
        }
        await printRows(context.out, flags.output, {
          columns: [
            { field: "keptBackups" },
            { field: "deletedBackups" },
            { field: "deletedPacks" },
            { field: "rewrittenPacks" },
            { field: "deletedBytes" },
          ],
          nameField: "deletedBackups",
          rows: [{
            keptBackups: ids.length - result.deletedIds.length,
            deletedBackups: result.deletedIds.length,
            ...result,
          }],
        });
        if (isDryRun) context.note("dry run: nothing was deleted");
      },
    );
  },
});

/** Names the backups to delete, and the topics that cannot be restored without them. */
function describeExpired(
  ids: readonly string[],
  topics: readonly LastBackup[],
): string[] {
  if (ids.length === 0) return [];
  const expired = new Set(ids);
  return [
    ids.length === 1
      ? `backup ${ids[0]}`
      : `${ids.length} backups, from ${ids[0]} to ${ids.at(-1)}`,
    ...topics.filter(({ backupId }) => expired.has(backupId))
      .map((topic) =>
        `the last backup of topic ${
          describeLastBackup(topic)
        } (${topic.backupId})`
      ).sort(),
  ];
}

/** A pattern only gets a warning, because a schedule may have one for short-lived topics. */
function checkForgotten(
  job: Job,
  texts: readonly string[],
  former: readonly { name: string }[],
): void {
  for (const text of texts) {
    const pattern = topicPattern(text);
    if (former.some(({ name }) => pattern.test(name))) continue;
    const problem =
      `--forget-topic ${text} matches no topic that only earlier backups have`;
    if (/^[\w.-]+$/.test(text)) {
      throw new ExitError(
        ExitCode.NOT_FOUND,
        `${problem}: --dry-run without it shows which are kept`,
      );
    }
    job.note(`warning: ${problem}`);
  }
}
