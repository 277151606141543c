// Copies a range of one closed local segment to the object store.
//
//   verify each batch ─► put a data object ─► read it back ─► … ─► put the index ─► read it back
//
// The segment exists once its index does. From then on another replica may rely on it, so
// nothing is cleaned up after an attempt to write the index.

import { PIECE_ENTRIES } from "../../../log/producers/producer_snapshot.ts";
import { encodeHex } from "../../../platform/base/bytes.ts";
import { crc32c } from "../../../platform/base/crc32c.ts";
import { type Int64, maxInt64 } from "../../../platform/base/int64.ts";
import { KIB, MIB } from "../../../platform/base/units.ts";
import { giveWay, type Host, sleep } from "../../../platform/host/host.ts";
import type { Throttle } from "../../../log/compaction/throttle.ts";
import { CorruptFileError } from "../../../log/corrupt_file_error.ts";
import { abortedIn } from "../../../log/log_read.ts";
import type { PartitionLog } from "../../../log/partition_log.ts";
import { epochsBelow } from "../../../log/remote/remote_checkpoint.ts";
import {
  type BatchSummary,
  checksumIsValid,
} from "../../../log/segment/batch_summary.ts";
import type { Segment } from "../../../log/segment/segment.ts";
import type { ObjectStore } from "../../../platform/objects/object_store.ts";
import type { FrameMemory } from "../../../platform/rpc/frame_memory.ts";
import type { Ownership } from "./context.ts";
import {
  type Block,
  dataFolder,
  indexKey,
  OBJECT_BYTES,
  type OpenTransaction,
  type RemoteSegment,
  type SegmentIndex,
} from "./layout.ts";
import { deleteFolder, readBlocks, writeDocument } from "./segment_objects.ts";

/** As large as a consumer's default `max.partition.fetch.bytes`. */
const BLOCK_BYTES = MIB;
const UPLOADS_IN_FLIGHT = 2;
/** Requests are served between slices of this size. */
const SLICE_BYTES = 256 * KIB;
/** Longest sleep of a throttled copy, so that a new limit takes effect. */
const THROTTLE_SLEEP_MS = 500;

interface CopyOptions {
  readonly host: Host;
  readonly store: ObjectStore;
  readonly ownership: Pick<Ownership, "storeId">;
  readonly memory: FrameMemory;
  readonly throttle: Throttle;
  readonly folder: string;
  readonly log: PartitionLog;
  readonly segment: Segment;
  /** Within the segment and one leader epoch, and below the last stable offset. */
  readonly range: Pick<RemoteSegment, "baseOffset" | "endOffset" | "epoch">;
  /** Called after each wait; it throws if the copy is no longer wanted. */
  readonly check: () => void;
}

export class SegmentCopy {
  readonly #options: CopyOptions;
  readonly #id: string;
  readonly #blocks: Block[] = [];
  readonly #uploads: Promise<void>[] = [];
  /** By producer id. */
  readonly #open = new Map<number, OpenTransaction>();
  #buffer: Uint8Array | null = null;
  #object = 0;
  #blockStart = 0;
  #position = 0;
  #endOffset = 0;
  #blockTimestampMs: Int64 = -1;
  #maxTimestampMs: Int64 = -1;

  constructor(options: CopyOptions) {
    this.#options = options;
    this.#id = encodeHex(options.host.randomBytes(8));
  }

