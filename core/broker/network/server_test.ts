import { deepStrictEqual, ok, strictEqual } from "node:assert/strict";
import { MIB } from "../../platform/base/units.ts";
import { denoHost } from "../../platform/host/deno_host.ts";
import { type Connection, type Host, sleep } from "../../platform/host/host.ts";
import { FrameError } from "../../platform/rpc/frame_reader.ts";
import { RpcServer, type ServerCounts, type ServerLimits } from "./server.ts";
import { PendingReply, type Reply } from "./reply.ts";
import type { FrameHandler } from "./server_connection.ts";
import { simHost } from "../../testing/sim/host.ts";
import { waitUntil } from "../../testing/wait_until.ts";

const host = denoHost();

const LIMITS: ServerLimits = {
  newConnectionWaitMs: () => 0,
  strangerFrameMaxBytes: 4096,
  strangerMemoryMaxBytes: MIB,
  frameMaxBytes: 4 * MIB,
  inFlightMax: 5,
  unsentMaxBytes: MIB,
  idleMs: 60_000,
  handshakeMs: 10_000,
  connectionsMax: 100,
  connectionsPerHostMax: () => 100,
  connectionsPerSecondMax: Infinity,
  ofListener: () => ({
    connectionsMax: Infinity,
    connectionsPerSecondMax: Infinity,
    isPreferred: false,
  }),
  memoryMaxBytes: 64 * MIB,
  waitingMemoryMaxBytes: 64 * MIB,
  responseMemoryMaxBytes: 64 * MIB,
  tlsConnectionsMax: Infinity,
};

interface Started {
  readonly server: RpcServer;
  readonly port: number;
  readonly counts: ServerCounts;
  readonly lines: string[];
  connect(): Promise<Connection>;
}

async function start(
  handler: FrameHandler,
  limits: Partial<ServerLimits> = {},
  on: Host = host,
  wasPaused?: () => boolean,
): Promise<Started> {
  const lines: string[] = [];
  const counts = {
    connectionsAccepted: 0,
    connectionsRejected: 0,
    connectionsOpen: 0,
    bytesReceived: 0,
    bytesSent: 0,
  };
  const server = new RpcServer({
    host: on,
    limits: { ...LIMITS, ...limits },
    counts,
    handler,
    wasPaused,
    logger: (line) => lines.push(line),
    onFatal: (error) => lines.push(`fatal ${error}`),
  });
  const address = await server.listen("PLAINTEXT", {
    host: "127.0.0.1",
    port: 0,
  });
  return {
    server,
    port: address.port,
    counts,
    lines,
    connect: () => on.net.connect(address),
  };
}

/** A frame whose payload is one byte, and then `size - 1` zeroes. */
function frame(first: number, size = 1): Uint8Array {
  const bytes = new Uint8Array(4 + size);
  new DataView(bytes.buffer).setInt32(0, size);
  bytes[4] = first;
  return bytes;
}

function respond(...bytes: number[]): Reply {
  return { bytes: Uint8Array.from(bytes), release() {} };
}

/** Reads until `count` bytes are there or the stream ends. */
async function readBytes(io: Connection, count: number): Promise<number[]> {
  const bytes: number[] = [];
  const target = new Uint8Array(4096);
  while (bytes.length < count) {
    const read = await io.read(target.subarray(0, count - bytes.length));
    if (read === null) break;
    bytes.push(...target.subarray(0, read));
  }
  return bytes;
}

async function isClosed(io: Connection): Promise<boolean> {
  try {
    return await io.read(new Uint8Array(1)) === null;
  } catch {
    return true;
  }
}

function until(condition: () => boolean): Promise<void> {
  return waitUntil(condition, `${condition}`, { intervalMs: 2 });
}

Deno.test("RpcServer responds in request order, even if a later response is ready first", async () => {
  const releases: (() => void)[] = [];
  const started: number[] = [];
  const { server, connect } = await start((bytes) => {
    const first = bytes[0];
    started.push(first);
    if (first !== 1) return respond(first);
    return new PendingReply(
      new Promise((done) => releases.push(() => done(respond(1)))),
      true,
    );
  });
  const io = await connect();
  await io.write(Uint8Array.from([...frame(1), ...frame(2), ...frame(3)]));
  await until(() => started.length === 3);
  releases[0]();
  deepStrictEqual(await readBytes(io, 3), [1, 2, 3]);
  io.close();
  await server.close(1000);
});

