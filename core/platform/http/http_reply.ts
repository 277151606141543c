// An HTTP/1.1 response and its encoding.
//
// Source: RFC 9110, RFC 9112.

import { concatBytes, encodeUtf8 } from "../base/bytes.ts";

export type HttpPiece = string | Uint8Array;

export interface HttpReply {
  readonly status: number;
  readonly type: string;
  /** Additional headers. Nothing is cached unless they include `Cache-Control`. */
  readonly headers?: Readonly<Record<string, string>>;
  /**
   * Whole, or in pieces. The next piece is requested once the previous one is written; if
   * the client disconnects or stops reading, the iterator is returned.
   */
  readonly body: HttpPiece | AsyncIterable<HttpPiece>;
}

/** Thrown if a request is rejected. The message becomes the response. */
export class HttpStatusError extends Error {
  override readonly name = "HttpStatusError";
  constructor(
    readonly status: number,
    message: string,
    readonly headers: HttpReply["headers"] = {},
  ) {
    super(message);
  }

  get reply(): HttpReply {
    return { ...plainReply(this.status, this.message), headers: this.headers };
  }
}

const REASONS: { readonly [status: number]: string } = {
  200: "OK",
  304: "Not Modified",
  400: "Bad Request",
  401: "Unauthorized",
  403: "Forbidden",
  404: "Not Found",
  405: "Method Not Allowed",
  409: "Conflict",
  411: "Length Required",
  413: "Content Too Large",
  429: "Too Many Requests",
  431: "Request Header Fields Too Large",
  500: "Internal Server Error",
  503: "Service Unavailable",
};

const LINE_END = Uint8Array.of(13, 10);

/** A response of one line. */
export function plainReply(status: number, text: string): HttpReply {
  return { status, type: "text/plain;charset=utf-8", body: `${text}\n` };
}

export function jsonReply(status: number, value: unknown): HttpReply {
  return { status, type: "application/json", body: JSON.stringify(value) };
}

/** The response format that a client needs. */
export interface ResponseFormat {
  /** False for HEAD. */
  readonly hasBody: boolean;
  /** False for HTTP/1.0, where closing the connection ends the body. */
  readonly knowsChunks: boolean;
}

/** The bytes of a response, write by write. */
export async function* replyBytes(
  reply: HttpReply,
  { hasBody, knowsChunks }: ResponseFormat,
): AsyncGenerator<Uint8Array> {
  const { body } = reply;
  if (typeof body === "string" || body instanceof Uint8Array) {
    const bytes = bytesOf(body);
    yield headOf(reply, { "Content-Length": `${bytes.length}` });
    if (hasBody && bytes.length > 0) yield bytes;
    return;
  }
  yield headOf(reply, knowsChunks ? { "Transfer-Encoding": "chunked" } : {});
  if (!hasBody) return;
  for await (const piece of body) {
    if (piece.length === 0) continue;
    yield knowsChunks ? chunkOf(bytesOf(piece)) : bytesOf(piece);
  }
  if (knowsChunks) yield encodeUtf8("0\r\n\r\n");
}

function headOf(
  { status, type, headers }: HttpReply,
  size: HttpReply["headers"],
): Uint8Array {
  const lines = Object.entries({
    "Content-Type": type,
    ...size,
    "Cache-Control": "no-store",
    "X-Content-Type-Options": "nosniff",
    ...headers,
    "Connection": "close",
  }).map(([name, value]) => `${name}: ${value}\r\n`);
  const first = `HTTP/1.1 ${status} ${REASONS[status] ?? ""}\r\n`;
  return encodeUtf8(`${first}${lines.join("")}\r\n`);
}

function chunkOf(bytes: Uint8Array): Uint8Array {
  const size = encodeUtf8(`${bytes.length.toString(16)}\r\n`);
  return concatBytes([size, bytes, LINE_END]);
}

function bytesOf(piece: HttpPiece): Uint8Array {
  return typeof piece === "string" ? encodeUtf8(piece) : piece;
}
