// Runs a SELECT whose input ends, and reports what it skipped.

import { isStringTooLong } from "../../platform/host/engine_errors.ts";
import { printable } from "../cli/formats/rows.ts";
import { giveWay, HostError } from "../../platform/host/host.ts";
import {
  heapShare,
  openScratchDatabase,
} from "../../platform/host/node/scratch_database.ts";
import type { BoundedQuery } from "../../processing/sql/batch/bounded_query.ts";
import type { Row } from "../../processing/values/sql_type.ts";
import type { CommandContext } from "../cli/command.ts";
import type { SqlContext } from "../../processing/sql/engine/apply.ts";
import type { Catalog } from "../../processing/sql/engine/catalog.ts";
import { occasionalPause } from "./pauses.ts";

export async function* boundedRows(
  query: BoundedQuery,
  inputs: {
    readonly context: CommandContext;
    readonly catalog: Catalog;
    readonly sqlContext: SqlContext;
    /** Whether Ctrl-C may end the process during a sort, which cannot be stopped otherwise. */
    readonly mayExit: boolean;
  },
): AsyncGenerator<readonly Row[]> {
  const { context, catalog, sqlContext: { misfits, drops } } = inputs;
  const setting = catalog.settingTexts.get(
    "ksql.fail.on.deserialization.error",
  );
  for (const note of query.planner.notes) context.note(printable(note));
  const pause = occasionalPause(context.host.clock);
  try {
    for await (
      const rows of query.rows({
        openDatabase: openScratchDatabase,
        heapShare,
        blocking: async (step) => {
          await giveWay(context.host.clock);
          context.interrupted.throwIfAborted();
          const { process } = context;
          if (inputs.mayExit && process.withoutSignalHandlers) {
            process.withoutSignalHandlers(step);
          } else step();
        },
        isStrict: (table) =>
          setting === undefined ? table.isStrict : setting === "true",
      })
    ) {
      yield rows;
      await pause();
      context.interrupted.throwIfAborted();
    }
    for (const note of query.lookupNotes()) context.note(printable(note));
  } catch (error) {
    if (!isStringTooLong(error)) throw error;
    throw new HostError(
      "other",
      "the query ran out of memory: a string or list exceeds 512 MB; filter the input or use smaller groups",
    );
  } finally {
    // A source that is scanned twice skips the same records twice.
    for (
      const scans of Map.groupBy(query.skipped, ({ table }) => table.source)
        .values()
    ) {
      const worst = scans.reduce((a, b) =>
        b.misfits.count > a.misfits.count ? b : a
      );
      misfits.count += worst.misfits.count;
      misfits.last = worst.misfits.last ?? misfits.last;
      const { name } = worst.table.source;
      if (worst.tombstoneCount > 0) {
        drops.set(`tombstone in ${name}`, worst.tombstoneCount);
      }
      if (worst.keylessCount > 0) {
        drops.set(`no key in table ${name}`, worst.keylessCount);
      }
    }
  }
}