  /** @throws {ObjectStoreError | CorruptFileError | HostError | KafkaError} */
  async run(): Promise<RemoteSegment> {
    const { host, store, folder, log, segment, range, check } = this.#options;
    try {
      await this.#copyData();
      check();
    } catch (error) {
      await Promise.allSettled(this.#uploads);
      // What remains is found by the sweep for orphans.
      await deleteFolder(store, dataFolder(folder, this.#id)).catch(() => {});
      throw error;
    }
    const remote: RemoteSegment = {
      ...range,
      folder,
      id: this.#id,
      sizeBytes: this.#blocks.reduce((sum, each) => sum + each.sizeBytes, 0),
      maxTimestampMs: this.#maxTimestampMs,
      copiedMs: host.clock.wallMs(),
    };
    const aborted = abortedIn(
      log.segments,
      log.segments.floorIndex(segment.baseOffset),
      { start: range.baseOffset, end: range.endOffset },
    );
    const index: SegmentIndex = {
      key: indexKey(remote),
      storeId: this.#options.ownership.storeId,
      startOffset: log.earliestOffset,
      epochs: epochsBelow(log.leaderEpochs.entries, range.endOffset),
      blocks: this.#blocks,
      aborted: aborted.map(({ producerId, firstOffset, lastOffset }) => ({
        producerId,
        firstOffset,
        lastOffset,
      })),
      open: [...this.#open.values()],
    };
    await writeDocument(store, index.key, index);
    return remote;
  }

  /** Scans from the segment's start, where the open transactions are known. */
  async #copyData(): Promise<void> {
    const { host, log, segment, range, check } = this.#options;
    const corrupt = (reason: string) =>
      new CorruptFileError(segment.log.path, reason);
    if (segment.corruptRanges.length > 0) throw corrupt("it is corrupt");
    let producerCount = 0;
    for (const each of log.remote.seedAt(segment.baseOffset).producers) {
      if (++producerCount % PIECE_ENTRIES === 0) {
        await giveWay(host.clock);
        check();
      }
      const { producerId, producerEpoch, currentTxnFirstOffset: firstOffset } =
        each;
      if (firstOffset < 0) continue;
      this.#open.set(producerId, { producerId, producerEpoch, firstOffset });
    }
    const scan = segment.scan(0, SLICE_BYTES, { reusesMemory: true });
    let sliceEnd = SLICE_BYTES;
    for (let batch; (batch = scan.next(true)) !== null;) {
      if (batch.baseOffset >= range.endOffset) break;
      this.#trackTransaction(batch);
      if (batch.lastOffset >= range.baseOffset) {
        const bytes = scan.bytes(batch);
        if (bytes === null || !checksumIsValid(bytes, 0)) {
          throw corrupt(`the batch at offset ${batch.baseOffset} is corrupt`);
        }
        if (
          this.#position + bytes.length > (this.#buffer?.length ?? Infinity)
        ) {
          this.#endBlock();
          await this.#upload();
          check();
        }
        this.#add(batch, bytes);
      }
      if (scan.position < sliceEnd) continue;
      sliceEnd = scan.position + SLICE_BYTES;
      await giveWay(host.clock);
      check();
    }
    if (scan.fault !== null) throw corrupt(scan.fault.reason);
    this.#endOffset = range.endOffset;
    this.#endBlock();
    await this.#upload();
    await Promise.all(this.#uploads);
  }

  #trackTransaction(batch: BatchSummary): void {
    const { producerId, producerEpoch, baseOffset: firstOffset } = batch;
    if (batch.marker !== null) this.#open.delete(producerId);
    else if (batch.isTransactional && !this.#open.has(producerId)) {
      this.#open.set(producerId, { producerId, producerEpoch, firstOffset });
    }
  }

  #add(batch: BatchSummary, bytes: Uint8Array): void {
    const restBytes = this.#options.segment.sizeBytes - batch.position;
    this.#buffer ??= this.#options.memory.take(
      Math.max(bytes.length, Math.min(OBJECT_BYTES, restBytes)),
    );
    const blockBytes = this.#position - this.#blockStart;
    if (blockBytes > 0 && blockBytes + bytes.length > BLOCK_BYTES) {
      this.#endBlock();
    }
    this.#buffer.set(bytes, this.#position);
    this.#position += bytes.length;
    this.#endOffset = batch.lastOffset + 1;
    this.#blockTimestampMs = maxInt64(
      this.#blockTimestampMs,
      batch.maxTimestampMs,
    );
  }

  #endBlock(): void {
    const [start, end] = [this.#blockStart, this.#position];
    this.#blocks.push({
      endOffset: this.#endOffset,
      object: this.#object,
      position: start,
      sizeBytes: end - start,
      crc32c: this.#buffer === null ? 0 : crc32c(this.#buffer, 0, start, end),
      maxTimestampMs: `${this.#blockTimestampMs}`,
    });
    this.#maxTimestampMs = maxInt64(
      this.#maxTimestampMs,
      this.#blockTimestampMs,
    );
    this.#blockTimestampMs = -1;
    this.#blockStart = end;
  }

  /** Starts the upload of the current object, as soon as the limits allow. */
  async #upload(): Promise<void> {
    const { host, store, memory, folder, throttle, check } = this.#options;
    if (this.#buffer === null) return;
    const bytes = this.#buffer.subarray(0, this.#position);
    const [id, object] = [this.#id, this.#object++];
    const blocks = this.#blocks.filter((block) => block.object === object);
    this.#buffer = null;
    this.#position = this.#blockStart = 0;
    if (this.#uploads.length >= UPLOADS_IN_FLIGHT) await this.#uploads.shift();
    while (throttle.delayMs >= 1) {
      await sleep(host.clock, Math.min(throttle.delayMs, THROTTLE_SLEEP_MS));
      check();
    }
    throttle.add(bytes.length);
    const upload = store.put(dataFolder(folder, id) + object, bytes)
      .then(async () => {
        memory.give(bytes);
        memory.give(await readBlocks(store, { folder, id }, blocks, memory));
      });
    upload.catch(() => {}); // Awaited later.
    this.#uploads.push(upload);
  }
}
