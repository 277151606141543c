// Brings the segments up to date with the journal that a crash has left, and removes the journal.
//
//   each append is compared with its segment ─► what is missing is written, or else set aside
//   ─► all of it is synced ─► the journal is removed
//
// A replay writes only bytes that belong at their position, so it can be interrupted and repeated.
// Recovery then treats the segments as after any crash, and rebuilds the other files from them.

import { concatBytes } from "../../platform/base/bytes.ts";
import { mapConcurrently } from "../../platform/base/concurrency.ts";
import { type Disk, HostError } from "../../platform/host/host.ts";
import { isCacheKept, mayHaveFailedSync } from "../log_recovery/boot_id.ts";
import {
  readCleanShutdown,
  removeCleanShutdown,
} from "../log_recovery/clean_shutdown.ts";
import {
  decideStart,
  type JournalState,
  type LastStop,
  type StartFacts,
} from "../log_recovery/last_stop.ts";
import {
  isManifestWithoutJournal,
  unmarkedCheckpoints,
} from "../manifest/manifest_file.ts";
import { compareJournal, type Comparison } from "./compare_journal.ts";
import { removeJournal } from "./journal_names.ts";
import { JournalReader } from "./read_journal.ts";
import { StrandedLogs, type StrandedRecords } from "./stranded_records.ts";
import { syncFile } from "./sync_file.ts";

const SYNCS_AT_ONCE = 32;

/** What a replay has found, or would find. */
export interface Replay {
  readonly lastStop: LastStop;
  readonly journal: JournalState;
  /** The logs whose segments get records from the journal. */
  readonly names: ReadonlySet<string>;
  /** Whether any log may lack records that were acknowledged with `acks=all`, although the replay is done. */
  readonly mayLackRecords: boolean;
}

export interface Replayed extends Replay {
  /** By `topic-partition`. */
  readonly stranded: ReadonlyMap<string, StrandedRecords>;
}

/** The directory must be locked. @throws {HostError} The journal is kept then. */
export async function replayJournal(
  disk: Disk,
  directory: string,
  report: (text: string) => void,
): Promise<Replayed> {
  using reader = new JournalReader(disk, directory);
  const facts = readFacts(disk, directory, reader.state);
  // Beside that marker, no start would look at what a replay has written.
  if (facts.hasCleanMarker && decideStart(facts).lastStop !== "clean") {
    await removeCleanShutdown(disk, directory);
  }
  const stranded = new StrandedLogs(disk, directory, reader.id);
  const held = new Set<string>(), changed = new Set<string>();
  // After a failed fsync, a page that looks right may not be on the disk.
  const rewritesAll = mayHaveFailedSync(disk, directory);
  const apply = ({ range, need, from }: Comparison): void => {
    const { name, path, position, parts } = range;
    if (need === "obsolete") return;
    if (need === "stranded") {
      return stranded.add(name, concatBytes(parts).subarray(from));
    }
    held.add(path);
    if (need === "present" && !rewritesAll) return;
    const file = disk.open(path, "write");
    try {
      file.writeAt(concatBytes(parts), position);
    } finally {
      file.close();
    }
    if (need !== "present") changed.add(path);
  };
  const replay = compare(disk, reader, facts, (comparison) => {
    try {
      apply(comparison);
    } catch (error) {
      // What a killed broker had not written was never acknowledged, and it must start to free space.
      const isDispensable = facts.isCacheKept && comparison.need !== "torn" &&
        error instanceof HostError && error.kind === "noSpace";
      if (!isDispensable) throw error;
    }
  });
  reader.close();
  await mapConcurrently([...held], SYNCS_AT_ONCE, (at) => syncFile(disk, at));
  await stranded.sync();
  const replayed = { ...replay, stranded: stranded.logs };
  for (const line of describe(directory, replayed, changed.size)) report(line);
  await removeJournal(disk, directory);
  return replayed;
}

/** What a replay would find. It only reads. @throws {HostError} */
export function pendingReplay(disk: Disk, directory: string): Replay {
  using reader = new JournalReader(disk, directory);
  const facts = readFacts(disk, directory, reader.state);
  return compare(disk, reader, facts, () => {});
}

function readFacts(
  disk: Disk,
  directory: string,
  journal: JournalState,
): StartFacts {
  const hasCleanMarker = readCleanShutdown(disk, directory) !== null;
  return {
    journal,
    hasCleanMarker,
    isCacheKept: !hasCleanMarker && isCacheKept(disk, directory),
    hasOtherWriter: !hasCleanMarker &&
      (unmarkedCheckpoints(disk, directory).length > 0 ||
        isManifestWithoutJournal(disk, directory)),
  };
}

function compare(
  disk: Disk,
  reader: JournalReader,
  facts: StartFacts,
  apply: (comparison: Comparison) => void,
): Replay {
  const { trustsJournal } = decideStart(facts);
  const names = new Set<string>();
  let isTorn = false, isStranded = false;
  for (const each of compareJournal(disk, reader.ranges(), trustsJournal)) {
    const { need, range } = each;
    if (need === "missing" || need === "torn") names.add(range.name);
    isTorn ||= need === "torn";
    isStranded ||= need === "stranded";
    apply(each);
  }
  const { lastStop } = decideStart({
    ...facts,
    isCacheKept: facts.isCacheKept && !isTorn,
  });
  return {
    lastStop,
    journal: facts.journal,
    names,
    // A trusted journal strands only what follows a write that never reached the disk.
    mayLackRecords: lastStop === "journalLost" || isStranded && !trustsJournal,
  };
}

function* describe(
  directory: string,
  { lastStop, journal, stranded, mayLackRecords }: Replayed,
  segmentCount: number,
): Generator<string> {
  if (lastStop === "journalLost") {
    yield `The journal of "${directory}" is ${journal} after a crash, so its logs may lack records that were acknowledged with acks=all; ${
      journal === "corrupt"
        ? "check the disk"
        : "a copy of a log directory must include the files whose names begin with a dot"
    }`;
  }
  if (segmentCount > 0) {
    yield `Replayed the journal of "${directory}" into ${segmentCount} segment${
      segmentCount === 1 ? "" : "s"
    }`;
  }
  for (const [name, { startOffset, endOffset, folder }] of stranded) {
    yield `Cannot replay offsets ${startOffset} to ${
      endOffset - 1
    } of ${name} from the journal, because ${
      mayLackRecords
        ? "the log has changed since the crash"
        : "the records before them are not on the disk"
    }. They are kept in "${folder}"; read them with kq log dump`;
  }
}
