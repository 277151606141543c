// TLS connections on this machine.

import { deepEqual, equal, fail, match, ok, rejects } from "node:assert/strict";
import { once } from "node:events";
import { connect as connectTcp } from "node:net";
import { Duplex } from "node:stream";
import { connect as connectTls } from "node:tls";
import { subjectOf } from "../../security/tls/subject.ts";
import {
  identity,
  testAuthority,
  tlsClient,
  tlsServer,
} from "../../../testing/fixtures/certificates.ts";
import { freePorts } from "../../../testing/free_ports.ts";
import { denoHost } from "../deno_host.ts";
import { type Connection, HostError, sleep } from "../host.ts";
import { nodeHost } from "../node/node_host.ts";
import type { TlsClient, TlsListening, TlsServer } from "./tls.ts";
import { derOf } from "../../security/tls/pem.ts";
import { chainProblem } from "./chain.ts";
import { trialHandshake } from "./trial.ts";
import { generateKeyPairSync } from "node:crypto";
import {
  knownAuthority,
  reissueCertificate,
} from "../../security/tls/issue.ts";

const made: {
  privateKey: string;
  chains: Record<string, { chain: string; authorities: string }>;
} = JSON.parse(
  Deno.readTextFileSync(
    new URL("../../../../testdata/certificates/chains.json", import.meta.url),
  ),
);
const authority = testAuthority();
const stranger = testAuthority("stranger");
const { clock, net } = denoHost();

/** A listener that records the connections that it served and rejected. */
async function listening(
  server: TlsServer | (() => TlsServer),
  rest: Partial<TlsListening> = {},
) {
  const served: Connection[] = [];
  const rejected: string[] = [];
  const open = { count: 0 };
  const listener = await net.listen(
    { host: "127.0.0.1", port: freePorts() },
    (connection) => served.push(connection),
    {
      server: typeof server === "function" ? server : () => server,
      allowsPlain: false,
      handshakeMs: 60_000,
      admit: () => {
        open.count++;
        return () => open.count--;
      },
      rejected: (_, reason) => rejected.push(reason),
      ...rest,
    },
  );
  const { port } = listener.address;
  return {
    served,
    rejected,
    open,
    port,
    connect: (tls: TlsClient | null, host = "localhost") =>
      net.connect({ host, port }, { tls, timeoutMs: 60_000 }),
    /** Waits for a number of connections, served or rejected. */
    until: async (count: number) => {
      const endMs = clock.monotonicMs() + 60_000;
      while (served.length + rejected.length < count) {
        ok(clock.monotonicMs() < endMs, `Only ${served.length}, ${rejected}`);
        await sleep(clock, 5);
      }
    },
    [Symbol.dispose]: () => {
      listener.close();
      for (const connection of served) connection.close();
    },
  };
}

/** Registers a test twice: with TLS on the main thread, and on a worker thread. */
function testBothWays(
  name: string,
  run: (listen: typeof listening) => Promise<void>,
): void {
  const threads = { countMax: () => 1, onFailure: fail };
  Deno.test(name, () => run(listening));
  Deno.test(
    `${name} (on a thread)`,
    () => run((server, rest) => listening(server, { ...rest, threads })),
  );
}

async function say(from: Connection, to: Connection, text: string) {
  await from.write(new TextEncoder().encode(text));
  const target = new Uint8Array(100);
  const count = await to.read(target);
  equal(new TextDecoder().decode(target.subarray(0, count ?? 0)), text);
}

testBothWays(
  "TLS carries bytes both ways, whole and in order",
  async (listening) => {
    using side = await listening(tlsServer(authority));
    const client = await side.connect(tlsClient(authority));
    await side.until(1);
    const [server] = side.served;
    equal(server.certificate, null);
    equal(server.peer, client.local);
    await say(client, server, "question");
    await say(server, client, "answer");

    const sent = new Uint8Array(3_000_000).map((_, i) => i * 7 + (i >> 8));
    const writing = client.write(sent);
    const chunk = new Uint8Array(100_000);
    for (let count = 0; count < sent.length;) {
      const read = await server.read(chunk);
      ok(read !== null);
      deepEqual(chunk.subarray(0, read), sent.subarray(count, count + read));
      count += read;
    }
    await writing;
    client.close();
    equal(await server.read(chunk), null);
    equal(side.open.count, 0);
  },
);

