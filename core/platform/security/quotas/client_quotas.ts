// Enforces client quotas: measures each client's usage and computes its throttle time.
// Clients without a quota cost nothing.

import {
  type Quota,
  QuotaBook,
  type QuotaEntry,
  type QuotaKey,
  sharersOf,
} from "./quota_book.ts";
import { QuotaRate, type QuotaWindows, TokenBucket } from "./quota_rate.ts";

/** Who uses something. */
export interface QuotaUser {
  /** Without its type: `alice`. */
  readonly user: string;
  readonly clientId: string;
}

interface ClientQuotasOptions {
  readonly nowMs: () => number;
  readonly windows: () => QuotaWindows;
  /** Of changes to topics. */
  readonly mutationWindows: () => QuotaWindows;
  /** How many brokers share this machine's quotas. */
  readonly brokerCount?: number;
}

/** As in Kafka. */
const CONNECTION_WAIT_MAX_MS = 1000;

/** Buckets of clients that are gone go when there are so many. */
const BUCKETS_MAX = 10_000;

/** Records client usage against quotas and returns throttle times. */
export class ClientQuotas {
  readonly #options: ClientQuotasOptions;
  readonly #rates = new Map<string, QuotaRate>();
  readonly #tokens = new Map<string, TokenBucket>();
  #book = new QuotaBook();

  constructor(options: ClientQuotasOptions) {
    this.#options = options;
  }

  /** Puts other quotas in the place of all; what was used stays counted. */
  set(entries: Iterable<QuotaEntry>): void {
    this.#book = new QuotaBook(entries, this.#options.brokerCount);
  }

  /** Whether any quota of this kind is set. */
  has(key: QuotaKey): boolean {
    return this.#book.has(key);
  }

  /** Counts what a client has used. @returns How long it has to wait, in milliseconds. */
  use(key: QuotaKey, { user, clientId }: QuotaUser, amount: number): number {
    return this.#use(key, this.#book.ofClient(key, user, clientId), amount);
  }

  /**
   * Counts a connection of an address.
   *
   * @returns How long one that is too many waits to be closed; that one does not count.
   */
  connect(ip: string): number {
    const key = "connection_creation_rate";
    const quota = this.#book.ofAddress(key, ip);
    const waitMs = this.#use(key, quota, 1);
    if (waitMs > 0) this.#rateOf(key, quota!).takeBack(1);
    return Math.min(waitMs, CONNECTION_WAIT_MAX_MS);
  }

  /**
   * How long a client has to wait before it may have so many bytes; they do not count.
   * Who has had nothing lately need not: a batch larger than its quota would never come.
   */
  fetchWaitMs({ user, clientId }: QuotaUser, byteCount: number): number {
    const key = "consumer_byte_rate";
    const quota = this.#book.ofClient(key, user, clientId);
    if (quota === null) return 0;
    const waitMs = this.#use(key, quota, byteCount);
    return this.#rateOf(key, quota).takeBack(byteCount) > 0 ? waitMs : 0;
  }

  /** What those who are limited use now, and how long they wait for it. */
  *usage() {
    const { nowMs, windows } = this.#options;
    for (const [name, rate] of this.#rates) {
      const [key] = name.split(" ", 1) as [QuotaKey];
      yield {
        key,
        ...sharersOf(name.slice(key.length)),
        ...rate.usage(nowMs(), windows()),
      };
    }
  }

  /** What a client may fetch at once, so that it is not kept waiting for longer than all windows. */
  fetchMaxBytes({ user, clientId }: QuotaUser): number {
    const quota = this.#book.ofClient("consumer_byte_rate", user, clientId);
    if (quota === null) return Infinity;
    const { count, sizeMs } = this.#options.windows();
    return quota.limit * Math.max(1, count - 1) * sizeMs / 1000;
  }

  /** How long a client has to wait before it may change topics again. */
  mutationWaitMs(who: QuotaUser): number {
    const found = this.#mutations(who);
    if (found === null) return 0;
    const { bucket, limit, burst, nowMs } = found;
    return bucket.waitMs(limit, burst, nowMs);
  }

  /** Counts partitions that a client has made or deleted. */
  mutate(who: QuotaUser, count: number): void {
    const found = this.#mutations(who);
    if (found === null) return;
    found.bucket.waitMs(found.limit, found.burst, found.nowMs);
    found.bucket.take(count);
  }

  #mutations({ user, clientId }: QuotaUser) {
    const quota = this.#book.ofClient(
      "controller_mutation_rate",
      user,
      clientId,
    );
    if (quota === null) return null;
    const nowMs = this.#options.nowMs();
    const { count, sizeMs } = this.#options.mutationWindows();
    const burst = quota.limit * count * sizeMs / 1000;
    const bucket = entryOf(
      this.#tokens,
      quota.bucket,
      () => new TokenBucket(burst, nowMs),
    );
    return { bucket, limit: quota.limit, burst, nowMs };
  }

  #use(key: QuotaKey, quota: Quota | null, amount: number): number {
    if (quota === null) return 0;
    const { nowMs, windows } = this.#options;
    return this.#rateOf(key, quota).use(
      amount,
      quota.limit,
      nowMs(),
      windows(),
    );
  }

  #rateOf(key: QuotaKey, { bucket }: Quota): QuotaRate {
    return entryOf(this.#rates, `${key} ${bucket}`, () => new QuotaRate());
  }
}

/** What is under a key, made where it is missing; the oldest make room. */
function entryOf<T>(entries: Map<string, T>, key: string, make: () => T): T {
  let entry = entries.get(key);
  if (entry === undefined) {
    if (entries.size >= BUCKETS_MAX) {
      entries.delete(entries.keys().next().value!);
    }
    entries.set(key, entry = make());
  }
  return entry;
}
