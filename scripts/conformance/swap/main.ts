// Checks that a swap from Apache Kafka to kq changes no setting: DescribeConfigs before and
// after it, and the settings that Kafka's Docker wrapper derives from mixed variables.
//
// usage: scripts/deno run -A scripts/conformance/swap/main.ts

import { deepEqual, equal, fail, match } from "node:assert/strict";
import { ConfigResourceType, createAdmin } from "../../../core/client/admin.ts";
import { brokerKeyEffect } from "../../../core/platform/config/broker/broker_checks.ts";
import { denoHost } from "../../../core/platform/host/deno_host.ts";
import { runCommand } from "../../../core/testing/fixtures/command_world.ts";
import { parseProperties } from "../../../core/platform/config/properties.ts";
import { eventually } from "../../../core/testing/wait_until.ts";
import { KraftCluster } from "../../harness/brokers/kraft_cluster.ts";
import { openMixedCluster } from "../../harness/brokers/cluster_presets.ts";
import {
  KAFKA_3,
  KAFKA_4,
  requireKafkaClassPath,
  SMALL_JVM,
} from "../../harness/java/apache_kafka.ts";
import { compileProgram } from "../../harness/java/compile.ts";
import { LineProcess } from "../../harness/line_process.ts";
import { variableMixes } from "./variable_mixes.ts";

const MIX_COUNT = 500;

const ZOOKEEPER_MODE = `${KAFKA_3} in ZooKeeper mode`;

const DIFFERING_IN_3: readonly string[] = [
  "broker group.coordinator.rebalance.protocols",
  "broker group.share.partition.max.record.locks",
];

/** The settings whose value differs after a swap. docs/start/migrating.md summarizes them. */
const DIFFERING: Readonly<Record<string, readonly string[]>> = {
  [ZOOKEEPER_MODE]: [
    ...DIFFERING_IN_3,
    // Its default follows the memory limit. The harness sets it for the other versions.
    "broker log.cleaner.dedupe.buffer.size",
  ],
  [KAFKA_3]: [
    ...DIFFERING_IN_3,
    // The harness sets these two. Kafka 3.9 does not know them, so it hides their values.
    "broker share.coordinator.state.topic.min.isr",
    "broker share.coordinator.state.topic.replication.factor",
  ],
  [KAFKA_4]: [
    "broker config.providers",
    "broker group.coordinator.rebalance.protocols",
    "broker sasl.oauthbearer.expected.audience",
    "broker sasl.oauthbearer.jwt.validator.class",
  ],
};

const APACHE_NODE = {
  KAFKA_PROCESS_ROLES: "broker,controller",
  KAFKA_NODE_ID: "1",
  KAFKA_CONTROLLER_QUORUM_VOTERS: "1@localhost:9093",
  KAFKA_CONTROLLER_LISTENER_NAMES: "CONTROLLER",
  KAFKA_LISTENERS: "PLAINTEXT://:9092,CONTROLLER://:9093",
  KAFKA_LOG_DIRS: "/nonexistent",
};

/** The values of the broker's and of a topic's settings, by `broker KEY` and `topic KEY`. */
type Description = ReadonlyMap<string, string | null>;

async function describe(bootstrap: string): Promise<Description> {
  const admin = createAdmin(denoHost(), { "bootstrap.servers": bootstrap });
  try {
    const configs = { "retention.ms": "86400000", "preallocate": "true" };
    await admin.createTopics([{
      name: "orders",
      partitionCount: 1,
      replicationFactor: 1,
      configs,
    }]);
    return await eventually(async () => {
      const described = await admin.describeConfigs([
        { type: ConfigResourceType.broker, name: "1" },
        { type: ConfigResourceType.topic, name: "orders" },
      ]);
      return new Map(described.flatMap(({ error, entries }, index) => {
        equal(error, null);
        return entries.map(({ name, value }) =>
          [`${["broker", "topic"][index]} ${name}`, value] as const
        );
      }));
    });
  } finally {
    admin.close();
  }
}

async function swapKraftNode(
  directory: string,
  version: string,
): Promise<void> {
  await using cluster = await KraftCluster.start({ directory, version });
  const before = await describe(cluster.bootstrap);
  await cluster.stop();
  await cluster.startKq();
  compareDescriptions(version, before, await describe(cluster.bootstrap));
  expectChangesLogged(version, cluster.nodes[0].logFile);
}

