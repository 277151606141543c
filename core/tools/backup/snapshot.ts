// A cluster's contents at one moment, as a restore and the offline reader see them. A
// backup provides one (`open_snapshot.ts`), and so does tiered storage.

import type {
  AclEntry,
  QuotaDescription,
} from "../../client/admin/acls_and_quotas.ts";
import type { AbortedTransaction } from "../../client/consumer/fetched_data.ts";
import { splitBatches } from "../../client/batches/batch_views.ts";
import {
  batchMaxTimestampMs,
  decodeBatch,
  type Record as LogRecord,
} from "../../platform/record/record_batch.ts";
import type { FrameMemory } from "../../platform/rpc/frame_memory.ts";
import type { LogErasures } from "./format/erasure_epochs.ts";
import type { GroupOffset } from "../inventory/groups.ts";
import type { PerKind } from "../inventory/inventory.ts";

/** A transaction whose records are in a partition but are not committed. */
export interface AbortedRange extends AbortedTransaction {
  /** The offset of its abort marker, or the partition's end offset if it is open. */
  readonly lastOffset: number;
}

export interface SnapshotPartition {
  readonly startOffset: number;
  /** Exclusive. There may be no batch directly before it. */
  readonly endOffset: number;
  /** For progress reports; it may be an estimate. */
  readonly sizeBytes: number;
  /**
   * Runs of whole, verified batches of magic 2 in offset order, markers included. The
   * first batch is the first one that ends at or after `fromOffset`. The caller may
   * change the bytes.
   *
   * @param memory Provides the buffers. The caller may give each run back.
   */
  read(fromOffset: number, memory?: FrameMemory): AsyncIterable<Uint8Array>;
  /** Announces that it will be read after the partitions announced so far, which saves requests. */
  announce?(): Promise<void>;
  /** The partition up to the end of the stored piece that has an offset, which one request reads. */
  cutAfter?(offset: number): Promise<SnapshotPartition>;
  /** Whether it may have records that the source has erased since. */
  hasErased?(erasures: LogErasures): boolean;
  /** The aborted transactions, and those that are still open at `endOffset`. */
  aborted(): Promise<readonly AbortedRange[]>;
  /** An offset before which every record's timestamp is below `timestampMs`. */
  seek(timestampMs: number): Promise<number>;
}

export type Settings = Readonly<Record<string, string>>;

export interface TopicDefinition {
  readonly name: string;
  readonly topicId: string;
  readonly replicationFactor: number;
  /** The topic's own settings. */
  readonly configs: Settings;
  /** The broker defaults that decided which records the topic kept. */
  readonly defaults: Settings;
  /** The id of a snapshot whose restore into the topic was unfinished, so records are missing. */
  readonly unfinishedRestore?: string;
  /** The partitions that the backup could not read up to its cut, so their newest records are missing. */
  readonly incompletePartitions?: readonly number[];
}

export interface SnapshotTopic extends TopicDefinition {
  /** By partition number. */
  readonly partitions: readonly SnapshotPartition[];
}

export interface GroupSettings {
  readonly group: string;
  /** The group's own settings. */
  readonly configs: Settings;
}

export interface UserCredential {
  readonly name: string;
  readonly mechanism: string;
  /** The salt and the derived keys; `null` if the source does not export them. */
  readonly credential: string | null;
}

/** What a cluster has besides topics and group offsets. */
export interface AccessSettings {
  readonly acls: readonly AclEntry[];
  readonly quotas: readonly QuotaDescription[];
  readonly users: readonly UserCredential[];
}

export interface Snapshot extends AccessSettings {
  /** Equal for equal contents, so that an interrupted restore can resume. No spaces. */
  readonly id: string;
  /** The source cluster, if that is known. */
  readonly clusterId?: string | null;
  /** The backups that it is read from. */
  readonly backupIds: readonly string[];
  readonly formerTopics?: readonly { name: string; backupId: string }[];
  readonly topics: readonly SnapshotTopic[];
  /** For a point in time, where `topics` has only the wanted ones: all of `_schemas`. */
  readonly uncutSchemas?: SnapshotTopic;
  readonly offsets: readonly GroupOffset[];
  readonly groupSettings?: readonly GroupSettings[];
}

/** The field of a snapshot that holds each kind of a cluster's state. */
export const SNAPSHOT_FIELDS: PerKind<keyof Snapshot> = {
  topics: "topics",
  records: "topics",
  offsets: "offsets",
  groups: "groupSettings",
  acls: "acls",
  users: "users",
  quotas: "quotas",
  // As the records of `_schemas`.
  schemas: "topics",
};

/** The first record whose timestamp is at least `timestampMs`; `null` if there is none. */
export async function firstRecordAt(
  partition: SnapshotPartition,
  timestampMs: number,
  fromOffset = partition.startOffset,
): Promise<LogRecord | null> {
  const from = Math.max(fromOffset, await partition.seek(timestampMs));
  for await (const bytes of partition.read(from)) {
    for (const batch of splitBatches(bytes)) {
      if (batchMaxTimestampMs(batch) < timestampMs) continue;
      const found = decodeBatch(batch).find((record) =>
        record.offset >= from && record.timestampMs >= timestampMs
      );
      if (found !== undefined) return found;
    }
  }
  return null;
}

/** The aborted transactions that overlap the offsets from `from` to before `to`. */
export function abortedBetween(
  aborted: readonly AbortedRange[],
  from: number,
  to: number,
): AbortedRange[] {
  return aborted.filter(({ firstOffset, lastOffset }) =>
    lastOffset >= from && firstOffset < to
  );
}
