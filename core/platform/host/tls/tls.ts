// The TLS options of clients and servers. Certificates and keys are PEM text; reading
// them from files and stores, with passwords, is done elsewhere.

export type TlsVersion = "TLSv1.2" | "TLSv1.3";

/** What one side shows of itself. */
export interface TlsIdentity {
  /** The own certificate, then those that lead to its CA. */
  readonly chain: string;
  /** PKCS #8, not encrypted. */
  readonly privateKey: string;
}

/** What a client shows and trusts. */
export interface TlsClient {
  readonly identity: TlsIdentity | null;
  /** Certificates of those whose signature counts; `null` for the well-known ones. */
  readonly authorities: string | null;
  /** Whether the server's certificate has to name the host that was asked for. */
  readonly checksHost: boolean;
  /** Accepts any certificate: the connection is encrypted, but the peer is unknown. */
  readonly trustsAll?: boolean;
  readonly versions: readonly TlsVersion[];
  /** The allowed cipher suites by IANA name; all of the runtime's if absent. */
  readonly cipherSuites?: readonly string[];
}

/** What a server shows, trusts and asks for. */
export interface TlsServer {
  readonly identity: TlsIdentity;
  /** Of clients; `null` for the well-known ones. */
  readonly authorities: string | null;
  /** Whether a client has to, may, or need not show a certificate. */
  readonly clientCertificate: "required" | "requested" | "none";
  readonly versions: readonly TlsVersion[];
  /** The allowed cipher suites by IANA name; all of the runtime's if absent. */
  readonly cipherSuites?: readonly string[];
}

/** How a listener speaks TLS. */
export interface TlsListening {
  /**
   * Asked for each new connection: another object than before counts from then on,
   * and connections that are open stay.
   */
  readonly server: () => TlsServer;
  /** Whether who does not begin with TLS is served as well, unencrypted. */
  readonly allowsPlain: boolean;
  /**
   * Where clients are servers themselves: a certificate has to name one of these hosts,
   * or the machine that it comes from.
   */
  readonly clientHosts?: () => readonly string[];
  /** A connection that is not encrypted after so long is closed. */
  readonly handshakeMs: number;
  /**
   * Asked before each handshake.
   *
   * @returns What to call when it is over; `null` to close the connection at once.
   */
  readonly admit: (peer: string) => (() => void) | null;
  /** Notified of each connection that ended before it was encrypted. */
  readonly rejected: (peer: string, reason: string) => void;
  /** If set, connections run on worker threads where the host can. Not with `allowsPlain`. */
  readonly threads?: TlsThreading;
}

/** The worker threads of one listener. */
export interface TlsThreading {
  /** Read for each new connection. The host also stays within its number of cores. */
  readonly countMax: () => number;
  /** Called with one line when a thread has failed. */
  readonly onFailure: (line: string) => void;
}

/** The cipher suites of the runtime, by IANA name and number. */
export const CIPHER_SUITES: Readonly<Record<string, number>> = {
  TLS_AES_256_GCM_SHA384: 0x1302,
  TLS_AES_128_GCM_SHA256: 0x1301,
  TLS_CHACHA20_POLY1305_SHA256: 0x1303,
  TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384: 0xc02c,
  TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256: 0xc02b,
  TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256: 0xcca9,
  TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384: 0xc030,
  TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256: 0xc02f,
  TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256: 0xcca8,
};
