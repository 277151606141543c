// Explains why a TLS handshake failed, in terms of which side has to change what. The
// runtimes report OpenSSL codes, some with a rustls message. The code decides whether
// TLS has failed. The explanation is chosen by the code and the text, and only in this file.

import { HostError } from "../host.ts";

const ALERTS: readonly (readonly [RegExp, string])[] = [
  [
    /did_not_return_a_certificate/i,
    "it sent no certificate, and one is required",
  ],
  [
    /certificate_?required/i,
    "it requires a certificate, and none was sent",
  ],
  [
    /unknown_?ca|alert: ?(bad|unsupported)_?certificate|certificate_?unknown/i,
    "it does not trust the certificate that was sent",
  ],
  [/certificate_?expired/i, "the certificate that was sent has expired"],
  [
    /protocol_?version|NoCipherSuitesInCommon|unsupported protocol/i,
    "the two sides have no TLS version or cipher in common " +
    "(here there are TLS 1.2 and 1.3 with ECDHE)",
  ],
  [
    /handshake_?failure/i,
    "the TLS handshake failed: the two sides have no cipher in common (here " +
    "there are TLS 1.2 and 1.3 with ECDHE), or its key store or trust store " +
    "is unusable",
  ],
  [
    /wrong_version_number|InvalidContentType|packet length too long/i,
    "it does not speak TLS there",
  ],
];

/** The error for a client that gets no encrypted connection; `null` if TLS is not the reason. */
export function tlsError(action: string, thrown: unknown): HostError | null {
  const { code = "", message = "" } = thrown as {
    code?: string;
    message?: string;
  };
  // Its code is ECONNRESET, like that of any other reset.
  if (message.includes("before secure TLS connection")) {
    return rejection(
      action,
      "it ended the TLS handshake (if this persists, the server is at its connection limit, or the port may be plaintext)",
      thrown,
    );
  }
  if (!code.startsWith("ERR_SSL_")) return null;
  return rejection(
    action,
    alertReason(`${code} ${message}`) ?? message,
    thrown,
  );
}

/** Whether the server closed the connection before any certificate was judged. */
export function endedHandshake({ cause }: HostError): boolean {
  return (cause as { code?: string } | undefined)?.code === "ECONNRESET";
}

function rejection(action: string, reason: string, cause: unknown): HostError {
  return new HostError("untrusted", `Cannot ${action}: ${reason}`, { cause });
}

/** Describes an alert, or the lack of one; `null` if it is unknown. */
export function alertReason(text: string): string | null {
  return ALERTS.find(([pattern]) => pattern.test(text))?.[1] ?? null;
}
