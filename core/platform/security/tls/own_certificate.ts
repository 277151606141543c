// Warnings about a server's own certificate, and the reasons to reject a replacement
// for it.

import { DAY_MS } from "../../base/units.ts";
import { ConfigError } from "../../config/config_error.ts";
import type { Host } from "../../host/host.ts";
import type { TlsServer } from "../../host/tls/tls.ts";
import {
  chainProblem,
  formProblem,
  hasRoot,
  usageProblem,
} from "../../host/tls/chain.ts";
import {
  isSelfIssued,
  nameKey,
  nameText,
  parseCertificate,
} from "../../host/tls/x509.ts";
import { derOf, pemBlocks } from "./pem.ts";
import type { SslConfig } from "./ssl_config.ts";
import { subjectOf } from "./subject.ts";
import { withTrustStoreId } from "./trust_store_id.ts";

const chainOf = ({ identity }: TlsServer) =>
  pemBlocks(identity.chain).map(({ text }) => derOf(text));

const timeOf = (ms: number) => `${new Date(ms).toISOString().slice(0, 16)} UTC`;

const placeOf = (config: SslConfig) =>
  config["ssl.keystore.location"] || config["ssl.certificate.location"] ||
  "ssl.keystore.certificate.chain";

/** Who verifies a server's certificate. */
export interface CertificateUse {
  /** Whether servers present it to each other, and have the same trust store. */
  readonly isBetweenServers?: boolean;
  /** Whether it is used only to connect, as by a broker to its controllers. */
  readonly isClientOnly?: boolean;
  /** Whether the settings name no other server. */
  readonly isAlone?: boolean;
}

function rolesOf(
  { clientCertificate }: TlsServer,
  { isBetweenServers, isClientOnly }: CertificateUse,
): ("server" | "client")[] {
  const roles: ("server" | "client")[] = isClientOnly ? [] : ["server"];
  if (isBetweenServers && clientCertificate !== "none") roles.push("client");
  return roles;
}

/** Why peers reject the certificate for its key usage; `null` if they do not. */
function roleProblem(server: TlsServer, use: CertificateUse): string | null {
  for (const role of rolesOf(server, use)) {
    const problem = usageProblem(chainOf(server)[0], role);
    if (problem === null) continue;
    return role === "client"
      ? `${problem}, which mTLS between the nodes requires`
      : problem;
  }
  return null;
}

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

/** Why the certificate is not valid at this time; `null` if it is. */
export function dateProblem(server: TlsServer, nowMs: number): string | null {
  const { fromMs, toMs } = factsOf(server);
  if (toMs < nowMs) return `its certificate has expired on ${timeOf(toMs)}`;
  return fromMs > nowMs
    ? `its certificate is not valid before ${timeOf(fromMs)}`
    : null;
}

/** True from 14 days before the expiry. A short-lived certificate is overdue only in its last tenth. */
export function isRenewalOverdue(server: TlsServer, nowMs: number): boolean {
  const { fromMs, toMs } = factsOf(server);
  return toMs - nowMs < Math.min(14 * DAY_MS, (toMs - fromMs) / 10);
}

/** Warnings about keys that are still usable, one line each. */
export function keyRemarks(
  server: TlsServer,
  config: SslConfig,
  { clock, disk }: Host,
  use: CertificateUse,
): string[] {
  const path = config["ssl.keystore.location"] || config["ssl.key.location"];
  const remarks = [
    dateProblem(server, clock.wallMs()),
    formProblem(chainOf(server)[0]),
    roleProblem(server, use.isAlone ? {} : use),
  ].flatMap((remark) => remark ? `${placeOf(config)}: ${remark}` : []);
  if (path && disk.stat(path)?.isReadByAll) {
    remarks.push(
      `${path}: all users on this machine can read its private key (chmod 600)`,
    );
  }
  return remarks;
}

/** What a new certificate must satisfy. */
export interface RenewalRules extends CertificateUse {
  readonly keepsSubject?: boolean;
  readonly keepsNames?: boolean;
}

