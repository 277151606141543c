// A coordinator with TLS clients, on this machine.

import { deepEqual, equal, match, rejects } from "node:assert/strict";
import { connectZooKeeper } from "../client/zookeeper/zookeeper_client.ts";
import { loadCoordinatorConfig } from "../platform/config/coordinator/coordinator_config_load.ts";
import { denoHost } from "../platform/host/deno_host.ts";
import { securedClientNet } from "../platform/security/tls/secured_net.ts";
import { ensembleSsl } from "../platform/security/tls/zookeeper_ssl.ts";
import {
  identity,
  testAuthority,
  tlsClient,
} from "../testing/fixtures/certificates.ts";
import { startCoordinator } from "./coordinator_server.ts";

const authority = testAuthority();

async function withCoordinator(
  keys: readonly string[],
  run: (
    port: number,
    lines: readonly string[],
    adminPort?: number,
  ) => Promise<void>,
): Promise<void> {
  const directory = await Deno.makeTempDir();
  const own = identity(authority, "server", { hosts: ["localhost"] });
  const write = (name: string, text: string) =>
    Deno.writeTextFileSync(`${directory}/${name}`, text, { mode: 0o600 });
  write("server.pem", own.privateKey + own.chain);
  write("ca.crt", authority.certificate);
  const file = [
    `dataDir=${directory}/data`,
    "admin.enableServer=false",
    `ssl.keyStore.location=${directory}/server.pem`,
    `ssl.trustStore.location=${directory}/ca.crt`,
    `ssl.quorum.keyStore.location=${directory}/server.pem`,
    ...keys,
  ].join("\n");
  const { config } = loadCoordinatorConfig({
    file: { name: "zoo.cfg", bytes: new TextEncoder().encode(file) },
  });
  const lines: string[] = [];
  const coordinator = await startCoordinator({
    host: denoHost(),
    config,
    logger: (line) => lines.push(line),
  });
  const [, port] = /port (\d+)$/.exec(
    lines.find((line) => line.includes("accepts TLS")) ?? "",
  ) ?? [];
  try {
    await run(
      Number(port ?? coordinator.clientAddress?.port),
      lines,
      coordinator.adminAddress?.port,
    );
  } finally {
    await coordinator.shutdown();
    await Deno.remove(directory, { recursive: true });
  }
}

function connect(port: number, name: string | null) {
  const host = denoHost();
  const tls = tlsClient(authority, {
    identity: name === null ? null : identity(authority, name),
  });
  return connectZooKeeper({
    host: {
      ...host,
      net: securedClientNet(host.net, () => Promise.resolve(tls)),
    },
    connect: { servers: [{ host: "localhost", port }], chroot: "" },
    timeoutMs: 10_000,
    connectTimeoutMs: 10_000,
    logger: () => {},
  });
}

const MINE = [{ perms: 31, id: { scheme: "x509", id: "CN=alice" } }];

Deno.test("a znode that belongs to one certificate is denied to other clients", () =>
  withCoordinator(
    [
      "secureClientPort=0",
      "secureClientPortAddress=127.0.0.1",
      "X509AuthenticationProvider.superUser=CN=root",
    ],
    async (port) => {
      const alice = await connect(port, "alice");
      const bob = await connect(port, "bob");
      const root = await connect(port, "root");
      const data = Uint8Array.of(1);
      await alice.create({ path: "/a", data, mode: "persistent", acl: MINE });
      await rejects(bob.get("/a"), { errorName: "NO_AUTH" });
      equal((await alice.get("/a")).data?.[0], 1);
      equal((await root.get("/a")).data?.[0], 1);
      for (const client of [alice, bob, root]) await client.close();
    },
  ));

Deno.test("a unified port accepts clients with and without TLS", () =>
  withCoordinator(
    [
      "clientPort=0",
      "clientPortAddress=127.0.0.1",
      "client.portUnification=true",
      "ssl.clientAuth=none",
    ],
    async (port) => {
      const secured = await connect(port, null);
      const plain = await connectZooKeeper({
        host: denoHost(),
        connect: { servers: [{ host: "localhost", port }], chroot: "" },
        timeoutMs: 10_000,
        connectTimeoutMs: 10_000,
        logger: () => {},
      });
      await plain.create({ path: "/a", data: null, mode: "persistent" });
      equal((await secured.exists("/a"))?.version, 0);
      await secured.close();
      await plain.close();
    },
  ));

Deno.test("a coordinator without usable private keys does not start, and names ZooKeeper's setting", async () => {
  await rejects(
    withCoordinator(
      ["secureClientPort=0", "ssl.keyStore.location=/missing"],
      () => Promise.resolve(),
    ),
    (error: Error) => {
      match(error.message, /^ssl\.keyStore\.location: Cannot read "\/missing"/);
      return true;
    },
  );
});

Deno.test("with admin.forceHttps, the admin server accepts only TLS", () =>
  withCoordinator(
    [
      "clientPort=0",
      "clientPortAddress=127.0.0.1",
      "admin.enableServer=true",
      "admin.serverPort=0",
      "admin.forceHttps=true",
    ],
    async (_port, _lines, adminPort) => {
      using client = Deno.createHttpClient({
        caCerts: [authority.certificate],
      });
      const url = `//localhost:${adminPort}/commands/ruok`;
      equal(
        (await (await fetch(`https:${url}`, { client })).json()).command,
        "ruok",
      );
      await rejects(fetch(`http:${url}`, { client }));
    },
  ));

Deno.test("ssl.protocol=TLSv1.3 disables TLS 1.2 for clients", () => {
  const { config } = loadCoordinatorConfig({
    fallbacks: new Map([["ssl.protocol", "TLSv1.3"]]),
  });
  const versions = (prefix: "ssl" | "ssl.quorum") =>
    ensembleSsl(config, prefix, denoHost())["ssl.enabled.protocols"];
  deepEqual([versions("ssl"), versions("ssl.quorum")], [["TLSv1.3"], [
    "TLSv1.2",
    "TLSv1.3",
  ]]);
});

Deno.test("with admin.forceHttps and no keystore, the server starts without its admin server", () =>
  withCoordinator(
    [
      "clientPort=0",
      "clientPortAddress=127.0.0.1",
      "admin.enableServer=true",
      "admin.serverPort=0",
      "admin.forceHttps=true",
      "ssl.quorum.keyStore.location=",
    ],
    (_port, lines, adminPort) => {
      equal(adminPort, undefined);
      match(lines.join("\n"), /No admin server, because admin.forceHttps/);
      return Promise.resolve();
    },
  ));
