// `.kq-tails`, in a log directory, lists the logs that a clean shutdown left with records above
// the high watermark, and how far this broker had acknowledged those with acks=1. Without it, the
// next run would have to keep all of them in a `-stray` folder when it truncates them.
//
// An entry counts only for a log with the same topic id and last record, so an old file is harmless.

import {
  formatCheckpoint,
  parseCheckpoint,
  parseNumber,
  readCheckpointBytes,
} from "../../log/checkpoint_file.ts";
import { CorruptFileError } from "../../log/corrupt_file_error.ts";
import type { PartitionLog } from "../../log/partition_log.ts";
import { replaceFileUnsynced } from "../../platform/host/replace_file.ts";
import { type Disk, HostError } from "../../platform/host/host.ts";
import type { Partition } from "./partition.ts";

const NAME = ".kq-tails";

/** Call it when nothing is appended any more. */
export function saveTails(disk: Disk, partitions: Iterable<Partition>): void {
  forEachFile(partitions, (path, withTail) => {
    const entries = withTail.filter((each) => each.acks.coversEarlierRuns)
      .map((each) => [keyOf(each.log!), each.acks.endOffset]);
    if (entries.length > 0) {
      replaceFileUnsynced(disk, path, formatCheckpoint(entries));
    }
  });
}

/** Call it before the first fetch. */
export function loadTails(disk: Disk, partitions: Iterable<Partition>): void {
  forEachFile(partitions, (path, withTail) => {
    const bytes = readCheckpointBytes(disk, path);
    if (bytes === null) return;
    const offsets = new Map(
      parseCheckpoint(path, bytes, 2).map((
        [key, offset],
      ) => [key, parseNumber(path, offset)]),
    );
    for (const partition of withTail) {
      const offset = offsets.get(keyOf(partition.log!));
      if (offset !== undefined) partition.acks.restore(offset);
    }
  });
}

function forEachFile(
  partitions: Iterable<Partition>,
  use: (path: string, withTail: Partition[]) => void,
): void {
  const all = [...partitions].filter(({ log, leadership }) =>
    log !== null && log.logEndOffset > log.highWatermark &&
    leadership.replicas.length > 1
  );
  for (
    const [directory, withTail] of Map.groupBy(
      all,
      ({ log }) => log!.directoryPath,
    )
  ) {
    try {
      use(`${directory}/${NAME}`, withTail);
    } catch (error) {
      // Without the file, more records are kept.
      if (!(error instanceof HostError || error instanceof CorruptFileError)) {
        throw error;
      }
    }
  }
}

function keyOf(
  { topicId, name, logEndOffset, leaderEpochs }: PartitionLog,
): string {
  return [name, topicId, logEndOffset, leaderEpochs.epochOf(logEndOffset - 1)]
    .join(":");
}
