// Raw HTTP requests for tests, because `fetch` adds headers of its own.

import {
  concatBytes,
  decodeLatin1,
  decodeUtf8Lossy,
  encodeLatin1,
  encodeUtf8,
} from "../platform/base/bytes.ts";
import type { Connection } from "../platform/host/host.ts";

export interface Heard {
  readonly status: number;
  readonly head: string;
  /** Without the chunk sizes. */
  readonly body: string;
}

/** @param line Such as `GET /metrics`. */
export function requestBytes(
  line: string,
  headers: Readonly<Record<string, string>> = {},
  body = "",
): Uint8Array {
  const lines = Object.entries({
    "Host": "localhost",
    "Content-Length": encodeUtf8(body).length,
    ...headers,
  })
    .map(([name, value]) => `${name}: ${value}\r\n`);
  return encodeUtf8(`${line} HTTP/1.1\r\n${lines.join("")}\r\n${body}`);
}

/** Sends a request, reads until the server closes, and closes too. */
export async function askHttp(
  io: Connection,
  request: Uint8Array,
): Promise<Heard> {
  await io.write(request);
  const parts: Uint8Array[] = [];
  const buffer = new Uint8Array(65_536);
  for (let count; (count = await io.read(buffer)) !== null;) {
    parts.push(buffer.slice(0, count));
  }
  io.close();
  const [, head, rest] = /^(.*?)\r\n\r\n(.*)$/s.exec(
    decodeLatin1(concatBytes(parts)),
  )!;
  const body = head.includes("chunked") ? withoutSizes(rest) : rest;
  return {
    status: Number(head.split(" ")[1]),
    head,
    body: decodeUtf8Lossy(encodeLatin1(body)),
  };
}

/** @throws {Error} If the last chunk is missing. */
function withoutSizes(chunks: string): string {
  let text = "";
  while (chunks !== "0\r\n\r\n") {
    if (chunks === "") throw new Error("The answer was cut short");
    const start = chunks.indexOf("\r\n") + 2;
    const end = start + parseInt(chunks, 16);
    text += chunks.slice(start, end);
    chunks = chunks.slice(end + 2);
  }
  return text;
}