interface Renewal extends RenewalRules {
  readonly before: TlsServer;
  readonly after: TlsServer;
  /** The configuration that `after` was built from. */
  readonly config: SslConfig;
  readonly nowMs: number;
  /** Whether all brokers change to a new CA together. */
  readonly replacesCa?: boolean;
}

/** @throws {ConfigError} If peers that can connect now could no longer do so. */
export function checkRenewal(renewal: Renewal): void {
  const problem = dateProblem(renewal.after, renewal.nowMs) ??
    nameProblem(renewal) ?? newDefect(renewal) ?? trustProblem(renewal) ??
    lostIntermediate(renewal);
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

function newDefect(renewal: Renewal): string | null {
  const problemOf = (server: TlsServer): string | null =>
    formProblem(chainOf(server)[0]) ?? roleProblem(server, renewal);
  return problemOf(renewal.before) === null ? problemOf(renewal.after) : null;
}

/**
 * The clients' trust stores are unknown, but they usually have only roots. A CA may use another
 * intermediate for each renewal, so any issuer that is not a known root must be in the chain.
 */
function lostIntermediate({ before, after }: Renewal): string | null {
  const oldCas = chainOf(before).slice(1).map(parseCertificate);
  if (oldCas.every(isSelfIssued)) return null;
  const chain = chainOf(after).map(parseCertificate);
  const { issuer } = chain[0];
  const isIssuer = (name: typeof issuer): boolean =>
    nameKey(name) === nameKey(issuer);
  if (
    chain.some(({ subject }) => isIssuer(subject)) ||
    isIssuer(oldCas.at(-1)!.issuer) || hasRoot(after.authorities ?? "", issuer)
  ) return null;
  return `its chain lacks the certificate of its issuer ${
    nameText(issuer)
  }, and the previous chain had an intermediate CA: ` +
    "append the issuer's certificate (with certbot, use fullchain.pem instead of cert.pem)";
}

/** Why the peers of a server would reject its certificate, apart from its expiry; `null` if they would not. */
export function peerProblem(
  server: TlsServer,
  rules: RenewalRules,
  nowMs: number,
): string | null {
  const isVerified = rules.isBetweenServers && !rules.isAlone &&
    !rules.isClientOnly;
  return roleProblem(server, rules.isAlone ? {} : rules) ??
    (isVerified ? rejection(server, server, rules, nowMs) : null);
}

function rejection(
  shown: TlsServer,
  verifier: TlsServer,
  use: CertificateUse,
  nowMs: number,
): string | null {
  const timeMs = Math.min(nowMs, factsOf(shown).toMs);
  return rolesOf(verifier, use)
    .map((role) =>
      chainProblem(chainOf(shown), verifier.authorities, timeMs, { role })
    )
    .find((problem) => problem !== null) ?? null;
}

/** Servers reload one by one, so the previous and the new files must accept each other. */
function trustProblem(renewal: Renewal): string | null {
  const { before, after, isBetweenServers, isAlone, nowMs } = renewal;
  if (!isBetweenServers) return null;
  const problemOf = (shown: TlsServer, verifier: TlsServer): string | null =>
    rejection(shown, verifier, renewal, nowMs);
  if (problemOf(before, before) !== null) return null;
  const own = problemOf(after, after);
  // An expired certificate leaves no connection to protect.
  if (own !== null || isAlone || dateProblem(before, nowMs) !== null) {
    return own;
  }
  // Dedicated controllers are not reloaded with the brokers.
  if (renewal.replacesCa && !renewal.isClientOnly) return null;
  const problem = problemOf(after, before) !== null
    ? "nodes with the previous trust store would reject its certificate: " +
      "add the new CA to the trust store of every node and reload, before you replace the certificates"
    : problemOf(before, after) &&
      "the new trust store would reject nodes with their previous certificate: " +
        "replace the certificate of every node and reload, before you remove the old CA";
  return problem && withTrustStoreId(problem, after.authorities);
}
