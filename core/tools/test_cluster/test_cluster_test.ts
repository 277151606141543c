// startBroker(), kq run and faults, with real processes.

import { deepEqual, equal, match, ok, rejects } from "node:assert/strict";
import {
  createAdmin,
  createGroupConsumer,
  createProducer,
} from "../../../library.ts";
import { startBroker, type TestBroker } from "../../../testing.ts";
import { denoHost } from "../../platform/host/deno_host.ts";
import { runCommand } from "../../testing/fixtures/command_world.ts";
import { basic, RestClient } from "../../testing/fixtures/rest_client.ts";
import { RunningKq } from "../../testing/running_kq.ts";
import { waitUntil } from "../../testing/wait_until.ts";

const exists = (path: string) => denoHost().disk.stat(path) !== null;

async function kq(
  { env }: TestBroker,
  line: string,
  stdin?: string,
): Promise<string> {
  const words = [
    ...line.split(" "),
    "--command-config",
    env.KAFKA_CLIENT_PROPERTIES,
    "--timeout=60s",
  ];
  const { exitCode, stdout, stderr } = await runCommand(words, { stdin });
  equal(exitCode, 0, `${line}: ${stderr}`);
  return stdout;
}

Deno.test("request faults affect what they select, and nothing else", async () => {
  await using broker = await startBroker({ topics: ["a", "b"], faults: true });
  const { faults } = broker;
  const producer = createProducer({ ...broker.clientConfig, "client.id": "p" });
  const lost = await faults.add({
    api: "Produce",
    drop: true,
    when: "after",
    count: 1,
  });
  await producer.send({ topic: "a", value: "1" });
  equal(await lost.hits(), 1);
  await kq(broker, "fault add --api produce --topic b --error invalid_record");
  await faults.add({ api: "Produce", delayMs: 20, count: 1 });
  const sent = await Promise.allSettled(
    ["a", "b"].map((topic) => producer.send({ topic, value: "2" })),
  );
  deepEqual(sent.map(({ status }) => status), ["fulfilled", "rejected"]);
  await kq(broker, "fault clear");
  const fetch = await faults.add({
    api: "Fetch",
    topic: "a",
    error: "NOT_LEADER_OR_FOLLOWER",
    count: 2,
  });
  equal(await kq(broker, "consume a --until-end"), "1\n2\n");
  equal(await fetch.hits(), 2);
  const clients = JSON.parse(
    await kq(broker, "client list --sample 10ms -o json"),
  );
  const row = clients.find((each: { clientId: string }) =>
    each.clientId === "p"
  );
  deepEqual([row.principal, row.softwareName], ["User:ANONYMOUS", "kq"]);
  ok(row.bytesIn > 0 && row.bytesOut > 0);
  await producer.close();
  await rejects(faults.add({ api: "Prodce", drop: true }), /did you mean/);
  await rejects(faults.add({ broker: 7, drop: true }), /no broker 7/);
  await rejects(kq(broker, "fault add --broker 7 --drop"), /no broker 7/);
  await faults.restart();
  equal(await kq(broker, "consume a --until-end"), "1\n2\n");
  for (const protocol of ["classic", "consumer"]) {
    const consumer = createGroupConsumer({
      ...broker.clientConfig,
      "group.id": protocol,
      "group.protocol": protocol,
      "auto.offset.reset": "earliest",
    });
    consumer.subscribe(["a"]);
    await waitUntil(
      async () => (await consumer.poll(200)).length > 0,
      "records",
    );
    await kq(broker, `fault rebalance ${protocol}`);
    const members = async () =>
      await kq(broker, `group describe ${protocol} --state -o json`);
    match(
      await members(),
      protocol === "classic"
        ? /PreparingRebalance/
        : /Empty|Reconciling|Stable/,
    );
    await consumer.close();
  }
});

Deno.test("three brokers with SASL and TLS are stopped, paused and change leaders", async () => {
  await using broker = await startBroker({
    brokers: 3,
    topics: ["a"],
    sasl: true,
    tls: true,
    faults: true,
  });
  const admin = createAdmin(broker.clientConfig);
  const leader = async () =>
    (await admin.describeTopics(["a"]))[0].partitions[0].leader;
  await kq(broker, "produce a", "1\n");
  const moved = await broker.faults.moveLeader("a", 0);
  await waitUntil(async () => await leader() === moved, "the new leader");
  await kq(broker, `fault stop ${moved}`);
  await waitUntil(async () => await leader() !== moved, "a failover");
  await kq(broker, `fault start ${moved}`);
  await broker.faults.pause(1);
  await kq(broker, "fault resume 1");
  equal(await kq(broker, "consume a --until-end"), "1\n");
  admin.close();
  await broker.stop();
  ok(!exists(broker.directory));
});

