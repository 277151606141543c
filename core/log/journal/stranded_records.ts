// Keeps the records of a journal that cannot be replayed, as `keep_tail.ts` keeps truncated ones.
//
//   <topic>-<partition>.<32 hex digits>-stray/
//     <first offset>.log   the batches, unchanged; `kq log dump` reads them
//
// The digits come from the journal, so a start that is interrupted and repeated uses one folder.

import { finalSync } from "../../platform/host/final_sync.ts";
import type { Disk } from "../../platform/host/host.ts";
import {
  batchBaseOffset,
  batchLastOffset,
  batchSize,
} from "../../platform/record/batch_header.ts";
import { parsePartitionName, strayName } from "../partition_files.ts";
import { LOG_SUFFIX, offsetName } from "../segment/segment_names.ts";
import { syncFile } from "./sync_file.ts";

/** What was set aside of one log. */
export interface StrandedRecords {
  readonly folder: string;
  readonly startOffset: number;
  endOffset: number;
  sizeBytes: number;
}

export class StrandedLogs {
  /** By `topic-partition`. */
  readonly logs = new Map<string, StrandedRecords>();
  readonly #disk: Disk;
  readonly #directory: string;
  readonly #unique: string;

  /** @param unique 32 hex digits. */
  constructor(disk: Disk, directory: string, unique: string) {
    this.#disk = disk;
    this.#directory = directory;
    this.#unique = unique;
  }

  /** @param batches They follow the log's earlier ones. @throws {HostError} */
  add(name: string, batches: Uint8Array): void {
    const kept = this.logs.get(name) ?? this.#begin(name, batches);
    const file = this.#disk.open(pathOf(kept), "create");
    try {
      file.writeAt(batches, kept.sizeBytes);
    } finally {
      file.close();
    }
    this.logs.set(name, kept);
    kept.sizeBytes += batches.length;
    for (let at = 0; at < batches.length; at += batchSize(batches, at)) {
      kept.endOffset = batchLastOffset(batches, at) + 1;
    }
  }

  /** Makes all of it durable. @throws {HostError} */
  async sync(): Promise<void> {
    const disk = this.#disk;
    for (const kept of this.logs.values()) {
      await syncFile(disk, pathOf(kept));
      await finalSync(() => disk.syncDirectory(kept.folder));
    }
    if (this.logs.size === 0) return;
    await finalSync(() => disk.syncDirectory(this.#directory));
  }

  #begin(name: string, batches: Uint8Array): StrandedRecords {
    const folder = `${this.#directory}/${
      strayName(parsePartitionName(name)!, this.#unique)
    }`;
    this.#disk.makeDirectory(folder);
    const startOffset = batchBaseOffset(batches);
    return { folder, startOffset, endOffset: startOffset, sizeBytes: 0 };
  }
}

function pathOf({ folder, startOffset }: StrandedRecords): string {
  return `${folder}/${offsetName(startOffset)}${LOG_SUFFIX}`;
}
