// The HTTP/1.1 client, for token issuers, schema registries and SQL servers. It connects
// through the host, so HTTPS is verified like every other TLS connection. It uses one
// connection for each request and follows no redirects.
//
// Source: RFC 9112.

import {
  concatBytes,
  decodeLatin1,
  encodeBase64,
  encodeUtf8,
  NO_BYTES,
} from "../base/bytes.ts";
import { KIB } from "../base/units.ts";
import {
  type ClientNet,
  type Connection,
  type ConnectOptions,
  HostError,
} from "../host/host.ts";
import type { AskHttp, HttpQuestion } from "../host/http.ts";
import type { TlsClient } from "../host/tls/tls.ts";

const CONNECT_MS = 10_000;
const HEAD_MAX_BYTES = 64 * KIB;

/** @param tls The identity and trust store for https. */
export function httpClient(net: ClientNet, tls: TlsClient): AskHttp {
  return async (request) => {
    const { url, signal } = request;
    const content = request.body === null ? null : encodeUtf8(request.body);
    const bytes = concatBytes([
      requestHead({
        ...request,
        headers: { connection: "close", ...request.headers },
      }, content),
      content ?? NO_BYTES,
    ]);
    const connection = await connectHttp(net, tls, url);
    const close = () => {
      signal.removeEventListener("abort", close);
      connection.close();
    };
    signal.addEventListener("abort", close);
    if (signal.aborted) close();
    try {
      await connection.write(bytes);
      const reader = new ResponseReader(connection, url.origin);
      const { status, head } = await reader.head();
      const isEmpty = request.method === "HEAD" || status === 204 ||
        status === 304;
      return {
        status,
        body: reader.body(isEmpty ? "content-length: 0" : head, close),
      };
    } catch (error) {
      close();
      throw error;
    }
  };
}

/** @throws {HostError} That names the server. */
export function connectHttp(
  net: ClientNet,
  tls: TlsClient,
  url: URL,
  { timeoutMs = CONNECT_MS, proxy }: Pick<
    ConnectOptions,
    "timeoutMs" | "proxy"
  > = {},
): Promise<Connection> {
  const isHttps = url.protocol === "https:";
  return net.connect(
    proxy && !isHttps ? proxy : {
      host: url.hostname.replace(/^\[(.*)\]$/, "$1"),
      port: Number(url.port) || (isHttps ? 443 : 80),
    },
    { timeoutMs, proxy, tls: isHttps ? tls : null },
  ).catch((cause) => {
    if (!(cause instanceof HostError)) throw cause;
    throw new HostError(
      cause.kind,
      `no answer from ${url.origin}: ${cause.message}`,
      { cause },
    );
  });
}

/** The request line and the headers. @param isForProxy The line has the whole URL. */
export function requestHead(
  { method, url, headers }: Pick<HttpQuestion, "method" | "url" | "headers">,
  content: Uint8Array | null,
  isForProxy = false,
): Uint8Array {
  const user = [url.username, url.password].map(decodeURIComponent).join(":");
  const fields = new Map(Object.entries({
    host: url.host,
    ...user === ":"
      ? {}
      : { authorization: `Basic ${encodeBase64(encodeUtf8(user))}` },
    ...content === null && method === "GET"
      ? {}
      : { "content-length": `${content?.length ?? 0}` },
  }));
  for (const [name, text] of Object.entries(headers)) {
    fields.set(name.toLowerCase(), text);
  }
  const lines = [...fields].map(([name, text]) => `${name}: ${text}`);
  if (lines.some((line) => /[\r\n]/.test(line))) {
    throw new HostError("other", "an HTTP header contains a line break");
  }
  const head = [
    `${method} ${
      isForProxy ? url.origin : ""
    }${url.pathname}${url.search} HTTP/1.1`,
    ...lines,
    "",
    "",
  ].join("\r\n");
  return encodeUtf8(head);
}

/** Reads one response from a connection. */
export class ResponseReader {
  #buffered: Uint8Array = NO_BYTES;

  constructor(
    private readonly connection: Pick<Connection, "read">,
    private readonly origin: string,
  ) {}

  /** Skips interim responses. */
  async head(): Promise<{ status: number; head: string }> {
    while (true) {
      const [, status] = /^HTTP\/1\.[01] (\d{3})/.exec(await this.#line()) ??
        [];
      if (status === undefined) throw this.#malformed();
      let head = "";
      for (let line; (line = await this.#line()) !== "";) {
        head += `${line}\n`;
        if (head.length > HEAD_MAX_BYTES) throw this.#malformed();
      }
      if (Number(status) >= 200) return { status: Number(status), head };
    }
  }

  async *body(head: string, close: () => void): AsyncGenerator<Uint8Array> {
    try {
      if (!/^transfer-encoding: *chunked *$/im.test(head)) {
        return yield* this.#bytes(
          Number(/^content-length: *(\d+) *$/im.exec(head)?.[1] ?? Infinity),
        );
      }
      while (true) {
        const size = parseInt(
          /^[\da-f]{1,8}\b/i.exec(await this.#line())?.[0] ?? "",
          16,
        );
        if (size === 0) return;
        if (!(size > 0)) throw this.#malformed();
        yield* this.#bytes(size);
        if (await this.#line() !== "") throw this.#malformed();
      }
    } finally {
      close();
    }
  }

  /** Reads a body of a known size straight into `target`. */
  async readInto(target: Uint8Array): Promise<void> {
    let position = Math.min(this.#buffered.length, target.length);
    target.set(this.#buffered.subarray(0, position));
    this.#buffered = this.#buffered.subarray(position);
    while (position < target.length) {
      const count = await this.connection.read(target.subarray(position));
      if (count === null) throw this.#truncated();
      position += count;
    }
  }

  /** @param count `Infinity` reads until the server closes the connection. */
  async *#bytes(count: number): AsyncGenerator<Uint8Array> {
    while (count > 0) {
      if (this.#buffered.length === 0 && !await this.#fill()) {
        if (count === Infinity) return;
        throw this.#truncated();
      }
      const piece = this.#buffered.subarray(0, count);
      this.#buffered = this.#buffered.subarray(piece.length);
      count -= piece.length;
      yield piece;
    }
  }

  async #line(): Promise<string> {
    let end: number;
    while ((end = this.#buffered.indexOf(10)) < 0) {
      if (this.#buffered.length > HEAD_MAX_BYTES) throw this.#malformed();
      if (!await this.#fill()) throw this.#truncated();
    }
    const line = decodeLatin1(this.#buffered.subarray(0, end));
    this.#buffered = this.#buffered.subarray(end + 1);
    return line.replace(/\r$/, "");
  }

  async #fill(): Promise<boolean> {
    const part = new Uint8Array(16 * KIB);
    const count = await this.connection.read(part);
    if (count === null) return false;
    this.#buffered = concatBytes([this.#buffered, part.subarray(0, count)]);
    return true;
  }

  #malformed(): HostError {
    return new HostError(
      "other",
      `${this.origin} did not send a valid HTTP response`,
    );
  }

  #truncated(): HostError {
    return new HostError(
      "reset",
      `${this.origin} closed the connection before its response was complete`,
    );
  }
}
