// Changes the log directory of a killed broker as a power cut could have.

import { JOURNAL_FILES } from "../../core/log/journal/journal_names.ts";
import { JournalReader } from "../../core/log/journal/read_journal.ts";
import { denoHost } from "../../core/platform/host/deno_host.ts";

const { disk } = denoHost();

/** Removes the files that identify the running kernel. */
export function forgetKernel(directory: string): void {
  for (const name of [".kq-boot", ".kq-registration"]) {
    const path = `${directory}/${name}`;
    if (disk.stat(path) !== null) Deno.removeSync(path);
  }
}

/**
 * Takes from the segments the appends that the journal holds: the end of a file is truncated,
 * and other ranges become zeros.
 *
 * @returns Their size in bytes.
 */
export function loseJournaledWrites(directory: string): number {
  if (JOURNAL_FILES.some((name) => !disk.stat(`${directory}/${name}`))) {
    return 0;
  }
  const reader = new JournalReader(disk, directory);
  const ranges = [...reader.ranges()];
  reader.close();
  let lostBytes = 0;
  for (const { path, position, sizeBytes } of ranges.reverse()) {
    const bytes = Deno.readFileSync(path);
    Deno.writeFileSync(
      path,
      position + sizeBytes >= bytes.length
        ? bytes.subarray(0, position)
        : bytes.fill(0, position, position + sizeBytes),
    );
    lostBytes += sizeBytes;
  }
  return lostBytes;
}