Deno.test("RpcServer starts the next request only when the previous one allows it", async () => {
  const releases: (() => void)[] = [];
  const started: number[] = [];
  const { server, connect } = await start((bytes) => {
    const first = bytes[0];
    started.push(first);
    return new PendingReply(
      new Promise((done) => releases.push(() => done(respond(first)))),
      false,
    );
  });
  const io = await connect();
  await io.write(Uint8Array.from([...frame(1), ...frame(2)]));
  await until(() => started.length === 1);
  await sleep(host.clock, 30);
  deepStrictEqual(started, [1]);
  releases[0]();
  await until(() => started.length === 2);
  releases[1]();
  deepStrictEqual(await readBytes(io, 2), [1, 2]);
  io.close();
  await server.close(1000);
});

Deno.test("RpcServer stops reading at the in-flight request limit", async () => {
  const releases: (() => void)[] = [];
  const { server, connect, counts } = await start(() =>
    new PendingReply(
      new Promise((done) => releases.push(() => done(respond(7)))),
      true,
    )
  );
  const io = await connect();
  const count = 400;
  const size = 60_000;
  const sending = (async () => {
    for (let i = 0; i < count; i++) await io.write(frame(1, size));
  })();
  await until(() => releases.length === 5);
  await sleep(host.clock, 50);
  strictEqual(releases.length, 5, "the cap holds");
  ok(counts.bytesReceived < 20 * size, "the rest waits in the sockets");
  const reading = readBytes(io, count);
  for (let released = 0; released < count; released++) {
    await until(() => releases.length > released);
    releases[released]();
  }
  await sending;
  strictEqual((await reading).length, count);
  io.close();
  await server.close(1000);
});

Deno.test("RpcServer stops reading while a client does not read its responses", async () => {
  let served = 0;
  const large: Reply = { bytes: new Uint8Array(300_000), release() {} };
  const { server, connect } = await start(() => {
    served++;
    return large;
  });
  const io = await connect();
  const count = 2000;
  for (let i = 0; i < count; i++) await io.write(frame(1));
  await sleep(host.clock, 100);
  ok(served < 200, `${served} served into a socket that nobody reads`);
  io.close();
  await server.close(1000);
});

Deno.test("RpcServer responds to the requests before a bad frame, then closes and logs the reason", async () => {
  const { server, connect, lines } = await start((bytes) => respond(bytes[0]));
  const cases: [bytes: number[], line: RegExp][] = [
    [[0x7f, 0xff, 0xff, 0xff], /request of 2147483647 bytes exceeds/],
    [
      [...new TextEncoder().encode("GET / HTTP/1.1\r\n\r\n")],
      /looks like HTTP/,
    ],
    [[0, 0, 0, 0], /invalid frame size 0/],
  ];
  for (const [bad, line] of cases) {
    const io = await connect();
    await io.write(Uint8Array.from([...frame(9), ...bad]));
    deepStrictEqual(await readBytes(io, 2), [9]);
    await until(() => lines.some((l) => line.test(l)));
    io.close();
  }
  await server.close(1000);
});

Deno.test("RpcServer closes a connection that sends a malformed request", async () => {
  const { server, connect, lines } = await start((bytes) => {
    if (bytes[0] === 1) throw new FrameError("unknown api key 9999");
    return new PendingReply(Promise.reject(new FrameError("late")), false);
  });
  for (const first of [1, 2]) {
    const io = await connect();
    await io.write(frame(first));
    ok(await isClosed(io));
  }
  await until(() => lines.length === 2);
  ok(lines[0].includes("unknown api key 9999"), lines[0]);
  ok(lines[1].includes("late"), lines[1]);
  await server.close(1000);
});

Deno.test("RpcServer closes idle connections, and those that do not finish their first request", async () => {
  const sim = simHost(1);
  await sim.run(async () => {
    const { server, connect, lines } = await start(() => respond(1), {
      idleMs: 2500,
      handshakeMs: 500,
    }, sim.host);
    const dribbling = await connect();
    await dribbling.write(frame(1).subarray(0, 3));
    const idle = await connect();
    ok(await isClosed(dribbling));
    ok(sim.loop.nowMs < 2400, "long before it is idle");
    ok(await isClosed(idle));
    ok(lines[0].includes("took more than 500 ms"), lines[0]);
    ok(lines[1].includes("idle for more than 2500 ms"), lines[1]);
    await server.close(1000);
  });
});

