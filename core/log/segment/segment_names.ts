// Names of the files of a segment: the base offset as 20 digits, and a suffix for
// each kind and state.

export const LOG_SUFFIX = ".log";
export const OFFSET_INDEX_SUFFIX = ".index";
export const TIME_INDEX_SUFFIX = ".timeindex";
export const TRANSACTION_INDEX_SUFFIX = ".txnindex";
/** The suffixes of the files that are derived from a `.log`. */
export const INDEX_SUFFIXES: readonly string[] = [
  OFFSET_INDEX_SUFFIX,
  TIME_INDEX_SUFFIX,
  TRANSACTION_INDEX_SUFFIX,
];
export const SNAPSHOT_SUFFIX = ".snapshot";
/** The suffix of files that wait to be unlinked. */
export const DELETED_SUFFIX = ".deleted";
/** The suffix of files that a compaction is writing. */
export const CLEANED_SUFFIX = ".cleaned";
/** The suffix of files that a compaction has finished, and that replace others. */
export const SWAP_SUFFIX = ".swap";

/** A file's name without its suffix: the base offset as 20 digits. */
export function offsetName(offset: number): string {
  return String(offset).padStart(20, "0");
}
