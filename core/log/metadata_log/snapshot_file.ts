// A snapshot of the metadata log, `OFFSET-EPOCH.checkpoint`: record batches with the
// state before that offset, between a header and a footer.
//
// Source: KIP-630, KIP-853; observed in the files of Apache Kafka 3.9.1 and 4.4.0.

import { concatBytes } from "../../platform/base/bytes.ts";
import { encodeBatch } from "../../platform/record/record_batch.ts";
import { codecFor } from "../../platform/wire/kafka/codec.ts";
import {
  kRaftVersionRecord,
  snapshotFooterRecord,
  snapshotHeaderRecord,
  type VotersRecord,
  votersRecord,
} from "../../platform/wire/kafka/messages/quorum_records.ts";
import type {
  InferInput,
  MessageSchema,
} from "../../platform/wire/kafka/schema.ts";
import { Writer } from "../../platform/wire/writer.ts";
import { encodeMetadataRecord, type MetadataRecordInput } from "./records.ts";

/** The types of control records, as in their keys. */
export const ControlType = {
  HEADER: 3,
  FOOTER: 4,
  KRAFT_VERSION: 5,
  VOTERS: 6,
} as const;

/** Far below Kafka's limit of 8 MiB for a batch of metadata. */
const BATCH_BYTES = 512 * 1024;

/** The end of a metadata log or snapshot. A higher epoch is newer, then a higher offset. */
export interface LogPosition {
  readonly epoch: number;
  readonly endOffset: number;
}

/** A member of a dynamic quorum (`kraft.version` 1). */
export type Voter = VotersRecord["voters"][number];

export function comparePositions(a: LogPosition, b: LogPosition): number {
  return a.epoch - b.epoch || a.endOffset - b.endOffset;
}

export function snapshotName({ endOffset, epoch }: LogPosition): string {
  return `${String(endOffset).padStart(20, "0")}-${
    String(epoch).padStart(10, "0")
  }.checkpoint`;
}

/** `null` if it is not the name of a complete snapshot. */
export function parseSnapshotName(name: string): LogPosition | null {
  const match = /^(\d{20})-(\d{10})\.checkpoint$/.exec(name);
  return match && { endOffset: Number(match[1]), epoch: Number(match[2]) };
}

interface SnapshotContent {
  readonly epoch: number;
  readonly timestampMs: number;
  /** `null` for a static quorum. */
  readonly voters: readonly Voter[] | null;
  readonly records: Iterable<MetadataRecordInput>;
}

/** Encodes a snapshot. The same content gives the same bytes. */
export function encodeSnapshotFile(content: SnapshotContent): Uint8Array {
  const { epoch, timestampMs, voters } = content;
  const batches: Uint8Array[] = [];
  let baseOffset = 0;
  const add = (
    entries: readonly { key: Uint8Array | null; value: Uint8Array }[],
  ) => {
    if (entries.length === 0) return;
    batches.push(encodeBatch({
      records: entries.map((entry) => ({ ...entry, timestampMs })),
      baseOffset,
      partitionLeaderEpoch: epoch,
      isControl: entries[0].key !== null,
    }));
    baseOffset += entries.length;
  };
  add([control(ControlType.HEADER, snapshotHeaderRecord, {
    version: 0,
    lastContainedLogTimestamp: timestampMs,
  })]);
  if (voters !== null) {
    add([
      control(ControlType.KRAFT_VERSION, kRaftVersionRecord, {
        version: 0,
        kRaftVersion: 1,
      }),
      control(ControlType.VOTERS, votersRecord, { version: 0, voters }),
    ]);
  }
  let entries: { key: null; value: Uint8Array }[] = [];
  let sizeBytes = 0;
  for (const record of content.records) {
    const value = encodeMetadataRecord(record);
    entries.push({ key: null, value });
    sizeBytes += value.length;
    if (sizeBytes < BATCH_BYTES) continue;
    add(entries);
    entries = [];
    sizeBytes = 0;
  }
  add(entries);
  add([control(ControlType.FOOTER, snapshotFooterRecord, { version: 0 })]);
  return concatBytes(batches);
}

function control<const M extends MessageSchema>(
  type: number,
  schema: M,
  body: InferInput<M>,
): { key: Uint8Array; value: Uint8Array } {
  const writer = new Writer();
  codecFor(schema, 0).encode(writer, body);
  return { key: Uint8Array.of(0, 0, 0, type), value: writer.written() };
}
