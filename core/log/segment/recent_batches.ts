// The last batches that were appended to a segment. Followers and most consumers read one
// of them, and need no index for that.
//
// They are kept as numbers in a ring. Objects would live just long enough to burden the
// garbage collector of a broker with many partitions.

/** Where a batch was found. */
export interface FoundBatch {
  readonly position: number;
  readonly sizeBytes: number;
  readonly baseOffset: number;
  readonly lastOffset: number;
}

const BATCHES_MAX = 16;
const [POSITION, SIZE_BYTES, BASE_OFFSET, LAST_OFFSET] = [0, 1, 2, 3];
const FIELDS = 4;

export class RecentBatches {
  readonly #fields: number[] = new Array(BATCHES_MAX * FIELDS).fill(0);
  #addedCount = 0;

  /** @param position In the segment. */
  add(batch: Omit<FoundBatch, "position">, position: number): void {
    const at = fieldsOf(this.#addedCount++);
    const fields = this.#fields;
    fields[at + POSITION] = position;
    fields[at + SIZE_BYTES] = batch.sizeBytes;
    fields[at + BASE_OFFSET] = batch.baseOffset;
    fields[at + LAST_OFFSET] = batch.lastOffset;
  }

  /** Whether the oldest of them starts at or before an offset. */
  covers(offset: number): boolean {
    return this.#addedCount > 0 &&
      this.#fields[fieldsOf(this.#oldest) + BASE_OFFSET] <= offset;
  }

  /** The first batch that ends at or after an offset; `null` if all end before it. */
  find(offset: number): FoundBatch | null {
    const fields = this.#fields;
    const oldest = this.#oldest;
    let number = this.#addedCount;
    // Most readers want one of the newest.
    while (
      number > oldest && fields[fieldsOf(number - 1) + LAST_OFFSET] >= offset
    ) number--;
    if (number === this.#addedCount) return null;
    const at = fieldsOf(number);
    return {
      position: fields[at + POSITION],
      sizeBytes: fields[at + SIZE_BYTES],
      baseOffset: fields[at + BASE_OFFSET],
      lastOffset: fields[at + LAST_OFFSET],
    };
  }

  get #oldest(): number {
    return Math.max(0, this.#addedCount - BATCHES_MAX);
  }
}

function fieldsOf(number: number): number {
  return number % BATCHES_MAX * FIELDS;
}
