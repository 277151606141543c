// Keeps the requests of each connection in order when some must wait before they run
// and none may overtake them. If none is waiting, it costs one lookup.

import type { ClientConnection } from "./context.ts";

export class RequestOrder {
  /** What the next request of a connection waits for. */
  readonly #waiting = new WeakMap<ClientConnection, Promise<void>>();
  /** Effects of requests that have run, which `pending` waits for too. */
  readonly #effects = new WeakMap<ClientConnection, Set<Promise<void>>>();

  /** Resolves when the connection's requests so far have taken effect; `undefined` if they have. */
  pending(connection: ClientConnection): Promise<unknown> | undefined {
    const takenEffect = () => {
      const effects = this.#effects.get(connection);
      return effects?.size ? Promise.allSettled(effects) : undefined;
    };
    return this.#waiting.get(connection)?.then(takenEffect) ?? takenEffect();
  }

  /** Records an effect that no response waits for. It does not delay `pass`. */
  addEffect(connection: ClientConnection, effect: Promise<void>): void {
    const effects = this.#effects.get(connection) ?? new Set();
    this.#effects.set(connection, effects.add(effect));
    const forget = () => effects.delete(effect);
    effect.then(forget, forget);
  }

  /**
   * Runs `prepare`, then `work`, with no other request of the connection in between;
   * immediately if there is nothing to wait for.
   *
   * @param work Only the part before its first wait is ordered.
   */
  pass<P, R>(
    connection: ClientConnection,
    prepare: () => P | Promise<P>,
    work: (prepared: P) => R | Promise<R>,
  ): R | Promise<R> {
    const before = this.#waiting.get(connection);
    const prepared = before === undefined ? prepare() : before.then(prepare);
    if (!(prepared instanceof Promise)) return work(prepared);
    const result = prepared.then(work);
    // Runs after `work`, whose callback was registered first.
    const passed = prepared.then(() => {}, () => {});
    this.#waiting.set(connection, passed);
    void passed.then(() => {
      if (this.#waiting.get(connection) === passed) {
        this.#waiting.delete(connection);
      }
    });
    return result;
  }
}

/** A producer's batches stay in order, even if one waits for a worker thread or a coordinator. */
export const produceOrder: RequestOrder = new RequestOrder();
