// Real sockets and a real epoll set. The test decides when requests count as a crowd.

import { deepStrictEqual, ok, strictEqual } from "node:assert/strict";
import { freePorts } from "../../../testing/free_ports.ts";
import { DenoConnection } from "../deno/net.ts";
import { ServerSockets } from "../deno/server_sockets.ts";
import { giveWay, sleep } from "../host.ts";
import { systemHost } from "../system_host.ts";
import { CrowdMeter } from "./crowd_meter.ts";
import { Epoll } from "./epoll.ts";
import { linux } from "./libc.ts";
import { Poller } from "./poller.ts";

const { clock } = systemHost;

interface Scene {
  /** A new connection: the server's side, and the client's. */
  connect(): Promise<[DenoConnection, Deno.TcpConn]>;
  readonly meter: { isCrowded: boolean };
}

function testPoller(
  name: string,
  test: (scene: Scene) => Promise<void>,
  open = Epoll.open,
): void {
  Deno.test(name, { ignore: linux() === null }, async () => {
    let openCount = 0;
    const meter = { isCrowded: true, count() {}, reset() {} };
    const poller = new Poller(clock, meter, () => {
      const epoll = open();
      if (epoll === null) return null;
      openCount++;
      const close = epoll.close.bind(epoll);
      return Object.assign(epoll, { close: () => (openCount--, close()) });
    });
    const sockets = new ServerSockets(null, poller);
    const address = { hostname: "127.0.0.1", port: freePorts() };
    using resources = new DisposableStack();
    const listener = resources.use(Deno.listen(address));
    await test({
      meter,
      connect: async () => {
        const client = resources.use(await Deno.connect(address));
        const server = new DenoConnection(await listener.accept(), sockets);
        resources.defer(() => server.close());
        return [server, client];
      },
    });
    resources.dispose();
    while (openCount > 0) await sleep(clock, 5);
  });
}

async function poll(server: DenoConnection, sizeBytes = 8): Promise<number[]> {
  await new Promise<void>((done) => ok(server.whenReadable(done)));
  const target = new Uint8Array(sizeBytes);
  return [...target.subarray(0, server.readNow(target))];
}

testPoller(
  "bytes that arrive before a wait, during it or in a pause are all reported",
  async ({ connect }) => {
    const [server, client] = await connect();
    await client.write(Uint8Array.of(1, 2, 3));
    deepStrictEqual(await poll(server, 2), [1, 2]);
    deepStrictEqual(await poll(server, 2), [3]);
    const waiting = poll(server);
    await sleep(clock, 15);
    await client.write(Uint8Array.of(4));
    deepStrictEqual(await waiting, [4]);
    await client.write(Uint8Array.of(5));
    await sleep(clock, 15);
    deepStrictEqual(await poll(server), [5]);
  },
);

testPoller(
  "an end of the stream that arrives with the last bytes is reported",
  async ({ connect }) => {
    const [server, client] = await connect();
    await client.write(Uint8Array.of(1));
    client.close();
    deepStrictEqual(await poll(server), [1]);
    deepStrictEqual(await poll(server), []);
    strictEqual(await server.read(new Uint8Array(1)), null);
  },
);

testPoller(
  "a close ends the wait, and the descriptor's next connection is served",
  async ({ connect }) => {
    for (const end of ["close", "abort", "close"] as const) {
      const [server, client] = await connect();
      await client.write(Uint8Array.of(1));
      deepStrictEqual(await poll(server), [1]);
      const waiting = poll(server);
      server[end]();
      client.close();
      deepStrictEqual(await waiting, []);
    }
  },
);

testPoller(
  "sockets return to the runtime after a crowd, and join the next",
  async ({ connect, meter }) => {
    const [server, client] = await connect();
    const waiting = poll(server);
    meter.isCrowded = false;
    deepStrictEqual(await waiting, []);
    strictEqual(server.whenReadable(() => {}), false);
    await client.write(Uint8Array.of(1, 2));
    strictEqual(await server.read(new Uint8Array(1)), 1);
    meter.isCrowded = true;
    deepStrictEqual(await poll(server), [2]);
  },
);

testPoller("sockets with a backlog take turns", async ({ connect }) => {
  const servers: DenoConnection[] = [];
  while (servers.length < 50) {
    const [server, client] = await connect();
    await client.write(Uint8Array.of(0, 1, 2, 3));
    servers.push(server);
  }
  await giveWay(clock);
  const order: number[] = [];
  await Promise.all(servers.map(async (server) => {
    for (let count = 0; count < 4; count++) {
      order.push(...await poll(server, 1));
    }
  }));
  deepStrictEqual(
    order,
    [0, 1, 2, 3].flatMap((byte) => servers.map(() => byte)),
  );
});

const blocked = Promise.withResolvers<void>();
testPoller(
  "sockets are served while no thread is free for the wake-up",
  async ({ connect }) => {
    const [server, client] = await connect();
    const waiting = poll(server);
    await giveWay(clock);
    await client.write(Uint8Array.of(1));
    deepStrictEqual(await waiting, [1]);
    blocked.resolve();
  },
  () => Object.assign(Epoll.open()!, { wait: () => blocked.promise }),
);

testPoller("without an epoll set, the runtime reads", async ({ connect }) => {
  const [server] = await connect();
  strictEqual(server.whenReadable(() => {}), false);
}, () => null);

Deno.test("only many reads for each wake-up are a crowd", () => {
  const meter = new CrowdMeter();
  const after = (wakeCount: number, readsEach: number): boolean => {
    for (let count = 0; count < wakeCount; count++) meter.count(readsEach, 1);
    return meter.isCrowded;
  };
  deepStrictEqual(
    [
      after(10_000, 2),
      after(1, 100),
      after(100, 30),
      after(10, 1),
      after(100, 0),
    ],
    [false, false, true, true, false],
  );
});
