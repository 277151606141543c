// java.util.PriorityQueue: which of several equal items comes first depends on how its
// heap is sifted.
//
// Source: documentation of java.util.PriorityQueue; Knuth, "The Art of Computer
// Programming" 5.2.3, heaps.

/** Returns the least item first. */
export class JavaPriorityQueue<T> {
  readonly #compare: (a: T, b: T) => number;
  readonly #heap: T[] = [];

  constructor(compare: (a: T, b: T) => number) {
    this.#compare = compare;
  }

  get size(): number {
    return this.#heap.length;
  }

  /** The least item, without removing it; `undefined` if there is none. */
  peek(): T | undefined {
    return this.#heap[0];
  }

  add(item: T): void {
    const heap = this.#heap;
    let index = heap.length;
    heap.push(item);
    while (index > 0) {
      const parent = (index - 1) >>> 1;
      if (this.#compare(item, heap[parent]) >= 0) break;
      heap[index] = heap[parent];
      index = parent;
    }
    heap[index] = item;
  }

  /** Takes out the least item; `undefined` if there is none. */
  poll(): T | undefined {
    const heap = this.#heap;
    const first = heap[0];
    const item = heap.pop();
    if (item === undefined || heap.length === 0) return first;
    const half = heap.length >>> 1;
    let index = 0;
    while (index < half) {
      let child = 2 * index + 1;
      const right = child + 1;
      if (
        right < heap.length && this.#compare(heap[child], heap[right]) > 0
      ) child = right;
      if (this.#compare(item, heap[child]) <= 0) break;
      heap[index] = heap[child];
      index = child;
    }
    heap[index] = item;
    return first;
  }
}
