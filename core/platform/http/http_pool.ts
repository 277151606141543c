// HTTP requests with binary bodies over reused connections, for object stores. Each request
// has two deadlines: one for any progress, and one for the whole exchange.

import { concatBytes, NO_BYTES } from "../base/bytes.ts";
import { KIB } from "../base/units.ts";
import {
  type ClientHost,
  type Connection,
  HostError,
  type HttpProxy,
} from "../host/host.ts";
import type { TlsClient } from "../host/tls/tls.ts";
import { connectHttp, requestHead, ResponseReader } from "./http_client.ts";
import { proxyFor } from "./proxy.ts";

export interface PooledRequest {
  readonly method: string;
  readonly url: URL;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Uint8Array | null;
  /** The request fails if no bytes are sent or received for this long. */
  readonly stallMs: number;
  /** The request fails if it takes longer in total. */
  readonly timeoutMs: number;
  readonly connectMs?: number;
  /** It never goes through a proxy. */
  readonly isDirect?: boolean;
  /** A larger response fails the request. */
  readonly maxResponseBytes: number;
  /** Receives a response body of a known length that fits. */
  readonly responseBuffer?: Uint8Array;
}

export interface PooledResponse {
  readonly status: number;
  /** Looks up a header by its name in lower case. */
  header(name: string): string | null;
  readonly body: Uint8Array;
}

/** Progress of an upload is noticed after each piece of this size. */
const WRITE_BYTES = 256 * KIB;
/** Below the 20 s after which Amazon S3 closes an idle connection. */
const IDLE_MS = 5000;

interface IdleConnection {
  readonly origin: string;
  readonly connection: Connection;
  readonly cancelExpiry: () => void;
}

export class HttpPool {
  readonly #host: ClientHost;
  readonly #tls: TlsClient;
  readonly #env: (name: string) => string | undefined;
  readonly #idle = new Set<IdleConnection>();
  readonly #busy = new Set<Connection>();
  #isClosed = false;

  /** @param env Reads the proxy variables. */
  constructor(
    host: ClientHost,
    tls: TlsClient,
    env: (name: string) => string | undefined,
  ) {
    this.#env = env;
    this.#host = host;
    this.#tls = tls;
  }

  /**
   * Sends a request once. It follows no redirects.
   *
   * @throws {HostError} `timedOut` after a deadline, `closed` after `close`.
   */
  async send(request: PooledRequest): Promise<PooledResponse> {
    const { clock, net } = this.#host;
    const { url, stallMs, timeoutMs } = request;
    const proxy = request.isDirect ? null : proxyFor(url, this.#env);
    const connection = this.#takeIdle(url.origin) ??
      await connectHttp(net, this.#tls, url, {
        proxy,
        timeoutMs: request.connectMs,
      });
    if (this.#isClosed) connection.close();
    this.#busy.add(connection);
    const startMs = clock.monotonicMs();
    let progressMs = startMs;
    let timeout: string | null = null;
    const watch = () => {
      const nowMs = clock.monotonicMs();
      const stallEndMs = progressMs + stallMs;
      const leftMs = Math.min(stallEndMs, startMs + timeoutMs) - nowMs;
      if (leftMs > 0) return void (cancelWatch = clock.after(leftMs, watch));
      timeout = stallEndMs <= nowMs
        ? `${url.origin} did not respond for ${stallMs} ms`
        : `the request to ${url.origin} took more than ${timeoutMs} ms`;
      if (connection.abort) connection.abort();
      else connection.close();
    };
    let cancelWatch = clock.after(Math.min(stallMs, timeoutMs), watch);
    try {
      const { response, isReusable } = await exchange(
        connection,
        { ...request, proxy: url.protocol === "http:" ? proxy : null },
        () => progressMs = clock.monotonicMs(),
      );
      if (isReusable && !this.#isClosed) this.#keep(url.origin, connection);
      else connection.close();
      return response;
    } catch (error) {
      connection.close();
      throw timeout === null ? error : new HostError("timedOut", timeout);
    } finally {
      cancelWatch();
      this.#busy.delete(connection);
    }
  }

  /** Closes all connections, which fails the requests in flight. */
  close(): void {
    this.#isClosed = true;
    for (const idle of this.#idle) this.#remove(idle).close();
    for (const connection of this.#busy) connection.close();
  }

  #keep(origin: string, connection: Connection): void {
    const idle: IdleConnection = {
      origin,
      connection,
      cancelExpiry: this.#host.clock.after(
        IDLE_MS,
        () => this.#remove(idle).close(),
      ),
    };
    this.#idle.add(idle);
  }

  #takeIdle(origin: string): Connection | null {
    const idle = [...this.#idle].findLast((each) => each.origin === origin);
    return idle === undefined ? null : this.#remove(idle);
  }

  #remove(idle: IdleConnection): Connection {
    this.#idle.delete(idle);
    idle.cancelExpiry();
    return idle.connection;
  }
}

interface SentRequest extends PooledRequest {
  /** Reads the request, which is not in a tunnel. */
  readonly proxy: HttpProxy | null;
}

async function exchange(
  connection: Connection,
  request: SentRequest,
  onProgress: () => void,
): Promise<{ response: PooledResponse; isReusable: boolean }> {
  const reader = new ResponseReader({
    read: (target) => connection.read(target).finally(onProgress),
  }, request.url.origin);
  // A server may reject an upload and close the connection before it has read the body.
  let isSent = false;
  const sent = write(connection, request, onProgress).then(() => {
    isSent = true;
  });
  sent.catch(() => {});
  const { status, head } = await reader.head();
  const header = (name: string) =>
    head.split("\n").find((line) => line.toLowerCase().startsWith(`${name}:`))
      ?.slice(name.length + 1).trim() ?? null;
  const isEmpty = request.method === "HEAD" || status === 204;
  const length = header("content-length") ?? "";
  const isChunked = header("transfer-encoding") !== null;
  const checkSize = (sizeBytes: number) => {
    if (sizeBytes <= request.maxResponseBytes) return sizeBytes;
    throw new HostError(
      "other",
      `${request.url.origin} sent more than ${request.maxResponseBytes} bytes`,
    );
  };
  let body: Uint8Array = NO_BYTES;
  const hasLength = !isChunked && /^\d+$/.test(length);
  if (!isEmpty && hasLength) {
    const sizeBytes = checkSize(Number(length));
    const { responseBuffer = NO_BYTES } = request;
    body = sizeBytes <= responseBuffer.length
      ? responseBuffer.subarray(0, sizeBytes)
      : new Uint8Array(sizeBytes);
    await reader.readInto(body);
  } else if (!isEmpty) {
    const pieces: Uint8Array[] = [];
    let sizeBytes = 0;
    for await (const piece of reader.body(head, () => {})) {
      checkSize(sizeBytes += piece.length);
      pieces.push(piece);
    }
    body = concatBytes(pieces);
  }
  if (status < 300) await sent;
  return {
    response: { status, header, body },
    isReusable: isSent && (isEmpty || hasLength) &&
      header("connection")?.toLowerCase() !== "close",
  };
}

async function write(
  connection: Connection,
  request: SentRequest,
  onProgress: () => void,
): Promise<void> {
  const body = request.body ?? NO_BYTES;
  const { proxy } = request;
  const headers = proxy?.authorization
    ? { ...request.headers, "proxy-authorization": proxy.authorization }
    : request.headers;
  await connection.write(
    requestHead({ ...request, headers }, request.body, proxy !== null),
  );
  for (let position = 0; position < body.length; position += WRITE_BYTES) {
    await connection.write(body.subarray(position, position + WRITE_BYTES));
    onProgress();
  }
}
