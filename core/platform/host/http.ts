// HTTP as SQL sees it: a server of HTTP/1.1, HTTP/2 and WebSockets on one port, and a client.

import type { Address } from "./host.ts";
import type { TlsServer } from "./tls/tls.ts";

/** A request, and the methods to respond to it. */
export interface HttpExchange {
  /** `WS` for a WebSocket: `begin` with 101 accepts it, and each `write` is then a message. */
  readonly method: string;
  /** Without the query string. */
  readonly path: string;
  /** The query string, after `?`. */
  readonly query: string;
  /** `host:port` of the client, if known. */
  readonly peer?: string;
  /** A header by its lower-case name. */
  header(name: string): string | null;
  readonly body: AsyncIterable<Uint8Array>;
  /**
   * A cheaper alternative to `body`, for a handler that takes each chunk at once. Missing for a WebSocket.
   *
   * @returns False if the client has disconnected before the end. It fails if `take` throws.
   */
  receive?(take: (chunk: Uint8Array) => void): Promise<boolean>;
  /** Ends the request and its response abruptly. Missing for a WebSocket. */
  disconnect?(): void;
  /** Aborted if the client disconnects before the end of the response. */
  readonly gone: AbortSignal;
  begin(status: number, headers: Readonly<Record<string, string>>): void;
  /** Resolves when more may be written. */
  write(text: string): Promise<void>;
  /** @param text The last piece of the response. */
  end(text?: string): void;
}

export interface HttpServer {
  readonly address: Address;
  /** Stops accepting requests, and ends those in progress. */
  close(): Promise<void>;
}

/** @throws {HostError} If the address cannot be listened on. */
export type ServeHttp = (
  address: Address,
  respond: (exchange: HttpExchange) => Promise<void>,
  tls?: (() => TlsServer) | null,
) => Promise<HttpServer>;

export interface HttpQuestion {
  readonly method: string;
  /** A user and a password in it are sent as Basic authentication. */
  readonly url: URL;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string | null;
  readonly signal: AbortSignal;
}

/**
 * Resolves with the head of the response; it follows no redirects.
 *
 * @throws {HostError} If there is no response.
 */
export type AskHttp = (
  question: HttpQuestion,
) => Promise<
  { readonly status: number; readonly body: AsyncIterable<Uint8Array> }
>;
