// What a cleaner thread does: all work on records. It has no access to files or to the log.
// Between the jobs of one run it keeps the key map and the open transactions.
//
//   start ─► map (each chunk of the dirty part) ─► endMap ─► filter (each chunk) ─► end

import { assert } from "../../platform/base/assert.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import { CorruptFileError } from "../corrupt_file_error.ts";
import type { AbortedTransaction } from "../index/transaction_index.ts";
import { BatchReader, type Chunk } from "./batch_reader.ts";
import { CleanedTransactions } from "./cleaned_transactions.ts";
import {
  BatchFilter,
  type ChunkFacts,
  type FilterCounts,
  type FilterRules,
} from "./filter_batch.ts";
import { type KeyMapping, mapKeys } from "./map_keys.ts";
import { OffsetMap, type OffsetMapOptions } from "./offset_map.ts";
import {
  type ChannelCall,
  type ChannelMessage,
  replyTo,
} from "../../platform/host/call_channel.ts";

/** A job takes one chunk, or the chunks of several small segments. */
interface ChunkInput {
  /** Its memory moves to the thread. The result's `bytes` brings memory back. */
  readonly chunk: Chunk;
  /** The aborted transactions that overlap it. */
  readonly aborted: readonly AbortedTransaction[];
}

export interface MappedChunk {
  readonly bytes: Uint8Array<ArrayBuffer>;
  /** Whether a key did not fit into the map. Later chunks are then ignored. */
  readonly isFull: boolean;
}

export interface FilteredChunk {
  /** The retained batches. */
  readonly bytes: Uint8Array<ArrayBuffer>;
  /** The entries of their transaction index. */
  readonly aborted: readonly AbortedTransaction[];
  /** Of the whole run so far. */
  readonly counts: FilterCounts;
}

interface Run extends KeyMapping {
  readonly endOffset: number;
  readonly filter: BatchFilter;
  isFull: boolean;
}

export class CleanerJobs {
  #run: Run | null = null;

  start(input: { map: OffsetMapOptions; rules: FilterRules }): void {
    const { firstOffset, endOffset } = input.map;
    const map = new OffsetMap(input.map);
    // Even if nothing is dirty, old tombstones may still be removed from the clean part.
    map.latestOffset = Math.min(firstOffset, endOffset) - 1;
    this.#run = {
      map,
      firstOffset,
      endOffset,
      transactions: new CleanedTransactions(),
      filter: new BatchFilter(map, input.rules),
      isFull: false,
    };
  }

  map(
    inputs: readonly (ChunkInput & { segmentOffset: number })[],
  ): MappedChunk {
    const run = this.#current();
    for (const input of inputs) {
      if (run.isFull) break;
      // Offsets may be missing at the end of the previous segment.
      run.map.latestOffset = Math.max(
        run.map.latestOffset,
        input.segmentOffset - 1,
      );
      run.transactions.add(input.aborted);
      run.isFull = !readChunk(input.chunk, (reader) => mapKeys(reader, run));
    }
    return { bytes: inputs[0].chunk.bytes, isFull: run.isFull };
  }

  /** @returns The offset below which the run cleans, and the used fraction of the map. */
  endMap(): { endOffset: number; utilization: number } {
    const { map, isFull, endOffset } = this.#current();
    if (!isFull) map.latestOffset = endOffset - 1;
    return { endOffset: map.latestOffset + 1, utilization: map.utilization };
  }

  filter(inputs: readonly (ChunkInput & ChunkFacts)[]): FilteredChunk {
    const { filter } = this.#current();
    for (const input of inputs) {
      filter.transactions.add(input.aborted);
      readChunk(input.chunk, (reader) => filter.filter(reader, input));
    }
    return {
      bytes: filter.output.take(inputs[0].chunk.bytes.buffer),
      aborted: filter.retainedAborted.splice(0),
      counts: { ...filter.counts },
    };
  }

  end(): void {
    this.#run?.map.free();
    this.#run = null;
  }

  #current(): Run {
    assert(this.#run !== null, "A cleaner job belongs to a run");
    return this.#run;
  }
}

/** Adds the file and the position to the errors of the record decoders. */
function readChunk<T>(chunk: Chunk, read: (reader: BatchReader) => T): T {
  const reader = new BatchReader(chunk);
  try {
    return read(reader);
  } catch (error) {
    const isCorrupt = error instanceof KafkaError &&
      error.errorName === "CORRUPT_MESSAGE";
    throw isCorrupt ? reader.fault(error.message) : error;
  }
}

export type CleanerMethods = Pick<CleanerJobs, keyof CleanerJobs>;

/** The errors that keep their class between the threads. */
export const CLEANER_ERRORS = [CorruptFileError, KafkaError] as const;

export function serveCleanerJob(
  methods: CleanerMethods,
  call: ChannelCall,
): ChannelMessage {
  return replyTo(call, { methods, errorClasses: CLEANER_ERRORS });
}
