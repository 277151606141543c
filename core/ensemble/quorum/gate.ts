// An event that several callers wait for, and that happens at most once.

/** A one-time result that any number of callers can await. */
export class Gate<T> {
  readonly passed: Promise<T>;
  #pass: (value: T) => void = () => {};
  #reject: (reason: unknown) => void = () => {};
  #isOpen = false;

  constructor() {
    this.passed = new Promise((pass, reject) => {
      this.#pass = pass;
      this.#reject = reject;
    });
    // There may be no waiter.
    this.passed.catch(() => {});
  }

  get isOpen(): boolean {
    return this.#isOpen;
  }

  open(value: T): void {
    this.#isOpen = true;
    this.#pass(value);
  }

  /** Fails all waiters. */
  reject(reason: unknown): void {
    this.#reject(reason);
  }
}
