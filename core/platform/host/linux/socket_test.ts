import { ok, rejects, strictEqual } from "node:assert/strict";
import { freePorts } from "../../../testing/free_ports.ts";
import { findDescriptor } from "./descriptors.ts";
import { linux } from "./libc.ts";
import { DenoNet } from "../deno/net.ts";
import { acceptUnpaced, descriptorOf, setReceiveBuffer } from "./socket.ts";
import { NodeNet } from "../node/net.ts";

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
    acceptUnpaced(listener.addr);
    using client = await Deno.connect(address);
    using accepted = await listener.accept();
    test(client, accepted);
  });
}

const foundOf = ({ localAddr, remoteAddr }: Deno.TcpConn) =>
  findDescriptor(localAddr, remoteAddr);

function optionOf(socket: Deno.TcpConn, level: number, name: number) {
  const value = new ArrayBuffer(16);
  const size = Uint32Array.of(value.byteLength);
  linux()!.getsockopt(foundOf(socket)!, level, name, value, size);
  return value;
}

testConnected(
  "a socket is found by both of its addresses",
  (_, accepted) => {
    strictEqual(foundOf(accepted), descriptorOf(accepted));
    const { localAddr, remoteAddr } = accepted;
    for (
      const other of [{ port: 1 }, { hostname: "127.0.0.2" }, {
        hostname: "::1",
      }]
    ) {
      strictEqual(findDescriptor({ ...localAddr, ...other }, remoteAddr), null);
      strictEqual(findDescriptor(localAddr, { ...remoteAddr, ...other }), null);
    }
  },
);

testConnected("a socket is no longer found once it is closed", (client) => {
  ok(foundOf(client) !== null);
  client.close();
  strictEqual(foundOf(client), null);
});

testConnected("connections to loopback begin with Reno", (_, accepted) => {
  const name = optionOf(accepted, IPPROTO_TCP, TCP_CONGESTION);
  strictEqual(new TextDecoder().decode(name).replaceAll("\0", ""), "reno");
});

testConnected("a receive buffer is as large as it was set", (client) => {
  setReceiveBuffer(client, 100_000);
  const [size] = new Int32Array(optionOf(client, SOL_SOCKET, SO_RCVBUF));
  // The kernel doubles the size for its own bookkeeping.
  strictEqual(size, 200_000);
});

for (const net of [new DenoNet(), new NodeNet()]) {
  Deno.test(
    `${net.constructor.name}: an aborted connection's unsent data never arrives`,
    { ignore: linux() === null },
    async () => {
      const port = freePorts();
      using listener = Deno.listen({ hostname: "127.0.0.1", port });
      const client = await net.connect({ host: "127.0.0.1", port });
      using accepted = await listener.accept();
      // More than the buffers of both sides hold.
      const writing = client.write(new Uint8Array(2 ** 26)).catch(() => {});
      await accepted.read(new Uint8Array(1));
      client.abort!();
      await writing;
      await rejects(async () => {
        const target = new Uint8Array(2 ** 20);
        while (await accepted.read(target) !== null);
      }, Deno.errors.ConnectionReset);
    },
  );
}
