// The folder of `kq cluster start`: two brokers and a coordinator with a replicated
// topic, group offsets, SCRAM users, ACLs and quotas.

import { deepStrictEqual, equal, match, rejects } from "node:assert/strict";
import { dirname } from "node:path";
import { freePorts } from "../../../core/testing/free_ports.ts";
import { RunningKq } from "../../../core/testing/running_kq.ts";
import { createProducer, KafkaError } from "../../../library.ts";
import { DEADLINE_MS } from "../servers.ts";
import {
  type Cli,
  eventually,
  type Scenario,
  type ScenarioRun,
} from "./scenario.ts";

type ClientConfig = { readonly [name: string]: string };

const EXIT_FAILED = 1;

const BROKER_IDS = [1, 2];

const BROKER_SETTINGS = [
  "authorizer.class.name=kafka.security.authorizer.AclAuthorizer",
  // Brokers and the administrator use the PLAINTEXT listener.
  "super.users=User:ANONYMOUS",
  "sasl.enabled.mechanisms=SCRAM-SHA-256,SCRAM-SHA-512",
  "log.index.size.max.bytes=4096",
  "log.retention.ms=-1",
  "group.initial.rebalance.delay.ms=0",
  "offsets.topic.num.partitions=1",
  "offsets.topic.replication.factor=2",
  "offsets.retention.minutes=2147483647",
];

/** Settings that hold a port or a path. They are set at each start, and not archived. */
const LOCAL_SETTING =
  /^(listeners|log\.dirs|zookeeper\.connect|dataDir|clientPort|admin\.serverPort)=.*\n/gm;

const PLAN = JSON.stringify({
  version: 1,
  partitions: [{ topic: "audit", partition: 0, replicas: [2, 1] }],
});

export const cluster: Scenario = {
  name: "cluster",
  title: "a cluster keeps its topics, offsets, users, ACLs and quotas",

  async write(run) {
    for (const id of BROKER_IDS) {
      await createConfig(brokerFile(run, id), BROKER_SETTINGS);
    }
    await createConfig(coordinatorFile(run), ["clientPortAddress=127.0.0.1"]);
    const { admin } = await startCluster(run);
    await admin.ok(
      "topic create orders --partitions 2 --replication-factor 2 -c max.message.bytes=900000",
    );
    await admin.ok("topic create audit --partitions 1 --replication-factor 1");
    await admin.ok("produce orders -p 0", "a\nb\nc\n");
    await admin.ok("produce orders -p 1 -z zstd", "d\ne\n");
    await admin.ok("produce audit", "x\n");
    await admin.ok("consume orders:0 --group billing -s earliest -n 2");
    await admin.ok("user create alice --password-file -", "alice-secret");
    await admin.ok(
      "user create bob --password-file - --mechanism SCRAM-SHA-256 --iterations 8192",
      "bob-secret",
    );
    await admin.ok("acl add alice read write --topic orders");
    await admin.ok("acl add alice read --group bill --prefix");
    await admin.ok("acl add bob all --topic *");
    await admin.ok("acl add bob write --topic orders --deny");
    await admin.ok("quota set --user alice produce=10MB/s consume=20MB/s");
    await admin.ok("quota set --user bob --client reports requests=200");
    await admin.ok("quota set --user-defaults mutations=500");
    await admin.ok("quota set --ip 192.0.2.1 connections=100");
    await admin.ok("config set broker default log.cleaner.threads=2");
    await admin.ok("wait cluster --healthy --interval 50ms");
  },

  async verify(run) {
    const { admin, configOf } = await startCluster(run);
    await admin.ok("wait cluster --healthy --brokers 2 --interval 50ms");
    deepStrictEqual(
      await admin.sortedLines("consume orders --until-end -f %p:%o:%v\n"),
      ["0:0:a", "0:1:b", "0:2:c", "1:0:d", "1:1:e"],
    );
    for (
      const line of [
        "user list",
        "acl list",
        "quota list",
        "config get topic orders",
        "config get broker default",
      ]
    ) {
      await admin.values(line);
    }

    const alice = configOf("alice", "alice-secret", "SCRAM-SHA-512");
    const bob = configOf("bob", "bob-secret", "SCRAM-SHA-256");
    const as = (config: ClientConfig) =>
      run.cli(
        ...Object.entries(config).flatMap((entry) => ["-X", entry.join("=")]),
      );
    equal(await as(alice).ok("consume orders:0 --group billing -n 1"), "c\n");
    await as(alice).ok("produce orders -p 0", "f\n");
    equal(await as(bob).ok("consume orders:0 -s 3 -n 1"), "f\n");
    await assertWriteDenied(bob, "orders");
    await assertWriteDenied(alice, "audit");
    // The exit code of a listing that ACLs may have shortened was corrected to 1.
    match((await as(alice).attempt("topic list")).stdout, /orders/);
    const wrongPassword = as({ ...alice, "sasl.password": "wrong" });
    equal((await wrongPassword.attempt("topic list")).exitCode, EXIT_FAILED);

    await recordAdminCommands(admin);
    equal(await admin.ok("consume audit --until-end"), "x\n");
  },
};

