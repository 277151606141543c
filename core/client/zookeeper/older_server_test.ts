// The client on older servers: ZooKeeper 3.4 closes the connection on a request that was
// added later, and the in-flight requests are lost with it.

import { deepEqual, equal, ok, rejects } from "node:assert/strict";
import { encodeUtf8 } from "../../platform/base/bytes.ts";
import type { ZnodeEvent } from "../../platform/coordination/znode_client.ts";
import { type Connection, type Host, sleep } from "../../platform/host/host.ts";
import { FrameStream } from "../../platform/rpc/frame_stream.ts";
import { simHost } from "../../testing/sim/host.ts";
import { startZnodeServer } from "../../testing/fakes/znode_server.ts";
import { Writer } from "../../platform/wire/writer.ts";
import { OpCode } from "../../platform/wire/zookeeper/records.ts";
import { RequestTooLargeError } from "./call.ts";
import { lastingZnodes } from "./lasting_znodes.ts";
import { connectZnodes } from "./networked_znodes.ts";
import { connectZooKeeper, type ZooKeeperClient } from "./zookeeper_client.ts";

const SERVER = { host: "127.0.0.1", port: 2181 };
const RELAY = { host: "127.0.0.1", port: 2182 };
const UNIMPLEMENTED = -6;
/** The requests that ZooKeeper 3.4 supports. */
const KNOWN = new Set<number>([
  ...[OpCode.create, OpCode.delete, OpCode.exists, OpCode.getData],
  ...[OpCode.setData, OpCode.getAcl, OpCode.setAcl, OpCode.getChildren],
  ...[OpCode.sync, OpCode.ping, OpCode.getChildren2, OpCode.check],
  ...[OpCode.multi, OpCode.auth, OpCode.setWatches, OpCode.closeSession],
]);

/** Proxies a server, and rejects requests as an older one does. @returns The requested operations. */
async function relay(host: Host): Promise<number[]> {
  const asked: number[] = [];
  await host.net.listen(RELAY, async (client) => {
    const server = await host.net.connect(SERVER);
    void pass(server, client);
    const frames = new FrameStream(client, { frameMaxBytes: 1 << 20 });
    try {
      for (let isFirst = true;; isFirst = false) {
        const frame = await frames.next();
        if (frame === null) break;
        const view = new DataView(frame.buffer, frame.byteOffset);
        const opCode = isFirst ? 0 : view.getInt32(4);
        if (!isFirst) asked.push(opCode);
        const inside = opCode === OpCode.multi ? view.getInt32(8) : opCode;
        if (!isFirst && inside > 0 && !KNOWN.has(inside)) {
          await client.write(rejectionOf(view.getInt32(0)));
          break;
        }
        const out = new Writer();
        out.int32(frame.length);
        out.raw(frame);
        await server.write(out.written());
      }
    } catch {
      // One of the two sides has closed.
    }
    client.close();
    server.close();
  });
  return asked;
}

async function pass(from: Connection, to: Connection): Promise<void> {
  const buffer = new Uint8Array(64 * 1024);
  try {
    for (;;) {
      const count = await from.read(buffer);
      if (count === null) break;
      await to.write(buffer.slice(0, count));
    }
  } catch {
    // One of the two sides has closed.
  }
  to.close();
}

function rejectionOf(xid: number): Uint8Array {
  const out = new Writer();
  out.int32(16);
  out.int32(xid);
  out.bigInt64(0n);
  out.int32(UNIMPLEMENTED);
  return out.written();
}

async function withOldServer(
  test: (
    world: {
      host: Host;
      asked: number[];
      connect: () => Promise<ZooKeeperClient>;
    },
  ) => Promise<void>,
): Promise<void> {
  const sim = simHost(5);
  await sim.run(async () => {
    const { host } = sim;
    const { port } = SERVER;
    const server = await startZnodeServer(host, { port, directory: "/zk" });
    const asked = await relay(host);
    const connect = () =>
      connectZooKeeper({
        host,
        connect: `127.0.0.1:${RELAY.port}`,
        timeoutMs: 6000,
      });
    await test({ host, asked, connect });
    await server.stop();
  });
}

Deno.test("unsupported requests fall back to their older forms, and no other request is lost", () =>
  withOldServer(async ({ asked, connect }) => {
    const client = await connect();
    const make = (path: string) =>
      client.create({ path, data: encodeUtf8("x"), mode: "persistent" });
    // All at once: the first would make the server close the connection.
    const [made, , list] = await Promise.all([
      make("/a"),
      make("/a/b"),
      client.children("/a"),
      client.set("/a", null, 0),
    ]);
    ok(made.stat.czxid > 0n);
    deepEqual(list.names, ["b"]);
    const [first, second] = await client.multi([
      {
        kind: "create",
        path: "/m",
        data: null,
        mode: "persistent",
        acl: ANYONE,
      },
      { kind: "set", path: "/m", data: encodeUtf8("yy"), version: 0 },
    ]);
    equal(first.stat?.czxid, second.stat?.czxid);
    const container = { path: "/c", data: null, mode: "container" } as const;
    await rejects(
      client.create(container),
      /\/c: .*older than ZooKeeper 3\.5.*containers/,
    );
    await client.close();
    equal(
      asked.filter((opCode) => !KNOWN.has(opCode)).length,
      1,
      "one question",
    );
  }));

const ANYONE = [{ perms: 31, id: { scheme: "world", id: "anyone" } }];

Deno.test("persistent watches are emulated on a server that has none", () =>
  withOldServer(async ({ host, connect }) => {
    const [client, other] = [await connect(), await connect()];
    const seen: string[] = [];
    const tell = ({ type, path }: ZnodeEvent) =>
      void seen.push(`${type} ${path}`);
    const stop = await client.addWatch("/w", { isRecursive: true }, tell);
    const settle = () => sleep(host.clock, 200);
    const create = async (path: string) => {
      await other.create({ path, data: null, mode: "persistent" });
      await settle();
    };
    await create("/w");
    await create("/w/a");
    await create("/w/a/b");
    for (const version of [0, 1, 2]) {
      await other.set("/w/a/b", null, version);
      await settle();
    }
    await other.delete("/w/a/b", -1);
    await settle();
    deepEqual(seen, [
      "created /w",
      "created /w/a",
      "created /w/a/b",
      ...Array(3).fill("dataChanged /w/a/b"),
      "deleted /w/a/b",
    ]);
    await stop();
    await create("/w/c");
    equal(seen.length, 7);
    await Promise.all([client.close(), other.close()]);
  }));

Deno.test("a request that no server accepts fails with that error, and is not retried forever", () =>
  withOldServer(async ({ host }) => {
    const open = () =>
      connectZnodes({
        host,
        connect: `127.0.0.1:${SERVER.port}`,
        timeoutMs: 6000,
      });
    const logger = () => {};
    const znodes = await lastingZnodes({ clock: host.clock, open, logger });
    const error = await znodes.create("/l", new Uint8Array(2e6), "persistent")
      .catch((thrown) => thrown);
    ok(error instanceof RequestTooLargeError);
    ok(
      /\/l: the request has 20000\d\d bytes.*jute\.maxbuffer/.test(
        error.message,
      ),
    );
    await znodes.close();
  }));
