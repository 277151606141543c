// kq user: managing users before and after a cluster's first broker starts.

import { deepEqual, equal, match, notEqual } from "node:assert/strict";
import { denoHost } from "../../core/platform/host/deno_host.ts";
import {
  runCommand,
  startTestBroker,
} from "../../core/testing/fixtures/command_world.ts";
import { startZnodeServer } from "../../core/testing/fakes/znode_server.ts";

const SCRAM = [
  "listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT",
  "inter.broker.listener.name=PLAINTEXT",
  "sasl.enabled.mechanisms=SCRAM-SHA-256,SCRAM-SHA-512",
].flatMap((override) => ["--override", override]);

function as(user: string, password: string, mechanism = "SCRAM-SHA-512") {
  return [
    "security.protocol=SASL_PLAINTEXT",
    `sasl.mechanism=${mechanism}`,
    `sasl.username=${user}`,
    `sasl.password=${password}`,
  ].flatMap((setting) => ["-X", setting]);
}

async function withFolder(use: (folder: string) => Promise<void>) {
  const folder = await Deno.makeTempDir({ prefix: "kq-user-" });
  try {
    await use(folder);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
}

Deno.test("a broker that requires authentication gets its first user before it starts", () =>
  withFolder(async (folder) => {
    const data = ["--data", `${folder}/data`];
    const made = await runCommand(
      ["user", "create", "admin", ...data, "-o", "json"],
    );
    equal(made.exitCode, 0, made.stderr);
    const [{ user, password, mechanisms }] = JSON.parse(made.stdout);
    deepEqual([user, mechanisms], ["admin", [
      "SCRAM-SHA-512",
      "SCRAM-SHA-256",
    ]]);
    match(password, /^[\w-]{32}$/);
    const broker = await startTestBroker(`${folder}/data`, SCRAM);
    const busy = await runCommand(["user", "list", ...data]);
    equal(busy.exitCode, 2, busy.stderr);
    match(busy.stderr, /another broker is using this directory|holds it/);

    const admin = as("admin", password, "SCRAM-SHA-256");
    const kq = (...argv: string[]) => broker.kq([...argv, ...admin]);
    // Any character is allowed, and standard input keeps the password out of the process
    // list.
    const zoe = await broker.kq(
      ["user", "create", "Zoë, =", "--password-file", "-", ...admin],
      { stdin: 'p ä"ss,=\n' },
    );
    equal(zoe.exitCode, 0, zoe.stderr);
    equal(zoe.stdout.includes("ss,="), false, "It is known already");
    const listed = await broker.kq(
      ["user", "list", "-o", "name", ...as("Zoë, =", 'p ä"ss,=')],
    );
    deepEqual(listed.stdout.trim().split("\n").sort(), ["Zoë, =", "admin"]);

    equal((await kq("user", "create", "admin")).exitCode, 3);
    const again = await kq("user", "create", "admin", "--if-not-exists");
    equal(again.exitCode, 0, again.stderr);
    equal((await kq("user", "list")).exitCode, 0, "It keeps its password");

    const rotated = await kq("user", "rotate", "Zoë, =", "-o", "json");
    const [{ password: next }] = JSON.parse(rotated.stdout);
    notEqual(next, password);
    const list = ["topic", "list"];
    equal(
      (await broker.kq([...list, ...as("Zoë, =", 'p ä"ss,=')])).exitCode,
      1,
    );
    equal((await broker.kq([...list, ...as("Zoë, =", next)])).exitCode, 0);
    equal((await kq("user", "rotate", "nobody")).exitCode, 4);

    equal((await kq("user", "delete", "Zoë, =")).exitCode, 2);
    equal((await kq("user", "delete", "Zoë, =", "--yes")).exitCode, 0);
    equal((await broker.kq([...list, ...as("Zoë, =", next)])).exitCode, 1);
    equal((await kq("user", "delete", "Zoë, =", "--yes")).exitCode, 4);
    equal(
      (await kq("user", "delete", "x", "--yes", "--if-exists")).exitCode,
      0,
    );
    await broker.stop();
  }));

Deno.test("brokers of an ensemble authenticate to each other as a user created in advance", () =>
  withFolder(async (folder) => {
    const server = await startZnodeServer(denoHost(), {
      port: 0,
      directory: `${folder}/zk`,
    });
    const connect = `${server.connect}/new/cluster`;
    const made = await runCommand(
      ["user", "create", "broker", "-z", connect, "-o", "json"],
    );
    equal(made.exitCode, 0, made.stderr);
    const [{ password }] = JSON.parse(made.stdout);
    const jaas =
      `org.apache.kafka.common.security.scram.ScramLoginModule required username="broker" password="${password}";`;
    // As Apache Kafka's scripts pass it.
    await Deno.writeTextFile(
      `${folder}/jaas.conf`,
      `KafkaServer { ${jaas} };\nKafkaClient { ${jaas} };\n`,
    );
    const keys = (id: number) => [
      ...SCRAM,
      ...[
        `broker.id=${id}`,
        `zookeeper.connect=${connect}`,
        "sasl.mechanism.inter.broker.protocol=SCRAM-SHA-512",
        `listener.name.plaintext.scram-sha-512.sasl.jaas.config=${jaas}`,
      ].flatMap((override) => ["--override", override]),
    ];
    const first = await startTestBroker(`${folder}/1`, keys(1));
    const second = await startTestBroker(`${folder}/2`, keys(2));
    const env = {
      KAFKA_OPTS:
        `-Xmx1g -Djava.security.auth.login.config=${folder}/jaas.conf`,
    };
    const client = [
      ...["-X", "security.protocol=SASL_PLAINTEXT"],
      ...["-X", "sasl.mechanism=SCRAM-SHA-512"],
    ];
    const topic = ["topic", "create", "t", "--replication-factor", "2"];
    const created = await first.kq([...topic, ...client], { env });
    equal(created.exitCode, 0, created.stderr);
    const sent = await second.kq(
      ["produce", "t", "-X", "acks=all", ...client],
      { env, stdin: "a\n" },
    );
    equal(sent.exitCode, 0, sent.stderr);
    await second.stop();
    await first.stop();
    await server.stop();
  }));
