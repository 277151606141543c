// `.kq-corrupt`, in a log directory, lists where its logs were found to be corrupt, in the
// format of an offset checkpoint. An entry is only a hint: a start reads the log there
// again, so the entry of a repaired or deleted log has no effect.

import {
  formatOffsetCheckpoint,
  readOffsetCheckpoint,
} from "../../../log/checkpoint_file.ts";
import { CorruptFileError } from "../../../log/corrupt_file_error.ts";
import type { PartitionLog } from "../../../log/partition_log.ts";
import { replaceFileUnsynced } from "../../../log/replace_file.ts";
import { type Disk, HostError } from "../../../platform/host/host.ts";

const NAME = ".kq-corrupt";

/** The offsets by log name. Empty if the file is unreadable: the background check finds them again. */
export function readCorruptOffsets(
  disk: Disk,
  directory: string,
): Map<string, number> {
  try {
    return readOffsetCheckpoint(disk, `${directory}/${NAME}`);
  } catch (error) {
    if (error instanceof HostError || error instanceof CorruptFileError) {
      return new Map();
    }
    throw error;
  }
}

/** Adds an entry. A full or failing disk is left for the log writes to detect. */
export function saveCorruptOffset(
  disk: Disk,
  { name, directoryPath }: PartitionLog,
  offset: number,
): void {
  const offsets = readCorruptOffsets(disk, directoryPath).set(name, offset);
  try {
    replaceFileUnsynced(
      disk,
      `${directoryPath}/${NAME}`,
      formatOffsetCheckpoint(offsets),
    );
  } catch (error) {
    if (!(error instanceof HostError)) throw error;
  }
}
