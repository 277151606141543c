// Generates keys and signs certificates, for a test or a small site.
//
//   Certificate = SEQUENCE { tbs, algorithm, BIT STRING signature }
//
// Keys use the curve P-256, which costs a server half as much as RSA.
//
// Source: RFC 5280.

import type { KeyObject } from "node:crypto";
import { bytesEqual, encodeUtf8 } from "../../base/bytes.ts";
import { hash } from "../../base/hash.ts";
import type { ClientHost } from "../../host/host.ts";
import { der, oid, Tag } from "../../base/der.ts";
import { derOf, toPem } from "./pem.ts";
import { subjectBytes } from "./subject.ts";
import { Extension, nameText, parseCertificate } from "../../host/tls/x509.ts";

export interface CertificateWish {
  /** The subject's common name. */
  readonly name: string;
  /** Names and addresses that a server is reached by. */
  readonly hosts?: readonly string[];
  readonly validFromMs: number;
  readonly validToMs: number;
}

/** A certificate and its key, each in PEM. */
export interface Issued {
  readonly certificate: string;
  readonly privateKey: string;
}

/** A certificate authority (CA). */
export interface Authority extends Issued {
  /** Signs a new key. */
  issue(wish: CertificateWish): Issued;
}

const ECDSA_WITH_SHA256 = der(Tag.SEQUENCE, oid("1.2.840.10045.4.3.2"));
const COMMON_NAME = oid("2.5.4.3");
const YEAR_2050_MS = Date.UTC(2050, 0);

const crypto = () => process.getBuiltinModule("node:crypto");

/** Creates a self-signed CA. */
export function makeAuthority(
  host: Pick<ClientHost, "randomBytes">,
  wish: CertificateWish,
): Authority {
  const key = newKey();
  const issuer = issuerOf(nameOf(wish.name), key.privateKey);
  return authorityOf(host, issuer, issued(host, issuer, key, wish, true));
}

/**
 * A CA that was created earlier.
 *
 * @throws If the two are not a certificate and its key.
 */
export function knownAuthority(
  host: Pick<ClientHost, "randomBytes">,
  known: Issued,
): Authority {
  const key = crypto().createPrivateKey(known.privateKey);
  const certificate = new (crypto().X509Certificate)(known.certificate);
  if (!certificate.checkPrivateKey(key)) {
    throw new RangeError("The key is not that of the certificate");
  }
  const name = subjectBytes(derOf(known.certificate));
  return authorityOf(host, issuerOf(name, key), known);
}

/** The signer: its name in DER, and its key. */
interface Issuer {
  readonly name: Uint8Array;
  readonly key: KeyObject;
  readonly id: Uint8Array;
}

function issuerOf(name: Uint8Array, key: KeyObject): Issuer {
  return { name, key, id: keyId(crypto().createPublicKey(key)) };
}

function authorityOf(
  host: Pick<ClientHost, "randomBytes">,
  issuer: Issuer,
  own: Issued,
): Authority {
  return {
    ...own,
    issue: (wish) => issued(host, issuer, newKey(), wish, false),
  };
}

/** Identifies a key, so that a chain is found quickly. */
function keyId(key: KeyObject): Uint8Array {
  return hash("SHA-1", key.export({ type: "spki", format: "der" }));
}

function newKey() {
  return crypto().generateKeyPairSync("ec", { namedCurve: "P-256" });
}

function issued(
  host: Pick<ClientHost, "randomBytes">,
  issuer: Issuer,
  key: { readonly publicKey: KeyObject; readonly privateKey: KeyObject },
  wish: CertificateWish,
  isAuthority: boolean,
): Issued {
  const serial = host.randomBytes(16);
  serial[0] = serial[0] & 0x7f | 0x40; // Positive, and of fixed length.
  const spki = key.publicKey.export({ type: "spki", format: "der" });
  const tbs = der(
    Tag.SEQUENCE,
    der(0xa0, der(Tag.INTEGER, Uint8Array.of(2))), // Version 3.
    der(Tag.INTEGER, serial),
    ECDSA_WITH_SHA256,
    issuer.name,
    der(Tag.SEQUENCE, time(wish.validFromMs), time(wish.validToMs)),
    nameOf(wish.name),
    new Uint8Array(spki),
    der(
      0xa3,
      der(Tag.SEQUENCE, ...[
        ...extensions(wish, isAuthority),
        extension(
          "2.5.29.14",
          der(Tag.OCTET_STRING, keyId(key.publicKey)),
        ),
        extension("2.5.29.35", der(Tag.SEQUENCE, der(0x80, issuer.id))),
      ]),
    ),
  );
  const signature = crypto().sign("sha256", tbs, issuer.key);
  const certificate = der(
    Tag.SEQUENCE,
    tbs,
    ECDSA_WITH_SHA256,
    der(Tag.BIT_STRING, Uint8Array.of(0), new Uint8Array(signature)),
  );
  return {
    certificate: toPem("CERTIFICATE", certificate),
    privateKey: key.privateKey.export({
      type: "pkcs8",
      format: "pem",
    }) as string,
  };
}

function nameOf(text: string): Uint8Array {
  const value = der(Tag.UTF8, encodeUtf8(text));
  return der(
    Tag.SEQUENCE,
    der(Tag.SET, der(Tag.SEQUENCE, COMMON_NAME, value)),
  );
}