testBothWays(
  "a client's certificate is exposed if it is verified",
  async (listening) => {
    for (const clientCertificate of ["required", "requested"] as const) {
      using side = await listening(tlsServer(authority, { clientCertificate }));
      const alice = identity(authority, "alice");
      (await side.connect(tlsClient(authority, { identity: alice }))).close();
      await side.until(1);
      equal(subjectOf(side.served[0].certificate!), "CN=alice");
    }
  },
);

Deno.test("a client certificate is ignored if the listener does not request one", async () => {
  using side = await listening(tlsServer(authority));
  const alice = identity(authority, "alice");
  (await side.connect(tlsClient(authority, { identity: alice }))).close();
  await side.until(1);
  equal(side.served[0].certificate, null);
});

/** Connects, and reads until the server's rejection shows. */
async function meet(connecting: Promise<Connection>): Promise<never> {
  const connection = await connecting;
  try {
    const count = await connection.read(new Uint8Array(1));
    throw new HostError("reset", `read ${count}`);
  } finally {
    connection.close();
  }
}

testBothWays(
  "untrusted clients are rejected with the reason",
  async (listening) => {
    const clientCertificate = "required";
    using side = await listening(tlsServer(authority, { clientCertificate }));
    await rejects(meet(side.connect(tlsClient(authority))), {
      kind: "untrusted",
      message: /it requires a certificate, and none was sent/,
    });
    await side.until(1);
    match(side.rejected[0], /it sent no certificate, and one is required/);
    const wrong = [
      identity(stranger, "alice"),
      identity(authority, "alice", { days: -5 }),
      identity(authority, "alice", { days: 5 }),
    ];
    for (const [index, identity] of wrong.entries()) {
      await rejects(meet(side.connect(tlsClient(authority, { identity }))), {
        name: "HostError",
      });
      await side.until(2 + index);
      match(
        side.rejected[1 + index],
        [/not in the trust store/, /has expired/, /not valid before/][index],
      );
    }
    deepEqual(side.served, []);
    equal(side.open.count, 0);
  },
);

testBothWays(
  "with optional client authentication, no certificate is anonymous, and a wrong one is rejected",
  async (listening) => {
    const clientCertificate = "requested";
    using side = await listening(tlsServer(authority, { clientCertificate }));
    (await side.connect(tlsClient(authority))).close();
    await side.until(1);
    equal(side.served[0].certificate, null);
    const alice = identity(stranger, "alice");
    const wrong = side.connect(tlsClient(authority, { identity: alice }));
    await rejects(meet(wrong), { name: "HostError" });
    await side.until(2);
    match(side.rejected[0], /not in the trust store/);
  },
);

Deno.test("an untrusted server certificate is reported with the reason", async () => {
  const hosts = ["localhost"];
  const cases: [TlsServer["identity"], RegExp][] = [
    [
      identity(stranger, "server", { hosts }),
      /signed by CN=stranger, which is not in the trust store/,
    ],
    [identity(authority, "server", { hosts, days: -5 }), /has expired on 2/],
    [identity(authority, "server", { hosts, days: 5 }), /not valid before 2/],
    [
      identity(authority, "server", { hosts: ["other.example"] }),
      /its certificate is for other\.example, not for localhost/,
    ],
  ];
  for (const host of [net, nodeHost().net]) {
    for (const [identity, message] of cases) {
      using side = await listening(tlsServer(authority, { identity }));
      await rejects(
        host.connect({ host: "localhost", port: side.port }, {
          tls: tlsClient(authority),
        }),
        { kind: "untrusted", message },
      );
    }
  }
});

Deno.test("a certificate for another host is accepted if host names are not verified", async () => {
  const server = tlsServer(authority, {
    identity: identity(authority, "server", { hosts: ["other.example"] }),
  });
  using side = await listening(server);
  const tls = tlsClient(authority, { checksHost: false });
  (await side.connect(tls)).close();
  (await side.connect(tls, "127.0.0.1")).close();
});

