// Keeps a valid ticket-granting ticket (TGT) for one set of credentials.
//
// With a keytab, an authentication in the second half of the TGT's lifetime requests the
// next one in the background. A TGT from kinit can be renewed only while it is valid, so a
// timer does that. New TGTs stay in memory; the user's cache keeps its own. A logout deletes
// that cache. As in Java, a running job then uses its TGT until it expires.

import { encodeHex } from "../../base/bytes.ts";
import { DAY_MS } from "../../base/units.ts";
import type { ClientHost } from "../../host/host.ts";
import { KerberosError, type Tgt } from "../../host/kerberos.ts";
import { SaslError } from "../sasl/mechanism.ts";
import { CLOCK_SKEW, ticketError } from "./client_errors.ts";
import { type KerberosEnvironment, newestKey } from "./environment.ts";
import { KdcQueue } from "./kdc_queue.ts";

/** A TGT with its expiry on the wall clock, which also counts the time that a machine sleeps. */
export interface HeldTgt extends Tgt {
  readonly expiresMs: number;
}

/** The precision of a ticket's times. */
const PRECISION_MS = 1000;
const RETRY_BACKOFF_MS = 1000;

export class TgtSource {
  readonly #queue: KdcQueue;
  /** Used in turn, so that a new TGT does not replace the cache of an exchange in progress. */
  readonly #memoryCaches: string[];
  /** The TGT that the user's cache had when it was last read. */
  #cached: HeldTgt | null = null;
  /** A copy of `#cached` in `#copyCache`. */
  #copy: HeldTgt | null = null;
  readonly #copyCache: string;
  /** The latest renewal of `#cached`. */
  #renewed: HeldTgt | null = null;
  #cancelRenewal: () => void = () => {};
  #fromKeytab: HeldTgt | null = null;
  #refreshAtMs = 0;
  #failure: { readonly error: unknown; readonly untilMs: number } | null = null;

  constructor(
    private readonly host: ClientHost,
    private readonly environment: KerberosEnvironment,
  ) {
    this.#queue = new KdcQueue(host.clock);
    [this.#copyCache, ...this.#memoryCaches] = [0, 1, 2].map(() =>
      `MEMORY:kq-${encodeHex(host.randomBytes(12))}`
    );
  }

  /**
   * A valid TGT. It is the same object until the TGT is replaced.
   *
   * @throws {HostError} If the KDC is unreachable.
   * @throws {SaslError} If the credentials are missing or invalid.
   */
  async get(): Promise<HeldTgt> {
    const { keytab, ticketCache } = this.environment;
    try {
      if (ticketCache !== null) return this.#getFromCache(ticketCache);
    } catch (error) {
      if (!(error instanceof SaslError)) throw error;
      if (keytab === null) {
        const held = this.#renewed ?? this.#copy;
        if (held !== null && this.#remainingMs(held) > 0) return held;
        throw error;
      }
    }
    return await this.#getFromKeytab(keytab!);
  }

  /** Drops a TGT from the keytab, with its service tickets. */
  discard(tgt: HeldTgt): void {
    if (this.#fromKeytab === tgt) this.#fromKeytab = null;
  }

  #getFromCache(cache: string): HeldTgt {
    const { principal } = this.environment;
    const kinit = principal === null ? "kinit" : `kinit ${principal}`;
    const tgt = this.#readCache(cache);
    if (tgt === null) {
      throw new SaslError(
        `there is no Kerberos ticket in ${cache}: run ${kinit}, or configure a keytab`,
      );
    }
    if (principal !== null && tgt.principal !== principal) {
      throw new SaslError(
        `the Kerberos ticket in ${cache} belongs to ${tgt.principal}: run ${kinit}`,
      );
    }
    if (
      tgt.principal !== this.#cached?.principal ||
      Math.abs(tgt.expiresMs - this.#cached.expiresMs) > PRECISION_MS
    ) {
      this.#copy = this.#readCache(cache, this.#copyCache);
      this.#cached = tgt;
      this.#renewed = null;
      this.#scheduleRenewal(tgt);
    }
    const newest = this.#renewed ?? this.#cached;
    if (this.#remainingMs(newest) > 0) return newest;
    throw new SaslError(
      `the Kerberos ticket of ${tgt.principal} in ${cache} has expired: run ${kinit}, or configure a keytab`,
    );
  }

  /** @param target A cache that gets a copy of the TGT. */
  #readCache(cache: string, target?: string): HeldTgt | null {
    const { kerberos } = this.environment;
    try {
      const tgt = target === undefined
        ? kerberos.readTgt(cache)
        : kerberos.copyTgt(cache, target);
      return tgt && this.#hold(tgt);
    } catch (error) {
      if (!(error instanceof KerberosError)) throw error;
      throw new SaslError(
        `cannot read the ticket cache ${cache} (${error.message}): run kinit`,
      );
    }
  }

  #scheduleRenewal(tgt: HeldTgt): void {
    const { kerberos, keytab } = this.environment;
    const original = this.#cached;
    const delayMs = Math.min(this.#remainingMs(tgt) / 2, DAY_MS);
    this.#cancelRenewal();
    if (keytab !== null || !tgt.isRenewable || delayMs < PRECISION_MS) return;
    this.#cancelRenewal = kerberos.afterInBackground(delayMs, async () => {
      const renewed = await this.#renew(tgt).catch(
        () => null,
      );
      if (this.#cached !== original) return;
      if (renewed !== null) {
        this.#memoryCaches.reverse();
        this.#renewed = this.#hold(renewed);
      }
      this.#scheduleRenewal(this.#renewed ?? tgt);
    });
  }

