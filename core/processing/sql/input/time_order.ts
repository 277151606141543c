// Records of several partitions or files in the order of their times, as far as that is
// known: one waits until every other place has shown its next record, or its end.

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

  /** Adds the next records of a place, in their own order. */
  add(place: K, records: readonly T[]): void {
    const queue = this.#queues.get(place)!;
    queue.records = [...queue.records.slice(queue.next), ...records];
    queue.next = 0;
  }

  /** Says that a place has no more. */
  end(place: K): void {
    this.#queues.get(place)!.isOpen = false;
  }

  /** Places whose next record has to be there before any other may go. */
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
   * Takes what may go now.
   *
   * @param isAll Waits for nobody: the rest may come much later.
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
