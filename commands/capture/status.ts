// kq capture status

import { asError } from "../../core/client/client_error.ts";
import type { Inspection } from "../../core/platform/host/postgres.ts";
import {
  findLoss,
  lostChangesError,
  ownerError,
} from "../../core/tools/capture/checks.ts";
import { readState, type StoredState } from "../../core/tools/capture/state.ts";
import {
  connectionFlags,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import { command } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { printRows } from "../../core/tools/cli/formats/rows.ts";
import { ExitError, UsageError } from "../../core/tools/cli/usage_error.ts";
import { withAdmin } from "../../core/tools/connection/connect.ts";
import { parseRate } from "../../core/tools/cli/expressions/rate_expression.ts";
import { databaseOf, nameFlags, urlArgument, withSource } from "./_capture.ts";

export default command({
  details: `
    Queries PostgreSQL and Kafka, not the capture's process. The lag is exact to about five seconds.
    Exits with 1 if changes were lost or a limit is exceeded, with 4 if there is no such capture, and
    with 7 if the database or the cluster is unreachable.`,
  args: [urlArgument],
  flags: {
    ...nameFlags,
    "max-lag": {
      kind: "duration",
      value: "TIME",
      doc: "Fail if the lag exceeds this time, such as 1m",
    },
    "max-wal": {
      kind: "text",
      value: "SIZE",
      doc: "Fail if the slot retains more WAL than this, such as 10GB",
    },
    ...outputFlags,
    ...connectionFlags,
  },
  permissions: { needs: "Read Topic kq-capture.*" },
  examples: [
    "kq capture status postgres://kq@db.example.com/shop",
    "kq capture status postgres://kq@db.example.com/shop --max-lag 1m --max-wal 10GB -o json",
  ],
  run: (context, { flags, args }) => {
    const database = databaseOf(context, args[0], flags.name),
      { names } = database;
    const walMaxBytes = flags["max-wal"] === undefined
      ? Infinity
      : parseRate(flags["max-wal"]);
    if (walMaxBytes === null) {
      throw new UsageError("--max-wal: expected a size, such as 10GB");
    }
    return withSource(database, async (source) => {
      // A running capture confirms only what it has stored, and stores only what the WAL has.
      const { slot } = await source.inspect(names.slot, []);
      const read = await withAdmin(
        context,
        flags,
        (admin) => readState(admin, names.stateTopic, "recent"),
      ).catch(asError);
      const stored = read instanceof Error ? null : read;
      const tables = [...stored?.tables.values() ?? []].filter((
        { published },
      ) => published !== null);
      const inspection = {
        ...await source.inspect(names.slot, tables.map(({ table }) => table)),
        slot,
      };
      if (
        slot === null &&
        (stored === null || stored.progress?.isRemoved !== false)
      ) {
        if (read instanceof Error) throw read;
        throw new ExitError(
          ExitCode.NOT_FOUND,
          `the database ${database.database} has no capture ${names.name}; see --name`,
        );
      }
      const loss = stored && findLoss(stored, inspection, names);
      const error = stored && ownerError(stored, inspection, names) ||
        (loss ? lostChangesError(loss, names) : null);
      const isCopying = tables.some(({ copied }) => copied === null);
      const row = {
        name: names.name,
        state: error !== null
          ? "lost"
          : !slot?.activePid
          ? "stopped"
          : isCopying
          ? "copying"
          : "following",
        tables: stored && tables.length,
        ...lagOf(error === null ? stored : null, inspection, isCopying),
        retainedWalBytes: slot?.retainedBytes ?? null,
      };
      const columns = Object.keys(row).map((field) => ({ field }));
      await printRows(context.out, flags.output, {
        columns,
        nameField: "name",
        rows: [row],
      });
      const faults = [
        error?.message,
        (row.secondsBehind ?? 0) * 1000 > (flags["max-lag"] ?? Infinity) &&
        `${row.secondsBehind} s behind, more than --max-lag`,
        (row.retainedWalBytes ?? 0) > walMaxBytes &&
        `the slot ${names.slot} retains ${row.retainedWalBytes} bytes of WAL, more than --max-wal`,
      ].filter((fault) => typeof fault === "string");
      for (const fault of faults) context.fail(fault);
      if (read instanceof Error) throw read;
      return faults.length === 0 ? ExitCode.DONE : ExitCode.FAILED;
    });
  },
});

function lagOf(
  stored: StoredState | null,
  { server }: Inspection,
  isCopying: boolean,
): { secondsBehind: number | null; bytesBehind: number | null } {
  if (!stored?.progress) return { secondsBehind: null, bytesBehind: null };
  const { position, currentMs } = stored.progress;
  const bytesBehind = position && server.flushedLsn - position.lsn;
  return {
    secondsBehind: bytesBehind === 0 && !isCopying
      ? 0
      : Math.max(Math.round((server.timeMs - currentMs) / 1000), 0),
    bytesBehind,
  };
}
