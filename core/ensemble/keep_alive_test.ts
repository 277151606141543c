import { strictEqual } from "node:assert/strict";
import { DenoNet } from "../platform/host/deno/net.ts";
import type { Connection } from "../platform/host/host.ts";
import { findDescriptor } from "../platform/host/linux/descriptors.ts";
import { linux } from "../platform/host/linux/libc.ts";
import { freePorts } from "../testing/free_ports.ts";
import { withKeepAlive } from "./keep_alive.ts";

const [SOL_SOCKET, SO_KEEPALIVE] = [1, 9];

function addressOf(text: string): Deno.NetAddr {
  const [hostname, port] = text.split(":");
  return { transport: "tcp", hostname, port: Number(port) };
}

Deno.test("withKeepAlive() sets SO_KEEPALIVE on both ends", {
  ignore: linux() === null,
}, async () => {
  const net = withKeepAlive(new DenoNet());
  const address = { host: "127.0.0.1", port: freePorts() };
  const accepted = Promise.withResolvers<Connection>();
  const listener = await net.listen(address, accepted.resolve);
  const ends = [await net.connect(address), await accepted.promise];
  try {
    for (const { local, peer } of ends) {
      const descriptor = findDescriptor(addressOf(local), addressOf(peer))!;
      const value = new Int32Array(1);
      linux()!.getsockopt(
        descriptor,
        SOL_SOCKET,
        SO_KEEPALIVE,
        value,
        Uint32Array.of(4),
      );
      strictEqual(value[0], 1);
    }
  } finally {
    for (const each of [...ends, listener]) each.close();
    await listener.released;
  }
});
