import { ok, rejects, strictEqual } from "node:assert/strict";
import { Buffer } from "node:buffer";
import { randomBytes } from "node:crypto";
import { setImmediate } from "node:timers/promises";
import {
  identity,
  testAuthority,
} from "../../../testing/fixtures/certificates.ts";
import { freePorts } from "../../../testing/free_ports.ts";
import { MIB } from "../../base/units.ts";
import { type Connection, HostError } from "../host.ts";
import { usesFastPath } from "../linux/fast_paths.ts";
import { systemHost } from "../system_host.ts";
import { CROWDED_MS, Turn } from "../turns.ts";
import { DenoNet } from "./net.ts";
import { STEP_BYTES, TlsStream } from "./tls_stream.ts";

function test(
  name: string,
  run: (client: Connection, server: Connection) => Promise<void>,
): void {
  Deno.test(name, { ignore: !usesFastPath("tlsStream") }, async () => {
    const authority = testAuthority();
    const both = {
      authorities: authority.certificate,
      versions: ["TLSv1.3"],
    } as const;
    const own = identity(authority, "server", { hosts: ["127.0.0.1"] });
    const accepted = Promise.withResolvers<Connection>();
    const net = new DenoNet();
    const listener = await net.listen(
      { host: "127.0.0.1", port: freePorts() },
      accepted.resolve,
      {
        server: () => ({ ...both, identity: own, clientCertificate: "none" }),
        allowsPlain: false,
        handshakeMs: 60_000,
        admit: () => () => {},
        rejected: (_, reason) => accepted.reject(reason),
      },
    );
    const { open } = TlsStream;
    const streams: (TlsStream | null)[] = [];
    TlsStream.open = (...args) => streams[streams.length] = open(...args);
    const ends = await Promise.all([
      net.connect(listener.address, {
        tls: { ...both, identity: null, checksHost: true },
      }),
      accepted.promise,
    ]).finally(() => TlsStream.open = open);
    try {
      strictEqual(
        streams.filter(Boolean).length,
        2,
        "this Deno has the handles",
      );
      await run(...ends);
    } finally {
      for (const each of [...ends, listener]) each.close();
    }
  });
}

async function transfer(from: Connection, to: Connection): Promise<void> {
  const sizes = [1, 700_000, 100, 8192, 16_384, 70_000, 2048];
  const sent = randomBytes(8 * MIB), received = Buffer.alloc(sent.length);
  const write = async () => {
    for (let at = 0, i = 0; at < sent.length; i += 3) {
      await from.write(sent.subarray(at, at += sizes[i % sizes.length]));
    }
  };
  const read = async () => {
    for (let at = 0, i = 0; at < sent.length; i++) {
      at +=
        (await to.read(received.subarray(at, at + sizes[i % sizes.length])))!;
    }
  };
  await Promise.all([write(), read()]);
  ok(sent.equals(received));
}

test(
  "TlsStream keeps the bytes of both directions apart and in order, for any sizes",
  async (client, server) => {
    await Promise.all([transfer(client, server), transfer(server, client)]);
  },
);

test(
  "TlsStream delivers the last bytes before the end of the stream",
  async (client, server) => {
    const target = new Uint8Array(MIB);
    const reading = client.read(target);
    await server.write(Uint8Array.of(1, 2, 3));
    server.close();
    strictEqual(await reading, 3);
    strictEqual(await client.read(target), null);
  },
);

test(
  "TlsStream needs no round of the event loop for each step of a write",
  async (client, server) => {
    const stepCount = 10;
    await transfer(server, client); // The kernel's buffers grow.
    let roundCount = 0, isWritten = false;
    void server.write(new Uint8Array(stepCount * STEP_BYTES)).then(
      () => isWritten = true,
      () => {},
    );
    for (; !isWritten && roundCount < stepCount / 2; roundCount++) {
      await setImmediate();
    }
    ok(isWritten);
  },
);

test(
  "an accepted connection waits for its turn after a large read, but not after a small one",
  async (client, server) => {
    const turn = new Turn(systemHost.clock);
    const target = new Uint8Array(MIB);
    for (
      const [sizeBytes, mustWait] of [[100, false], [10_000, true]] as const
    ) {
      await turn.next();
      turn.use(CROWDED_MS);
      for (const size of [sizeBytes, sizeBytes, 1]) {
        await client.write(new Uint8Array(size));
        await server.read(target);
      }
      // A wait begins a new round, in which this turn is no longer over.
      strictEqual(turn.use(0.001), !mustWait);
    }
  },
);

for (const side of [0, 1]) {
  test(`TlsStream fails a blocked write when the ${["writer", "reader"][side]} closes`, async (...ends) => {
    const writing = ends[0].write(new Uint8Array(64 * MIB));
    await ends[1].read(new Uint8Array(1));
    ends[side].close();
    await rejects(writing, HostError);
  });
}

test(
  "a TLS connection of the main thread sends file ranges, but none that was truncated",
  async (client, server) => {
    const path = await Deno.makeTempFile();
    using _ = { [Symbol.dispose]: () => Deno.removeSync(path) };
    const content = randomBytes(MIB), head = randomBytes(300_000);
    await Deno.writeFile(path, content);
    const origin = { currentPath: path, isTruncated: false, readFailed() {} };
    const range = {
      path: `${path}.before-rename`,
      position: 7,
      sizeBytes: MIB - 7,
      origin,
    };
    const expected = Buffer.concat([
      head,
      content.subarray(7),
      content.subarray(7),
      head,
    ]);
    const received = Buffer.alloc(expected.length);
    const sending = server.writePieces!([head, range, range, head]);
    for (let at = 0; at < received.length;) {
      at += (await client.read(received.subarray(at)))!;
    }
    await sending;
    ok(received.equals(expected));
    await rejects(
      server.writePieces!([{ ...range, position: MIB }]),
      /ends too early/,
    );
    const truncated = server.writePieces!([range]);
    origin.isTruncated = true;
    await rejects(truncated, /truncated meanwhile/);
  },
);
