// The one verifier of certificate chains, for every TLS connection that kq makes or accepts.
//
// The runtime only checks that the peer holds the key of its certificate. Its own verdict
// on the chain is not used: Deno 2.9 accepts forged version 1 certificates, and rejects
// ordinary ones that Java accepts.
//
// Resumed sessions are verified again, because all listeners share them. kq uses
// `node:tls` because Deno's own TLS sockets delay small responses by 40 ms and have no
// client certificates.
//
// Source: RFC 5280, "Certification Path Validation".

import { OLDEST_TLS_DENO } from "./old_deno.ts";
import { bytesEqual, decodeBase64 } from "../../base/bytes.ts";
import { derValues, readOid, Tag } from "../../base/der.ts";
import { hostsText, namesHost } from "./names.ts";
import { loadP521, p521Point, verifyP521 } from "./p521.ts";
import {
  type Certificate,
  Extension,
  extensionItems,
  isSelfIssued,
  limitOf,
  nameKey,
  nameText,
  parseCertificate,
  provesKeyPossession,
} from "./x509.ts";
import { satisfiesConstraints } from "./name_constraints.ts";
import { satisfiesPolicies } from "./policies.ts";

export interface Expectation {
  /** The peer's role, which its extended key usage must allow. */
  readonly role?: "server" | "client";
  /** A host that the certificate must name. */
  readonly host?: string;
}

const CHAIN_MAX = 10;
/** Bounds the work that a peer's chain can cause. */
const SIGNATURES_MAX = 20;
const RSA_MIN_BITS = 2048;
const TRUST_STORES_MAX = 32;

const USAGES = { server: "1.3.6.1.5.5.7.3.1", client: "1.3.6.1.5.5.7.3.2" };
const ANY_USAGE = "2.5.29.37.0";
const KEY_CERT_SIGN = 0x04;
/** digitalSignature or keyAgreement; for a server also keyEncipherment, as in OpenSSL. */
const HANDSHAKE_USAGES = { server: 0xa8, client: 0x88 };
const ECDSA_SHA256 = "1.2.840.10045.4.3.2";
const RSA_PSS = "1.2.840.113549.1.1.10";
/** The hash of each accepted signature algorithm; EdDSA has its own. */
const HASHES: Readonly<Record<string, string | null>> = {
  "1.2.840.113549.1.1.11": "sha256",
  "1.2.840.113549.1.1.12": "sha384",
  "1.2.840.113549.1.1.13": "sha512",
  [ECDSA_SHA256]: "sha256",
  "1.2.840.10045.4.3.3": "sha384",
  "1.2.840.10045.4.3.4": "sha512",
  "1.3.101.112": null,
  "1.3.101.113": null,
};
const BROKEN_HASHES: Readonly<Record<string, string>> = {
  "1.2.840.113549.1.1.4": "MD5",
  "1.2.840.113549.1.1.5": "SHA-1",
  "1.2.840.10045.4.1": "SHA-1",
};
const REISSUE = 'reissue it for the same key with "kq certs reissue"';

const crypto = () => process.getBuiltinModule("node:crypto");
const algorithmOf = ({ algorithm }: Certificate) =>
  readOid(derValues(algorithm.content)[0].content);

/** The DER bytes of the certificates in a PEM text. */
export function certificatesIn(pem: string): Uint8Array[] {
  return [...pem.matchAll(/-----BEGIN CERTIFICATE-----([^-]*)-----END/g)]
    .map(([, text]) => decodeBase64(text.replaceAll(/\s/g, "")));
}

type TrustStore = ReadonlyMap<string, readonly Certificate[]>;
const trustStores = new Map<string | null, TrustStore>();

/** Trusted certificates by subject; without `authorities`, those of the runtime and the system. */
function trustStoreOf(authorities: string | null): TrustStore {
  let store = trustStores.get(authorities);
  if (store !== undefined) return store;
  const entries = certificatesIn(authorities ?? defaultAuthorities()).flatMap(
    (raw) => {
      try {
        const certificate = parseCertificate(raw);
        nameKey(certificate.subject);
        return [certificate];
      } catch {
        return []; // An unreadable entry vouches for nothing.
      }
    },
  );
  store = Map.groupBy(entries, ({ subject }) => nameKey(subject));
  if (trustStores.size >= TRUST_STORES_MAX) trustStores.clear();
  trustStores.set(authorities, store);
  return store;
}

/** Whether a trust store has a root CA of this name. */
export function hasRoot(
  authorities: string,
  name: Certificate["subject"],
): boolean {
  return trustStoreOf(authorities).get(nameKey(name))?.some(isSelfIssued) ??
    false;
}

/** Loads what the verifier needs for the CAs of a trust store. */
export async function prepareVerifier(authorities: string): Promise<void> {
  const cas = [...trustStoreOf(authorities).values()].flat();
  if (cas.some(({ publicKey }) => p521Point(publicKey))) await loadP521();
}

function defaultAuthorities(): string {
  const tls = process.getBuiltinModule("node:tls") as unknown as {
    rootCertificates: readonly string[];
    getCACertificates?(kind: string): string[];
  };
  return (["default", "system"].flatMap((kind) =>
    tls.getCACertificates?.(kind) ?? tls.rootCertificates
  )).join("\n");
}

