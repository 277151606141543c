// The system's Kerberos library, which does all cryptography and talks to the KDC.
// Calls that return a promise run off the event loop. All calls throw `KerberosError`.

/** Why a call of the library failed. */
export type KerberosErrorKind =
  | "kdcUnreachable"
  | "unknownClient"
  | "unknownService"
  /** The keytab has no key that decrypts the KDC's response or the client's ticket. */
  | "wrongKey"
  /** The client's ticket is for another principal. */
  | "wrongService"
  | "expired"
  | "clockSkew"
  /** A file cannot be read or written. */
  | "file"
  | "other";

/** A failed call, with the library's own message. */
export class KerberosError extends Error {
  override readonly name = "KerberosError";
  constructor(readonly kind: KerberosErrorKind, message: string) {
    super(message);
  }
}

/** A ticket-granting ticket (TGT). */
export interface Tgt {
  /** The name of the ticket cache that holds it, such as `FILE:/tmp/krb5cc_1000`. */
  readonly cache: string;
  readonly principal: string;
  /** Not positive if it has expired. */
  readonly remainingMs: number;
  /** Whether renewing it would extend its lifetime. */
  readonly isRenewable: boolean;
}

export interface KeytabEntry {
  readonly principal: string;
  /** The key version number (kvno). */
  readonly version: number;
}

/** One side of a GSSAPI exchange. It holds native memory until it is closed. */
export interface SecurityContext {
  /** The first token for the peer; empty if there is none. */
  readonly token: Uint8Array;
  /** Signs a message. */
  wrap(message: Uint8Array): Uint8Array;
  /** Verifies a signed message. */
  unwrap(token: Uint8Array): Uint8Array;
  close(): void;
}

export interface ClientContext extends SecurityContext {
  /** Checks that the server has the service's key. */
  verifyServer(token: Uint8Array): void;
}

export interface ServerContext extends SecurityContext {
  /** The principal in the client's ticket. */
  readonly client: string;
}

/** A `principal` is used as it is. The library resolves a `hostBased` name, `SERVICE@HOST`, as krb5.conf says. */
export interface ServiceName {
  readonly type: "principal" | "hostBased";
  readonly text: string;
}

export interface Kerberos {
  defaultRealm(): string | null;
  /** The realm that `[domain_realm]` gives a host. */
  realmOfHost(host: string): string | null;
  /** The name of a host's address, as Java finds it; `null` if it has none. */
  canonicalHost(host: string): Promise<string | null>;
  defaultKeytab(): string;
  defaultCache(): string;
  readKeytab(keytab: string): KeytabEntry[];
  /** `null` if the cache does not exist, or has no TGT. */
  readTgt(cache: string): Tgt | null;
  /** As `readTgt`, but returns a copy, which replaces the content of `target`. */
  copyTgt(cache: string, target: string): Tgt | null;
  /** Requests a TGT, which replaces the content of `cache`. */
  requestTgt(keytab: string, principal: string, cache: string): Promise<Tgt>;
  /** Renews a TGT. The result replaces the content of `cache`. */
  renewTgt(tgt: Tgt, cache: string): Promise<Tgt>;
  /** Starts a client's exchange. Requests a service ticket, unless the cache has one. */
  initiate(cache: string, service: ServiceName): Promise<ClientContext>;
  /** Verifies a client's first token with the keys that the keytab has now, whatever their versions. */
  accept(
    keytab: string,
    principal: string,
    token: Uint8Array,
  ): Promise<ServerContext>;
  /** Like `Clock.after`, but the timer does not keep the process alive. */
  afterInBackground(delayMs: number, run: () => void): () => void;
}

/**
 * Loads the library.
 *
 * @param configPath Replaces the default krb5.conf for the whole process.
 * @throws {KerberosError} That says what to install or use.
 */
export type KerberosLoader = (configPath: string | null) => Promise<Kerberos>;
