// Warnings about a server's own certificate, and the reasons to reject a replacement
// for it.

import { ConfigError } from "../../config/config_error.ts";
import type { Host } from "../../host/host.ts";
import type { TlsServer } from "../../host/tls/tls.ts";
import { chainProblem, formProblem } from "../../host/tls/chain.ts";
import { derOf, pemBlocks } from "./pem.ts";
import type { SslConfig } from "./ssl_config.ts";
import { subjectOf } from "./subject.ts";

const chainOf = ({ identity }: TlsServer) =>
  pemBlocks(identity.chain).map(({ text }) => derOf(text));

const timeOf = (ms: number) => `${new Date(ms).toISOString().slice(0, 16)} UTC`;

const placeOf = (config: SslConfig) =>
  config["ssl.keystore.location"] || "ssl.keystore.certificate.chain";

function factsOf(server: TlsServer) {
  const [der] = chainOf(server);
  const { X509Certificate } = process.getBuiltinModule("node:crypto");
  const { validFrom, validTo, subjectAltName } = new X509Certificate(der);
  return {
    subject: subjectOf(der),
    names: subjectAltName?.split(", ") ?? [],
    fromMs: Date.parse(validFrom),
    toMs: Date.parse(validTo),
  };
}

/** The certificate's subject and expiry. */
export function certificateLine(server: TlsServer): string {
  const { subject, toMs } = factsOf(server);
  return `${subject}, valid until ${timeOf(toMs)}`;
}

function dateProblem(server: TlsServer, nowMs: number): string | null {
  const { fromMs, toMs } = factsOf(server);
  if (toMs < nowMs) return `its certificate has expired on ${timeOf(toMs)}`;
  return fromMs > nowMs
    ? `its certificate is not valid before ${timeOf(fromMs)}`
    : null;
}

/** Warnings about keys that are still usable, one line each. */
export function keyRemarks(
  server: TlsServer,
  config: SslConfig,
  { clock, disk }: Host,
): string[] {
  const path = config["ssl.keystore.location"];
  return [
    dateProblem(server, clock.wallMs()),
    formProblem(chainOf(server)[0]),
    path && disk.stat(path)?.isReadByAll &&
    "all users on this machine can read its private key (chmod 600)",
  ].flatMap((remark) => remark ? `${placeOf(config)}: ${remark}` : []);
}

interface Renewal {
  readonly before: TlsServer;
  readonly after: TlsServer;
  /** The configuration that `after` was built from. */
  readonly config: SslConfig;
  readonly nowMs: number;
  readonly keepsSubject?: boolean;
  readonly keepsNames?: boolean;
  /** Whether servers present it to each other, and verify it with the same trust store. */
  readonly isBetweenServers?: boolean;
}

/** @throws {ConfigError} If peers that can connect now could no longer do so. */
export function checkRenewal(renewal: Renewal): void {
  const problem = dateProblem(renewal.after, renewal.nowMs) ??
    nameProblem(renewal) ?? trustProblem(renewal);
  if (problem !== null) {
    throw new ConfigError(`${placeOf(renewal.config)}: ${problem}`);
  }
}

function nameProblem(
  { before, after, keepsSubject, keepsNames }: Renewal,
): string | null {
  const [old, now] = [before, after].map(factsOf);
  if (keepsSubject && old.subject !== now.subject) {
    return `its certificate is of ${now.subject}, not of ${old.subject} as before: ` +
      "that takes a restart, or ssl.allow.dn.changes=true";
  }
  const lost = old.names.filter((name) => !now.names.includes(name));
  return keepsNames && lost.length > 0
    ? `its certificate is not for ${lost.join(", ")} any more: ` +
      "that takes a restart, or ssl.allow.san.changes=true"
    : null;
}

function trustProblem(
  { before, after, isBetweenServers, nowMs }: Renewal,
): string | null {
  const problemOf = (server: TlsServer) =>
    server.authorities &&
    chainProblem(chainOf(server), server.authorities, nowMs);
  return isBetweenServers && problemOf(before) === null
    ? problemOf(after)
    : null;
}