testBothWays(
  "new keys apply to new connections, and open ones stay",
  async (listening) => {
    let server = tlsServer(authority);
    using side = await listening(() => server);
    const before = await side.connect(tlsClient(authority));
    await side.until(1);
    server = tlsServer(stranger);
    await rejects(side.connect(tlsClient(authority)), { kind: "untrusted" });
    const after = await side.connect(tlsClient(stranger));
    const other = () => side.served.find(({ peer }) => peer === after.local);
    while (other() === undefined) await sleep(clock, 5);
    await say(before, side.served[0], "still here");
    await say(after, other()!, "here, too");
    before.close();
    after.close();
  },
);

testBothWays(
  "a plaintext client is rejected with the reason, or served if that is allowed",
  async (listening) => {
    using side = await listening(tlsServer(authority));
    const plain = await side.connect(null);
    await plain.write(Uint8Array.of(0, 0, 0, 4, 0, 18, 0, 0));
    const response = new Uint8Array(10);
    // An alert, by which clients can tell that this is TLS.
    equal(await plain.read(response), 7);
    equal(response[0], 0x15);
    plain.close();
    await side.until(1);
    deepEqual(side.rejected, [
      "it does not use TLS, and this listener requires it",
    ]);

    using both = await listening(tlsServer(authority), { allowsPlain: true });
    const open = await both.connect(null);
    const encrypted = await both.connect(tlsClient(authority));
    await open.write(new TextEncoder().encode("plain"));
    await both.until(2);
    const served = both.served.find(({ peer }) => peer === open.local)!;
    const target = new Uint8Array(100);
    equal(await served.read(target), 5);
    await say(served, open, "answer");
    open.close();
    encrypted.close();
  },
);

testBothWays(
  "a client that leaves during the handshake is not reported as rejected",
  async (listening) => {
    using side = await listening(tlsServer(authority));
    const hello = await clientHello();
    for (const leave of ["end", "resetAndDestroy"] as const) {
      const socket = connectTcp(side.port, "127.0.0.1").on("error", () => {});
      socket.write(hello);
      await once(socket, "data");
      socket[leave]();
      while (side.open.count > 0) await sleep(clock, 5);
      socket.destroy();
    }
    deepEqual([side.served, side.rejected], [[], []]);
  },
);

function clientHello(): Promise<Uint8Array> {
  return new Promise((resolve) => {
    const socket = new Duplex({
      read() {},
      write(bytes) {
        resolve(Uint8Array.from(bytes));
        client.destroy();
      },
    });
    const client = connectTls({ socket }).on("error", () => {});
  });
}

testBothWays(
  "a handshake must finish in time, and counts as a connection until then",
  async (listening) => {
    using side = await listening(tlsServer(authority), { handshakeMs: 200 });
    const silent = await side.connect(null);
    const slow = await side.connect(null);
    await slow.write(Uint8Array.of(0x16, 3, 1, 2, 0, 1)).catch(() => {});
    await side.until(2);
    deepEqual(side.rejected, Array(2).fill("no TLS handshake within 200 ms"));
    equal(side.open.count, 0);
    equal(await silent.read(new Uint8Array(1)), null);
    silent.close();
    slow.close();
  },
);

testBothWays(
  "no input from an unknown peer stops the listener",
  async (listening) => {
    using side = await listening(tlsServer(authority));
    const starts = [
      [0x16],
      [0x16, 3, 1, 0, 0],
      [0x16, 3, 1, 0xff, 0xff, 1],
      [0x16, 3, 3, 0, 4, 1, 0, 0, 0, 0x16, 3, 3, 0, 1, 9],
      [0x16, 3, 1, 0, 2, 9, 9, 0x17, 3, 3, 0, 1, 1],
      [0x15, 3, 3, 0, 2, 2, 40],
      [0x80, 0x2e, 1, 3, 1],
      [0x47, 0x45, 0x54, 0x20],
    ];
    for (const start of starts) {
      for (const cut of [1, start.length]) {
        const connection = await side.connect(null);
        await connection.write(Uint8Array.from(start.slice(0, cut)));
        await sleep(clock, 2);
        await connection.write(Uint8Array.from(start.slice(cut)))
          .catch(() => {});
        connection.close();
      }
    }
    const client = await side.connect(tlsClient(authority));
    client.close();
    while (side.open.count > 0) await sleep(clock, 5);
  },
);

