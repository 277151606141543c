// kq log verify

import { command } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { dryRunFlags, outputFlags } from "../../core/tools/cli/args/flags.ts";
import { printRows } from "../../core/tools/cli/formats/rows.ts";
import { ExitError, UsageError } from "../../core/tools/cli/usage_error.ts";
import {
  type Disk,
  type Host,
  HostError,
  sleep,
} from "../../core/platform/host/host.ts";
import { LOCK_FILE } from "../../core/log/directories/checkpoint_kinds.ts";
import { META_PROPERTIES } from "../../core/log/directories/meta_properties.ts";
import { parseFileOffset } from "../../core/log/partition_files.ts";
import { TEMPORARY_SUFFIX } from "../../core/platform/host/replace_file.ts";
import { repairDirectory } from "../../core/log/verify/repair_directory.ts";
import type { Finding } from "../../core/log/verify/verify.ts";
import {
  partitionNames,
  type VerifiedDirectory,
  verifyDirectory,
} from "../../core/log/verify/verify_directory.ts";
import {
  fileNameOf,
  folderOf,
  withoutTrailingSlash,
} from "../../core/platform/host/paths.ts";

/** How long a running broker may take to rename a temporary file. */
const RENAME_WAIT_MS = 1000;
const POLL_MS = 20;

export default command({
  details: `
    Checks every batch, and that indexes, snapshots and checkpoints match the log. Reports how to
    fix each fault, and how much the next start must recover. Changes nothing; stop the broker
    first, or the newest files may look torn. A gap between segments is only a warning, because
    compaction leaves gaps too.

    --repair replays the journal, rebuilds what can be derived from the log, completes or removes
    the files of interrupted operations, and marks the directory as cleanly shut down if no faults remain. It
    truncates a .log only with --truncate-tail, and only where crash recovery would: at offsets that
    were never flushed.

    Exits with 0 if no faults remain, with 1 if some do, and with 3 if --repair finds the directory
    in use by a broker.`,
  args: [{
    name: "PATH",
    doc: "A partition directory, or a whole log directory",
    many: true,
  }],
  flags: {
    quick: {
      kind: "switch",
      also: ["index-sanity-check", "verify-index-only"],
      doc: "Do not decompress batches",
    },
    repair: {
      kind: "switch",
      doc: "Rebuild the files that can be derived from the log",
    },
    ...dryRunFlags,
    "truncate-tail": {
      kind: "switch",
      doc: "With --repair: truncate torn tails, as crash recovery would",
    },
    ...outputFlags,
  },
  permissions: null,
  noUndo: "copy the data directory before you change it",
  examples: [
    "kq log verify kq-data",
    "kq log verify kq-data/orders-0 -o json",
    "kq log verify kq-data --repair",
  ],
  run: async (context, { flags, args }) => {
    const { host } = context;
    if (flags["truncate-tail"] && !flags.repair) {
      throw new UsageError("--truncate-tail requires --repair");
    }
    const rate = new ReadRate(host);
    const rows: FindingRow[] = [];
    const found: VerifiedDirectory[] = [];
    for (const place of placesOf(host.disk, args)) {
      const withRecords = !flags.quick;
      if (!flags.repair || flags["dry-run"]) {
        const verified = verifyDirectory(host.disk, place.directory, {
          withRecords,
          names: place.names,
        });
        found.push(verified);
        rows.push(...await withoutTransient(host, verified.findings));
        continue;
      }
      const release = lockDirectory(host.disk, place.directory);
      try {
        const { before, after } = await repairDirectory(
          host.disk,
          place.directory,
          {
            withRecords,
            names: place.names,
            truncateTail: flags["truncate-tail"],
            report: context.note,
          },
        );
        found.push(after);
        rows.push(...outcomes(before.findings, after.findings));
      } finally {
        release();
      }
    }
    await printRows(context.out, flags.output, {
      columns: [
        { field: "path" },
        { field: "position" },
        { field: "text" },
        { field: "repair" },
        ...(flags.repair ? [{ field: "isRepaired" }] : []),
      ],
      nameField: "path",
      rows: rows.map((row) => ({ ...row })),
    });
    for (const warning of found.flatMap(gapWarnings)) context.note(warning);
    const { partitions, cost } = summary(found, rate);
    const deletedCount = found.flatMap(({ deleted }) => deleted).length;
    const waiting = deletedCount === 0
      ? ""
      : `; ${deletedCount} deleted ${
        deletedCount === 1
          ? "file or directory is waiting"
          : "files or directories are waiting"
      } to be removed`;
    const faults = rows.filter((row) => row.isRepaired !== true).length;
    const repaired = rows.length - faults;
    const done = repaired > 0 ? `, ${repaired} repaired` : "";
    if (faults > 0) {
      const verb = faults === 1 ? "1 fault" : `${faults} faults`;
      throw new ExitError(
        ExitCode.FAILED,
        `${partitions}, ${verb}${done}; ${cost}${waiting}`,
      );
    }
    context.note(`${partitions}, no faults${done}; ${cost}${waiting}`);
  },
});

interface FindingRow extends Finding {
  /** Set only if a repair was attempted. */
  readonly isRepaired?: boolean;
}

