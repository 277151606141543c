// HTTP as SQL sees it: a server of HTTP/1.1, HTTP/2 and WebSockets on one port, and a client.

import type { Address } from "./host.ts";
import type { TlsServer } from "./tls/tls.ts";

/** A request, and the way to its response. */
export interface HttpExchange {
  /** `WS` for a WebSocket: `begin` with 101 takes it, and each `write` is a message then. */
  readonly method: string;
  /** Without what follows `?`. */
  readonly path: string;
  /** What follows `?`. */
  readonly query: string;
  /** `host:port` of the client, if known. */
  readonly peer?: string;
  /** By its name in small letters. */
  header(name: string): string | null;
  readonly body: AsyncIterable<Uint8Array>;
  /** Aborted where the client has gone before the end of the response. */
  readonly gone: AbortSignal;
  begin(status: number, headers: Readonly<Record<string, string>>): void;
  /** Resolves when there is room for more. */
  write(text: string): Promise<void>;
  end(): void;
}

export interface HttpServer {
  readonly address: Address;
  /** Takes no more requests, and ends those in progress. */
  close(): Promise<void>;
}

/** @throws {HostError} If the address cannot be listened on. */
export type ServeHttp = (
  address: Address,
  respond: (exchange: HttpExchange) => Promise<void>,
  tls?: Pick<TlsServer, "identity" | "versions"> | null,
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
 * @throws {HostError} If there is none.
 */
export type AskHttp = (
  question: HttpQuestion,
) => Promise<
  { readonly status: number; readonly body: AsyncIterable<Uint8Array> }
>;
