// An interruptible sleep.

import type { Clock } from "../../platform/host/host.ts";

export class Sleeper {
  readonly #clock: Clock;
  readonly #sleepers = new Set<() => void>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  sleep(timeoutMs: number): Promise<void> {
    return new Promise((done) => {
      const wakeUp = () => {
        cancel();
        this.#sleepers.delete(wakeUp);
        done();
      };
      const cancel = this.#clock.after(timeoutMs, wakeUp);
      this.#sleepers.add(wakeUp);
    });
  }

  wakeUp(): void {
    for (const wakeUp of this.#sleepers) wakeUp();
  }
}