Deno.test("a listener closes a connection at once if it does not admit it", async () => {
  using side = await listening(tlsServer(authority), { admit: () => null });
  await rejects(side.connect(tlsClient(authority)), { name: "HostError" });
  deepEqual(side.served, []);
});

Deno.test("a TLS client reports that a port does not speak TLS", async () => {
  const listener = await net.listen(
    { host: "127.0.0.1", port: freePorts() },
    (io) => {
      io.write(Uint8Array.of(0, 0, 0, 1, 1)).then(() => io.close());
    },
  );
  const { port } = listener.address;
  await rejects(
    net.connect({ host: "127.0.0.1", port }, { tls: tlsClient(authority) }),
    { kind: "untrusted", message: /does not speak TLS there|ended the TLS/ },
  );
  listener.close();
});

Deno.test("between servers a certificate has to name one of them, or its own machine", async () => {
  const server = tlsServer(authority, { clientCertificate: "required" });
  using side = await listening(server, { clientHosts: () => ["zk1"] });
  for (
    const [index, hosts] of [["zk1"], ["127.0.0.1"], ["zk9"], []].entries()
  ) {
    const own = identity(authority, "alice", { hosts });
    const client = await side.connect(tlsClient(authority, { identity: own }));
    await side.until(index + 1);
    client.close();
    equal(side.served.length, Math.min(index + 1, 2));
  }
  match(side.rejected[1], /names neither its machine nor one of the servers/);
});

Deno.test("servers are trusted with every kind of signature, but never with a version 1 certificate", async () => {
  for (const [name, { chain, authorities }] of Object.entries(made.chains)) {
    const own = { chain, privateKey: made.privateKey };
    using side = await listening(tlsServer(authority, { identity: own }));
    const outcome = await side.connect(tlsClient(authority, { authorities }))
      .then((client) => (client.close(), "believed"), String);
    match(
      `${name} ${outcome}`,
      name === "version1" ? /X.509 version 1/ : / believed$/,
    );
  }
});

Deno.test("a client's version 1 certificate is not trusted just for being in the trust store", async () => {
  const { chain } = made.chains.version1;
  using side = await listening(
    tlsServer(authority, { authorities: chain, clientCertificate: "required" }),
  );
  const own = { chain, privateKey: made.privateKey };
  const client = await side.connect(tlsClient(authority, { identity: own }));
  await side.until(1);
  client.close();
  equal(side.served.length, 0);
});

Deno.test("an untrusted self-signed certificate is reported as self-signed", () => {
  const root = derOf(stranger.certificate);
  const problem = (...chain: Uint8Array[]) =>
    chainProblem(chain, authority.certificate, Date.now());
  equal(
    problem(root),
    "its certificate is self-signed and not in the trust store",
  );
  equal(
    problem(derOf(identity(stranger, "server").chain), root),
    "its certificate is signed by CN=stranger, which is not in the trust store",
  );
});

Deno.test("a CA's name does not replace its signature; trailing bytes and expired certificates are rejected", () => {
  const own = derOf(identity(authority, "server").chain);
  equal(chainProblem([own], authority.certificate, Date.now()), null);
  match(
    chainProblem([own], testAuthority().certificate, Date.now())!,
    /another CA of that name/,
  );
  match(
    chainProblem(
      [Uint8Array.of(...own, 5, 0)],
      authority.certificate,
      Date.now(),
    )!,
    /malformed/,
  );
  const expired = derOf(identity(authority, "server", { days: -5 }).chain);
  match(
    chainProblem([expired], authority.certificate, Date.now())!,
    /has expired/,
  );
});