Deno.test("RpcServer rejects connections over its limits", async () => {
  const { server, connect, lines, counts } = await start(() => respond(1), {
    connectionsPerHostMax: () => 2,
  });
  const open = [await connect(), await connect()];
  for (const io of open) {
    await io.write(frame(1));
    await readBytes(io, 1);
  }
  const third = await connect();
  ok(await isClosed(third));
  ok(lines[0].includes("has 2 connections already"), lines[0]);
  strictEqual(counts.connectionsRejected, 1);
  open[0].close();
  await until(() => server.connectionCount === 1);
  const fourth = await connect();
  await fourth.write(frame(1));
  deepStrictEqual(await readBytes(fourth, 1), [1]);
  await server.close(1000);
});

Deno.test("RpcServer reads frames one at a time when memory is short", async () => {
  const { server, connect, lines } = await start(
    (bytes) =>
      bytes[0] % 2 === 0 ? respond(bytes[0]) : new PendingReply(
        sleep(host.clock, 5).then(() => respond(bytes[0])),
        true,
      ),
    { memoryMaxBytes: 100_000 },
  );
  const clients = await Promise.all([0, 1, 2, 3, 4, 5].map(connect));
  const replies = await Promise.all(clients.map(async (io, i) => {
    const reading = readBytes(io, 3);
    for (let round = 0; round < 3; round++) await io.write(frame(i, 900_000));
    return await reading;
  }));
  deepStrictEqual(replies, [0, 1, 2, 3, 4, 5].map((i) => [i, i, i]));
  clients.forEach((io) => io.close());
  await server.close(1000);
  strictEqual(server.memory.bufferedBytes, 0);
  deepStrictEqual(lines, []);
});

Deno.test("RpcServer closes a frozen client whose memory others wait for, but not a slow one", async () => {
  const sim = simHost(1);
  await sim.run(async () => {
    const { server, connect, lines } = await start(() => respond(1), {
      memoryMaxBytes: 100_000,
      handshakeMs: 60_000,
    }, sim.host);
    const bytes = frame(1, 900_000);
    const frozen = await connect();
    await frozen.write(bytes.subarray(0, 100_000));
    await Promise.all([0, 1].map(async () => {
      const slow = await connect();
      for (let at = 0; at < bytes.length; at += 30_000) {
        await sleep(sim.host.clock, 1000);
        await slow.write(bytes.subarray(at, at + 30_000));
      }
      deepStrictEqual(await readBytes(slow, 1), [1]);
    }));
    ok(await isClosed(frozen));
    deepStrictEqual(lines.map((line) => line.includes("too slow")), [true]);
    await server.close(1000);
  });
});

Deno.test("RpcServer limits the rate of new connections", async () => {
  const { server, connect } = await start(() => respond(1), {
    connectionsPerSecondMax: 20,
  });
  const startMs = host.clock.monotonicMs();
  for (let i = 0; i < 30; i++) {
    const io = await connect();
    await io.write(frame(1));
    deepStrictEqual(await readBytes(io, 1), [1]);
    io.close();
  }
  const tookMs = host.clock.monotonicMs() - startMs;
  ok(tookMs > 400, `30 connections took ${tookMs} ms`);
  await server.close(1000);
});

Deno.test("RpcServer.close() lets in-flight requests finish", async () => {
  let release: (() => void) | undefined;
  const { server, connect } = await start(() =>
    new PendingReply(
      new Promise((done) => release = () => done(respond(5))),
      false,
    )
  );
  const busy = await connect();
  const idle = await connect();
  await busy.write(frame(1));
  await until(() => server.connectionCount === 2 && release !== undefined);
  const closing = server.close(60_000);
  ok(await isClosed(idle), "an idle connection goes at once");
  release!();
  deepStrictEqual(await readBytes(busy, 2), [5]);
  await closing;
});

