// Changes of a store that wait for the next commit, and what was read of it lately.
//
// Only the last change of a key is written, and handed on to the operators downstream,
// in the order of those last changes. What has not been used for longest goes when all
// caches of a task hold too much; a change that has to go takes all others with it.
//
// Source: KIP-63; Kafka Streams developer guide, "Memory management".

import type { CacheBudget, RecordContext } from "./store_context.ts";
import { SortedMap } from "./sorted_map.ts";

/** For an entry's links and its record's context: about what Kafka Streams counts. */
const ENTRY_OVERHEAD_BYTES = 96;

/** What is known of a key; `value: null` where it was deleted, or never there. */
export interface CacheEntry<K, V> {
  readonly id: string;
  readonly key: K;
  readonly value: V | null;
}

/** An entry in two lists: of all by their use, of the changed ones by their change. */
interface Node<K, V> extends CacheEntry<K, V> {
  value: V | null;
  /** Of the record that changed it; `null` where it is as in the store. */
  changedBy: RecordContext | null;
  sizeBytes: number;
  newer: Node<K, V> | null;
  older: Node<K, V> | null;
  changedLater: Node<K, V> | null;
  changedEarlier: Node<K, V> | null;
}

/** Writes a change; `by` is the record that was the last to change it. */
export type CacheWriter<K, V> = (
  entry: CacheEntry<K, V>,
  by: RecordContext,
) => void;

/** The cache of one store. */
export class WriteCache<K, V> {
  readonly #budget: CacheBudget;
  readonly #write: CacheWriter<K, V>;
  readonly #nodes = new SortedMap<Node<K, V>>();
  #newest: Node<K, V> | null = null;
  #oldest: Node<K, V> | null = null;
  #changedFirst: Node<K, V> | null = null;
  #changedLast: Node<K, V> | null = null;

  constructor(budget: CacheBudget, write: CacheWriter<K, V>) {
    this.#budget = budget;
    this.#write = write;
  }

  get(id: string): CacheEntry<K, V> | undefined {
    const node = this.#find(id);
    if (node !== undefined) this.#use(node);
    return node;
  }

  /**
   * Notes what a key has.
   *
   * @param by The record that has changed it; `null` where the store says so.
   * @param sizeBytes Of key and value, about.
   */
  put(
    id: string,
    key: K,
    value: V | null,
    by: RecordContext | null,
    sizeBytes: number,
  ): void {
    let node = this.#find(id);
    if (node === undefined) {
      node = {
        id,
        key,
        value,
        changedBy: null,
        sizeBytes,
        newer: null,
        older: null,
        changedLater: null,
        changedEarlier: null,
      };
      this.#nodes.set(id, node);
      this.#budget.bytes += sizeBytes + ENTRY_OVERHEAD_BYTES;
      this.#link(node);
    } else {
      this.#budget.bytes += sizeBytes - node.sizeBytes;
      node.value = value;
      node.sizeBytes = sizeBytes;
      this.#use(node);
    }
    if (by !== null) {
      if (node !== this.#changedLast) {
        if (node.changedBy !== null) this.#unlinkChanged(node);
        this.#linkChanged(node);
      }
      node.changedBy = by;
    }
    this.#trim();
  }

  /** Entries in the order of their ids, both ends included. */
  range(
    from: string | null,
    to: string | null,
    isDescending = false,
  ): IterableIterator<CacheEntry<K, V>> {
    return this.#nodes.range({ from, to, isDescending });
  }

  /** Those that the store does not have yet, the last change last. */
  *changed(): IterableIterator<CacheEntry<K, V>> {
    for (let node = this.#changedFirst; node; node = node.changedLater) {
      yield node;
    }
  }

  /** Writes all changes. */
  flush(): void {
    this.#flush(null);
    this.#trim();
  }

  #trim(): void {
    while (this.#budget.bytes > this.#budget.bytesMax && this.#oldest) {
      this.#evict(this.#oldest);
    }
  }

  /** What was used last is often asked for again at once. */
  #find(id: string): Node<K, V> | undefined {
    return this.#newest?.id === id ? this.#newest : this.#nodes.get(id);
  }

  #evict(node: Node<K, V>): void {
    this.#remove(node);
    if (node.changedBy !== null) this.#flush(node);
  }

  /** @param first One that is in the cache no more. */
  #flush(first: Node<K, V> | null): void {
    const changes: [Node<K, V>, RecordContext][] = [];
    if (first !== null) {
      changes.push([first, first.changedBy!]);
      this.#unlinkChanged(first);
    }
    let node = this.#changedFirst;
    while (node !== null) {
      const { changedLater } = node;
      changes.push([node, node.changedBy!]);
      node.changedBy = node.changedLater = node.changedEarlier = null;
      node = changedLater;
    }
    this.#changedFirst = this.#changedLast = null;
    for (const [node, by] of changes) this.#write(node, by);
    for (const [node] of changes) {
      const isDeleted = node.value === null && node.changedBy === null;
      if (isDeleted && node !== first) this.#remove(node);
    }
  }

  #remove(node: Node<K, V>): void {
    if (this.#nodes.get(node.id) !== node) return;
    this.#unlink(node);
    this.#nodes.delete(node.id);
    this.#budget.bytes -= node.sizeBytes + ENTRY_OVERHEAD_BYTES;
  }

  #use(node: Node<K, V>): void {
    if (node === this.#newest) return;
    this.#unlink(node);
    this.#link(node);
  }

  #link(node: Node<K, V>): void {
    node.newer = null;
    node.older = this.#newest;
    if (this.#newest !== null) this.#newest.newer = node;
    this.#newest = node;
    this.#oldest ??= node;
  }

  #unlink({ newer, older }: Node<K, V>): void {
    if (newer === null) this.#newest = older;
    else newer.older = older;
    if (older === null) this.#oldest = newer;
    else older.newer = newer;
  }

  #linkChanged(node: Node<K, V>): void {
    node.changedLater = null;
    node.changedEarlier = this.#changedLast;
    if (this.#changedLast !== null) this.#changedLast.changedLater = node;
    this.#changedLast = node;
    this.#changedFirst ??= node;
  }

  #unlinkChanged({ changedLater, changedEarlier }: Node<K, V>): void {
    if (changedLater === null) this.#changedLast = changedEarlier;
    else changedLater.changedEarlier = changedEarlier;
    if (changedEarlier === null) this.#changedFirst = changedLater;
    else changedEarlier.changedLater = changedLater;
  }
}
