// The token issuer's public keys (JWKS), from a file or a URL. They are reloaded
// before use once they are too old, and when a token names an unknown key.
//
// Source: RFC 7517; KIP-768.

import { withDeadline } from "../../host/deadline.ts";
import { decodeUtf8 } from "../../base/bytes.ts";
import type { Clock } from "../../host/host.ts";
import { SaslError } from "./mechanism.ts";
import type { Jwk } from "./jwt.ts";

export interface JwksOptions {
  readonly clock: Clock;
  /** Reads the document. */
  readonly load: () => Promise<Uint8Array>;
  /** The maximum age of the loaded keys. */
  readonly refreshMs: number;
  readonly logger: (line: string) => void;
}

/** Tokens with unknown key ids must not cause constant reloads. */
const AGAIN_MS = 10_000;
const REFRESH_WAIT_MS = 2000;

/** Loads and refreshes the public keys that verify tokens. */
export class Jwks {
  readonly #options: JwksOptions;
  #keys: readonly Jwk[] | null = null;
  #readMs = -Infinity;
  #reading: Promise<void> | null = null;
  #briefRefresh: Promise<void> | null = null;

  constructor(options: JwksOptions) {
    this.#options = options;
  }

  /**
   * The keys that a token may be signed with.
   *
   * @param keyId `null` if the token names no key.
   * @throws {HostError} If they could never be read.
   */
  async keysOf(keyId: string | null): Promise<readonly Jwk[]> {
    const { clock, refreshMs } = this.#options;
    const ageMs = clock.monotonicMs() - this.#readMs;
    if (this.#keys === null) await this.#read();
    else if (ageMs >= refreshMs) await this.#refreshBriefly();
    const found = this.#named(keyId);
    const isFresh = this.#reading === null &&
      clock.monotonicMs() - this.#readMs < AGAIN_MS;
    if (found.length > 0 || isFresh) {
      return found;
    }
    await this.#read();
    return this.#named(keyId);
  }

  /** A withdrawn key must not be accepted, but a slow issuer must not stop all logins. */
  #refreshBriefly(): Promise<void> {
    return this.#briefRefresh ??= withDeadline(
      this.#options.clock,
      REFRESH_WAIT_MS,
      // It does not throw once there are keys.
      this.#read().then(() => {
        this.#briefRefresh = null;
      }),
      () => {},
    );
  }

  #named(keyId: string | null): readonly Jwk[] {
    const keys = this.#keys ?? [];
    if (keyId !== null) return keys.filter(({ kid }) => kid === keyId);
    // A single key needs no name.
    return keys.length === 1 ? keys : [];
  }

  #read(): Promise<void> {
    return this.#reading ??= this.#readOnce().finally(() =>
      this.#reading = null
    );
  }

  async #readOnce(): Promise<void> {
    const { clock, load, logger } = this.#options;
    try {
      this.#keys = parseJwks(await load());
      this.#readMs = clock.monotonicMs();
    } catch (error) {
      if (this.#keys === null) throw error;
      // The previous keys stay in use until a reload succeeds.
      this.#readMs = clock.monotonicMs();
      logger(
        `Keeping the current token signing keys: ${(error as Error).message}`,
      );
    }
  }
}

/** @throws {SaslError} If it is not a key set. */
export function parseJwks(bytes: Uint8Array): readonly Jwk[] {
  try {
    const { keys } = JSON.parse(decodeUtf8(bytes)) as { keys: readonly Jwk[] };
    return keys.filter(({ kty, use }) =>
      typeof kty === "string" && kty !== "oct" && (use ?? "sig") === "sig"
    ).map(publicKeyOf);
  } catch {
    throw new SaslError("the document is not a JSON Web Key Set (JWKS)");
  }
}

/** Key vaults add the private key's `key_ops`, and a file may hold that key. Java accepts both, and jose neither. */
const PUBLIC_MEMBERS = ["kty", "kid", "alg", "crv", "n", "e", "x", "y"];

/** Some issuers pad their numbers or use plain base64, which Java accepts. */
function publicKeyOf(key: Jwk): Jwk {
  return Object.fromEntries(
    Object.entries(key).filter(([name]) => PUBLIC_MEMBERS.includes(name)).map((
      [name, value],
    ) => [
      name,
      /^[nexy]$/.test(name) && typeof value === "string"
        ? value.replaceAll("=", "").replaceAll("+", "-").replaceAll("/", "_")
        : value,
    ]),
  ) as Jwk;
}