Deno.test("kq run passes the exit code on, and rejects faults without the flag", async () => {
  const script =
    'echo "$KAFKA_BOOTSTRAP_SERVERS $KAFKA_CLIENT_PROPERTIES"; trap "exit 9" TERM; while kill -0 $PPID; do sleep 0.1; done';
  for (const signal of ["SIGTERM", "SIGKILL"] as const) {
    const run = new RunningKq(["run", "--", "sh", "-c", script]);
    const [, address, path] = await run.until(/(\S+) (\S+properties)/);
    const { stderr } = await runCommand(["fault", "list", "-b", address]);
    match(stderr, /Fault injection is disabled/);
    equal(await run.stop(signal), signal === "SIGTERM" ? 9 : 137);
    await waitUntil(() => !exists(path), "the cleanup");
  }
});

Deno.test("the rest option serves records over HTTP to the cluster's users", async () => {
  await using broker = await startBroker({
    rest: true,
    sasl: true,
    topics: ["a"],
  });
  equal(broker.env.KAFKA_REST_URL, broker.restUrl);
  const { username, password } = broker.sasl!;
  const post = async (headers = {}) =>
    (await new RestClient(broker.restUrl!, headers).post("/topics/a", "x"))
      .status;
  deepEqual([await post(), await post(basic(username, password))], [401, 200]);
});

Deno.test("the registry option serves a schema registry, also beside SASL", async () => {
  await using broker = await startBroker({ registry: true, sasl: true });
  equal(broker.env.SCHEMA_REGISTRY_URL, broker.registryUrl);
  const register = async (schema: string) => {
    const response = await fetch(
      `${broker.registryUrl}/subjects/a-value/versions`,
      {
        method: "POST",
        headers: { "content-type": "application/vnd.schemaregistry.v1+json" },
        body: JSON.stringify({ schema }),
      },
    );
    return [response.status, (await response.json()).id];
  };
  deepEqual(await register('"string"'), [200, 1]);
  deepEqual(await register('"int"'), [409, undefined]);
});

Deno.test("a fault skips requests, and a seed makes its probability repeatable", async () => {
  await using broker = await startBroker({ topics: ["a"], faults: true });
  const producer = createProducer({
    ...broker.clientConfig,
    "enable.idempotence": false,
  });
  const outcomes = async (rule: object, count: number) => {
    await using _fault = await broker.faults.add({
      api: "Produce",
      error: "INVALID_RECORD",
      ...rule,
    });
    let text = "";
    for (let i = 0; i < count; i++) {
      text += await producer.send({ topic: "a", value: "" }).then(
        () => ".",
        () => "x",
      );
    }
    return text;
  };
  equal(await outcomes({ skip: 2, count: 1 }, 5), "..x..");
  const first = await outcomes({ probability: 0.5, seed: 7 }, 30);
  ok(first.includes("x") && first.includes("."), first);
  equal(await outcomes({ probability: 0.5, seed: 7 }, 30), first);
  await producer.close();
});

Deno.test("stop() deletes the data of a cluster whose process was killed", async () => {
  await using broker = await startBroker({ faults: true });
  Deno.kill(broker.pid, "SIGKILL");
  await rejects(broker.faults.list(), /has exited with code 137/);
  await broker.stop();
  ok(!exists(broker.directory));
});

Deno.test("kq apply --prune keeps the credential that it authenticates with", async () => {
  await using broker = await startBroker({ sasl: true });
  const { password } = broker.sasl!;
  const prune = (stdin: string, ...settings: string[]) =>
    runCommand([
      ...["apply", "-", "--prune", "--yes", "-b", broker.bootstrapServers],
      ...[
        "security.protocol=SASL_PLAINTEXT",
        "sasl.mechanism=SCRAM-SHA-512",
        ...settings,
      ]
        .flatMap((setting) => ["-X", setting]),
    ], { stdin });
  const jaas =
    "sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule " +
    `required username="admin" password="${password}";`;
  for (
    const settings of [[jaas], [
      "sasl.username=admin",
      `sasl.password=${password}`,
    ]]
  ) {
    const { exitCode, stderr } = await prune("users: []", ...settings);
    equal(exitCode, 3, stderr);
    match(stderr, /would delete the SCRAM-SHA-512 credential of admin/);
  }
  const { exitCode, stdout, stderr } = await prune(
    "users: [{name: admin, password: {env: P}, mechanisms: [SCRAM-SHA-512]}]",
    jaas,
  );
  equal(exitCode, 0, stderr);
  match(stdout, /delete user admin \(SCRAM-SHA-256\)/);
});