/** Why peers that run kq reject this certificate whatever they trust; `null` if they do not. */
export function formProblem(raw: Uint8Array): string | null {
  const certificate = parseCertificate(raw);
  if (!provesKeyPossession(certificate)) {
    const form = certificate.version < 3
      ? `X.509 version ${certificate.version}`
      : "malformed, or has no extensions";
    return `its certificate is ${form}, which kq's runtime cannot verify: ${REISSUE}`;
  }
  return isSelfIssued(certificate) ? null : hashProblem(certificate);
}

/**
 * Why a peer is not trusted; `null` if it is.
 *
 * @param chain In DER, as the peer sent it: its own certificate first.
 * @param authorities The trust store in PEM; `null` for the public CAs and the system's.
 */
export function chainProblem(
  chain: readonly Uint8Array[],
  authorities: string | null,
  nowMs: number,
  { role, host }: Expectation = {},
): string | null {
  if (chain.length === 0) {
    return `its certificate is not available from the runtime; on Deno, TLS needs ${OLDEST_TLS_DENO} or later`;
  }
  try {
    const leaf = parseCertificate(chain[0]);
    if (!provesKeyPossession(leaf)) return formProblem(chain[0]);
    const search: Search = {
      trusted: trustStoreOf(authorities),
      untrusted: chain.slice(1, CHAIN_MAX).map(parseCertificate),
      nowMs,
      role,
      signatureCount: 0,
    };
    const problem = ownProblem(leaf, "its certificate", search) ??
      keyUsageProblem(leaf, role) ?? pathProblem([leaf], search);
    if (problem !== null || host === undefined || namesHost(leaf, host)) {
      return problem;
    }
    return `its certificate is for ${hostsText(leaf)}, not for ${host}: ` +
      "connect by one of those names, or add this one to the certificate";
  } catch {
    return "its certificate chain is malformed";
  }
}

/**
 * Among a certificate and its issuers, the one that expires first. The root counts too, because
 * OpenSSL clients reject an expired one. Of several certificates of one CA, the latest counts.
 *
 * @param pem The certificate, followed by any CA certificates.
 */
export function firstToExpire(pem: string): Certificate {
  const known = trustStoreOf(pem);
  const path = [parseCertificate(certificatesIn(pem)[0])];
  while (path.length < CHAIN_MAX) {
    const last = path.at(-1)!;
    if (isSelfIssued(last)) break;
    const [issuer] = (known.get(nameKey(last.issuer)) ?? [])
      .filter((ca) => signatureProblem(ca, last) === null)
      .sort((a, b) => b.notAfterMs - a.notAfterMs);
    if (issuer === undefined) break;
    path.push(issuer);
  }
  // A CA that expires with the certificate does not replace it in reports.
  return path.reduce((first, each) =>
    each.notAfterMs < first.notAfterMs ? each : first
  );
}

interface Search {
  readonly trusted: TrustStore;
  readonly untrusted: readonly Certificate[];
  readonly nowMs: number;
  readonly role: Expectation["role"];
  signatureCount: number;
}

/** The checks that need no other certificate. */
function ownProblem(
  certificate: Certificate,
  what: string,
  { nowMs, role }: Search,
): string | null {
  const time = (ms: number) => `${new Date(ms).toISOString().slice(0, 16)} UTC`;
  const { notBeforeMs, notAfterMs, extensions } = certificate;
  if (!(nowMs <= notAfterMs)) {
    return `${what} has expired on ${time(notAfterMs)}`;
  }
  if (!(nowMs >= notBeforeMs)) {
    return `${what} is not valid before ${time(notBeforeMs)}`;
  }
  const known: readonly string[] = Object.values(Extension);
  for (const [id, { isCritical }] of extensions) {
    if (isCritical && !known.includes(id)) {
      return `${what} has the unsupported critical extension ${id}`;
    }
  }
  return extendedUsageProblem(certificate, what, role);
}

/** Why a certificate, in DER, may not be used in a role; `null` if it may. */
export function usageProblem(
  raw: Uint8Array,
  role: Expectation["role"],
): string | null {
  const leaf = parseCertificate(raw);
  return extendedUsageProblem(leaf, "its certificate", role) ??
    keyUsageProblem(leaf, role);
}

/** As in Java, a self-signed certificate is exempt: it counts only if it is in the trust store. */
function keyUsageProblem(
  leaf: Certificate,
  role: Expectation["role"],
): string | null {
  const usage = leaf.extensions.get(Extension.KEY_USAGE)?.value;
  if (!role || !usage || isSelfIssued(leaf)) return null;
  return derValues(usage)[0].content[1] & HANDSHAKE_USAGES[role]
    ? null
    : "the key usage of its certificate does not include digitalSignature";
}

