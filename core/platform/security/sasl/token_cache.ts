// An OAuth access token, shared by all connections of a client and refreshed before it expires.
//
// Source: KIP-768.

import type { Secret } from "../../config/secret.ts";
import type { Clock } from "../../host/host.ts";

export interface Token {
  readonly value: Secret;
  /** 0 if it is unknown: such a token is not cached. */
  readonly lifetimeMs: number;
}

/** Kafka's default of `sasl.login.refresh.window.factor`. */
const REFRESH_FACTOR = 0.8;
/** After this part of its lifetime a token might expire on its way to the broker. */
const USABLE_FACTOR = 0.95;
const RETRY_MS = 10_000;

export class TokenCache {
  #value: Secret | null = null;
  #refreshAtMs = 0;
  #usableUntilMs = 0;
  #fetching: Promise<Secret> | null = null;

  /** Waits for the issuer only if there is no usable token. */
  get(clock: Clock, load: () => Promise<Token>): Promise<Secret> {
    const nowMs = clock.wallMs();
    if (this.#value === null || nowMs >= this.#usableUntilMs) {
      return this.#refresh(clock, load);
    }
    if (nowMs >= this.#refreshAtMs) {
      this.#refreshAtMs = nowMs + RETRY_MS;
      // A failure surfaces once the cached token is no longer usable.
      this.#refresh(clock, load).catch(() => {});
    }
    return Promise.resolve(this.#value);
  }

  #refresh(clock: Clock, load: () => Promise<Token>): Promise<Secret> {
    const startMs = clock.wallMs();
    return this.#fetching ??= load().then(({ value, lifetimeMs }) => {
      this.#refreshAtMs = startMs + lifetimeMs * REFRESH_FACTOR;
      this.#usableUntilMs = startMs + lifetimeMs * USABLE_FACTOR;
      return this.#value = value;
    }).finally(() => this.#fetching = null);
  }
}
