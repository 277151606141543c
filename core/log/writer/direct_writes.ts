// Decides when the main thread writes a small append itself.
//
// Passing one to the writer thread costs several times as much as the write. That is
// avoided only under load, and only where a disk that hangs would stop every partition
// anyway: on a broker with one log directory. Such a broker is then paused, and the others
// replace it. After one slow write, the thread takes over for a while. Time in which the
// main thread had lost its core does not make a write slow.
//
// A hand-over costs 10 µs in a batch and 100 µs alone; the write costs 3. A large append
// gains from the thread only if that has a core to run on.

import type { Clock } from "../../platform/host/host.ts";

const SMALL_BYTES = 32 * 1024;
/** Larger writes stay direct among small ones: one on the thread would take those after it along. */
const DIRECT_MAX_BYTES = 256 * 1024;
const WINDOW_MS = 1000;
/** A high rate of small appends. */
const HIGH_COUNT = 2000;
/** The same on a broker that replicates, and so has others to replace it. */
const HIGH_COUNT_WITH_PEERS = 100;
const SLOW_MS = 20;
/** The thread takes over for this many times as long as the slow write took. */
const SUSPENSION_FACTOR = 50;
const SUSPENDED_MAX_MS = 10_000;

export class DirectWrites {
  readonly #clock: Clock;
  readonly #preemptedMs: () => number;
  readonly #hasSpareCore: boolean;
  /** As of the start of the window, or of the last long write. */
  #preemptedBeforeMs = 0;
  #windowEndMs = -Infinity;
  #count = 0;
  /** The large appends of this window, in units of `SMALL_BYTES`; 0 with a spare core. */
  #largeCount = 0;
  #hasPeers = false;
  #isRateHigh = false;
  #beganMs = 0;
  #suspendedUntilMs = -Infinity;

  /**
   * @param preemptedMs See `Threads.preemptedMs`.
   * @param hasSpareCore If not, a large append counts as several small ones toward `HIGH_COUNT`.
   */
  constructor(
    clock: Clock,
    preemptedMs: () => number = () => 0,
    hasSpareCore: boolean = true,
  ) {
    this.#hasSpareCore = hasSpareCore;
    this.#clock = clock;
    this.#preemptedMs = preemptedMs;
  }

  /** Called when a follower appends its leader's records. */
  noteReplication(): void {
    this.#hasPeers = true;
  }

  /** Counts a write. @returns Whether to do it directly, and then call `end`. */
  begin(sizeBytes: number): boolean {
    if (sizeBytes >= DIRECT_MAX_BYTES) return false;
    const nowMs = this.#beganMs = this.#clock.monotonicMs();
    if (nowMs >= this.#windowEndMs) {
      const isNext = nowMs < this.#windowEndMs + WINDOW_MS;
      this.#setRateHigh(isNext && this.#isCountHigh);
      this.#windowEndMs = nowMs + WINDOW_MS;
      this.#count = 0;
      this.#largeCount = 0;
      this.#hasPeers = false;
    }
    if (sizeBytes < SMALL_BYTES) this.#count++;
    else if (!this.#hasSpareCore) {
      this.#largeCount += Math.ceil(sizeBytes / SMALL_BYTES);
    }
    if (!this.#isRateHigh && this.#isCountHigh) this.#setRateHigh(true);
    return this.#isRateHigh && nowMs >= this.#suspendedUntilMs;
  }

  end(): void {
    const nowMs = this.#clock.monotonicMs();
    const durationMs = nowMs - this.#beganMs;
    if (durationMs < SLOW_MS) return;
    const beforeMs = this.#preemptedBeforeMs;
    this.#preemptedBeforeMs = this.#preemptedMs();
    const inDiskMs = durationMs - (this.#preemptedBeforeMs - beforeMs);
    if (inDiskMs < SLOW_MS) return;
    this.#suspendedUntilMs = nowMs +
      Math.min(SUSPENSION_FACTOR * inDiskMs, SUSPENDED_MAX_MS);
  }

  get #isCountHigh(): boolean {
    return this.#count + this.#largeCount >= HIGH_COUNT ||
      (this.#hasPeers && this.#count >= HIGH_COUNT_WITH_PEERS);
  }

  #setRateHigh(isHigh: boolean): void {
    this.#isRateHigh = isHigh;
    if (isHigh) this.#preemptedBeforeMs = this.#preemptedMs();
  }
}
