// A value loaded from files that may be renewed externally. The files are reread
// periodically, and the old value is kept if the new ones are unusable.

import type { Clock } from "../../host/host.ts";
import { Serial } from "../../base/serial.ts";

/** How old a reading may become. */
export const RENEW_MS = 60_000;

export interface RenewedOptions<T> {
  readonly clock: Clock;
  /** Names all that it is made of: while this stays, nothing is recreated. */
  readonly source: () => string;
  /** Given what it would replace. */
  readonly load: (before: T | null) => Promise<T>;
  /** Notified of another content than before. */
  readonly renewed?: (value: T) => void;
  /** Called if a new content cannot be used, so that the one before stays. */
  readonly kept?: (error: unknown) => void;
}

/**
 * A value that is reloaded when its files change. It stays the same object while their
 * content is unchanged.
 */
export class Renewed<T> {
  readonly #options: RenewedOptions<T>;
  #value: T | null = null;
  #source: string | null = null;
  /** Of what could not be used at the last look. */
  #rejected: string | null = null;
  #readMs = -Infinity;
  readonly #readings = new Serial();

  constructor(options: RenewedOptions<T>) {
    this.#options = options;
  }

  /** What was read last; `null` before the first reading. */
  get current(): T | null {
    return this.#value;
  }

  /**
   * What is in force now.
   *
   * @throws Whatever the very first reading meets.
   */
  get(): Promise<T> {
    const ageMs = this.#options.clock.monotonicMs() - this.#readMs;
    return this.#value !== null && ageMs < RENEW_MS
      ? Promise.resolve(this.#value)
      : this.refresh();
  }

  /** Looks now, whatever the age. */
  refresh(): Promise<T> {
    return this.#readings.run(() => this.#read());
  }

  async #read(): Promise<T> {
    const { clock, source, load, renewed, kept } = this.#options;
    const before = this.#value;
    let now = "";
    try {
      now = source();
      if (before !== null && now === this.#source) return before;
      const value = await load(before);
      this.#source = now;
      this.#rejected = null;
      this.#value = value;
      if (before !== null) renewed?.(value);
      return value;
    } catch (error) {
      if (before === null) throw error;
      // It is tried at each look, as its time may come, and said once.
      if (now !== this.#rejected) kept?.(error);
      this.#rejected = now;
      return before;
    } finally {
      this.#readMs = clock.monotonicMs();
    }
  }
}
