// kq backup create

import {
  BackupRun,
  type CreatedBackup,
} from "../../core/tools/backup/create/backup_run.ts";
import {
  delay,
  isTransient,
  type Job,
} from "../../core/tools/backup/errors.ts";
import type { Manifest } from "../../core/tools/backup/format/manifest.ts";
import type { Repository } from "../../core/tools/backup/format/repository.ts";
import { withLocation } from "../../core/tools/backup/location.ts";
import {
  connectionFlags,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import { command } from "../../core/tools/cli/command.ts";
import { formatBytes } from "../../core/tools/cli/expressions/rate_expression.ts";
import { printRows } from "../../core/tools/cli/formats/rows.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import { ObjectStoreError } from "../../core/platform/objects/object_store.ts";
import {
  BACKUP_COLUMNS,
  backupRow,
  locationFlags,
  Progress,
  topicFilter,
  topicFlags,
  withCluster,
} from "./_backup.ts";

const INTERVAL_MS = 5000;

export default command({
  details: "Saves records, topic settings, group offsets, ACLs, quotas and " +
    "users of a running\ncluster, kq or Apache Kafka. Only records that the " +
    "location lacks are uploaded, and an\ninterrupted backup continues where " +
    "it was. No transaction is torn.",
  args: [],
  flags: {
    to: {
      kind: "text",
      value: "DIR|URL",
      doc: "Location of the backups: a directory or s3://BUCKET/PREFIX",
    },
    ...topicFlags,
    follow: {
      kind: "switch",
      doc: "Keep running, and write a backup whenever something has changed",
    },
    interval: {
      kind: "duration",
      value: "TIME",
      doc: "Time between the backups of --follow (default 5s)",
    },
    full: {
      kind: "switch",
      doc: "Upload everything again instead of reusing earlier backups",
    },
    "new-cluster": {
      kind: "switch",
      doc: "Accept a location that has the backups of another cluster",
    },
    "allow-torn-transactions": {
      kind: "switch",
      doc: "Warn instead of failing if no consistent moment is found",
    },
    ...locationFlags,
    ...outputFlags,
    ...connectionFlags,
  },
  examples: [
    "kq backup create --to /var/backups/kq",
    "kq backup create --to s3://backups/prod --key-file backup.key --follow",
  ],
  finishesItself: true,
  run: (context, { flags }) => {
    if (flags.interval !== undefined && !flags.follow) {
      throw new UsageError("--interval needs --follow");
    }
    const isWanted = topicFilter(flags);
    return withLocation(
      context,
      ["--to", flags.to],
      flags,
      (repository, job) =>
        withCluster(context, flags, async (admin) => {
          const progress = new Progress(context);
          let isFirst = true;
          // A service outlasts any outage, unless it is told otherwise.
          const isPatient = flags.follow &&
            flags["retry-timeout"] === undefined;
          if (isPatient) job = { ...job, retryTimeoutMs: Infinity };
          const run = new BackupRun(job, admin, repository, {
            isWanted,
            isFull: flags.full,
            allowsNewCluster: flags["new-cluster"],
            allowsTornTransactions: flags["allow-torn-transactions"],
            onProgress: ({ copiedBytes, doneShare }) => {
              if (isFirst) progress.show(copiedBytes, doneShare);
            },
          });
          try {
            const first = (await run.backUp().finally(() => progress.end()))!;
            isFirst = false;
            const { id, manifest, uploadedBytes } = first;
            for (const text of manifest.warnings) job.note(`warning: ${text}`);
            noteClearPasswords(job, repository, manifest);
            if (manifest.topics.length === 0) {
              job.note("warning: the backup has no topics");
            }
            await printRows(context.out, flags.output, {
              columns: [...BACKUP_COLUMNS, { field: "uploadedBytes" }],
              nameField: "id",
              rows: [{ ...backupRow(id, manifest), uploadedBytes }],
            });
            await context.out.flush();
            if (flags.follow) {
              await follow(job, run, first, flags.interval ?? INTERVAL_MS);
            }
          } catch (error) {
            if (!flags.follow || !context.interrupted.aborted) {
              throw error;
            }
          } finally {
            // A checkpoint that stays behind is harmless: pruning deletes it.
            await run.close().catch(() => {});
          }
        }),
    );
  },
});

function noteClearPasswords(
  job: Job,
  { key, url }: Repository,
  { users }: Manifest,
): void {
  if (key !== null || users.every(({ credential }) => !credential)) return;
  job.note(
    "warning: the backup has password hashes and is not encrypted: use " +
      `--key-file, or protect ${url} like the passwords themselves`,
  );
}

async function follow(
  job: Job,
  run: BackupRun,
  first: CreatedBackup,
  intervalMs: number,
): Promise<void> {
  let known = new Set(first.manifest.warnings);
  for (let startMs = job.clock.monotonicMs();;) {
    await delay(
      job,
      Math.max(0, startMs + intervalMs - job.clock.monotonicMs()),
    );
    if (job.interrupted.aborted) return;
    startMs = job.clock.monotonicMs();
    // A store that was usable a moment ago may be full, or credentials may have expired.
    const backup = await run.backUp((error) =>
      isTransient(error) || error instanceof ObjectStoreError
    );
    if (backup === null) continue;
    const { id, manifest: { warnings }, uploadedBytes } = backup;
    for (const text of warnings) {
      if (!known.has(text)) job.note(`warning: ${text}`);
    }
    known = new Set(warnings);
    job.note(`wrote backup ${id}, ${formatBytes(uploadedBytes)} new`);
  }
}
