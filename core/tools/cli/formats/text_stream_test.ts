import { deepEqual, equal, rejects } from "node:assert/strict";
import { encodeUtf16 } from "../../../testing/encode_utf16.ts";
import type { ReadChunk } from "./byte_scanner.ts";
import { type LineEnds, textStream } from "./text_stream.ts";

const encode = (text: string) => new TextEncoder().encode(text);

/** Returns bytes in chunks of one size. */
function inPieces(bytes: Uint8Array, size: number): ReadChunk {
  let position = 0;
  return () => {
    const chunk = bytes.slice(position, position + size);
    position += size;
    return Promise.resolve(chunk.length === 0 ? null : chunk);
  };
}

async function read(
  bytes: Uint8Array,
  lineEnds: LineEnds,
  pieceSize: number,
): Promise<string> {
  const next = textStream(inPieces(bytes, pieceSize), lineEnds);
  const chunks: Uint8Array[] = [];
  for (let chunk = await next(); chunk !== null; chunk = await next()) {
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString("latin1");
}

const latin1 = (text: string) => Buffer.from(text).toString("latin1");

Deno.test("textStream() normalizes every form of a text, however it is chunked", async () => {
  const text = "ä:ü\n€ 😀\n\nz";
  const forms = [
    encode(text),
    encode(`\ufeff${text}`),
    encode(`\ufeff${text.replaceAll("\n", "\r\n")}`),
    encode(text.replaceAll("\n", "\r")),
    encodeUtf16(`\ufeff${text}`),
    encodeUtf16(`\ufeff${text.replaceAll("\n", "\r\n")}`),
    encodeUtf16(`\ufeff${text}`, "big"),
  ];
  for (const [index, form] of forms.entries()) {
    for (const size of [1, 2, 3, 5, 1000]) {
      equal(
        await read(form, "any", size),
        latin1(text),
        `form ${index} in pieces of ${size}`,
      );
    }
  }
});

Deno.test("textStream() uses the requested line endings", async () => {
  const cases: [lineEnds: LineEnds, input: string, expected: string][] = [
    ["any", "a\r\rb\r\n\r\nc\r", "a\n\nb\n\nc\n"],
    ["crlf", "a\r\rb\r\n\r\nc\r", "a\r\rb\n\nc\r"],
    ["none", "a\r\rb\r\n\r\nc\r", "a\r\rb\r\n\r\nc\r"],
    ["any", "", ""],
    ["any", "\ufeff", ""],
    ["crlf", "\r", "\r"],
  ];
  for (const [lineEnds, input, expected] of cases) {
    for (const size of [1, 2, 1000]) {
      const name = `${JSON.stringify(input)} as ${lineEnds} by ${size}`;
      equal(await read(encode(input), lineEnds, size), expected, name);
    }
  }
});

Deno.test("textStream() passes through binary data and partial byte order marks", async () => {
  for (const bytes of [[0xe4, 10], [0xef, 0xbb, 10], [0xef], [0xff], [0]]) {
    const given = Uint8Array.from(bytes);
    const expected = Buffer.from(given).toString("latin1");
    for (const size of [1, 1000]) {
      equal(await read(given, "any", size), expected);
    }
  }
});

Deno.test("textStream() returns a typed line without waiting for the next", async () => {
  const chunks = ["\n", "a\r"].map(encode);
  const next = textStream(() => Promise.resolve(chunks.shift()!), "any");
  deepEqual([await next(), await next()], [encode("\n"), encode("a\n")]);
});

Deno.test("textStream() rejects a truncated character, and UTF-16 without a byte order mark", async () => {
  await rejects(
    read(Uint8Array.of(0xff, 0xfe, 0x41), "any", 1000),
    /line 1: expected UTF-16LE text/,
  );
  for (const order of ["little", "big"] as const) {
    for (const size of [1, 1000]) {
      await rejects(
        read(encodeUtf16("key:value\n", order), "any", size),
        /got UTF-16 without a byte order mark: save it as UTF-8/,
      );
    }
  }
});
