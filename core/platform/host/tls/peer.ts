// What both sides check once the runtime has completed a handshake, before any data flows.

import type { DetailedPeerCertificate, TLSSocket } from "node:tls";
import { shownChain } from "../deno/tls_handle.ts";
import type { TlsClient } from "./tls.ts";

/**
 * The certificates that the peer sent; `null` if it sent none. Empty if Deno's handle is
 * missing, which the verifier rejects.
 */
export function peerChain(socket: TLSSocket): readonly Uint8Array[] | null {
  if ("Deno" in globalThis) {
    const chain = shownChain(socket);
    return chain.length > 0 || socket.getPeerCertificate()?.raw ? chain : null;
  }
  const chain = new Set<DetailedPeerCertificate>();
  let next = socket.getPeerCertificate(true);
  for (; next?.raw && !chain.has(next); next = next.issuerCertificate) {
    chain.add(next);
  }
  return chain.size === 0 ? null : [...chain].map(({ raw }) => raw);
}

/** The runtime offers all its cipher suites, so the operator's list is enforced afterwards. */
export function suiteProblem(
  socket: TLSSocket,
  allowed: readonly string[] | undefined,
): string | null {
  if (allowed === undefined) return null;
  const suite = socket.getCipher()?.standardName;
  return allowed.includes(suite)
    ? null
    : `the negotiated cipher suite ${suite} is not in ssl.cipher.suites`;
}

/** The version bounds that node:tls accepts instead of a list. */
export function versionRange(versions: TlsClient["versions"]) {
  return {
    minVersion: versions.includes("TLSv1.2") ? "TLSv1.2" : "TLSv1.3",
    maxVersion: versions.includes("TLSv1.3") ? "TLSv1.3" : "TLSv1.2",
  } as const;
}
