// What a cleaner thread does: all work on records. It has no access to files or to the log.
// Between the jobs of one run it keeps the key map and the open transactions.
//
//   start ─► map (each chunk of the dirty part) ─► endMap ─► filter (each chunk) ─► end
//             ▲                                      │
//             └── nextPass ◄── mark (each chunk) ◄───┘

import { assert } from "../../platform/base/assert.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import { CorruptFileError } from "../corrupt_file_error.ts";
import type { AbortedTransaction } from "../index/transaction_index.ts";
import { BatchReader, type Chunk } from "./batch_reader.ts";
import { CleanedTransactions } from "./cleaned_transactions.ts";
import {
  type ChunkErasure,
  eraseBatches,
  type ErasedChunk,
} from "./erase_batches.ts";
import {
  BatchFilter,
  type ChunkFacts,
  type FilterCounts,
  type FilterRules,
} from "./filter_batch.ts";
import {
  type KeyMapping,
  mapKeys,
  type Marking,
  markKeys,
} from "./map_keys.ts";
import { OffsetMap, type OffsetMapOptions } from "./offset_map.ts";
import {
  type ChannelCall,
  type ChannelMessage,
  replyTo,
} from "../../platform/host/call_channel.ts";
import { RecordMarks } from "./record_marks.ts";

/** Marks take this fraction of the map's memory, in addition to it. */
const MARKS_SHARE = 1 / 8;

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

export interface MapResult {
  /** The map has the keys below this offset. */
  readonly endOffset: number;
  /** The used fraction of the map. */
  readonly utilization: number;
  /** An estimate of how much of what it has mapped is superseded. */
  readonly supersededBytes: number;
}

interface MarkedChunk extends Pick<Marking, "state"> {
  readonly bytes: Uint8Array<ArrayBuffer>;
  /** The marked fraction of the records so far. */
  readonly markedShare: number;
}

export interface FilteredChunk {
  /** False if all batches are retained as they are. */
  readonly hasChanges: boolean;
  /** The retained batches. */
  readonly bytes: Uint8Array<ArrayBuffer>;
  /** The entries of their transaction index. */
  readonly aborted: readonly AbortedTransaction[];
  /** Of the whole run so far. */
  readonly counts: FilterCounts;
}

interface RunOptions {
  readonly map: OffsetMapOptions;
  readonly rules: FilterRules;
}

/** A run, in its current pass. */
interface Run extends KeyMapping {
  readonly options: RunOptions;
  isFull: boolean;
  mappedBytes: number;
  marking: Marking | null;
  filter: BatchFilter | null;
}

export class CleanerJobs {
  #run: Run | null = null;

  start(options: RunOptions): void {
    const { firstOffset, endOffset } = options.map;
    const map = new OffsetMap(options.map);
    // Even if nothing is dirty, old tombstones may still be removed from the clean part.
    map.latestOffset = Math.min(firstOffset, endOffset) - 1;
    this.#run = {
      options,
      map,
      firstOffset,
      transactions: new CleanedTransactions(),
      isFull: false,
      mappedBytes: 0,
      marking: null,
      filter: null,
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
      run.mappedBytes += input.chunk.bytes.length;
      run.transactions.add(input.aborted);
      run.isFull = !readChunk(input.chunk, (reader) => mapKeys(reader, run));
    }
    return { bytes: inputs[0].chunk.bytes, isFull: run.isFull };
  }

  endMap(): MapResult {
    const { map, isFull, options, mappedBytes } = this.#current();
    if (!isFull) map.latestOffset = options.map.endOffset - 1;
    return {
      endOffset: map.latestOffset + 1,
      utilization: map.utilization,
      supersededBytes: mappedBytes * map.supersededShare,
    };
  }

  /** @param chunks In order, from the start of the log. */
  mark(chunks: readonly Chunk[]): MarkedChunk {
    const run = this.#current();
    const marking = run.marking ??= startMarking(
      new RecordMarks(run.options.map.memoryBytes * MARKS_SHARE),
    );
    for (const chunk of chunks) {
      readChunk(chunk, (reader) => markKeys(reader, run.map, marking));
    }
    const { marks, recordCount, state } = marking;
    return {
      bytes: chunks[0].bytes,
      state,
      markedShare: marks.count / Math.max(1, recordCount),
    };
  }

  /** Starts an empty map where the full one has ended, and keeps the marks. */
  nextPass(): void {
    const { map, options, marking } = this.#current();
    assert(
      marking !== null && marking.state !== "full",
      "A map is dropped only after all its results are marked",
    );
    map.free();
    this.#run = null;
    this.start({
      ...options,
      map: { ...options.map, firstOffset: map.latestOffset + 1 },
    });
    this.#current().marking = startMarking(marking.marks);
  }

  /** @param inputs In order, from the start of the log. */
  filter(inputs: readonly (ChunkInput & ChunkFacts)[]): FilteredChunk {
    const run = this.#current();
    const filter = run.filter ??= new BatchFilter(
      run.map,
      run.marking?.marks ?? null,
      run.options.rules,
    );
    filter.hasChanges = false;
    for (const input of inputs) {
      filter.transactions.add(input.aborted);
      readChunk(input.chunk, (reader) => filter.filter(reader, input));
    }
    return {
      hasChanges: filter.hasChanges,
      bytes: filter.output.take(inputs[0].chunk.bytes.buffer),
      aborted: filter.retainedAborted.splice(0),
      counts: { ...filter.counts },
    };
  }

  /** Belongs to no run. */
  erase(input: ChunkErasure): ErasedChunk {
    return readChunk(input.chunk, (reader) => eraseBatches(reader, input));
  }

  end(): void {
    this.#run?.map.free();
    this.#run?.marking?.marks.free();
    this.#run = null;
  }

  #current(): Run {
    assert(this.#run !== null, "A cleaner job belongs to a run");
    return this.#run;
  }
}

function startMarking(marks: RecordMarks): Marking {
  return { marks, recordCount: 0, state: "scanning" };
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
