// The iteration order of java.util.HashSet and HashMap.
//
// It decides the order of nodes and stores in a topology's description, of caches at a
// commit, and of records in changelogs of suppressed results. Buckets of more than
// eight become trees in Java, which this leaves out.
//
// Source: documentation of java.util.HashMap and of hashCode() in String and Arrays.

const BUCKETS_FIRST = 16;

/** The hash of a text. */
export function hashOfText(text: string): number {
  let hash = 0;
  for (let i = 0; i < text.length; i++) {
    hash = Math.imul(31, hash) + text.charCodeAt(i) | 0;
  }
  return hash;
}

/** The hash of bytes that are written as a character each. */
export function hashOfLatin1Bytes(text: string): number {
  let hash = 1;
  for (let i = 0; i < text.length; i++) {
    hash = Math.imul(31, hash) + (text.charCodeAt(i) << 24 >> 24) | 0;
  }
  return hash;
}

/** A set of texts in Java's order. */
export class JavaHashSet {
  readonly #hash: (text: string) => number;
  #buckets: string[][] = Array.from({ length: BUCKETS_FIRST }, () => []);
  #size = 0;

  constructor(
    items: Iterable<string> = [],
    hash: (text: string) => number = hashOfText,
  ) {
    this.#hash = hash;
    for (const item of items) this.add(item);
  }

  get size(): number {
    return this.#size;
  }

  add(item: string): void {
    const bucket = this.#bucketOf(item);
    if (bucket.includes(item)) return;
    bucket.push(item);
    if (++this.#size > this.#buckets.length * 3 / 4) this.#grow();
  }

  delete(item: string): void {
    const bucket = this.#bucketOf(item);
    const index = bucket.indexOf(item);
    if (index < 0) return;
    bucket.splice(index, 1);
    this.#size--;
  }

  /** Removes all items; the number of buckets is unchanged. */
  clear(): void {
    if (this.#size === 0) return;
    this.#buckets = this.#buckets.map(() => []);
    this.#size = 0;
  }

  *[Symbol.iterator](): IterableIterator<string> {
    for (const bucket of this.#buckets) yield* bucket;
  }

  #bucketOf(item: string): string[] {
    const hash = this.#hash(item);
    return this.#buckets[(hash ^ hash >>> 16) & (this.#buckets.length - 1)];
  }

  #grow(): void {
    const items = [...this];
    this.#buckets = Array.from({ length: this.#buckets.length * 2 }, () => []);
    for (const item of items) this.#bucketOf(item).push(item);
  }
}

/** Texts in the order of a HashSet that was filled with them. */
export function inHashOrder(items: Iterable<string>): string[] {
  return [...new JavaHashSet(items)];
}