testBothWays(
  "a peer that is not read from must wait, and loses no data",
  async (listening) => {
    using side = await listening(tlsServer(authority));
    const unread = await side.connect(tlsClient(authority));
    const other = await side.connect(tlsClient(authority));
    await side.until(2);
    const block = new Uint8Array(32 << 20); // More than the kernel holds.
    const drain = async ({ local }: Connection) => {
      const server = side.served.find(({ peer }) => peer === local)!;
      const target = new Uint8Array(1 << 20);
      for (let left = block.length; left > 0;) {
        left -= (await server.read(target))!;
      }
    };
    let isWritten = false;
    const writing = unread.write(block).then(() => isWritten = true);
    for (let i = 0; i < 2; i++) {
      await Promise.all([other.write(block), drain(other)]);
    }
    equal(isWritten, false);
    await Promise.all([writing, drain(unread)]);
    unread.close();
    other.close();
  },
);

Deno.test("a pinned certificate is trusted, but cannot sign others", () => {
  const pinned = identity(authority, "server");
  equal(chainProblem([derOf(pinned.chain)], pinned.chain, Date.now()), null);
  const signer = knownAuthority(denoHost(), {
    certificate: pinned.chain,
    privateKey: pinned.privateKey,
  });
  const forged = derOf(identity(signer, "admin").chain);
  match(chainProblem([forged], pinned.chain, Date.now())!, /not a CA/);
  match(
    chainProblem(
      [forged, derOf(pinned.chain)],
      authority.certificate,
      Date.now(),
    )!,
    /not a CA/,
  );
  match(chainProblem([], authority.certificate, Date.now())!, /not available/);
});

Deno.test("no changed byte of a certificate passes verification", () => {
  const own = derOf(identity(authority, "server").chain);
  for (let index = 0; index < own.length; index++) {
    const changed = own.with(index, own[index] ^ 1 << index % 8);
    ok(
      chainProblem([changed], authority.certificate, Date.now()),
      `byte ${index}`,
    );
  }
});

testBothWays(
  "a cipher suite outside the list is rejected on both sides",
  async (listening) => {
    const cipherSuites = ["TLS_AES_128_GCM_SHA256"];
    using side = await listening(tlsServer(authority, { cipherSuites }));
    await rejects(
      side.connect(tlsClient(authority, { cipherSuites })),
      /not in ssl.cipher.suites/,
    );
    await side.until(1);
    deepEqual(side.served, []);
  },
);

Deno.test("a trial handshake rejects keys that cannot serve, and a listener survives them", async () => {
  const good = tlsServer(authority);
  equal(await trialHandshake(good), null);
  const privateKey = generateKeyPairSync("rsa", { modulusLength: 1024 })
    .privateKey
    .export({ type: "pkcs8", format: "pem" }) as string;
  const bad = { ...good, identity: { ...good.identity, privateKey } };
  match((await trialHandshake(bad))!, /rsa 1024 bits/);
  using side = await listening(bad);
  await rejects(side.connect(tlsClient(authority)));
});

Deno.test("a reissued certificate keeps its subject and key, and gets new host names", () => {
  const original = derOf(identity(authority, "alice").chain);
  const renewed = derOf(
    reissueCertificate(denoHost(), original, authority, ["kafka1"]),
  );
  equal(subjectOf(renewed), "CN=alice");
  equal(
    chainProblem([renewed], authority.certificate, Date.now(), {
      host: "kafka1",
    }),
    null,
  );
});

Deno.test(
  "an aborted TLS connection leaves no unsent data in the kernel",
  { ignore: Deno.build.os !== "linux" },
  async () => {
    using side = await listening(tlsServer(authority));
    const client = await side.connect(tlsClient(authority));
    await side.until(1);
    const hex = (port: number) =>
      port.toString(16).toUpperCase().padStart(4, "0");
    const port = Number(client.local.split(":").at(-1));
    const row = new RegExp(`:${hex(port)} \\w+:${hex(side.port)} `);
    const isInKernel = () => row.test(Deno.readTextFileSync("/proc/net/tcp"));
    // More than the buffers of both sides hold.
    const writing = client.write(new Uint8Array(2 ** 26)).catch(() => {});
    await side.served[0].read(new Uint8Array(1));
    ok(isInKernel());
    client.abort!();
    await writing;
    for (let turn = 0; isInKernel(); turn++) {
      ok(turn < 500, "The kernel still sends the data");
      await sleep(clock, 10);
    }
  },
);
