// Closes a client's connection once it has been idle for too long, and sends keepalive
// requests until then, so that load balancers do not drop it.

import type { Clock } from "../host/host.ts";

export interface IdleTimerOptions {
  /** The idle time before `close`; negative for never. */
  readonly idleMs: number;
  /** The silence before each `keepAlive`; negative for never. */
  readonly keepAliveMs: number;
  /** Whether a request is in flight. */
  readonly isBusy: () => boolean;
  readonly keepAlive: () => void;
  readonly close: () => void;
}

export class IdleTimer {
  readonly #clock: Clock;
  readonly #options: IdleTimerOptions;
  readonly #idleMs: number;
  readonly #keepAliveMs: number;
  #lastUsedMs = -Infinity;
  #lastKeepAliveMs = -Infinity;
  #isStopped = false;
  #cancel: () => void = () => {};

  constructor(clock: Clock, options: IdleTimerOptions) {
    const { idleMs, keepAliveMs } = options;
    this.#clock = clock;
    this.#options = options;
    this.#idleMs = idleMs < 0 ? Infinity : idleMs;
    this.#keepAliveMs = keepAliveMs < 0 ? Infinity : keepAliveMs;
  }

  start(): void {
    this.noteUse();
    this.#checkAfter(this.#intervalMs);
  }

  /** Records a request or a response, other than that of a keepalive. */
  noteUse(): void {
    this.#lastUsedMs = this.#clock.monotonicMs();
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancel();
  }

  get #intervalMs(): number {
    return Math.min(this.#idleMs, this.#keepAliveMs);
  }

  #checkAfter(delayMs: number): void {
    if (this.#isStopped || delayMs === Infinity) return;
    this.#cancel = this.#clock.after(delayMs, () => this.#check());
  }

  #check(): void {
    const nowMs = this.#clock.monotonicMs();
    const closeAtMs = this.#lastUsedMs + this.#idleMs;
    const keepAliveAtMs = Math.max(this.#lastUsedMs, this.#lastKeepAliveMs) +
      this.#keepAliveMs;
    let delayMs = Math.min(closeAtMs, keepAliveAtMs) - nowMs;
    if (this.#options.isBusy()) delayMs = this.#intervalMs;
    else if (nowMs >= closeAtMs) return this.#options.close();
    else if (nowMs >= keepAliveAtMs) {
      this.#lastKeepAliveMs = nowMs;
      this.#options.keepAlive();
      delayMs = Math.min(this.#keepAliveMs, closeAtMs - nowMs);
    }
    this.#checkAfter(Math.max(delayMs, 1));
  }
}