async function swapZookeeperBroker(directory: string): Promise<void> {
  await Deno.mkdir(directory);
  const cluster = await openMixedCluster({
    directory,
    classPath: await requireKafkaClassPath(KAFKA_3),
    brokerCount: 1,
    problem: fail,
  });
  try {
    const [broker] = cluster.brokers;
    await cluster.register(broker);
    const before = await describe(broker.address);
    await broker.end("SIGTERM");
    broker.kind = "kq";
    await cluster.register(broker);
    compareDescriptions(ZOOKEEPER_MODE, before, await describe(broker.address));
    expectChangesLogged(KAFKA_3, broker.logFile);
    // A restart of kq is no takeover, but a second swap after a rollback is.
    for (const kind of ["kq", "kafka", "kq"] as const) {
      await broker.end("SIGTERM");
      broker.kind = kind;
      await cluster.register(broker);
    }
    const log = Deno.readTextFileSync(broker.logFile);
    equal(log.match(/Adoption: the first retention check/g)?.length, 2);
  } finally {
    await cluster.end();
  }
}

function expectChangesLogged(version: string, logFile: string): void {
  const log = Deno.readTextFileSync(logFile);
  // kq serves the same group protocols as Kafka 4.
  equal(log.includes("protocols defaults to"), version === KAFKA_3, log);
  match(
    log,
    /Adoption: preallocate of topic orders has no effect.*will delete nothing/s,
  );
}

function compareDescriptions(
  version: string,
  before: Description,
  after: Description,
): void {
  const differing = [...before.keys()].sort().filter((name) =>
    after.has(name)
      ? after.get(name) !== before.get(name)
      // kq does not describe the settings of features that it lacks.
      : !name.startsWith("broker ") ||
        brokerKeyEffect(name.split(" ")[1]) !== "none"
  );
  console.log(
    `Kafka ${version} describes ${before.size} settings; kq lacks ${
      [...before.keys()].filter((name) => !after.has(name)).length
    }`,
  );
  for (const name of differing) {
    console.log(
      `  ${name}: ${JSON.stringify(before.get(name))}, then ${
        JSON.stringify(after.get(name))
      }`,
    );
  }
  deepEqual(differing, DIFFERING[version]);
}

async function compareWithWrapper(directory: string): Promise<void> {
  const classPath = await compileProgram(
    await requireKafkaClassPath(KAFKA_4),
    new URL("DockerWrapper.java", import.meta.url),
  );
  const wrapper = new LineProcess("the wrapper", "java", [
    ...SMALL_JVM,
    "-cp",
    classPath,
    "DockerWrapper",
    directory,
  ]);
  const known = (texts: Iterable<[string, string]>) =>
    Object.fromEntries(
      [...texts].filter(([key]) =>
        key !== "broker.id" && brokerKeyEffect(key) !== "unknown"
      ),
    );
  let stopCount = 0;
  try {
    for (const mix of await variableMixes(MIX_COUNT, 1)) {
      const env = { ...APACHE_NODE, ...mix };
      const expected = known(
        Object.entries(JSON.parse(await wrapper.ask(JSON.stringify(env)))),
      );
      const print = (more: Record<string, string>) =>
        runCommand(["broker", "start", "--from-env", "--print-config"], {
          env: { ...env, ...more },
        });
      let result = await print({});
      if (result.stderr.includes("KQ_REPLACES=apache")) {
        stopCount++;
        result = await print({ KQ_REPLACES: "apache" });
      }
      equal(result.exitCode, 0, result.stderr);
      const { texts } = parseProperties(
        new TextEncoder().encode(result.stdout),
        "output",
      );
      deepEqual({ mix, ...known(texts) }, { mix, ...expected });
    }
  } finally {
    await wrapper.close();
  }
  console.log(
    `${MIX_COUNT} mixes give the wrapper's settings, ${stopCount} of them once the image is stated`,
  );
}

const work = await Deno.makeTempDir({ prefix: "kq-swap-" });
const checks = [
  () => compareWithWrapper(work),
  ...[KAFKA_3, KAFKA_4].map((version) => () =>
    swapKraftNode(`${work}/${version}`, version)
  ),
  () => swapZookeeperBroker(`${work}/zookeeper-mode`),
];
let failed = 0;
for (const check of checks) {
  await check().catch((error) => {
    console.log(`FAIL ${error}`);
    failed++;
  });
}
await Deno.remove(work, { recursive: true });
console.log(`${checks.length - failed} passed, ${failed} failed`);
Deno.exitCode = Math.min(failed, 1);
