// Authentication on a coordinator, configured by the same files as ZooKeeper and its
// clients.

import { equal, match } from "node:assert/strict";
import { run } from "../../core/tools/cli/run.ts";
import { denoHost } from "../../core/platform/host/deno_host.ts";
import {
  runCommand,
  startTestBroker,
} from "../../core/testing/fixtures/command_world.ts";
import { FakeProcess } from "../../core/testing/fakes/fake_process.ts";
import { commands } from "../mod.ts";

const DIGEST = "org.apache.zookeeper.server.auth.DigestLoginModule required";
const PLAIN =
  "org.apache.kafka.common.security.plain.PlainLoginModule required";

/** A JAAS file, as the environment refers to it. */
async function loginsOf(folder: string, name: string, text: string) {
  const path = `${folder}/${name}.conf`;
  await Deno.writeTextFile(path, text);
  return { KAFKA_OPTS: `-Djava.security.auth.login.config=${path}` };
}

async function startCoordinator(
  folder: string,
  env: { readonly [name: string]: string },
  ...settings: string[]
) {
  const process = new FakeProcess({ env });
  const ended = run([
    ...["coordinator", "start", "--data", `${folder}/zk`, "--client-port", "0"],
    ...["admin.enableServer=false", "superUser=root", ...settings],
  ], { host: denoHost(), process, table: commands });
  const ready = /(127\.0\.0\.1:\d+)/;
  while (!ready.test(process.stderr)) {
    await new Promise((done) => setTimeout(done, 5));
  }
  return {
    connect: ready.exec(process.stderr)![1],
    stop: () => {
      process.signal("SIGTERM");
      return ended;
    },
  };
}

Deno.test("brokers that authenticate to the coordinator protect their znodes from other clients", async () => {
  const folder = await Deno.makeTempDir({ prefix: "kq-zk-login-" });
  const server = await loginsOf(
    folder,
    "server",
    `Server { ${DIGEST} user_kafka="ge heim" user_eve="x" user_root="r"; };`,
  );
  const client = (user: string, password: string) =>
    loginsOf(
      folder,
      user,
      `Client { ${DIGEST} username="${user}" password="${password}"; };`,
    );
  const coordinator = await startCoordinator(folder, server);
  const { connect } = coordinator;
  const kafka = await client("kafka", "ge heim");
  const zk = (env: { readonly [name: string]: string }, ...argv: string[]) =>
    runCommand(["zk", ...argv, "-z", connect], { env });

  const made = await runCommand(["user", "create", "alice", "-z", connect], {
    env: kafka,
  });
  equal(made.exitCode, 0, made.stderr);
  const overrides = [`zookeeper.connect=${connect}`, "zookeeper.set.acl=true"]
    .flatMap((override) => ["--override", override]);
  const broker = await startTestBroker(
    `${folder}/data`,
    overrides,
    "PLAINTEXT",
    { env: kafka },
  );
  const created = await broker.kq(["topic", "create", "t"]);
  equal(created.exitCode, 0, created.stderr);

  const acl = await zk({}, "acl", "/brokers/topics/t");
  match(acl.stdout, /sasl +kafka +cdrwa/);
  match(acl.stdout, /world +anyone +r\b/);
  equal((await zk({}, "get", "/brokers/topics/t")).exitCode, 0);
  // Other users cannot write, and cannot read the password credentials.
  const eve = await client("eve", "x");
  for (const env of [{}, eve]) {
    const set = await zk(env, "set", "/brokers/topics/t", "x");
    match(set.stderr, /NO_AUTH|not authorized|may not/i);
    const get = await zk(env, "get", "/config/users/alice");
    match(get.stderr, /NO_AUTH|not authorized|may not/i);
  }
  equal((await zk(kafka, "get", "/config/users/alice")).exitCode, 0);
  const root = await client("root", "r");
  equal((await zk(root, "get", "/config/users/alice")).exitCode, 0);

  const wrong = await client("kafka", "wrong-word");
  const rejected = await zk(wrong, "ls", "/");
  equal(rejected.exitCode, 1, rejected.stderr);
  match(rejected.stderr, /login of "kafka" at 127\.0\.0\.1:\d+/);
  equal(rejected.stderr.includes("wrong-word"), false);
  equal(await broker.stop(), 0);
  await coordinator.stop();
  await Deno.remove(folder, { recursive: true });
});

Deno.test("znode ACLs need an authenticated identity", async () => {
  const result = await runCommand([
    ...["broker", "start", "--override", "zookeeper.connect=127.0.0.1:1"],
    ...["--override", "zookeeper.set.acl=true"],
    ...["--override", "listeners=PLAINTEXT://127.0.0.1:0"],
  ]);
  equal(result.exitCode, 2);
  match(
    result.stderr,
    /zookeeper\.set\.acl: expected credentials for the coordinator/,
  );
});

Deno.test("a coordinator that requires authentication rejects unauthenticated clients", async () => {
  const folder = await Deno.makeTempDir({ prefix: "kq-zk-login-" });
  const env = await loginsOf(
    folder,
    "both",
    // ZooKeeper reads the users of any login module, and Kafka's is often written here.
    `Server { ${PLAIN} user_a="b"; }; Client { ${DIGEST} username="a" password="b"; };`,
  );
  const { connect, stop } = await startCoordinator(
    folder,
    env,
    "sessionRequireClientSASLAuth=true",
  );
  const list = ["zk", "ls", "/", "-z", connect];
  equal((await runCommand(list, { env })).exitCode, 0);
  match((await runCommand(list)).stderr, /SASL authentication is required/);
  await stop();
  await Deno.remove(folder, { recursive: true });
});

Deno.test("quorum authentication needs its JAAS sections, and each step needs the previous one", async () => {
  const folder = await Deno.makeTempDir({ prefix: "kq-zk-login-" });
  for (
    const [key, reason] of [
      ["enableSasl", /expected a section QuorumServer in the file/],
      ["serverRequireSasl", /learnerRequireSasl: must be true/],
    ] as const
  ) {
    const { exitCode, stderr } = await runCommand([
      ...["coordinator", "start", "--data", folder, "--client-port", "0"],
      `quorum.auth.${key}=true`,
    ]);
    equal(exitCode, 2);
    match(stderr, reason);
  }
  await Deno.remove(folder, { recursive: true });
});

Deno.test("settings choose the JAAS section and the password of super", async () => {
  const folder = await Deno.makeTempDir({ prefix: "kq-zk-login-" });
  const { connect, stop } = await startCoordinator(
    folder,
    await loginsOf(
      folder,
      "server",
      `Server { ${DIGEST} user_ann="old"; }; Next { ${DIGEST} user_ann="new" user_super="old"; };`,
    ),
    "sasl.serverconfig=Next",
    "SASLAuthenticationProvider.superPassword=new",
  );
  for (const user of ["ann", "super"]) {
    for (const password of ["old", "new"]) {
      const env = await loginsOf(
        folder,
        user,
        `Client { ${DIGEST} username="${user}" password="${password}"; };`,
      );
      const { exitCode } = await runCommand(["zk", "ls", "/", "-z", connect], {
        env,
      });
      equal(exitCode, password === "new" ? 0 : 1, `${user}:${password}`);
    }
  }
  await stop();
  await Deno.remove(folder, { recursive: true });
});
