// kq capture remove

import { asError } from "../../core/client/client_error.ts";
import type { Admin } from "../../core/client/admin.ts";
import {
  type CaptureNames,
  readState,
} from "../../core/tools/capture/state.ts";
import { CaptureWriter } from "../../core/tools/capture/writer.ts";
import {
  requireOnTopics,
  requireTransactionalId,
} from "../../core/tools/access/permissions.ts";
import {
  connectionFlags,
  dryRunFlags,
} from "../../core/tools/cli/args/flags.ts";
import { command, type CommandContext } from "../../core/tools/cli/command.ts";
import { requireConfirmation } from "../../core/tools/cli/confirmation.ts";
import { clientConfig } from "../../core/tools/cli/connection.ts";
import { noteDryRun } from "../../core/tools/cli/dry_run.ts";
import { ExitCode, exitCodeOf } from "../../core/tools/cli/exit_code.ts";
import { on } from "../../core/tools/cli/permissions.ts";
import { ExitError } from "../../core/tools/cli/usage_error.ts";
import { withAdminOf } from "../../core/tools/connection/connect.ts";
import { databaseOf, nameFlags, urlArgument, withSource } from "./_capture.ts";

export default command({
  details: `
    Drops the slot and the publication of a stopped capture, so that PostgreSQL can delete its WAL,
    and forgets the position. The topics stay. It drops the slot even if Kafka is unreachable. Asks for
    confirmation on a terminal; otherwise needs --yes.`,
  args: [urlArgument],
  flags: {
    ...nameFlags,
    yes: { kind: "switch", short: "y", doc: "Do not ask for confirmation" },
    ...dryRunFlags,
    ...connectionFlags,
  },
  permissions: {
    needs: `${
      on("Topic kq-capture.*", "Read Write")
    }, Write TransactionalId kq-capture.*`,
  },
  noUndo:
    "the next kq capture copies the tables again, and writes the rows that differ",
  examples: ["kq capture remove postgres://kq@db.example.com/shop --yes"],
  run: async (context, { flags, args }) => {
    const database = databaseOf(context, args[0], flags.name),
      { names } = database;
    const config = await clientConfig(context, flags);
    return await withSource(
      database,
      (source) =>
        withAdminOf(context, config, async (admin) => {
          const { server, slot, publication } = await source.inspect(
            names.slot,
            [],
          );
          if (slot !== null && slot.database !== server.database) {
            throw new ExitError(
              ExitCode.REFUSED,
              `the slot ${names.slot} belongs to another database; check the URL`,
            );
          }
          if (slot?.activePid) {
            throw new ExitError(
              ExitCode.REFUSED,
              `the server process ${slot.activePid} uses the slot ${names.slot}; stop the capture first`,
            );
          }
          const hasPosition = await isStored(admin, names).catch(asError);
          if (
            hasPosition instanceof Error &&
            exitCodeOf(hasPosition) !== ExitCode.UNREACHABLE
          ) throw hasPosition;
          const dropSql = `DROP PUBLICATION ${names.slot}`;
          const steps: [what: string, run: () => Promise<void>][] = [];
          if (slot !== null) {
            steps.push([`the slot ${names.slot}`, () =>
              source.dropSlot(names.slot)]);
          }
          if (publication?.isOwner) {
            steps.push([`the publication ${names.slot}`, () =>
              source.execute(dropSql)]);
          }
          if (hasPosition === true) {
            steps.push([`the position in ${names.stateTopic}`, () =>
              forget(context, admin, config, names)]);
          }
          if (
            steps.length === 0 && publication === null && hasPosition === false
          ) {
            throw new ExitError(
              ExitCode.NOT_FOUND,
              `the database ${server.database} has no capture ${names.name}; see --name`,
            );
          }
          if (!flags["dry-run"] && steps.length > 0) {
            await requireConfirmation(
              context,
              flags.yes,
              `Remove ${
                steps.map(([what]) => what).join(", ")
              }? Unread changes are lost.`,
            );
          }
          for (const [what, run] of steps) {
            if (flags["dry-run"]) {
              noteDryRun(context, `remove ${what}`);
            } else {await run().then(() =>
                context.note(`removed ${what}`)
              );}
          }
          if (publication?.isOwner === false) {
            context.note(
              `note: the publication holds no WAL; its owner can drop it with: ${dropSql};`,
            );
          }
          if (hasPosition === true || hasPosition === false) {
            return;
          }
          context.note(
            "warning: the position in Kafka remains; repeat this command before the capture starts again",
          );
          throw hasPosition;
        }),
    );
  },
});

/** Whether Kafka has a position. @throws {KafkaError} If this user may not remove it. */
async function isStored(admin: Admin, names: CaptureNames): Promise<boolean> {
  const { progress } = await readState(admin, names.stateTopic, "recent");
  if (progress === null || progress.isRemoved) return false;
  await requireOnTopics(admin, "Write", [names.stateTopic]);
  await requireTransactionalId(admin, names.transactionalId);
  return true;
}

/** Marks the state as removed. An instance that is still running then stops. */
async function forget(
  { host }: CommandContext,
  admin: Admin,
  config: ReadonlyMap<string, string>,
  names: CaptureNames,
): Promise<void> {
  const writer = new CaptureWriter(host, config, names);
  try {
    await writer.fence();
    const { progress, tables } = await readState(
      admin,
      names.stateTopic,
      "exact",
    );
    await writer.commit([
      ...[...tables.values()].map((table) => ({
        ...table,
        published: null,
        copied: null,
      })),
      {
        ...progress!,
        instance: "",
        isRemoved: true,
        publicationId: null,
        position: null,
      },
    ]);
  } finally {
    await writer.close();
  }
}
