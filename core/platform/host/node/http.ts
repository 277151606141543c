// HTTP through Node's own servers. A connection's first bytes select the server: HTTP/2
// clients with prior knowledge begin with `PRI`.
//
// Source: RFC 9113, "HTTP/2 Connection Preface".

import type { IncomingMessage, ServerResponse } from "node:http";
import type { Http2ServerRequest, Http2ServerResponse } from "node:http2";
import type { Socket } from "node:net";
import { processDescriptors } from "../deno/descriptors.ts";
import {
  listenForNodeSockets,
  type NodeListener,
} from "../deno/node_listener.ts";
import { hostWarning } from "../deno/warnings.ts";
import { type Address, HostError } from "../host.ts";
import type { HttpExchange, ServeHttp } from "../http.ts";
import { acceptTls } from "../tls/server.ts";
import type { TlsServer } from "../tls/tls.ts";
import { joinHostPort } from "./connection.ts";
import { HttpConnections } from "./http_connections.ts";

type Request = IncomingMessage | Http2ServerRequest;
type Response = ServerResponse | Http2ServerResponse;

const PREFACE = "PRI";
const WEBSOCKET = /^GET [^]*^upgrade: *websocket/im;
/** A connection that is idle for this long is closed. */
const IDLE_MS = 120_000;
const HANDSHAKE_MS = 10_000;
const WARNING_INTERVAL_MS = 300_000;

export const serveHttp: ServeHttp = async (
  { host, port },
  respond,
  tls = null,
) => {
  const http = process.getBuiltinModule("node:http");
  const http2 = process.getBuiltinModule("node:http2");
  const connections = new HttpConnections(
    processDescriptors.share("rest"),
    limitWarning(port),
  );
  const take = (request: Request, response: Response) => {
    response.once("close", connections.beginRequest(keyOf(request.socket)));
    const exchange = exchangeOf(request, response);
    respond(exchange).catch(() => response.destroy());
  };
  const first = http.createServer({
    requestTimeout: 0,
    keepAliveTimeout: IDLE_MS,
  }, take);
  // The runtime closes each connection after one response if a server does not listen
  // itself.
  Object.defineProperty(first, "listening", { value: true });
  const second = http2.createServer(take);
  // A separate server: one that listens for upgrades would get those to h2c too.
  const third = http.createServer(take).on(
    "upgrade",
    (request, socket, head) => {
      connections.beginRequest(keyOf(request.socket));
      // Otherwise it looks for a native module, which no executable has.
      process.env.WS_NO_BUFFER_UTIL = "1";
      import("./websocket.ts")
        .then(({ socketReply }) =>
          respond({
            ...requestOf(request),
            method: "WS",
            ...socketReply(request, socket, head),
          })
        )
        .catch(() => socket.destroy());
    },
  );
  const sort = (socket: Socket) => {
    const timer = setTimeout(() => socket.destroy(), IDLE_MS);
    socket.on("close", () => clearTimeout(timer));
    socket.on("error", () => socket.destroy());
    socket.once("data", (bytes: Uint8Array) => {
      clearTimeout(timer);
      const text = new TextDecoder().decode(bytes);
      if (text.startsWith(PREFACE)) {
        socket.pause().unshift(bytes);
        second.emit("connection", socket);
        socket.resume();
      } else {
        (WEBSOCKET.test(text) ? third : first).emit("connection", socket);
        // At once: its parser continues reading by itself, ahead of any bytes that are
        // put back.
        socket.emit("data", bytes);
      }
    });
  };
  const secure = (socket: Socket) => {
    const timer = setTimeout(() => socket.destroy(), HANDSHAKE_MS);
    socket.on("close", () => clearTimeout(timer)).on("error", () => {});
    acceptTls(socket, server(), {
      secured: (secured) => {
        clearTimeout(timer);
        sort(secured);
      },
      failed: () => socket.destroy(),
    }, ["h2", "http/1.1"]);
  };
  let current: TlsServer | undefined;
  // A new object only after a reload of the keys, because TLS contexts are cached by it.
  const server = () =>
    current?.identity === tls!().identity ? current : current = {
      authorities: null,
      identity: tls!().identity,
      versions: tls!().versions,
      clientCertificate: "none",
    };
  const listener = await listen({ host, port }, (socket) => {
    const forget = connections.admit(keyOf(socket), () => socket.destroy());
    if (forget === null) return void socket.destroy();
    socket.on("close", forget);
    if (tls === null) sort(socket);
    else secure(socket);
  }).catch((error) => {
    connections.closeAll();
    throw error;
  });
  return {
    address: listener.address,
    close() {
      listener.close();
      connections.closeAll();
      return listener.closed;
    },
  };
};

