// Logs that reuse the name of a deleted log while the directory's checkpoints may still
// refer to the old one. The checkpointed log start offset, recovery point and high
// watermark do not apply to them.
//
//   delete ─► create, with a file "renewed" in the new folder ─► the checkpoints are
//   rewritten, durably ─► "renewed" is removed ─► fsync of the folder
//
// A start that finds the file ignores the checkpoints and resumes at the third step. No
// data in such a log is reported as durable before the fourth.

import type { Disk } from "../../platform/host/host.ts";
import { finalSync } from "../../platform/host/final_sync.ts";

/** The file's name; Apache Kafka ignores it. */
export const RENEWED_LOG = "renewed";

/** Whether the checkpoints must be ignored for the log in a folder. */
export function isRenewed(disk: Disk, folder: string): boolean {
  return disk.stat(`${folder}/${RENEWED_LOG}`) !== null;
}

/** Marks a new log's folder. */
export function markRenewed(disk: Disk, folder: string): void {
  disk.open(`${folder}/${RENEWED_LOG}`, "create").close();
}

/** Names whose entries in one directory's checkpoints may describe an earlier log. */
export class RecreatedLogs {
  readonly #disk: Disk;
  readonly #folderOf: (name: string) => string | undefined;
  /** With a number for each time it was deleted. */
  readonly #names = new Map<string, number>();
  #count = 0;

  /** @param folderOf Returns the current folder of the log with a name. */
  constructor(disk: Disk, folderOf: (name: string) => string | undefined) {
    this.#disk = disk;
    this.#folderOf = folderOf;
  }

  get isAny(): boolean {
    return this.#names.size > 0;
  }

  has(name: string): boolean {
    return this.#names.has(name);
  }

  add(name: string): void {
    this.#names.set(name, ++this.#count);
  }

  /**
   * Forgets the names that are known now, once the checkpoints are written.
   *
   * @param writeCheckpoints Durably writes the checkpoints of the current logs.
   * @throws {HostError} If the disk failed.
   * @throws {KafkaError} KAFKA_STORAGE_ERROR.
   */
  async settle(writeCheckpoints: () => Promise<void>): Promise<void> {
    const names = [...this.#names];
    await writeCheckpoints();
    for (const [name, number] of names) {
      if (this.#names.get(name) !== number) continue;
      const folder = this.#folderOf(name);
      if (folder !== undefined && isRenewed(this.#disk, folder)) {
        this.#disk.remove(`${folder}/${RENEWED_LOG}`);
        await finalSync(() => this.#disk.syncDirectory(folder));
      }
      if (this.#names.get(name) === number) this.#names.delete(name);
    }
  }
}
