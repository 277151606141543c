// The certificate settings of librdkafka, so that its configuration files also work
// with kq's clients.
//
// Source: librdkafka's list of its configuration (kcat -X list).

import type { ConfigRows } from "../row.ts";

const row = <const T extends "string" | "password">(type: T, what: string) =>
  ({
    type,
    default: null,
    importance: "low",
    doc: `${what}, by librdkafka's name.`,
  }) as const;

export const clientRowsPem = {
  "enable.ssl.certificate.verification": {
    type: "boolean",
    default: true,
    importance: "low",
    doc: "Whether broker certificates are verified (librdkafka's name).",
  },
  "https.ca.location": row(
    "string",
    "CA file for the token endpoint",
  ),
  "ssl.ca.location": row("string", "CA certificate file"),
  "ssl.ca.pem": row("password", "Trusted certificates as PEM text"),
  "ssl.certificate.location": row("string", "Client certificate file"),
  "ssl.certificate.pem": row("password", "Client certificate as PEM text"),
  "ssl.key.location": row("string", "Private key file"),
  "ssl.key.pem": row("password", "The private key as PEM text"),
} as const satisfies ConfigRows;
