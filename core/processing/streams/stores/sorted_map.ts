// A map with string keys that can also be iterated in key order.
//
// Sorting costs nothing until it is first needed. From then on, keys are kept sorted in
// chunks of a few hundred, so that an insert moves few others.

const PIECE_KEYS_MAX = 512;

/** Which keys to read; both ends are included, `null` is no limit. */
export interface KeyRange {
  readonly from: string | null;
  readonly to: string | null;
  readonly isDescending?: boolean;
}

/** A map with ranges. */
export class SortedMap<V> {
  readonly #values = new Map<string, V>();
  #keys: SortedKeys | null = null;

  get size(): number {
    return this.#values.size;
  }

  get(key: string): V | undefined {
    return this.#values.get(key);
  }

  set(key: string, value: V): void {
    const sizeBefore = this.#values.size;
    this.#values.set(key, value);
    if (this.#keys !== null && this.#values.size > sizeBefore) {
      this.#keys.add(key);
    }
  }

  delete(key: string): void {
    if (this.#values.delete(key)) this.#keys?.delete(key);
  }

  /** In any order. */
  values(): IterableIterator<V> {
    return this.#values.values();
  }

  clear(): void {
    this.#values.clear();
    this.#keys = null;
  }

  /** The least key; `undefined` in an empty map. */
  firstKey(): string | undefined {
    return this.#sorted().next(null, true);
  }

  /** Values by their keys' order; the map may change meanwhile. */
  *range(range: KeyRange): IterableIterator<V> {
    const { from, to, isDescending = false } = range;
    const keys = this.#sorted();
    const [first, last] = isDescending ? [to, from] : [from, to];
    const step = isDescending
      ? (key: string | null, isIncluded: boolean) =>
        keys.previous(key, isIncluded)
      : (key: string | null, isIncluded: boolean) => keys.next(key, isIncluded);
    for (
      let key = step(first, true);
      key !== undefined;
      key = step(key, false)
    ) {
      if (last !== null && (isDescending ? key < last : key > last)) return;
      const value = this.#values.get(key);
      if (value !== undefined) yield value;
    }
  }

  #sorted(): SortedKeys {
    return this.#keys ??= new SortedKeys([...this.#values.keys()].sort());
  }
}

/** Keys in order. */
class SortedKeys {
  /** No piece is empty, unless there are no keys at all. */
  readonly #pieces: string[][] = [];

  constructor(sorted: readonly string[]) {
    const size = PIECE_KEYS_MAX / 2;
    for (let at = 0; at < sorted.length; at += size) {
      this.#pieces.push(sorted.slice(at, at + size));
    }
  }

  add(key: string): void {
    if (this.#pieces.length === 0) this.#pieces.push([]);
    const index = this.#pieceOf(key);
    const piece = this.#pieces[index];
    piece.splice(firstNotBefore(piece, key), 0, key);
    if (piece.length > PIECE_KEYS_MAX) {
      const half = piece.splice(PIECE_KEYS_MAX / 2);
      this.#pieces.splice(index + 1, 0, half);
    }
  }

  delete(key: string): void {
    const index = this.#pieceOf(key);
    const piece = this.#pieces[index];
    piece.splice(firstNotBefore(piece, key), 1);
    if (piece.length === 0) this.#pieces.splice(index, 1);
  }

  /** The next key, or the key itself if it is included; the first key for `null`. */
  next(key: string | null, isIncluded: boolean): string | undefined {
    if (this.#pieces.length === 0) return undefined;
    if (key === null) return this.#pieces[0][0];
    const index = this.#pieceOf(key);
    const piece = this.#pieces[index];
    let at = firstNotBefore(piece, key);
    if (!isIncluded && piece[at] === key) at++;
    return piece[at] ?? this.#pieces[index + 1]?.[0];
  }

  /** The previous key, or the key itself if it is included; the last key for `null`. */
  previous(key: string | null, isIncluded: boolean): string | undefined {
    if (this.#pieces.length === 0) return undefined;
    if (key === null) return this.#pieces.at(-1)!.at(-1);
    const index = this.#pieceOf(key);
    const piece = this.#pieces[index];
    const at = firstNotBefore(piece, key);
    if (isIncluded && piece[at] === key) return key;
    return at > 0 ? piece[at - 1] : this.#pieces[index - 1]?.at(-1);
  }

  /** The last piece that begins with or before a key, else the first. */
  #pieceOf(key: string): number {
    let low = 0, high = this.#pieces.length - 1;
    while (low < high) {
      const middle = (low + high + 1) >>> 1;
      if (this.#pieces[middle][0] <= key) low = middle;
      else high = middle - 1;
    }
    return low;
  }
}

function firstNotBefore(sorted: readonly string[], key: string): number {
  let low = 0, high = sorted.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (sorted[middle] < key) low = middle + 1;
    else high = middle;
  }
  return low;
}