/** Records the JSON fields of the commands that administer a cluster. */
async function recordAdminCommands(admin: Cli): Promise<void> {
  await admin.fields("topic describe orders");
  await admin.fields("broker list");
  await admin.fields("acl check alice write --topic orders");
  await admin.fields("acl add carol read --topic orders");
  await admin.fields("quota set --user carol produce=1MB/s");
  await admin.fields("user create carol");
  await admin.fields("user rotate alice");
  await admin.fields("user delete bob --yes");
  await admin.fields("reassign plan --topics audit -r 2");
  await admin.ok("acl add bob write --topic orders");
  await admin.fields("acl remove bob write --topic orders --yes");
  await admin.fields("reassign execute -", PLAN);
  await eventually(() => admin.fields("reassign verify -", PLAN), undefined);
  await eventually(() => admin.fields("cluster health"), undefined);
  await eventually(() => admin.fields("cluster restart-order"), undefined);
}

async function assertWriteDenied(
  config: ClientConfig,
  topic: string,
): Promise<void> {
  const producer = createProducer({
    ...config,
    "max.block.ms": String(DEADLINE_MS),
  });
  try {
    await rejects(
      async () => await producer.send({ topic, value: "denied" }),
      (error) =>
        error instanceof KafkaError &&
        error.errorName === "TOPIC_AUTHORIZATION_FAILED",
    );
  } finally {
    await producer.close();
  }
}

/** Starts the cluster in the run's folder on free ports. */
async function startCluster(run: ScenarioRun) {
  const port = freePorts(6);
  const address = (index: number) => `127.0.0.1:${port + index}`;
  for (const id of BROKER_IDS) {
    await addLocalSettings(run, brokerFile(run, id), [
      `listeners=PLAINTEXT://${address(id - 1)},SASL_PLAINTEXT://${
        address(id + 1)
      }`,
    ]);
  }
  await addLocalSettings(run, coordinatorFile(run), [
    `dataDir=${run.folder}/coordinator/1`,
    `clientPort=${port + 4}`,
    `admin.serverPort=${port + 5}`,
  ]);
  const process = new RunningKq(["cluster", "start", "--data", run.folder]);
  // Sending the signal fails if the process has exited already.
  run.defer(() => process.stop().catch(() => process.ended()));
  await process.until(/^ready on /m);
  return {
    admin: run.cli("-b", address(0)),
    configOf: (user: string, password: string, mechanism: string) => ({
      "bootstrap.servers": address(2),
      "security.protocol": "SASL_PLAINTEXT",
      "sasl.mechanism": mechanism,
      "sasl.username": user,
      "sasl.password": password,
    }),
  };
}

function brokerFile({ folder }: ScenarioRun, id: number): string {
  return `${folder}/broker-${id}/server.properties`;
}

function coordinatorFile({ folder }: ScenarioRun): string {
  return `${folder}/coordinator/1/zoo.cfg`;
}

async function createConfig(
  file: string,
  lines: readonly string[],
): Promise<void> {
  await Deno.mkdir(dirname(file), { recursive: true });
  await Deno.writeTextFile(file, `${lines.join("\n")}\n`);
}

/** Adds settings to a file until the end of the run. */
async function addLocalSettings(
  run: ScenarioRun,
  file: string,
  lines: readonly string[],
): Promise<void> {
  await Deno.writeTextFile(file, `${lines.join("\n")}\n`, { append: true });
  run.defer(async () => {
    const text = await Deno.readTextFile(file);
    await Deno.writeTextFile(file, text.replace(LOCAL_SETTING, ""));
  });
}
