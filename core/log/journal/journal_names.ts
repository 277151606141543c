// The names of a log directory's journal, and the order in which they come and go.
//
//   both files ─► `kq-journal-in-use` ─► acknowledgements rely on the journal
//   all logs are synced ─► `kq-journal-in-use` is removed ─► both files are removed
//
// So a directory with that mark and without both files has lost them. The mark's name has no
// leading dot, so that it survives a copy that skips the others, such as `cp -a old/* new/`.

import { finalSync } from "../../platform/host/final_sync.ts";
import type { Disk } from "../../platform/host/host.ts";

/** No name here is one that a partition could have. */
export const JOURNAL_FILES = [".kq-journal.a", ".kq-journal.b"] as const;
export const JOURNAL_MARK = "kq-journal-in-use";

/** Call it once both files are complete. @throws {HostError} */
export async function markJournal(
  disk: Disk,
  directory: string,
): Promise<void> {
  await finalSync(() => disk.syncDirectory(directory));
  disk.open(`${directory}/${JOURNAL_MARK}`, "create").close();
  await finalSync(() => disk.syncDirectory(directory));
}

/** Durably removes what exists of a journal. @throws {HostError} */
export async function removeJournal(
  disk: Disk,
  directory: string,
): Promise<void> {
  for (const names of [[JOURNAL_MARK], JOURNAL_FILES]) {
    const paths = names.map((name) => `${directory}/${name}`)
      .filter((path) => disk.stat(path) !== null);
    for (const path of paths) await disk.unlink(path);
    if (paths.length > 0) await finalSync(() => disk.syncDirectory(directory));
  }
}
