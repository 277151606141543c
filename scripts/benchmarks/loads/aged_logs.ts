// Writes the logs that real applications leave behind, straight into segment files.

import { Buffer } from "node:buffer";
import {
  writeOffsetKey,
  writeOffsetValue,
} from "../../../core/coordinators/groups/offset_record.ts";
import { offsetName } from "../../../core/log/segment/segment_names.ts";
import { concatBytes } from "../../../core/platform/base/bytes.ts";
import { newBytes } from "../../../core/platform/base/new_bytes.ts";
import {
  compressionByName,
  type CompressionName,
  compressTransient,
} from "../../../core/platform/compress/codecs.ts";
import {
  BATCH_HEADER_BYTES,
  readBatchHeader,
  writeBatchHeader,
} from "../../../core/platform/record/batch_header.ts";
import {
  encodeBatch,
  type RecordInput,
} from "../../../core/platform/record/record_batch.ts";
import { ZERO_UUID } from "../../../core/platform/wire/kafka/schema.ts";
import { Writer } from "../../../core/platform/wire/writer.ts";
import { SimRandom } from "../../../core/testing/sim/random.ts";

export interface Shape {
  readonly recordCount: number;
  /** Each record's key is drawn from this many. */
  readonly keyCount: number;
  readonly segmentCount: number;
  readonly batchRecords?: number;
  readonly compression?: CompressionName;
  /** Whether each batch has a producer id of its own. */
  readonly hasProducers?: boolean;
  /** Whether the records are commits of the groups `g0`, `g1`, … for `COMMITTED_TOPIC`. */
  readonly isCommits?: boolean;
}

export const COMMITTED_TOPIC = "other";

const SCALE = Number(Deno.env.get("KQ_BENCH_SCALE") ?? 1);
const scaled = (count: number): number => Math.ceil(count * SCALE);

function sized(recordCount: number, keyCount: number): Shape {
  return {
    recordCount: scaled(recordCount),
    keyCount: scaled(keyCount),
    segmentCount: 8,
  };
}

export const SHAPES: Readonly<Record<string, Shape>> = {
  single: sized(4e6, 1e6),
  lz4: { ...sized(10e6, 4e6), batchRecords: 100, compression: "lz4" },
  zstd: { ...sized(2e6, 7e5), batchRecords: 5, compression: "zstd" },
  commits: { ...sized(2e6, 1e4), isCommits: true },
  producers: { ...sized(1e6, 1e6), hasProducers: true, segmentCount: 2 },
  segments: { ...sized(1e5, 1e5), segmentCount: scaled(2000) },
};

/** Above the ids that the broker hands out during a benchmark. */
const FIRST_PRODUCER_ID = 1_000_000;
const BATCHES_PER_WRITE = 1000;

/** Creates a folder with a shape's segments and an empty active one. @returns How many keys they have. */
export function writeSegments(folder: string, shape: Shape): number {
  const { recordCount, keyCount, segmentCount, batchRecords = 1 } = shape;
  const random = new SimRandom(1);
  const timestampMs = Date.now() - 60_000;
  const isUsed = new Uint8Array(keyCount);
  let offset = 0;
  const nextBatch = (): Uint8Array => {
    const baseOffset = offset;
    const records: RecordInput[] = [];
    for (; records.length < batchRecords && offset < recordCount; offset++) {
      const key = random.below(keyCount);
      isUsed[key] = 1;
      records.push(
        shape.isCommits
          ? commit(key, timestampMs)
          : payment(key, timestampMs, offset, random),
      );
    }
    return batchOf(shape, baseOffset, records);
  };
  Deno.mkdirSync(folder);
  for (let number = 1; number <= segmentCount + 1; number++) {
    const path = `${folder}/${offsetName(offset)}.log`;
    const endOffset = Math.min(
      recordCount,
      recordCount * number / segmentCount,
    );
    do {
      const batches: Uint8Array[] = [];
      while (offset < endOffset && batches.length < BATCHES_PER_WRITE) {
        batches.push(nextBatch());
      }
      Deno.writeFileSync(path, concatBytes(batches), { append: true });
    } while (offset < endOffset);
  }
  return isUsed.reduce((sum, each) => sum + each, 0);
}

/** Replaces partition 0 of a topic in a stopped broker's directory. The next start recovers it. */
export function placeSegments(
  folder: string,
  dataDirectory: string,
  topic: string,
): void {
  const target = `${dataDirectory}/${topic}-0`;
  removeMatching(target, /^\d/);
  removeMatching(dataDirectory, /^\.(kafka_cleanshutdown|kq-manifest)$/);
  for (const { name } of Deno.readDirSync(folder)) {
    const from = `${folder}/${name}`;
    // The broker writes only to the active segment.
    const place = Deno.statSync(from).size === 0
      ? Deno.copyFileSync
      : Deno.linkSync;
    place(from, `${target}/${name}`);
  }
}

/** Whether the cleaner's checkpoint has reached the end of a shape's records. */
export function isCompacted(
  dataDirectory: string,
  topic: string,
  { recordCount }: Shape,
): boolean {
  try {
    return Deno.readTextFileSync(`${dataDirectory}/cleaner-offset-checkpoint`)
      .includes(`\n${topic} 0 ${recordCount}\n`);
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return false;
    throw error;
  }
}

function removeMatching(folder: string, pattern: RegExp): void {
  for (const { name } of [...Deno.readDirSync(folder)]) {
    if (pattern.test(name)) Deno.removeSync(`${folder}/${name}`);
  }
}

function payment(
  key: number,
  timestampMs: number,
  id: number,
  random: SimRandom,
): RecordInput {
  const hex = (): string => random.below(2 ** 30).toString(16).padStart(8, "0");
  const amount = random.below(10_000);
  const note = hex() + hex();
  return {
    timestampMs,
    key: Buffer.from(`customer-${key}`),
    value: Buffer.from(
      JSON.stringify({ id, amount, status: "paid", country: "DE", note }),
    ),
  };
}

function commit(group: number, timestampMs: number): RecordInput {
  const [key, value] = [new Writer(newBytes(64)), new Writer(newBytes(64))];
  writeOffsetKey(key, {
    group: `g${group}`,
    topic: COMMITTED_TOPIC,
    partition: 0,
  });
  writeOffsetValue(value, {
    offset: 0,
    leaderEpoch: -1,
    metadata: "",
    commitTimestamp: timestampMs,
    expireTimestamp: -1,
    topicId: ZERO_UUID,
  });
  return { timestampMs, key: key.written(), value: value.written() };
}

function batchOf(
  { hasProducers, compression }: Shape,
  baseOffset: number,
  records: readonly RecordInput[],
): Uint8Array {
  const plain = encodeBatch({
    records,
    baseOffset,
    partitionLeaderEpoch: 0,
    producerId: hasProducers ? FIRST_PRODUCER_ID + baseOffset : -1,
    producerEpoch: hasProducers ? 0 : -1,
    baseSequence: hasProducers ? 0 : -1,
  });
  if (compression === undefined) return plain;
  // `encodeBatch` would create a compressor for each batch.
  const { id } = compressionByName(compression);
  const batch = concatBytes([
    plain.subarray(0, BATCH_HEADER_BYTES),
    compressTransient(id, plain.subarray(BATCH_HEADER_BYTES)),
  ]);
  writeBatchHeader(batch, { ...readBatchHeader(plain), attributes: id });
  return batch;
}
