// Decides how a log directory was left, and so what its logs may lack. Pure.
//
//   last stop     its logs may lack                      a start
//   clean         nothing                                trusts the files
//   killed        nothing                                reads the headers after each recovery point
//   cut           what did not wait for the disk         verifies all after each recovery point
//   unjournaled   any tail, as after Apache Kafka        the same
//   journalLost   any tail, against kq's promise         the same, and reports the last replicas

export type LastStop =
  | "clean"
  | "killed"
  | "cut"
  | "unjournaled"
  | "journalLost";

/**
 * - `none`: no acknowledgement relied on a journal.
 * - `whole`: it has every round that was durable.
 * - `corrupt`: a round is invalid, and a later one proves that it was durable.
 * - `incomplete`, `missing`: one of its files is gone or emptied, or both are.
 */
export type JournalState =
  | "none"
  | "whole"
  | "corrupt"
  | "incomplete"
  | "missing";

export interface StartFacts {
  readonly journal: JournalState;
  /** `.kafka_cleanshutdown`. kq removes its journal before it writes that. */
  readonly hasCleanMarker: boolean;
  /** Whether the page cache provably has every completed write: see `boot_id.ts`. */
  readonly isCacheKept: boolean;
  /** Whether Apache Kafka, a release without a journal, or an operator wrote a checkpoint or the manifest last. */
  readonly hasOtherWriter: boolean;
}

export interface StartOutcome {
  readonly lastStop: LastStop;
  /** Whether the journal knows of the truncations and compactions of its logs. */
  readonly trustsJournal: boolean;
}

const ANY = null;
const DAMAGED = ["corrupt", "incomplete", "missing"] as const;

type Row = readonly [
  hasCleanMarker: boolean,
  isCacheKept: boolean | typeof ANY,
  hasOtherWriter: boolean | typeof ANY,
  journal: readonly JournalState[],
  lastStop: LastStop,
  trustsJournal: boolean,
];

/** Exactly one row fits any facts. */
// deno-fmt-ignore
export const START_TABLE: readonly Row[] = [
  // marker cache  other  journal                             last stop      trusted
  // kq 2.0 replays a journal, and leaves the mark of its use.
  [true,    ANY,   ANY,   ["none", "missing"],                "clean",       false],
  [true,    ANY,   ANY,   ["whole"],                          "unjournaled", false],
  [true,    ANY,   ANY,   ["corrupt", "incomplete"],          "journalLost", false],
  [false,   true,  false, ["none", "whole"],                  "killed",      true],
  [false,   true,  true,  ["none", "whole"],                  "killed",      false],
  [false,   true,  ANY,   DAMAGED,                            "killed",      false],
  [false,   false, false, ["none", "whole"],                  "cut",         true],
  [false,   false, true,  ["none", "whole"],                  "unjournaled", false],
  [false,   false, ANY,   DAMAGED,                            "journalLost", false],
];

export function fitsRow(
  [hasCleanMarker, isCacheKept, hasOtherWriter, journals]: Row,
  facts: StartFacts,
): boolean {
  return hasCleanMarker === facts.hasCleanMarker &&
    (isCacheKept ?? facts.isCacheKept) === facts.isCacheKept &&
    (hasOtherWriter ?? facts.hasOtherWriter) === facts.hasOtherWriter &&
    journals.includes(facts.journal);
}

export function decideStart(facts: StartFacts): StartOutcome {
  const row = START_TABLE.find((each) => fitsRow(each, facts))!;
  const [, , , , lastStop, trustsJournal] = row;
  return { lastStop, trustsJournal };
}

/** Whether the logs have all that waited for the disk. */
export function hasSyncedWrites(lastStop: LastStop): boolean {
  return lastStop === "clean" || lastStop === "killed" || lastStop === "cut";
}