function extendedUsageProblem(
  certificate: Certificate,
  what: string,
  role: Expectation["role"],
): string | null {
  const usages = extensionItems(certificate, Extension.EXTENDED_KEY_USAGE)?.map(
    ({ content }) => readOid(content),
  );
  return role && usages && !usages.includes(USAGES[role]) &&
      !usages.includes(ANY_USAGE)
    ? `the extended key usage of ${what} does not include ${role}Auth`
    : null;
}

/** Extends a path, which starts at the leaf, until it reaches the trust store. */
function pathProblem(
  path: readonly Certificate[],
  search: Search,
): string | null {
  const last = path.at(-1)!;
  const isPinned = search.trusted.get(nameKey(last.subject))?.some(({ raw }) =>
    bytesEqual(raw, last.raw)
  );
  if (isPinned) return policyProblem(path.slice(0, -1));
  const issuer = nameKey(last.issuer);
  const anchors = search.trusted.get(issuer) ?? [];
  const others = search.untrusted.filter((each) =>
    !path.includes(each) && nameKey(each.subject) === issuer
  );
  let first: string | null = null;
  for (const ca of [...anchors, ...others]) {
    if (++search.signatureCount > SIGNATURES_MAX) break;
    const isAnchor = anchors.includes(ca);
    const problem = issuerProblem(ca, path, isAnchor) ??
      (isAnchor ? policyProblem(path) : ownProblem(
        ca,
        `the CA certificate ${nameText(ca.subject)}`,
        search,
      ) ??
        pathProblem([...path, ca], search));
    if (problem === null) return null;
    first ??= problem;
  }
  if (first !== null) return first;
  return path.length === 1 && isSelfIssued(last)
    ? "its certificate is self-signed and not in the trust store"
    : `its certificate is signed by ${
      nameText(last.issuer)
    }, which is not in the trust store`;
}

function policyProblem(path: readonly Certificate[]): string | null {
  return satisfiesPolicies(path)
    ? null
    : "its certificate has none of the certificate policies that its CA requires";
}

/** Why `ca` cannot be the issuer of the last certificate of `path`. */
function issuerProblem(
  ca: Certificate,
  path: readonly Certificate[],
  isAnchor: boolean,
): string | null {
  const last = path.at(-1)!;
  const name = nameText(ca.subject);
  const constraints = extensionItems(ca, Extension.BASIC_CONSTRAINTS) ?? [];
  const usage = ca.extensions.get(Extension.KEY_USAGE)?.value;
  const isCa = ca.version < 3
    ? isAnchor && isSelfIssued(ca)
    : constraints[0]?.tag === Tag.BOOLEAN && constraints[0].content[0] !== 0;
  if (!isCa || (usage && !(derValues(usage)[0].content[1] & KEY_CERT_SIGN))) {
    return `its certificate is signed by ${name}, which is not a CA (it lacks CA:TRUE or keyCertSign)`;
  }
  const lengthMax = limitOf(constraints.find(({ tag }) => tag === Tag.INTEGER));
  if (path.slice(1).filter((each) => !isSelfIssued(each)).length > lengthMax) {
    return `its chain is longer than the CA ${name} allows`;
  }
  if (
    !path.every((each, index) => satisfiesConstraints(ca, each, index === 0))
  ) {
    return `its names are outside the name constraints of the CA ${name}`;
  }
  return hashProblem(last) ?? signatureProblem(ca, last);
}

function hashProblem(certificate: Certificate): string | null {
  const hash = BROKEN_HASHES[algorithmOf(certificate)];
  return hash === undefined
    ? null
    : `the certificate ${
      nameText(certificate.subject)
    } is signed with ${hash}, which is insecure: ${REISSUE}`;
}

function signatureProblem(
  ca: Certificate,
  certificate: Certificate,
): string | null {
  const { createPublicKey, verify, constants } = crypto();
  const { Buffer } = process.getBuiltinModule("node:buffer");
  const { signed, signature } = certificate;
  const name = nameText(ca.subject);
  const id = algorithmOf(certificate);
  if (id !== RSA_PSS && !(id in HASHES)) {
    return `the CA ${name} signs with the unsupported algorithm ${id}`;
  }
  try {
    const key = createPublicKey({
      key: Buffer.from(ca.publicKey),
      type: "spki",
      format: "der",
    });
    const bits = key.asymmetricKeyDetails?.modulusLength ?? RSA_MIN_BITS;
    if (bits < RSA_MIN_BITS) {
      return `the CA ${name} has a key of ${bits} bits; at least ${RSA_MIN_BITS} are required`;
    }
    const padding = constants.RSA_PKCS1_PSS_PADDING;
    const point = id === ECDSA_SHA256 ? p521Point(ca.publicKey) : null;
    if (point !== null && verifyP521(point, signed, signature)) return null;
    const isValid = id === RSA_PSS
      ? [256, 384, 512].some((size) =>
        verify(
          `sha${size}`,
          signed,
          { key, padding, saltLength: size / 8 },
          signature,
        )
      )
      : verify(HASHES[id], signed, key, signature);
    if (isValid) return null;
  } catch {
    // A key that does not fit the algorithm has not made the signature.
  }
  return `its certificate is not signed by the CA ${name} in the trust store, but by another CA of that name ` +
    "or with an unsupported curve and hash";
}
