import { strictEqual } from "node:assert/strict";
import { freePorts } from "../testing/free_ports.ts";
import { linux } from "./deno_linux.ts";
import {
  acceptUnpaced,
  descriptorOf,
  findDescriptor,
  setReceiveBuffer,
} from "./deno_socket.ts";

const [IPPROTO_TCP, TCP_CONGESTION] = [6, 13];
const [SOL_SOCKET, SO_RCVBUF] = [1, 8];

/** A test with both ends of a new connection. */
function testConnected(
  name: string,
  test: (client: Deno.TcpConn, accepted: Deno.TcpConn) => void,
): void {
  Deno.test(name, { ignore: linux() === null }, async () => {
    const address = { hostname: "127.0.0.1", port: freePorts() };
    using listener = Deno.listen(address);
    acceptUnpaced(listener);
    using client = await Deno.connect(address);
    using accepted = await listener.accept();
    test(client, accepted);
  });
}

const foundOf = ({ localAddr, remoteAddr }: Deno.TcpConn) =>
  findDescriptor(localAddr, remoteAddr.port);

function optionOf(socket: Deno.TcpConn, level: number, name: number) {
  const value = new ArrayBuffer(16);
  const size = Uint32Array.of(value.byteLength);
  linux()!.getsockopt(foundOf(socket)!, level, name, value, size);
  return value;
}

testConnected(
  "a socket is found by its ports and its family",
  (_, accepted) => {
    strictEqual(foundOf(accepted), descriptorOf(accepted));
    const { localAddr, remoteAddr: { port } } = accepted;
    strictEqual(findDescriptor(localAddr, 1), null);
    strictEqual(findDescriptor({ ...localAddr, hostname: "::1" }, port), null);
  },
);

testConnected("connections to loopback begin with Reno", (_, accepted) => {
  const name = optionOf(accepted, IPPROTO_TCP, TCP_CONGESTION);
  strictEqual(new TextDecoder().decode(name).replaceAll("\0", ""), "reno");
});

testConnected("a receive buffer is as large as it was set", (client) => {
  setReceiveBuffer(client, 100_000);
  const [size] = new Int32Array(optionOf(client, SOL_SOCKET, SO_RCVBUF));
  // The kernel takes as much again for its own accounts.
  strictEqual(size, 200_000);
});
