// The names that a CA permits or excludes in the certificates below it.
//
// Source: RFC 5280, "Name Constraints".

import { decodeLatin1 } from "../../base/bytes.ts";
import { derValues } from "../../base/der.ts";
import { altNames, dnsNames, lower, NameKind } from "./names.ts";
import {
  type Certificate,
  Extension,
  extensionItems,
  isSelfIssued,
  nameParts,
} from "./x509.ts";

const PERMITTED = 0xa0;
const EMAIL_ATTRIBUTE = "1.2.840.113549.1.9.1=";
const URI_HOST =
  /^[a-z][a-z\d+.-]*:\/\/(?:[^/?#@]*@)?([\w.-]+)(?::\d*)?(?:[/?#]|$)/i;

/**
 * How a name relates to a subtree. `partly` is a wildcard that covers some of the subtree's hosts,
 * or a name that cannot be evaluated: it is not permitted by that subtree, and is excluded by it.
 */
type Relation = "inside" | "partly" | "outside";

/** One name of a certificate. It takes the base of a subtree of its own kind. */
type Name = (base: Uint8Array) => Relation;

const UNKNOWN: Name = () => "partly";

function insideIf(isInside: boolean): Relation {
  return isInside ? "inside" : "outside";
}

/** Whether the names of a certificate are within the name constraints of a CA above it. */
export function satisfiesConstraints(
  ca: Certificate,
  certificate: Certificate,
  isLeaf: boolean,
): boolean {
  const lists = extensionItems(ca, Extension.NAME_CONSTRAINTS);
  if (lists === null || (!isLeaf && isSelfIssued(certificate))) return true;
  for (const { tag, content } of lists) {
    const isAllowed = tag === PERMITTED ? isPermitted : isNotExcluded;
    // Subtrees constrain only the names of their own kind.
    for (const [kind, bases] of basesByKind(content)) {
      const names = namesOf(certificate, kind, isLeaf);
      if (!names.every((name) => isAllowed(name, bases))) return false;
    }
  }
  return true;
}

function isPermitted(name: Name, bases: readonly Uint8Array[]): boolean {
  return bases.some((base) => name(base) === "inside");
}

function isNotExcluded(name: Name, bases: readonly Uint8Array[]): boolean {
  return bases.every((base) => name(base) === "outside");
}

/** The bases of a list of subtrees, by their `NameKind`. */
function basesByKind(subtrees: Uint8Array): [number, Uint8Array[]][] {
  const bases = derValues(subtrees).map((tree) => derValues(tree.content)[0]);
  return [...Map.groupBy(bases, ({ tag }) => tag)].map(([kind, group]) => [
    kind,
    group.map(({ content }) => content),
  ]);
}

/** The certificate's names of one kind. */
function namesOf(
  certificate: Certificate,
  kind: number,
  isLeaf: boolean,
): Name[] {
  const names = altNames(certificate, kind);
  const texts = names.map((name) => decodeLatin1(name));
  const subject = nameParts(certificate.subject);
  switch (kind) {
    case NameKind.DNS:
      // The common name counts if it could pass host name verification.
      return (isLeaf && names.length === 0
        ? dnsNames(certificate).filter((name) => /^[\w*.-]+$/.test(name))
        : texts.map(lower)).map(dnsName);
    case NameKind.IP:
      return names.map(ipName);
    case NameKind.EMAIL:
      return subject.filter((part) => part.startsWith(EMAIL_ATTRIBUTE))
        .map((part) => part.slice(EMAIL_ATTRIBUTE.length)).concat(texts)
        .map(emailName);
    case NameKind.URI:
      return texts.map(uriName);
    case NameKind.DIRECTORY:
      return subject.length === 0 ? [] : [directoryName(subject)];
    default:
      return names.map(() => UNKNOWN);
  }
}

function dnsName(name: string): Name {
  const parentOf = (host: string): string => host.replace(/^[^.]*/, "");
  return (base) => {
    const domain = lower(decodeLatin1(base));
    if (domain === "" || name === domain) return "inside";
    if (name.endsWith(domain.replace(/^\.?/, "."))) return "inside";
    const mayMatch = name.includes("*") && parentOf(name) === parentOf(domain);
    return mayMatch ? "partly" : "outside";
  };
}

/** A base is an address, followed by its mask. */
function ipName(ip: Uint8Array): Name {
  return (base) =>
    insideIf(
      base.length === 2 * ip.length &&
        ip.every((byte, i) => ((byte ^ base[i]) & base[ip.length + i]) === 0),
    );
}

/** A base is a mailbox, a host or a domain. */
function emailName(address: string): Name {
  const at = address.lastIndexOf("@");
  if (at < 1) return UNKNOWN;
  return (base) => {
    const constraint = decodeLatin1(base);
    const end = constraint.lastIndexOf("@");
    return insideIf(
      (end < 1 || constraint.slice(0, end) === address.slice(0, at)) &&
        isHostWithin(address.slice(at + 1), constraint.slice(end + 1)),
    );
  };
}

function uriName(uri: string): Name {
  const host = URI_HOST.exec(uri)?.[1];
  if (host === undefined || /^[\d.]+$/.test(host)) return UNKNOWN;
  return (base) => insideIf(isHostWithin(host, decodeLatin1(base)));
}

/** A base is the first parts of a subject. */
function directoryName(subject: readonly string[]): Name {
  return (base) =>
    insideIf(
      nameParts(derValues(base)[0]).every((part, i) =>
        lower(part) === lower(subject[i] ?? "")
      ),
    );
}

/** A constraint names one host, or with a leading dot the hosts of a domain. */
function isHostWithin(host: string, constraint: string): boolean {
  return constraint === "" || constraint.startsWith(".")
    ? lower(host).endsWith(lower(constraint))
    : lower(host) === lower(constraint);
}
