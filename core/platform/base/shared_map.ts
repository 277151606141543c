// An immutable map for values that are rebuilt on each change. The new map shares the
// unchanged entries, so an update costs in proportion to the change, not to the size.
//
//   base      all entries, shared by many maps
//   changes   a few, on top of the base; once there are many, both merge into a new base

/** An empty token that identifies the map that another was derived from. */
type Mark = Record<never, never>;

/**
 * An immutable map with structural sharing. Iterates in the order in which keys were
 * first inserted.
 */
export class SharedMap<K, V> implements ReadonlyMap<K, V> {
  readonly #base: ReadonlyMap<K, V>;
  /** `undefined` for a deleted key. */
  readonly #changes: ReadonlyMap<K, V | undefined>;
  readonly #mark: Mark = {};
  #madeFrom: { readonly mark: Mark; readonly keys: readonly K[] } | null = null;
  readonly size: number;

  /** @param entries Not to be changed any more. */
  constructor(
    entries: ReadonlyMap<K, V> = new Map(),
    changes: ReadonlyMap<K, V | undefined> = new Map(),
    size = entries.size,
  ) {
    this.#base = entries;
    this.#changes = changes;
    this.size = size;
  }

  /** A copy with new values for some keys; `undefined` deletes a key. */
  with(changed: ReadonlyMap<K, V | undefined>): SharedMap<K, V> {
    const changes = new Map(this.#changes);
    let { size } = this;
    for (const [key, value] of changed) {
      size += Number(value !== undefined) - Number(this.has(key));
      if (value === undefined && !this.#base.has(key)) changes.delete(key);
      else changes.set(key, value);
    }
    let next = new SharedMap<K, V>(this.#base, changes, size);
    // Each change copies the earlier ones, so an occasional new base costs no more.
    if (changes.size ** 2 > this.#base.size) {
      next = new SharedMap(new Map(next));
    }
    next.#madeFrom = { mark: this.#mark, keys: [...changed.keys()] };
    return next;
  }

  /** The keys that may differ from those of another map; `null` if all may. */
  changedFrom(before: ReadonlyMap<K, V>): readonly K[] | null {
    const isParent = before instanceof SharedMap && this.#madeFrom !== null &&
      before.#mark === this.#madeFrom.mark;
    return isParent ? this.#madeFrom!.keys : null;
  }

  get(key: K): V | undefined {
    const changed = this.#changes.get(key);
    if (changed !== undefined || this.#changes.has(key)) return changed;
    return this.#base.get(key);
  }

  has(key: K): boolean {
    return this.get(key) !== undefined;
  }

  *entries(): MapIterator<[K, V]> {
    const changes = this.#changes;
    for (const entry of this.#base) {
      const [key] = entry;
      if (!changes.has(key)) yield entry;
      else {
        const value = changes.get(key);
        if (value !== undefined) yield [key, value];
      }
    }
    for (const [key, value] of changes) {
      if (value !== undefined && !this.#base.has(key)) yield [key, value];
    }
  }

  [Symbol.iterator](): MapIterator<[K, V]> {
    return this.entries();
  }

  *keys(): MapIterator<K> {
    for (const [key] of this.entries()) yield key;
  }

  *values(): MapIterator<V> {
    for (const [, value] of this.entries()) yield value;
  }

  forEach(run: (value: V, key: K, map: ReadonlyMap<K, V>) => void): void {
    for (const [key, value] of this.entries()) run(value, key, this);
  }
}

/** A shared map with the same entries; the map itself if it already is one. */
export function sharedMap<K, V>(map: ReadonlyMap<K, V>): SharedMap<K, V> {
  return map instanceof SharedMap ? map : new SharedMap(map);
}
