// What takes the records of a group member, and commits their offsets when they are delivered.

import type { OffsetToCommit } from "../../client/group_consumer.ts";
import type { TopicPartition } from "../../client/metadata.ts";
import type { RecordPrinter } from "./record_printer.ts";

export interface GroupSink extends RecordPrinter {
  /** Whether a read with an end is complete only when the whole group has committed up to it. */
  readonly isExport: boolean;
  /** Whether deleted records also end a read that has no end offsets. */
  readonly failsOnGap?: boolean;
  /** Whether it gets the stored records, and decodes them itself. */
  readonly decodes?: boolean;
  /** When `take` must be called even without records, on the monotonic clock. */
  readonly dueMs: number;
  /** Runs `print`, after which every record before the consumer's positions has been printed. */
  take<T>(hasRecords: boolean, print: () => Promise<T>): Promise<T>;
  /** Delivers and commits what was printed. After the sink has failed, it does nothing. */
  commit(): Promise<void>;
  /** @returns The offsets that a read must reach to finish an earlier member's work. */
  assigned?(
    added: readonly TopicPartition[],
  ): Promise<readonly OffsetToCommit[]>;
  /** Forgets partitions that this member no longer owns. Lost ones are always all that it had. */
  release(
    partitions: readonly TopicPartition[],
    how?: { readonly isLost: true },
  ): Promise<void> | void;
  /** Announces that topics may come and go. */
  followPattern?(): void;
  close(): Promise<void> | void;
}
