// Outgoing connections through Node's sockets.

import type {
  Address,
  ClientNet,
  Connection,
  ConnectOptions,
} from "../host.ts";
import { connected } from "./connection.ts";
import { connectTls } from "../tls/client.ts";

/** The network of the operating system, by way of Node. */
export class NodeNet implements ClientNet {
  connect(
    { host, port }: Address,
    { timeoutMs, tls, proxy }: ConnectOptions = {},
  ): Promise<Connection> {
    if (tls) return connectTls({ host, port }, tls, timeoutMs, proxy);
    const { createConnection } = process.getBuiltinModule("node:net");
    const socket = createConnection({
      host: host === "" ? "localhost" : host,
      port,
      allowHalfOpen: true,
    });
    return connected(socket, "connect", { host, port }, timeoutMs);
  }
}
