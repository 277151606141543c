// Merges the records of several partitions or files in timestamp order, as far as that is
// known: a record waits until every other input has provided its next record or has
// ended.

interface Timed {
  readonly timestampMs: number;
}

interface Queue<T> {
  records: readonly T[];
  next: number;
  isOpen: boolean;
}

export class TimeOrder<K, T extends Timed> {
  readonly #queues = new Map<K, Queue<T>>();

  constructor(places: Iterable<K>) {
    for (const place of places) {
      this.#queues.set(place, { records: [], next: 0, isOpen: true });
    }
  }

  /** Adds the next records of an input, in their own order. */
  add(place: K, records: readonly T[]): void {
    const queue = this.#queues.get(place)!;
    queue.records = [...queue.records.slice(queue.next), ...records];
    queue.next = 0;
  }

  /** Marks the end of an input. */
  end(place: K): void {
    this.#queues.get(place)!.isOpen = false;
  }

  /** The inputs whose next record must arrive before any other can be released. */
  get waitedFor(): K[] {
    return [...this.#queues].filter(([, queue]) =>
      queue.isOpen && isEmpty(queue)
    )
      .map(([place]) => place);
  }

  get isEmpty(): boolean {
    return this.#queues.values().every(isEmpty);
  }

  /**
   * Takes the records that can be released now.
   *
   * @param isAll Waits for no input: the rest may arrive much later.
   */
  take(isAll = false): [K, T][] {
    const taken: [K, T][] = [];
    const queues = [...this.#queues];
    while (true) {
      let first: [K, Queue<T>] | null = null;
      for (const entry of queues) {
        const [, queue] = entry;
        if (isEmpty(queue)) {
          if (queue.isOpen && !isAll) return taken;
          continue;
        }
        if (first === null || timeOf(queue) < timeOf(first[1])) first = entry;
      }
      if (first === null) return taken;
      const [place, queue] = first;
      taken.push([place, queue.records[queue.next++]]);
    }
  }
}

function isEmpty({ records, next }: Queue<unknown>): boolean {
  return next >= records.length;
}

function timeOf({ records, next }: Queue<Timed>): number {
  return records[next].timestampMs;
}
