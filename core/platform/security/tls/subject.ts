// Formats a certificate's subject as Java does. Principal names and client ids are
// derived from this form.
//
//   last first, no blank after a comma: CN=alice,OU=Ops+OU=Two,O=Org\, Inc,C=DE
//   what has no keyword: its OID, and # with the DER value in hex
//
// Source: RFC 2253, as javax.security.auth.x500.X500Principal has it; observed
// in Apache Kafka 3.9.1.

import { encodeHex } from "../../base/bytes.ts";
import { type DerValue, derValues, readOid, Tag } from "../../base/der.ts";

const KEYWORDS: Readonly<Record<string, string>> = {
  "2.5.4.3": "CN",
  "2.5.4.6": "C",
  "2.5.4.7": "L",
  "2.5.4.8": "ST",
  "2.5.4.9": "STREET",
  "2.5.4.10": "O",
  "2.5.4.11": "OU",
  "0.9.2342.19200300.100.1.25": "DC",
  "0.9.2342.19200300.100.1.1": "UID",
};

/** The encoding of each string type; other values are shown in hex. */
const ENCODINGS: Readonly<Record<number, string>> = {
  [Tag.UTF8]: "utf-8",
  0x13: "latin1", // PrintableString
  0x14: "latin1", // TeletexString
  0x16: "latin1", // IA5String
  0x1b: "latin1", // GeneralString
  0x1e: "utf-16be", // BMPString
};

/**
 * The subject of a certificate.
 *
 * @throws {RangeError} If the bytes are not a certificate.
 */
export function subjectOf(certificate: Uint8Array): string {
  const [subject] = derValues(subjectBytes(certificate));
  return derValues(subject.content).reverse()
    .map(({ content }) => derValues(content).map(attribute).join("+"))
    .join(",");
}

/** The subject as encoded in a certificate. */
export function subjectBytes(certificate: Uint8Array): Uint8Array {
  const [outer] = derValues(certificate);
  const [tbs] = derValues(outer.content);
  const fields = derValues(tbs.content);
  // Version (left out for the first), serial, algorithm, issuer, validity, subject.
  return fields[fields[0].tag === 0xa0 ? 5 : 4].whole;
}

function attribute({ content }: DerValue): string {
  const [id, value] = derValues(content);
  const name = readOid(id.content);
  const keyword = KEYWORDS[name];
  const encoding = ENCODINGS[value.tag];
  if (keyword === undefined || encoding === undefined) {
    return `${keyword ?? name}=#${encodeHex(value.whole)}`;
  }
  return `${keyword}=${
    escape(new TextDecoder(encoding).decode(value.content))
  }`;
}

function escape(text: string): string {
  return text
    .replace(/[,=+<>#;"\\]/g, "\\$&")
    .replace(/^[ \r]+|[ \r]+$/g, (blanks) => blanks.replace(/./gs, "\\$&"))
    .replaceAll("\0", "\\00");
}
