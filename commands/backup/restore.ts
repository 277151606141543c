// kq backup restore

import { selectingFlag } from "../../core/tools/topics/unfinished_restores.ts";
import { configItems } from "../../core/tools/configs/config_items.ts";
import { parseKeyValues } from "../../core/tools/cli/args/key_values.ts";
import { requireConfirmation } from "../../core/tools/cli/confirmation.ts";
import { confirmHarms } from "../../core/tools/cli/harm.ts";
import { topicPattern } from "../../core/tools/topics/topic_names.ts";
import { withLocation } from "../../core/tools/backup/location.ts";
import {
  formerTopicsOf,
  openSnapshot,
} from "../../core/tools/backup/open_snapshot.ts";
import { Restore } from "../../core/tools/backup/restore/restore.ts";
import type { Snapshot } from "../../core/tools/backup/snapshot.ts";
import {
  connectionFlags,
  type FlagValues,
  outputFlags,
  partialFlags,
} from "../../core/tools/cli/args/flags.ts";
import { command } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import {
  readTime,
  TIME_FORMS,
} from "../../core/tools/cli/expressions/time_expression.ts";
import { checkTopicName } from "../../core/tools/cli/expressions/topic_spec.ts";
import { printRows } from "../../core/tools/cli/formats/rows.ts";
import { ExitError, UsageError } from "../../core/tools/cli/usage_error.ts";
import { backupIdFlags } from "../../core/tools/backup/backup_source.ts";
import {
  fromFlags,
  Progress,
  topicFilter,
  topicFlags,
  withCluster,
} from "./_backup.ts";
import { sum } from "../../core/platform/base/sum.ts";
import { type Job, retrying } from "../../core/tools/transfer/retries.ts";
import type { Repository } from "../../core/tools/backup/format/repository.ts";
import { explainIncomplete } from "../../core/tools/backup/incomplete_backups.ts";
import { withLease } from "../../core/tools/backup/leases.ts";
import { noteTopicDeletions } from "../../core/tools/groups/deletion_impact.ts";
import { rateLimitOf } from "../../core/tools/mirror/rate_flag.ts";
import { AUDIT_TOPIC } from "../../core/platform/logging/audit_event.ts";
import {
  hasSameAuditTopic,
  holdsAuditEvents,
  restoredAuditName,
  skipDeniedAuditTopics,
} from "../../core/tools/backup/restore/audit_topic.ts";
import { isInternalTopic } from "../../core/replication/metadata/topic_name.ts";
import { BEFORE_CHANGE } from "../../core/tools/cli/check_result.ts";

const FLAGS = {
  ...fromFlags,
  ...backupIdFlags,
  until: {
    kind: "text",
    value: "TIME",
    doc: "Restore the state at this time, such as 2026-12-17T11:00:00Z or -2h",
  },
  ...topicFlags,
  rename: {
    kind: "text",
    many: true,
    value: "OLD=NEW",
    doc: "Restore a topic under another name",
  },
  prefix: {
    kind: "text",
    value: "TEXT",
    doc: "Put this before the names of all topics that are not renamed",
  },
  "replication-factor": {
    kind: "whole",
    short: "r",
    min: 1,
    value: "N",
    doc: "Default: the source's, but at most the number of brokers",
  },
  config: {
    kind: "text",
    short: "c",
    many: true,
    value: "KEY=VALUE",
    doc: "Replace a setting of every restored topic",
  },
  "skip-groups": {
    kind: "switch",
    doc: "Do not restore group offsets and settings",
  },
  "skip-access": {
    kind: "switch",
    doc: "Do not restore users, quotas and ACLs",
  },
  "translate-offsets": {
    kind: "switch",
    doc: "Produce the committed records with new offsets, as for Apache Kafka",
  },
  "allow-torn-transactions": {
    kind: "switch",
    doc: "With --until, also cut topics with transactions by timestamp",
  },
  "require-space": {
    kind: "switch",
    doc:
      "Exit with 3 and change nothing unless the records fit in the brokers' free space",
  },
  rate: {
    kind: "text",
    value: "RATE",
    doc: "Read the backup at most this fast, such as 50MB/s",
  },
  overwrite: {
    kind: "switch",
    doc: "Delete and replace topics that exist; replace users and quotas",
  },
  "dry-run": { kind: "switch", doc: "Show what would be restored" },
  yes: {
    kind: "switch",
    short: "y",
    doc: "Confirm what --overwrite replaces; without --overwrite, as --force",
  },
  force: {
    kind: "switch",
    doc:
      "As --yes, and continue even if records expire at once, erased records return, a cluster in use gets back former users, passwords or ACLs, or the restore may fill the disks or lock out the nodes",
  },
  ...partialFlags,
  ...outputFlags,
  ...connectionFlags,
} as const;

type Flags = FlagValues<typeof FLAGS>;

