// The first records of a source, held in memory so that type inference and the query
// see exactly the same records.

import type { TopicRecord } from "../engine/record_reader.ts";

type Records = readonly TopicRecord[];

/** An estimate of the memory that a record takes besides its key and value. */
const RECORD_OVERHEAD_BYTES = 100;

export class Prefix {
  readonly lists: Records[] = [];
  recordCount = 0;
  #sizeBytes = 0;

  constructor(readonly maxBytes: number) {}

  /** False if the prefix holds the whole source. */
  get isFull(): boolean {
    return this.#sizeBytes >= this.maxBytes;
  }

  add(records: Records): void {
    // If the originals survived, V8 would allocate all later records in its old generation.
    this.lists.push(records.map((record) => ({ ...record })));
    this.recordCount += records.length;
    for (const { key, value } of records) {
      this.#sizeBytes += RECORD_OVERHEAD_BYTES + (key?.length ?? 0) +
        (value?.length ?? 0);
    }
  }

  /** Reads a file until the prefix is full, and returns the prefix. */
  async *fill(
    read: () => AsyncIterable<Records> | Iterable<Records>,
  ): AsyncGenerator<Records> {
    for await (const records of read()) {
      this.add(records);
      if (this.isFull) break;
    }
    yield* this.lists;
  }
}
