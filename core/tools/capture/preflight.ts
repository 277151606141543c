// The checks before a capture creates anything, or fences an instance that is running.

import type { Admin } from "../../client/admin.ts";
import { knownTopic } from "../../client/topic_lookups.ts";
import type {
  Inspection,
  PostgresSource,
} from "../../platform/host/postgres.ts";
import { WARN } from "../../platform/logging/logger.ts";
import {
  requireOnTopics,
  requireTransactionalId,
} from "../access/permissions.ts";
import { ExitCode } from "../cli/exit_code.ts";
import type { Harm } from "../cli/harm.ts";
import { ExitError } from "../cli/usage_error.ts";
import {
  brokenTables,
  findLoss,
  findProblems,
  lostChangesError,
  ownerError,
  ProblemsError,
  unpublishSql,
  unsafeProblems,
} from "./checks.ts";
import type { CaptureJob } from "./job.ts";
import { capturedColumns } from "./shape.ts";
import { isSameTable, tableSql } from "./sql_text.ts";
import { lookUpTopics, readState, type StoredState } from "./state.ts";
import { createMissingTopics, hasRecords, requireCompacted } from "./topics.ts";

/** Inspects the database. @throws {ProblemsError} If it cannot be captured. */
export async function inspectChecked(
  { names, tables }: CaptureJob,
  source: PostgresSource,
  isDryRun = false,
): Promise<Inspection> {
  const inspection = await source.inspect(names.slot, tables);
  const problems = findProblems(inspection, tables, names);
  if (problems.length === 0) return inspection;
  const broken = brokenTables(inspection),
    list = broken.map(tableSql).join(", ");
  if (broken.length > 0 && !isDryRun && inspection.publication!.isOwner) {
    await source.execute(unpublishSql(names.slot, broken));
    problems.push({
      text:
        `kq has removed ${list} from the publication, so that updates and deletes do not fail`,
    });
  } else if (broken.length > 0) {
    // To leave the publication loses changes, so it is only for a table that no statement repairs.
    const keyless = broken.filter((table) =>
      unsafeProblems(table, inspection.server).some(({ sql }) =>
        sql === undefined
      )
    );
    problems.push({
      text:
        `updates and deletes of ${list} fail while the publication has a table without a key`,
      sql: keyless.length === 0 ? [] : [unpublishSql(names.slot, keyless)],
    });
  }
  throw new ProblemsError(problems);
}

/** @throws {ExitError} If the stored state is not that of this database and format. */
export function checkOwner(
  { names, formatName }: CaptureJob,
  stored: StoredState,
  inspection: Inspection,
): void {
  const error = ownerError(stored, inspection, names), { progress } = stored;
  if (error !== null) throw error;
  if (
    progress === null || progress.isRemoved || progress.format === formatName
  ) return;
  throw new ExitError(
    ExitCode.REFUSED,
    `the capture ${names.name} writes --format ${progress.format}; for a second format, choose another --name`,
  );
}

/** Runs the checks, and logs their warnings. @returns What the start may harm. */
export async function preflight(
  job: CaptureJob,
  source: PostgresSource,
  admin: Admin,
  isDryRun: boolean,
): Promise<{ inspection: Inspection; stored: StoredState; harms: Harm[] }> {
  const { names, format, log } = job;
  // A running instance confirms only what it has stored, so the slot is read first.
  const inspection = await inspectChecked(job, source, isDryRun);
  const stored = await readState(admin, names.stateTopic, "recent");
  checkOwner(job, stored, inspection);
  if (isDryRun) {
    // A running instance may have stored a position beyond the WAL that was inspected.
    const { server } = await source.inspect(names.slot, []);
    const loss = findLoss(stored, { ...inspection, server }, names);
    if (loss !== null) throw lostChangesError(loss, names);
  }
  const topics = job.tables.map(format.topicOf),
    all = [...topics, names.stateTopic];
  await lookUpTopics(admin, all);
  const exists = (topic: string): boolean => knownTopic(admin, topic) !== null;
  await requireTransactionalId(admin, names.transactionalId);
  for (const operation of ["Read", "Write"] as const) {
    await requireOnTopics(admin, operation, all.filter(exists));
  }
  await createMissingTopics(admin, all, format, true);
  if (format.isTable) await requireCompacted(admin, topics);

  const harms: Harm[] = [];
  for (const [index, topic] of topics.entries()) {
    const table = inspection.tables[index]!, known = stored.tables.get(topic);
    const captured = capturedColumns(table, inspection.server);
    const missing = table.columns.filter((column) => !captured.includes(column))
      .map(({ name }) => name);
    if (missing.length > 0) {
      log(
        `The records of ${tableSql(table)} lack its generated columns: ${
          missing.join(", ")
        }`,
        WARN,
      );
    }
    if (
      known && isSameTable(known.table, table) ||
      !await hasRecords(admin, topic)
    ) continue;
    log(
      `The topic ${topic} has other records: keys that ${
        tableSql(table)
      } lacks get a tombstone. --topic-prefix chooses other topics`,
      WARN,
    );
    harms.push("delete records for good");
  }
  for (const { topic, table, published } of stored.tables.values()) {
    if (published === null || topics.includes(topic)) continue;
    log(
      `The capture ${names.name} would stop writing ${
        tableSql(table)
      } to ${topic}. A second capture needs its own --name`,
      WARN,
    );
    harms.push("leave records behind");
  }
  return { inspection, stored, harms };
}