function time(ms: number): Uint8Array {
  const digits = `${
    new Date(ms).toISOString().replace(/\D/g, "").slice(0, 14)
  }Z`;
  return ms < YEAR_2050_MS
    ? der(Tag.UTC_TIME, encodeUtf8(digits.slice(2)))
    : der(Tag.GENERALIZED_TIME, encodeUtf8(digits));
}

const YES = der(Tag.BOOLEAN, Uint8Array.of(0xff));

function extension(id: string, value: Uint8Array, isCritical = false) {
  const parts = [oid(id), ...(isCritical ? [YES] : [])];
  return der(Tag.SEQUENCE, ...parts, der(Tag.OCTET_STRING, value));
}

function extensions(
  { hosts = [] }: CertificateWish,
  isAuthority: boolean,
): Uint8Array[] {
  if (isAuthority) {
    return [
      extension("2.5.29.19", der(Tag.SEQUENCE, YES), true),
      // It signs certificates and revocation lists.
      extension("2.5.29.15", der(Tag.BIT_STRING, Uint8Array.of(1, 0x06)), true),
    ];
  }
  // It signs handshakes, as a server and as a client: a broker is both.
  const names = der(Tag.SEQUENCE, ...hosts.map(hostName));
  return [
    extension("2.5.29.19", der(Tag.SEQUENCE), true),
    extension("2.5.29.15", der(Tag.BIT_STRING, Uint8Array.of(7, 0x80)), true),
    extension(
      "2.5.29.37",
      der(Tag.SEQUENCE, oid("1.3.6.1.5.5.7.3.1"), oid("1.3.6.1.5.5.7.3.2")),
    ),
    ...(hosts.length === 0 ? [] : [extension("2.5.29.17", names)]),
  ];
}

/** A subject's alternative name: an address of 4 or 16 bytes, or a name. */
function hostName(host: string): Uint8Array {
  const address = addressBytes(host);
  return address === null ? der(0x82, encodeUtf8(host)) : der(0x87, address);
}

/** The bytes of an IPv4 or IPv6 address; `null` for a name. */
function addressBytes(host: string): Uint8Array | null {
  if (/^\d+(\.\d+){3}$/.test(host)) {
    return Uint8Array.from(host.split(".").map(Number));
  }
  if (!host.includes(":")) return null;
  const [head, tail] = new URL(`http://[${host}]`).hostname.slice(1, -1)
    .split("::").map((part) => part === "" ? [] : part.split(":"));
  const zeroes = 8 - head.length - (tail?.length ?? 0);
  const words = [...head, ...Array(zeroes).fill("0"), ...(tail ?? [])];
  return Uint8Array.from(
    words.flatMap((word) => {
      const number = parseInt(word, 16);
      return [number >> 8, number & 255];
    }),
  );
}

const SHA256_WITH_RSA = der(
  Tag.SEQUENCE,
  oid("1.2.840.113549.1.1.11"),
  Uint8Array.of(5, 0),
);
const ECDSA_WITH_SHA512 = der(Tag.SEQUENCE, oid("1.2.840.10045.4.3.4"));

/**
 * Signs a certificate again as X.509 version 3, with SHA-2. Its key, subject, validity and
 * extensions stay, so principals and ACLs do too.
 *
 * @param hosts Replace the alternative names, unless empty.
 * @throws {RangeError} If the CA is not the certificate's issuer, or its key does not fit.
 */
export function reissueCertificate(
  host: Pick<ClientHost, "randomBytes">,
  original: Uint8Array,
  ca: Issued,
  hosts: readonly string[],
): string {
  const old = parseCertificate(original);
  const { subject: issuer } = parseCertificate(derOf(ca.certificate));
  if (!bytesEqual(old.issuer.whole, issuer.whole)) {
    throw new RangeError(
      `the certificate was issued by ${nameText(old.issuer)}, not by ${
        nameText(issuer)
      }`,
    );
  }
  const key = crypto().createPrivateKey(ca.privateKey);
  const isRsa = key.asymmetricKeyType === "rsa";
  if (!isRsa && key.asymmetricKeyType !== "ec") {
    throw new RangeError("the CA's key must be RSA or ECDSA");
  }
  const [digest, algorithm] = isRsa
    ? ["sha256", SHA256_WITH_RSA] as const
    : ["sha512", ECDSA_WITH_SHA512] as const;
  const all = new Map([[Extension.BASIC_CONSTRAINTS, {
    isCritical: true,
    value: der(Tag.SEQUENCE),
  }], ...old.extensions]);
  if (hosts.length > 0) {
    all.set(Extension.ALT_NAMES, {
      isCritical: false,
      value: der(Tag.SEQUENCE, ...hosts.map(hostName)),
    });
  }
  const serial = host.randomBytes(16);
  serial[0] = serial[0] & 0x7f | 0x40;
  const tbs = der(
    Tag.SEQUENCE,
    der(0xa0, der(Tag.INTEGER, Uint8Array.of(2))),
    der(Tag.INTEGER, serial),
    algorithm,
    issuer.whole,
    der(Tag.SEQUENCE, time(old.notBeforeMs), time(old.notAfterMs)),
    old.subject.whole,
    old.publicKey,
    der(
      0xa3,
      der(
        Tag.SEQUENCE,
        ...[...all].map(([id, { value, isCritical }]) =>
          extension(id, value, isCritical)
        ),
      ),
    ),
  );
  const signature = new Uint8Array(crypto().sign(digest, tbs, key));
  return toPem(
    "CERTIFICATE",
    der(
      Tag.SEQUENCE,
      tbs,
      algorithm,
      der(Tag.BIT_STRING, Uint8Array.of(0), signature),
    ),
  );
}
