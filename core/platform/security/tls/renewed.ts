// A value loaded from files that may be renewed externally. The files are reread
// periodically, and the old value is kept if the new ones are unusable.

import type { Clock } from "../../host/host.ts";
import { Serial } from "../../base/serial.ts";

/** The maximum time before the files are reread. */
export const RENEW_MS = 60_000;

export interface RenewedOptions<T> {
  readonly clock: Clock;
  /** Identifies all inputs: while it is unchanged, nothing is reloaded. */
  readonly source: () => string;
  /** Receives the value that it would replace. */
  readonly load: (before: T | null) => Promise<T>;
  /** Called when the content has changed. */
  readonly renewed?: (value: T) => void;
  /** Called if the new content cannot be used, so that the previous value stays. */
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
  /** The source that was unusable at the last check. */
  #rejected: string | null = null;
  #readMs = -Infinity;
  readonly #readings = new Serial();

  constructor(options: RenewedOptions<T>) {
    this.#options = options;
  }

  /** The value loaded last; `null` before the first load. */
  get current(): T | null {
    return this.#value;
  }

  /**
   * The current value.
   *
   * @throws Any error of the first load.
   */
  get(): Promise<T> {
    const ageMs = this.#options.clock.monotonicMs() - this.#readMs;
    return this.#value !== null && ageMs < RENEW_MS
      ? Promise.resolve(this.#value)
      : this.refresh();
  }

  /** Checks the files now, regardless of age. */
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
      // It is retried at each check, since it may become valid later, but reported once.
      if (now !== this.#rejected) kept?.(error);
      this.#rejected = now;
      return before;
    } finally {
      this.#readMs = clock.monotonicMs();
    }
  }
}