  /** `null` after a logout or kdestroy, so that a job does not keep its access for longer than the TGT. */
  async #renew(tgt: HeldTgt): Promise<Tgt | null> {
    const { kerberos, ticketCache } = this.environment;
    if (kerberos.readTgt(ticketCache!) === null) return null;
    return await kerberos.renewTgt(tgt, this.#memoryCaches[0]);
  }

  async #getFromKeytab(keytab: string): Promise<HeldTgt> {
    const tgt = this.#fromKeytab;
    if (tgt === null || this.#remainingMs(tgt) <= 0) {
      return await this.#refresh(keytab);
    }
    if (this.host.clock.wallMs() >= this.#refreshAtMs) {
      this.#postponeRefresh(tgt);
      // A failure that lasts is reported when the TGT has expired.
      this.#refresh(keytab).catch(() => {});
    }
    return tgt;
  }

  async #refresh(keytab: string): Promise<HeldTgt> {
    const before = this.#fromKeytab;
    const { principal, version } = newestKey(this.environment, keytab);
    try {
      return await this.#queue.run(async () =>
        this.#fromKeytab !== before && this.#fromKeytab ||
        await this.#request(keytab, principal)
      );
    } catch (error) {
      if (error instanceof KerberosError && error.kind === "wrongKey") {
        throw new SaslError(
          `the keytab ${keytab} is outdated: its key for ${principal} (version ${version}) does not match the KDC's; replace it with a current keytab`,
        );
      }
      throw ticketError(error, principal, this.environment.configPath);
    }
  }

  /** Connections share a failure, because a KDC may lock the account after a few. */
  async #request(keytab: string, principal: string): Promise<HeldTgt> {
    const { clock } = this.host;
    if (this.#failure !== null && clock.monotonicMs() < this.#failure.untilMs) {
      throw this.#failure.error;
    }
    try {
      const tgt = this.#hold(
        await this.environment.kerberos.requestTgt(
          keytab,
          principal,
          this.#memoryCaches[0],
        ),
      );
      if (tgt.remainingMs <= 0) throw new SaslError(CLOCK_SKEW);
      this.#memoryCaches.reverse();
      this.#postponeRefresh(tgt);
      return this.#fromKeytab = tgt;
    } catch (error) {
      this.#failure = {
        error,
        untilMs: clock.monotonicMs() + RETRY_BACKOFF_MS,
      };
      throw error;
    }
  }

  #postponeRefresh(tgt: HeldTgt): void {
    this.#refreshAtMs = tgt.expiresMs - this.#remainingMs(tgt) / 2;
  }

  #hold(tgt: Tgt): HeldTgt {
    return {
      ...tgt,
      expiresMs: this.host.clock.wallMs() + tgt.remainingMs - PRECISION_MS,
    };
  }

  #remainingMs(tgt: HeldTgt): number {
    return tgt.expiresMs - this.host.clock.wallMs();
  }
}
