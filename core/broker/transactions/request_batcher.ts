// Batches requests to other brokers: everything queued for a broker during one event
// loop tick is sent in one request.

import type { Clock } from "../../platform/host/host.ts";

interface PerTurnOptions<T> {
  readonly clock: Clock;
  /** A key may appear only once per request, since the response is matched by it. */
  readonly keyOf: (item: T) => string | number;
  /** Called with at least one item; no two have the same key. */
  readonly send: (brokerId: number, items: readonly T[]) => void;
}

export class RequestBatcher<T> {
  readonly #options: PerTurnOptions<T>;
  #waiting = new Map<number, T[]>();

  constructor(options: PerTurnOptions<T>) {
    this.#options = options;
  }

  add(brokerId: number, item: T): void {
    if (this.#waiting.size === 0) {
      this.#options.clock.afterOthers(() => this.#sendAll(), "begun");
    }
    const items = this.#waiting.get(brokerId);
    if (items === undefined) this.#waiting.set(brokerId, [item]);
    else items.push(item);
  }

  #sendAll(): void {
    const waiting = this.#waiting;
    this.#waiting = new Map();
    for (const [brokerId, items] of waiting) this.#sendTo(brokerId, items);
  }

  /** An item with a duplicate key goes in the next request. */
  #sendTo(brokerId: number, items: readonly T[]): void {
    const { keyOf, send } = this.#options;
    let rest = items;
    while (rest.length > 0) {
      const byKey = new Map<string | number, T>();
      const later: T[] = [];
      for (const item of rest) {
        const key = keyOf(item);
        if (byKey.has(key)) later.push(item);
        else byKey.set(key, item);
      }
      send(brokerId, [...byKey.values()]);
      rest = later;
    }
  }
}