export default command({
  details: `
    On kq, all offsets stay the same. On Apache Kafka, committed records get new offsets, and group
    offsets are translated. Users, quotas and ACLs are restored unless topics are chosen or renamed.
    If a restore is interrupted, run the same command again. If the backup of a chosen topic is
    incomplete, its records are restored, and the command exits with 1.

    The nodes, the caller and super users keep their current passwords. Audit events are restored as
    __kq_audit-TIME, beside the cluster's own.`,
  args: [],
  flags: FLAGS,
  permissions: {
    needs: "Create Topic, Write Topic, Alter Topic, AlterConfigs Topic",
    note:
      "for the records of one topic on kq; with translated offsets, Read and DescribeConfigs replace Alter, and the group kq-restore needs Read and Delete; --overwrite needs Delete and DescribeConfigs; group offsets need Read on the topic and the groups; [a whole restore](../operate/backup.md#permissions) needs more",
  },
  noUndo: "clients may use the restored data at once",
  examples: [
    "kq backup restore --from /var/backups/kq",
    "kq backup restore --from /var/backups/kq -t orders --rename orders=orders-old --until -2h",
  ],
  run: (context, { flags }) => {
    const untilMs = untilOf(flags, context.host.clock.wallMs());
    const isWanted = topicFilter(flags);
    const configs = Object.fromEntries(
      parseKeyValues("--config", flags.config.flatMap(configItems)),
    );
    const rate = rateLimitOf(context, flags.rate);
    const isWhole = flags.topic.length + flags.rename.length === 0 &&
      !flags.prefix;
    return withLocation(
      context,
      ["--from", flags.from],
      flags,
      async (repository, job) => {
        const snapshot = await openSnapshot(job, repository, {
          id: flags["backup-id"],
          untilMs,
          isWanted,
          allowsTornTransactions: flags["allow-torn-transactions"],
        });
        context.note(`reading backup ${snapshot.id}`);
        await noteAbsentTopics(job, repository, snapshot, flags);
        const names = targetNames(snapshot, flags, isWanted);
        if (untilMs === undefined && flags["backup-id"] === undefined) {
          rejectPartlyRestored(snapshot, names);
        }
        const leased = snapshot.backupIds;
        const missing = await explainIncomplete(
          job,
          repository,
          leased.at(-1) ?? snapshot.id,
          snapshot.topics.filter(({ name }) => names.has(name)),
        );
        return await withCluster(context, flags, async (admin) => {
          if (
            isWhole &&
            await retrying(job, () => hasSameAuditTopic(admin, snapshot))
          ) names.delete(AUDIT_TOPIC);
          await skipDeniedAuditTopics(job, admin, names, flags.topic);
          const restore = await Restore.plan(job, admin, snapshot, {
            names,
            rate,
            configs,
            replicationFactor: flags["replication-factor"],
            restoresGroups: !flags["skip-groups"],
            restoresGroupSettings: isWhole && !flags["skip-groups"],
            restoresAccess: isWhole && !flags["skip-access"],
            overwrites: flags.overwrite,
            translates: flags["translate-offsets"],
            requiresSpace: flags["require-space"],
            onNotChecked: (result) => context.notChecked(result, BEFORE_CHANGE),
          });
          const doomed = restore.topics.filter(({ action }) =>
            action === "overwrite"
          )
            .map(({ name }) => name);
          await noteTopicDeletions(context, flags, admin, doomed);
          await confirmHarms(context, flags, {
            found: restore.harms,
            flag: flags.overwrite ? "force" : "yes",
          });
          let isComplete = true;
          if (flags["dry-run"]) {
            await restore.checkPermissions();
            context.note("dry run: nothing is changed");
          } else {
            const question = `Delete and replace ${doomed.join(", ")}?`;
            if (
              doomed.length > 0
            ) {
              await requireConfirmation(
                context,
                flags.yes || flags.force,
                question,
              );
            }
            if (doomed.length > 0) {
              context.note("verifying the backup before any topic is deleted");
              await withLease(
                context.host,
                repository,
                leased,
                () => restore.verifyReplacements(),
              );
            }
            context.note(
              `restoring ${snapshot.id}; offsets are ${
                restore.keepsOffsets ? "kept" : "translated"
              }`,
            );
            const progress = new Progress(context);
            isComplete = await withLease(
              context.host,
              repository,
              leased,
              () =>
                restore.run(({ doneBytes, totalBytes }) =>
                  progress.show(
                    doneBytes,
                    totalBytes > 0 ? doneBytes / totalBytes : null,
                  )
                ),
            ).finally(() => progress.end()).catch((error) => {
              context.note(
                "the restore is unfinished: the same command resumes it",
              );
              throw error;
            });
          }
          // Reported last, because `incomplete` would stop the restore at a confirmation.
          if (missing !== null) context.incomplete(missing);
          await printRows(context.out, flags.output, tableOf(restore));
          return isComplete ? ExitCode.DONE : ExitCode.FAILED;
        });
      },
    );
  },
});

