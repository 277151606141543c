// A small cache of entries by id. A Map makes the runtime hash each new string and
// compare the other strings in its bucket, so with many keys each lookup waits for
// memory. Here an id has four adjacent slots, which also hold the hashes. If they are
// full, one entry is evicted, so no choice of ids makes it slower than the Map behind
// it.

const WAYS = 4;
/** The runtime hashes longer ids faster. */
const ID_LENGTH_MAX = 48;

/** A fixed-size lookup cache of recently used entries, by id. */
export class RecentEntries<E extends { readonly id: string }> {
  /** Hashes and entries alternate; a free slot has no entry. */
  #places = placesFor<E>(64);

  get(id: string): E | undefined {
    const at = this.#find(id);
    return at < 0 ? undefined : this.#places[at] as E;
  }

  /** Adds an entry that is not present. @param count The total number of entries. */
  add(entry: E, count: number): void {
    if (entry.id.length > ID_LENGTH_MAX) return;
    if (4 * count > this.#places.length) {
      this.#places = placesFor(this.#places.length);
    }
    const places = this.#places;
    const hash = hashOf(entry.id);
    let at = this.#firstPlace(hash);
    const last = at + 2 * (WAYS - 1);
    while (at < last && places[at + 1] !== null) at += 2;
    places[at] = hash;
    places[at + 1] = entry;
  }

  delete(id: string): void {
    const at = this.#find(id);
    if (at >= 0) this.#places.fill(null, at - 1, at + 1);
  }

  #find(id: string): number {
    if (id.length > ID_LENGTH_MAX) return -1;
    const places = this.#places;
    const hash = hashOf(id);
    const first = this.#firstPlace(hash);
    for (let at = first; at < first + 2 * WAYS; at += 2) {
      if (places[at] === hash && (places[at + 1] as E).id === id) return at + 1;
    }
    return -1;
  }

  #firstPlace(hash: number): number {
    return hash & this.#places.length - 2 * WAYS;
  }
}

function placesFor<E>(count: number): (number | E | null)[] {
  return new Array(2 * count).fill(null);
}

/** FNV-1a, folded to 30 bits, which every runtime stores unboxed. */
function hashOf(id: string): number {
  let hash = 0x811c9dc5 | 0;
  for (let i = 0; i < id.length; i++) {
    hash = Math.imul(hash ^ id.charCodeAt(i), 0x01000193);
  }
  return (hash ^ hash >>> 15) & 0x3fffffff;
}