/** One line for each partition with gaps between its segments. */
function gapWarnings({ directory, partitions }: VerifiedDirectory): string[] {
  return [...partitions].flatMap(([name, { gaps }]) => {
    if (gaps.length === 0) return [];
    const ranges = gaps.map((gap) => `${gap.firstOffset} to ${gap.lastOffset}`)
      .join(", ");
    return [
      `warning: ${directory}/${name} has no segment for offsets ${ranges}: ` +
      "unless compaction, a mirror or a restore left the gap, a file is lost; compare with another replica or a backup",
    ];
  });
}

/** Leaves out the temporary files that a running broker was just writing. */
async function withoutTransient(
  { clock, disk }: Host,
  findings: readonly Finding[],
): Promise<readonly Finding[]> {
  const isTemporary = ({ path }: Finding) => path.endsWith(TEMPORARY_SUFFIX);
  let left = findings;
  for (
    let ms = 0;
    ms < RENAME_WAIT_MS && left.some(isTemporary);
    ms += POLL_MS
  ) {
    await sleep(clock, POLL_MS);
    left = left.filter((each) =>
      !isTemporary(each) || disk.stat(each.path) !== null
    );
  }
  return left;
}

/** The findings before a repair and whether each was fixed, plus any new findings. */
function outcomes(
  before: readonly Finding[],
  after: readonly Finding[],
): FindingRow[] {
  const keyOf = (finding: Finding) =>
    `${finding.path}\n${finding.position}\n${finding.text}`;
  const left = new Map(after.map((finding) => [keyOf(finding), finding]));
  const rows = before.map((finding): FindingRow => ({
    ...finding,
    isRepaired: !left.delete(keyOf(finding)),
  }));
  for (const finding of left.values()) {
    rows.push({ ...finding, isRepaired: false });
  }
  return rows;
}

/** Estimates read times from the rate measured so far. */
class ReadRate {
  readonly #host: Host;
  readonly #startMs: number;

  constructor(host: Host) {
    this.#host = host;
    this.#startMs = host.clock.monotonicMs();
  }

  /** @param readBytes The bytes read since this object was created. */
  estimateMs(bytes: number, readBytes: number): number {
    const elapsedMs = this.#host.clock.monotonicMs() - this.#startMs;
    return readBytes === 0 ? 0 : Math.ceil(elapsedMs * bytes / readBytes);
  }
}

function summary(
  found: readonly VerifiedDirectory[],
  rate: ReadRate,
): { readonly partitions: string; readonly cost: string } {
  const all = found.flatMap(({ partitions }) => [...partitions.values()]);
  const logBytes = all.reduce((sum, { logBytes }) => sum + logBytes, 0);
  const startBytes = found.reduce((sum, each) => sum + each.startBytes, 0);
  const timeMs = rate.estimateMs(startBytes, logBytes);
  const cost = startBytes === 0
    ? "the next start has nothing to rebuild"
    : `the next start must read ${startBytes} of ${logBytes} bytes, about ` +
      `${timeMs} ms at the speed of this check`;
  return {
    partitions: all.length === 1 ? "1 partition" : `${all.length} partitions`,
    cost,
  };
}

/** @throws {ExitError} REFUSED if a broker holds the lock. */
function lockDirectory(disk: Disk, directory: string): () => void {
  // A folder outside a data directory belongs to no broker.
  const isBrokers = [META_PROPERTIES, LOCK_FILE].some((name) =>
    disk.stat(`${directory}/${name}`) !== null
  );
  if (!isBrokers) return () => {};
  try {
    const lock = disk.lock(`${directory}/${LOCK_FILE}`);
    return () => lock.release();
  } catch (error) {
    if (!(error instanceof HostError && error.kind === "locked")) throw error;
    throw new ExitError(
      ExitCode.REFUSED,
      `${error.message}; stop the broker before repairing its files`,
    );
  }
}

interface DirectoryPlace {
  readonly directory: string;
  /** Folders of partitions; all if omitted. */
  readonly names?: readonly string[];
}

function placesOf(disk: Disk, paths: readonly string[]): DirectoryPlace[] {
  const single = new Map<string, string[]>();
  const places: DirectoryPlace[] = [];
  for (const path of paths) {
    if (!disk.stat(path)?.isDirectory) {
      throw new ExitError(
        ExitCode.NOT_FOUND,
        `directory ${path} does not exist`,
      );
    }
    const trimmed = withoutTrailingSlash(path);
    if (disk.list(trimmed).some((name) => parseFileOffset(name) !== null)) {
      const [directory, name] = [folderOf(trimmed), fileNameOf(trimmed)];
      const names = single.get(directory) ?? [];
      single.set(directory, [...names, name]);
    } else if (
      partitionNames(disk, trimmed).length > 0 ||
      disk.stat(`${trimmed}/${META_PROPERTIES}`) !== null
    ) {
      places.push({ directory: trimmed });
    } else {
      throw new ExitError(ExitCode.NOT_FOUND, `${path} has no partitions`);
    }
  }
  for (const [directory, names] of single) places.push({ directory, names });
  return places;
}
