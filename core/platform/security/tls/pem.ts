// Certificates and keys in PEM format. Source: RFC 7468.

import { decodeBase64, encodeBase64 } from "../../base/bytes.ts";

export interface PemBlock {
  /** Such as `CERTIFICATE`. */
  readonly label: string;
  /** With its two lines of dashes. */
  readonly text: string;
}

/** The PEM blocks in a text; anything around them is a comment. */
export function pemBlocks(text: string): PemBlock[] {
  const blocks = text.matchAll(
    /-----BEGIN ([A-Z0-9 ]+)-----((?:[^-]|-(?!----))*)-----END \1-----/g,
  );
  return [...blocks].map(([, label, content]) => {
    // In a .properties file the line breaks have become spaces, or a literal \n.
    const [headers] =
      /Proc-Type:\s*4,ENCRYPTED\s*DEK-Info:\s*[\w-]+,[\da-f]+/i.exec(content) ??
        [""];
    const lines =
      content.replace(headers, "").replaceAll(/\s|\\[nr]/g, "").match(
        /.{1,64}/g,
      ) ?? [];
    const head = headers && `${headers.replace(/\s*DEK/, "\nDEK")}\n\n`;
    return {
      label,
      text: `-----BEGIN ${label}-----\n${head}${
        lines.join("\n")
      }\n-----END ${label}-----\n`,
    };
  });
}

/** Decodes the content between the lines of dashes. */
export function derOf(block: string): Uint8Array {
  return decodeBase64(block.replace(/-----[^-]+-----|\s/g, ""));
}

/** Encodes a DER value as a PEM block. */
export function toPem(label: string, der: Uint8Array): string {
  const lines = encodeBase64(der).match(/.{1,64}/g) ?? [];
  return `-----BEGIN ${label}-----\n${
    lines.join("\n")
  }\n-----END ${label}-----\n`;
}
