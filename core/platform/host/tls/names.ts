// The names in a certificate: host name verification, and the name constraints of a CA.
//
// Source: RFC 2818 (the CN counts only without DNS names); RFC 5280, "Name Constraints".

import { groupBy } from "../../base/older_runtimes.ts";
import { decodeLatin1 } from "../../base/bytes.ts";
import { type DerValue, derValues } from "../../base/der.ts";
import { addressBits } from "../../base/ip_network.ts";
import {
  type Certificate,
  Extension,
  extensionItems,
  nameParts,
} from "./x509.ts";

const DNS = 0x82;
const IP = 0x87;
const DIRECTORY = 0xa4;

const lower = (text: string) => text.toLowerCase().replace(/\.$/, "");
const numberOf = (bytes: Uint8Array) =>
  bytes.reduce((sum, byte) => sum << 8n | BigInt(byte), 0n);

function altNames(certificate: Certificate, tag: number): Uint8Array[] {
  return (extensionItems(certificate, Extension.ALT_NAMES) ?? [])
    .filter((name) => name.tag === tag).map(({ content }) => content);
}

function dnsNames(certificate: Certificate): string[] {
  const names = altNames(certificate, DNS).map((name) => decodeLatin1(name));
  const common = nameParts(certificate.subject).findLast((part) =>
    part.startsWith("CN=")
  )?.slice(3);
  return (names.length > 0 || !common ? names : [common]).map(lower);
}

/** Whether a certificate is valid for a host name or an IP address. */
export function namesHost(certificate: Certificate, host: string): boolean {
  const address = addressBits(host);
  if (address !== null) {
    return altNames(certificate, IP).some((bytes) =>
      bytes.length * 8 === address.size && numberOf(bytes) === address.value
    );
  }
  const [label, ...domain] = lower(host).split(".");
  return dnsNames(certificate).some((name) => {
    const [first, ...rest] = name.split(".");
    if (rest.join(".") !== domain.join(".")) return false;
    const [before, after, ...more] = first.split("*");
    if (after === undefined) return first === label;
    return more.length === 0 && rest.length >= 2 &&
      label.length >= Math.max(1, first.length - 1) &&
      label.startsWith(before) && label.endsWith(after);
  });
}

/** The hosts that a certificate is valid for, for a message. */
export function hostsText(certificate: Certificate): string {
  const addresses = altNames(certificate, IP).map((bytes) =>
    bytes.length === 4
      ? bytes.join(".")
      : numberOf(bytes).toString(16).padStart(32, "0").replace(
        /.{4}(?!$)/g,
        "$&:",
      )
  );
  return [...dnsNames(certificate), ...addresses].join(", ").replaceAll(
    /\p{Cc}/gu,
    "?",
  ) || "no host";
}

/** Whether the names of a certificate are within the name constraints of a CA above it. */
export function satisfiesConstraints(
  ca: Certificate,
  certificate: Certificate,
  isLeaf: boolean,
): boolean {
  return (extensionItems(ca, Extension.NAME_CONSTRAINTS) ?? []).every(
    ({ tag, content }) => {
      const isPermitted = tag === 0xa0;
      const bases = derValues(content).map((tree) =>
        derValues(tree.content)[0]
      );
      return [...groupBy(bases, (base) => base.tag)].every(
        ([kind, group]) => {
          const found = (within: (base: DerValue) => boolean) =>
            group.some(within) === isPermitted;
          if (kind === DNS) {
            const names = isLeaf
              ? dnsNames(certificate).filter((name) => !name.includes(" "))
              : altNames(certificate, DNS).map((name) =>
                lower(decodeLatin1(name))
              );
            return names.every((name) =>
              found((base) => {
                const domain = lower(decodeLatin1(base.content));
                // A wildcard also covers an excluded host of its domain.
                const covers = !isPermitted && name.includes("*") &&
                  name.replace(/^[^.]*/, "") === domain.replace(/^[^.]*/, "");
                return covers || domain === "" || name === domain ||
                  name.endsWith(domain.replace(/^\.?/, "."));
              })
            );
          }
          if (kind === IP) {
            return altNames(certificate, IP).every((ip) =>
              found(({ content: net }) =>
                net.length === 2 * ip.length &&
                ip.every((byte, i) =>
                  ((byte ^ net[i]) & net[ip.length + i]) === 0
                )
              )
            );
          }
          if (kind === DIRECTORY) {
            const subject = nameParts(certificate.subject).map(lower);
            return found((base) =>
              nameParts(derValues(base.content)[0]).every((part, i) =>
                lower(part) === subject[i]
              )
            );
          }
          // Constraints of other kinds are not evaluated, so names of those kinds fail.
          return altNames(certificate, kind).length === 0;
        },
      );
    },
  );
}
