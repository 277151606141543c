// Reads an HTTP/1.1 request from a connection. It must be small and declare its size.
//
// Source: RFC 9112.

import { decodeLatin1, encodeUtf8 } from "../base/bytes.ts";
import { KIB } from "../base/units.ts";
import type { Connection } from "../host/host.ts";
import { HttpStatusError, type ResponseFormat } from "./http_reply.ts";

/** A parsed request. */
export interface HttpRequest {
  /** HEAD is reported as GET. */
  readonly method: string;
  /** As it was sent, not decoded, without the query. */
  readonly path: string;
  readonly query: URLSearchParams;
  /** By lower-case name. */
  readonly headers: ReadonlyMap<string, string>;
  readonly body: Uint8Array;
  /** `host:port` of the client. */
  readonly peer: string;
}

type Link = Pick<Connection, "peer" | "read" | "write">;

const HEAD_BYTES_MAX = 8 * KIB;
const BODY_BYTES_MAX = 256 * KIB;
const HEAD_END = "\r\n\r\n";

/** @throws {HttpStatusError} If the request's method is not one of these. */
export function expectMethod(request: HttpRequest, ...methods: string[]): void {
  if (methods.includes(request.method)) return;
  throw new HttpStatusError(
    405,
    `Only ${methods.join(" or ")} is answered here.`,
    {
      "Allow": methods.join(", "),
    },
  );
}

/**
 * @returns `null` if the client has gone.
 * @throws {HttpStatusError} If the request is malformed, or too large.
 */
export async function readRequest(
  io: Link,
): Promise<{ request: HttpRequest; form: ResponseFormat } | null> {
  const head = await readHead(io);
  if (head === null) return null;
  const [first, ...lines] = head.text.split("\r\n");
  const words = /^([A-Z]+) (\/[^ ?]*)(?:\?([^ ]*))? HTTP\/1\.(\d)$/.exec(first);
  if (words === null) {
    throw new HttpStatusError(400, "This is no request of HTTP/1.1.");
  }
  const [, method, path, query, minor] = words;
  const headers = headersOf(lines);
  const body = await readBody(io, headers, head.rest);
  if (body === null) return null;
  return {
    request: {
      method: method === "HEAD" ? "GET" : method,
      path,
      query: new URLSearchParams(query),
      headers,
      body,
      peer: io.peer,
    },
    form: { hasBody: method !== "HEAD", knowsChunks: minor !== "0" },
  };
}

async function readHead(
  io: Link,
): Promise<{ text: string; rest: Uint8Array } | null> {
  const bytes = new Uint8Array(HEAD_BYTES_MAX);
  let text = "";
  while (text.length < bytes.length) {
    const size = text.length;
    const count = await io.read(bytes.subarray(size));
    if (count === null) return null;
    text += decodeLatin1(bytes.subarray(size, size + count));
    const end = text.indexOf(HEAD_END, size - HEAD_END.length);
    if (end < 0) continue;
    const rest = bytes.subarray(end + HEAD_END.length, text.length);
    return { text: text.slice(0, end), rest };
  }
  throw new HttpStatusError(431, "The request is too large.");
}

function headersOf(lines: readonly string[]): Map<string, string> {
  const headers = new Map<string, string>();
  for (const line of lines) {
    const parts = /^([\w!#$%&'*+.^`|~-]+):(.*)$/.exec(line);
    if (parts === null) {
      throw new HttpStatusError(400, "A line of the head is not NAME: VALUE.");
    }
    const name = parts[1].toLowerCase();
    const before = headers.has(name) ? `${headers.get(name)}, ` : "";
    headers.set(name, before + parts[2].trim());
  }
  return headers;
}

async function readBody(
  io: Link,
  headers: HttpRequest["headers"],
  begun: Uint8Array,
): Promise<Uint8Array | null> {
  const body = new Uint8Array(bodySize(headers));
  body.set(begun.subarray(0, body.length));
  if (headers.get("expect")?.toLowerCase() === "100-continue") {
    await io.write(encodeUtf8(`HTTP/1.1 100 Continue${HEAD_END}`));
  }
  for (let size = begun.length; size < body.length;) {
    const count = await io.read(body.subarray(size));
    if (count === null) return null;
    size += count;
  }
  return body;
}

function bodySize(headers: HttpRequest["headers"]): number {
  if (headers.has("transfer-encoding")) {
    throw new HttpStatusError(411, "Send the body whole, with Content-Length.");
  }
  const declared = headers.get("content-length") ?? "0";
  if (!/^\d+$/.test(declared)) {
    throw new HttpStatusError(400, "Content-Length is not a number.");
  }
  if (Number(declared) > BODY_BYTES_MAX) {
    throw new HttpStatusError(
      413,
      `A body has ${BODY_BYTES_MAX} bytes at most.`,
    );
  }
  return Number(declared);
}