Deno.test("RpcServer releases every response once, whether it is sent or not", async () => {
  const open = new Set<number>();
  let number = 0;
  const { server, connect } = await start(() => {
    const id = number++;
    open.add(id);
    const made: Reply = {
      bytes: new Uint8Array(20_000),
      release: () => ok(open.delete(id), `answer ${id} is released twice`),
    };
    return id % 3 === 0
      ? made
      : new PendingReply(sleep(host.clock, id % 7).then(() => made), true);
  }, { inFlightMax: 50 });
  for (let round = 0; round < 6; round++) {
    const io = await connect();
    for (let i = 0; i < 100; i++) await io.write(frame(1));
    await readBytes(io, 10_000 * (round + 1));
    io.close();
  }
  await until(() => server.connectionCount === 0);
  await until(() => open.size === 0);
  await server.close(1000);
});

Deno.test("RpcServer ends the oldest long polls at their bound, and all waits with their connection", async () => {
  const sim = simHost(1);
  await sim.run(async () => {
    const ended: number[] = [];
    const { server, connect } = await start(
      ([id], _, request) => {
        const { promise, resolve } = Promise.withResolvers<Reply>();
        request.releaseFrame();
        request.decodedBytes = 30_000;
        request[id === 1 ? "onCancel" : "onPollEnd"](() => {
          ended.push(id);
          resolve(respond(id));
        });
        return new PendingReply(promise, true);
      },
      { waitingMemoryMaxBytes: 100_000 },
      sim.host,
    );
    const clients: Connection[] = [];
    for (const id of [1, 2, 3, 4]) {
      clients[id] = await connect();
      await clients[id].write(frame(id));
      await sleep(sim.host.clock, 10);
    }
    deepStrictEqual(await readBytes(clients[2], 1), [2]);
    deepStrictEqual(ended, [2]);
    clients.forEach((io) => io.close());
    await sleep(sim.host.clock, 4000);
    deepStrictEqual(ended.sort(), [1, 2, 3, 4]);
    strictEqual(server.memory.waiting.sizeBytes, 0);
    await server.close(0);
  });
});

Deno.test("RpcServer accepts one empty frame if the handler allows it", async () => {
  const { server, connect } = await start((bytes, connection) => {
    if (bytes.length > 0) connection.allowEmptyFrame();
    return respond(bytes.length);
  });
  const io = await connect();
  await io.write(
    Uint8Array.from([...frame(1), ...frame(0, 0), ...frame(0, 0)]),
  );
  deepStrictEqual(await readBytes(io, 3), [1, 0]);
  io.close();
  await server.close(1000);
});

for (const [delayMs, letsNextStart] of [[50, true], [3500, false]] as const) {
  Deno.test(`RpcServer responds after ${delayMs} ms to a client that has closed its own side`, async () => {
    const { server, port } = await start((_bytes, _connection, request) => {
      let code = 1;
      request.onCancel(() => code = 0);
      return new PendingReply(
        sleep(host.clock, delayMs).then(() => respond(code)),
        letsNextStart,
      );
    });
    using socket = await Deno.connect({ hostname: "127.0.0.1", port });
    await socket.write(frame(1));
    await socket.closeWrite();
    const response = new Uint8Array(1);
    await socket.read(response);
    strictEqual(response[0], 1);
    await server.close(1000);
  });
}

Deno.test("RpcServer serves the requests that arrived before a client left, although their responses cannot be sent", async () => {
  const sent = [1, 2, 3, 4, 5, 6];
  const served: number[] = [];
  const { server, connect, counts, lines } = await start(([first]) => {
    served.push(first);
    return new PendingReply(
      sleep(host.clock, 10).then(() => respond(first)),
      false,
    );
  });
  const io = await connect();
  await io.write(Uint8Array.from(sent.flatMap((first) => [...frame(first)])));
  io.close();
  await until(() => served.length > 0 && counts.connectionsOpen === 0);
  deepStrictEqual(served, sent);
  deepStrictEqual(lines, []);
  await server.close(1000);
});

Deno.test("a TLS handshake that fails after the broker's own pause is no rejected connection", async () => {
  for (const wasPaused of [false, true]) {
    const listen: Host["net"]["listen"] = (address, accept, tls) => {
      tls?.rejected("client:1", "no TLS handshake within 10000 ms");
      return host.net.listen(address, accept);
    };
    const on = { ...host, net: { ...host.net, listen } };
    const { server, counts } = await start(
      () => respond(),
      {},
      on,
      () => wasPaused,
    );
    await server.listen("SSL", { host: "127.0.0.1", port: 0 }, {
      tls: () => {
        throw new Error("No client connects");
      },
    });
    await server.close(0);
    strictEqual(counts.connectionsRejected, wasPaused ? 0 : 1);
  }
});