function untilOf(flags: Flags, nowMs: number): number | undefined {
  if (flags.until === undefined) {
    if (!flags["allow-torn-transactions"]) return undefined;
    throw new UsageError("--allow-torn-transactions needs --until");
  }
  if (flags["backup-id"] !== undefined) {
    throw new UsageError("--until and --backup-id are mutually exclusive");
  }
  const reading = readTime(flags.until, nowMs);
  if ("timestampMs" in reading) return reading.timestampMs;
  throw new UsageError(
    `--until ${flags.until}: ${reading.reason}; ${TIME_FORMS}`,
  );
}

/**
 * A backup that was taken during a restore is the newest one when that restore is run again.
 * With `--overwrite`, it would replace the topic with the part that it already has.
 */
function rejectPartlyRestored(
  { id, topics }: Snapshot,
  names: ReadonlyMap<string, string>,
): void {
  for (const { name, unfinishedRestore } of topics) {
    if (unfinishedRestore === undefined || !names.has(name)) continue;
    const flag = selectingFlag(unfinishedRestore);
    throw new ExitError(
      ExitCode.REFUSED,
      `the newest backup has only a part of ${name}, because it was taken during a restore: ` +
        (flag === null ? "" : `repeat that restore with ${flag}, `) +
        `skip the topic with --exclude, or accept the part with --backup-id ${id}`,
    );
  }
}

/** Names the wanted topics that only earlier backups have. */
async function noteAbsentTopics(
  job: Job,
  repository: Repository,
  snapshot: Snapshot,
  flags: Flags,
): Promise<void> {
  const isWanted = topicFilter(flags);
  const present = new Set(snapshot.topics.map(({ name }) => name));
  const absent = (await formerTopicsOf(job, repository, snapshot))
    .filter(({ name }) => isWanted(name) && !present.has(name));
  for (const [id, topics] of Map.groupBy(absent, ({ backupId }) => backupId)) {
    job.note(
      `warning: this backup lacks ${
        topics.map(({ name }) => name).join(", ")
      }: the last one with ` +
        `${topics.length === 1 ? "it" : "them"} is --backup-id ${id}`,
    );
  }
  present.delete(AUDIT_TOPIC);
  if (present.size > 0 || flags.topic.length > 0 || flags["backup-id"]) return;
  if (absent.length === 0) return job.note("warning: the backup has no topics");
  throw new ExitError(
    ExitCode.NOT_FOUND,
    `backup ${snapshot.id} has no topics, but earlier ones do: choose one with --backup-id`,
  );
}

/** From the chosen topics' names in the backup to their names in the cluster. */
function targetNames(
  snapshot: Snapshot,
  flags: Flags,
  isWanted: (name: string) => boolean,
): Map<string, string> {
  const renames = parseKeyValues("--rename", flags.rename);
  const chosen = snapshot.topics.map(({ name }) => name).filter(isWanted);
  const missing =
    flags.topic.find((text) =>
      !chosen.some((name) => topicPattern(text).test(name))
    ) ?? [...renames.keys()].find((name) => !chosen.includes(name));
  if (missing !== undefined) {
    throw new ExitError(
      ExitCode.NOT_FOUND,
      `no topic to restore matches ${
        JSON.stringify(missing)
      }: see kq backup list --topics`,
    );
  }
  const names = new Map<string, string>(), taken = new Set<string>();
  for (const name of chosen) {
    // Audit events get no prefix, because their ACLs apply by name.
    const isAudit = holdsAuditEvents(name);
    if (
      isAudit && flags.prefix && flags.topic.length === 0 && !renames.has(name)
    ) continue;
    const target = renames.get(name) ??
      (isAudit
        ? restoredAuditName(snapshot, name)
        : `${flags.prefix ?? ""}${name}`);
    if (isInternalTopic(target)) {
      throw new UsageError(
        `${name} cannot be restored as ${target}, which only the brokers write: choose another name`,
      );
    }
    checkTopicName(target);
    if (taken.has(target)) {
      throw new UsageError(`two topics would be restored as ${target}`);
    }
    taken.add(target);
    names.set(name, target);
  }
  return names;
}

function tableOf({ topics, offsets }: Restore) {
  const offsetsOf = Map.groupBy(offsets, ({ topic }) => topic);
  return {
    columns: [
      { field: "topic" },
      { field: "source" },
      { field: "action" },
      { field: "partitions" },
      { field: "sizeBytes" },
      { field: "groups" },
    ],
    nameField: "topic",
    rows: topics.map(({ name, source, action }) => ({
      topic: name,
      source: source.name,
      action,
      partitions: source.partitions.length,
      sizeBytes: sum(source.partitions.map(({ sizeBytes }) => sizeBytes)),
      groups: new Set(offsetsOf.get(name)?.map(({ group }) => group)).size,
    })),
  };
}
