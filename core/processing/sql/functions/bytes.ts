// BYTES functions: conversions between bytes and strings or numbers.

import {
  decodeBase64,
  decodeHex,
  decodeUtf8Lossy,
  encodeBase64,
  encodeHex,
  encodeUtf8,
} from "../../../platform/base/bytes.ts";
import type { FunctionRow } from "./table.ts";

interface Encoding {
  readonly read: (text: string) => Uint8Array;
  readonly write: (bytes: Uint8Array) => string;
}

const encodings: { readonly [name: string]: Encoding } = {
  hex: {
    read: (text) =>
      decodeHex(
        text.replace(/^0x|^[xX]'|'$/g, "").replace(/^(?=(..)*.$)/, "0"),
      ),
    write: (bytes) => encodeHex(bytes).toUpperCase(),
  },
  utf8: { read: encodeUtf8, write: decodeUtf8Lossy },
  ascii: {
    read: (text) =>
      Uint8Array.from(text, (character) => {
        const code = character.charCodeAt(0);
        return code < 128 ? code : 0x3f;
      }),
    write: (bytes) =>
      Array.from(
        bytes,
        (byte) => byte < 128 ? String.fromCharCode(byte) : "\ufffd",
      ).join(""),
  },
  base64: { read: decodeBase64, write: encodeBase64 },
};

function encodingOf(name: string): Encoding {
  const key = name.toLowerCase();
  if (!Object.hasOwn(encodings, key)) {
    throw new Error(
      `the encoding is hex, utf8, ascii or base64, not ${JSON.stringify(name)}`,
    );
  }
  return encodings[key];
}

/** ENCODE pads an odd number of hex digits only after `0x`, and skips what is not base64. */
const ENCODE_READERS: { readonly [name: string]: Encoding["read"] } = {
  hex: (text) =>
    decodeHex(
      text.startsWith("0x")
        ? "0".repeat(text.length % 2) + text.slice(2)
        : /^x'(.*)'$/i.exec(text)?.[1] ?? text,
    ),
  base64(text) {
    const digits = text.split("=")[0].replaceAll("-", "+").replaceAll("_", "/")
      .replaceAll(/[^A-Za-z0-9+/]/g, "");
    return decodeBase64(digits.length % 4 === 1 ? digits.slice(0, -1) : digits);
  },
};

/** The function ENCODE. Its hex digits are lower case, unlike those of FROM_BYTES. */
export function reencode(text: string, from: string, to: string): string {
  const { read } = encodingOf(from);
  if (encodingOf(from) === encodingOf(to)) {
    throw new Error("the two encodings must differ");
  }
  const bytes = (ENCODE_READERS[from.toLowerCase()] ?? read)(text);
  return /^hex$/i.test(to) ? encodeHex(bytes) : encodingOf(to).write(bytes);
}

function number(
  name: string,
  sizeBytes: number,
  read: (view: DataView, isLittle: boolean) => number | bigint,
): FunctionRow {
  return {
    signature: `${name}_FROM_BYTES(BYTES, STRING?) ${name}`,
    does: `The ${name} in ${sizeBytes} bytes, 'BIG_ENDIAN' or 'LITTLE_ENDIAN'`,
    f: (bytes: Uint8Array, order = "BIG_ENDIAN") => {
      const isLittle = /^little_endian$/i.test(order);
      if (!isLittle && !/^big_endian$/i.test(order)) {
        throw new Error("the order is 'BIG_ENDIAN' or 'LITTLE_ENDIAN'");
      }
      if (bytes.length !== sizeBytes) return null;
      const view = new DataView(bytes.buffer, bytes.byteOffset, sizeBytes);
      return read(view, isLittle);
    },
  };
}

export const bytesFunctions: readonly FunctionRow[] = [
  {
    signature: "TO_BYTES(STRING, STRING) BYTES",
    does: "Decodes a hex, utf8, ascii or base64 string to bytes",
    f: (text: string, encoding: string) => encodingOf(encoding).read(text),
  },
  {
    signature: "FROM_BYTES(BYTES, STRING) STRING",
    does: "Bytes as text in hex, utf8, ascii or base64",
    f: (bytes: Uint8Array, encoding: string) =>
      encodingOf(encoding).write(bytes),
  },
  number("INT", 4, (view, isLittle) => view.getInt32(0, isLittle)),
  number("BIGINT", 8, (view, isLittle) => view.getBigInt64(0, isLittle)),
  number("DOUBLE", 8, (view, isLittle) => view.getFloat64(0, isLittle)),
];
