// Responds to a WebSocket upgrade request: with messages if it is accepted, otherwise
// with plain HTTP.

import type { IncomingMessage } from "node:http";
import type { Duplex } from "node:stream";
import { WebSocketServer } from "ws";
import type { HttpExchange } from "../http.ts";

interface Taken {
  on(event: "error", run: () => void): this;
  send(text: string, done: () => void): void;
  close(code: number): void;
}

const SWITCHING = 101;
const NORMAL_END = 1000;

// Nothing that clients send is read.
const server = new WebSocketServer({
  noServer: true,
  clientTracking: false,
  maxPayload: 1024,
});

export function socketReply(
  request: IncomingMessage,
  socket: Duplex,
  head: Uint8Array,
): Pick<HttpExchange, "gone" | "begin" | "write" | "end"> {
  const gone = new AbortController();
  socket.on("close", () => gone.abort());
  let taken: Taken | null = null;
  return {
    gone: gone.signal,
    begin(status, headers) {
      if (status === SWITCHING) {
        return server.handleUpgrade(
          request,
          socket,
          head,
          (made: Taken) => taken = made.on("error", () => socket.destroy()),
        );
      }
      const lines = Object.entries({ ...headers, connection: "close" }).map((
        [name, text],
      ) => `${name}: ${text}\r\n`);
      socket.write(`HTTP/1.1 ${status} Refused\r\n${lines.join("")}\r\n`);
    },
    write: (text) =>
      new Promise((done) => {
        if (taken === null) socket.write(text, () => done());
        else taken.send(text, () => done());
      }),
    end: (text = "") =>
      taken === null ? void socket.end(text) : taken.close(NORMAL_END),
  };
}
