// Commits the work of all tasks of an instance, in the order in which nothing is lost:
//
//   caches → changelogs and outputs → acknowledged → offsets → (now and then) the disk
//
// With exactly_once_v2, all steps but the last are one transaction. State that a crash
// leaves missing on disk is restored from the changelogs.
//
// Source: KIP-447; docs/internals/architecture.md, "Streams".

import type { GroupConsumer } from "../../../client/group_consumer.ts";
import type { OffsetToCommit } from "../../../client/group/group_offsets.ts";
import type { Producer } from "../../../client/producer.ts";
import type { LocalTask } from "./local_task.ts";
import type { Outbox } from "./outbox.ts";

export interface CommitterParts {
  readonly consumer: GroupConsumer;
  readonly producer: Producer;
  readonly outbox: Outbox;
  readonly isExactlyOnce: boolean;
}

export class Committer {
  readonly #parts: CommitterParts;
  #isInTransaction = false;

  constructor(parts: CommitterParts) {
    this.#parts = parts;
  }

  /** To be called before anything is processed. */
  begin(): void {
    if (!this.#parts.isExactlyOnce || this.#isInTransaction) return;
    this.#parts.producer.beginTransaction();
    this.#isInTransaction = true;
  }

  /**
   * Commits what tasks have done.
   *
   * @returns The group's committed offsets.
   */
  async commit(tasks: readonly LocalTask[]): Promise<OffsetToCommit[]> {
    const { consumer, producer, outbox } = this.#parts;
    const changed = tasks.filter((task) => task.hasChanged);
    if (changed.length === 0) return [];
    this.begin();
    for (const { engine } of changed) engine.flush();
    // An offset is committed only after all results of its record are written.
    for (const { engine } of changed) {
      if (engine.hasPending) await engine.drain();
    }
    const byTask = changed.map((task) => task.offsetsToCommit(consumer));
    const offsets = byTask.flat();
    if (this.#isInTransaction) {
      await Promise.all([
        outbox.flush(),
        offsets.length > 0 &&
        producer.sendOffsets(offsets, consumer.groupMetadata()),
      ]);
      await producer.commitTransaction();
      this.#isInTransaction = false;
    } else {
      await outbox.flush();
      if (offsets.length > 0) await consumer.commitSync(offsets);
    }
    for (const [index, task] of changed.entries()) {
      task.committed = byTask[index];
      task.hasChanged = false;
      task.noteWritten(outbox);
      task.commitStateWhenDue();
    }
    return offsets;
  }
}