async function listen(
  { host, port }: Address,
  accept: (socket: Socket) => void,
): Promise<NodeListener> {
  try {
    const address = { host: host === "" ? "0.0.0.0" : host, port };
    return await listenForNodeSockets(address, {}, accept);
  } catch (cause) {
    const { code, message } = cause as Error & { code?: string };
    throw new HostError(
      code === "EADDRINUSE" ? "inUse" : "other",
      `Cannot listen on ${host}:${port}: ${message}`,
      { cause },
    );
  }
}

function limitWarning(port: number): (count: number) => void {
  let warnedMs = -Infinity;
  return (count) => {
    if (performance.now() - warnedMs < WARNING_INTERVAL_MS) return;
    warnedMs = performance.now();
    hostWarning(
      `Port ${port} has ${count} HTTP connections, which is all that the limit on open files ` +
        "allows, so new connections replace idle ones. Look for a client that leaks connections",
    );
  };
}

function keyOf(
  { remoteAddress, remotePort, localAddress }: Request["socket"],
): string {
  return `${remoteAddress} ${remotePort} ${localAddress}`;
}

function requestOf(request: Request) {
  const { url = "/", headers, socket } = request;
  const queryAt = url.indexOf("?");
  return {
    method: request.method ?? "GET",
    path: queryAt < 0 ? url : url.slice(0, queryAt),
    query: queryAt < 0 ? "" : url.slice(queryAt + 1),
    peer: joinHostPort(socket.remoteAddress ?? "", socket.remotePort ?? 0),
    header(name: string): string | null {
      if (Object.hasOwn(headers, name)) return headers[name]!.toString();
      return name === "host" ? headers[":authority"]?.toString() ?? null : null;
    },
    body: new RequestBody(request),
  };
}

class RequestBody implements AsyncIterable<Uint8Array> {
  constructor(private readonly request: Request) {}

  /** A handler that stops reading can still respond. */
  [Symbol.asyncIterator](): AsyncIterator<Uint8Array> {
    return this.request.iterator({ destroyOnReturn: false });
  }
}

function receive(
  request: Request,
  take: (chunk: Uint8Array) => void,
): Promise<boolean> {
  // One signature for both kinds of request.
  const from = request as IncomingMessage;
  if (from.destroyed || from.aborted) return Promise.resolve(false);
  return new Promise((resolve, reject) => {
    const onData = (chunk: Uint8Array): void => {
      try {
        take(chunk);
      } catch (error) {
        from.off("data", onData);
        reject(error);
      }
    };
    // An HTTP/2 request that was reset has an end too.
    from.on("data", onData).on("end", () => resolve(!from.aborted))
      .on("close", () => resolve(false));
  });
}

function exchangeOf(request: Request, response: Response): HttpExchange {
  // One signature for both kinds of response.
  const to = response as ServerResponse;
  // Aborting a signal costs more than a small request, and few handlers need it.
  let gone: AbortController | undefined, isClosed = false;
  to.on("close", () => {
    isClosed = true;
    gone?.abort();
  });
  const { method, path, query, peer, header, body } = requestOf(request);
  return {
    method,
    path,
    query,
    peer,
    header,
    body,
    get gone() {
      gone ??= new AbortController();
      if (isClosed) gone.abort();
      return gone.signal;
    },
    receive: (take) => receive(request, take),
    disconnect: () => void to.destroy(),
    begin: (status, headers) => void to.writeHead(status, headers),
    write(text) {
      if (isClosed) return Promise.resolve();
      if (text === "") return Promise.resolve(to.flushHeaders());
      return new Promise((resolve) => {
        const done = () => {
          to.off("close", done);
          resolve();
        };
        to.on("close", done).write(text, done);
      });
    },
    end(text) {
      // Without a trailer, HTTP/2 ends with an empty chunk, which clients mistake for a
      // broken row.
      if (request.httpVersionMajor === 2 && text === undefined) {
        to.addTrailers({ "kq-end": "1" });
      }
      to.end(text);
      request.resume();
    },
  };
}
