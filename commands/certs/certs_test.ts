// From `kq certs create` to a broker that authenticates its clients by their
// certificates.

import { equal, match } from "node:assert/strict";
import { denoHost } from "../../core/platform/host/deno_host.ts";
import type { Disk } from "../../core/platform/host/host.ts";
import {
  runCommand,
  startTestBroker,
} from "../../core/testing/fixtures/command_world.ts";

Deno.test("certificates from kq certs create identify principals for authorization", async () => {
  const folder = await Deno.makeTempDir();
  const certs = `${folder}/certs`;
  try {
    const made = await runCommand([
      ...["certs", "create", certs, "--host", "localhost"],
      ...["--host", "127.0.0.1", "--client", "alice", "--client", "bob"],
    ]);
    equal(made.exitCode, 0, made.stderr);
    for (const name of ["ca.key", "server.pem", "alice.pem"]) {
      equal(Deno.statSync(`${certs}/${name}`).mode! & 0o777, 0o600, name);
    }
    const broker = await startTestBroker(`${folder}/data`, [
      `${certs}/server.properties`,
      "--override",
      "authorizer.class.name=kafka.security.authorizer.AclAuthorizer",
      ...["--override", "super.users=User:alice;User:localhost"],
    ], "SSL");
    try {
      const create = (topic: string, config: string[]) =>
        broker.kq(["topic", "create", topic, "--timeout", "10s", ...config]);
      const as = (name: string) => [
        "--command-config",
        `${certs}/${name}.properties`,
      ];
      const alice = await create("orders", as("alice"));
      equal(alice.exitCode, 0, alice.stderr);
      const byLibrdkafka = await create("stock", [
        "--command-config",
        `${certs}/alice.conf`,
      ]);
      equal(byLibrdkafka.exitCode, 0, byLibrdkafka.stderr);
      const unverified = await create(
        "sales",
        [
          "security.protocol=ssl",
          "enable.ssl.certificate.verification=false",
          `ssl.key.location=${certs}/alice.pem`,
        ].flatMap((setting) => ["-X", setting]),
      );
      equal(unverified.exitCode, 0, unverified.stderr);
      const bob = await create("prices", as("bob"));
      match(bob.stderr, /AUTHORIZATION_FAILED|not authorized|may not/i);
      await broker.kq([
        "acl",
        "add",
        "bob",
        "describe",
        "--topic",
        "orders",
        ...as("alice"),
      ]);
      const written = await broker.kq(["produce", "orders", ...as("bob")], {
        stdin: "x\n",
      });
      match(
        written.stderr,
        /Cannot get a producer id: No permission.*Write on the topic/,
      );
      const nobody = await create("prices", [
        ...["-X", "security.protocol=SSL"],
        ...["-X", `ssl.truststore.location=${certs}/ca.crt`],
      ]);
      match(nobody.stderr, /requires a certificate, and none was sent/);
    } finally {
      await broker.stop();
    }
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});

Deno.test("a client's certificate replaces no other on a file system that ignores case", async () => {
  const folder = await Deno.makeTempDir();
  const host = denoHost();
  const disk: Disk = Object.create(host.disk);
  disk.stat = (path) => host.disk.stat(path.replace("Server", "server"));
  try {
    const { exitCode, stderr } = await runCommand(
      ["certs", "create", folder, "--host", "localhost", "--client", "Server"],
      { host: { ...host, disk } },
    );
    equal(exitCode, 3);
    match(stderr, /Server.pem would replace another certificate/);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});
