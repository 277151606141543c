// Migrates a live Apache Kafka 4.4 to kq and back with kq mirror. The cluster has SASL, ACLs,
// broker settings of its own, a Connect sink, a Streams application and a share group. After each
// move, Kafka's own tools must find no difference that kq mirror check did not name.
// Needs Java and Maven. Ends with `N passed, N failed, N skipped`.
//
// usage: scripts/deno run -A scripts/conformance/migration/main.ts

import { deepEqual, equal, ok } from "node:assert/strict";
import { runCommand } from "../../../core/testing/fixtures/command_world.ts";
import { eventually } from "../../../core/testing/wait_until.ts";
import type { Item } from "../../../core/tools/mirror/compare/item.ts";
import { startKafka, startKq } from "../../harness/brokers/single_broker.ts";
import { KAFKA_4, SMALL_JVM } from "../../harness/java/apache_kafka.ts";
import { JavaTools } from "../../harness/java/java_tools.ts";
import { KqProcess } from "../../harness/kq_process.ts";
import type { ManagedProcess } from "../../harness/process.ts";
import { writeProperties } from "../../harness/properties.ts";
import { Shop, WAIT } from "./shop.ts";
import { MigrationSite } from "./site.ts";
import { runSteps } from "./steps.ts";

const ODD_TOPICS = [
  "payments-internal",
  "db.replica",
  "__debezium-heartbeat.shop",
  "heartbeats",
  "device.heartbeats",
];
const HISTORY_MS = 60 * 86_400_000;

const work = await Deno.makeTempDir({ prefix: "kq-migration-" });
const flowFile = `${work}/mirror.properties`;
const tools = await JavaTools.open(KAFKA_4);
const [kafka, kq] = [
  new MigrationSite(tools, work),
  new MigrationSite(tools, work),
];
const shop = new Shop(work);
const processes: ManagedProcess[] = [];

async function mirror(line: string, expectedCode = 0): Promise<string> {
  const { exitCode, stdout, stderr } = await runCommand([
    "mirror",
    ...line.split(" "),
    flowFile,
    "--timeout=60s",
  ]);
  await Deno.writeTextFile(
    `${work}/commands.log`,
    `$ ${line}\n${stdout}${stderr}`,
    { append: true },
  );
  equal(exitCode, expectedCode, `kq mirror ${line}: ${stderr}`);
  return stdout;
}

/** The items that are not equal, as `KIND NAME`. An ACL goes by its resource. */
async function namedItems(hasSameOffsets: boolean): Promise<string[]> {
  const items: Item[] = JSON.parse(await mirror("check --items -o json"));
  // The tools cannot compare translated offsets; the applications' results show that they are right.
  return items.filter(({ kind, name, status }) =>
    status !== "equal" &&
    // Streams deletes a repartition topic's records as it goes.
    !(kind === "records" && name.endsWith("-repartition")) &&
    (hasSameOffsets || status !== "behind" || !kind.endsWith("group"))
  ).map((
    { kind, name },
  ) => `${kind} ${kind === "ACL" ? name.split('"')[3] : name}`);
}

/** Both kq mirror check and Kafka's tools find exactly these items different. */
async function expectDifferences(
  expected: readonly string[],
  hasSameOffsets: boolean,
): Promise<void> {
  await eventually(
    async () => deepEqual(await namedItems(hasSameOffsets), expected),
    {
      ...WAIT,
      timeoutMs: 60_000,
    },
  );
  await mirror("check");
  const theirs = await kafka.facts(hasSameOffsets),
    ours = await kq.facts(hasSameOffsets);
  for (
    const kind of [
      "topic",
      "record",
      "group connect-warehouse",
      "share group",
      "ACL",
      "user",
      "quota",
    ]
  ) {
    ok(
      theirs.keys().some((key) => key.startsWith(kind)),
      `the tools show no ${kind}`,
    );
  }
  const different = [...new Set([...theirs.keys(), ...ours.keys()])].filter(
    (key) => {
      // Each product has some settings that the other lacks.
      const isOneSided = /: setting (?!mirror\.)/.test(key) &&
        theirs.has(key) !== ours.has(key);
      return !isOneSided && theirs.get(key) !== ours.get(key);
    },
  );
  deepEqual(
    new Set(different.map((key) => key.split(": ")[0])),
    new Set(expected),
    different.map((key) =>
      `${key}: ${theirs.get(key)} on Kafka, ${ours.get(key)} on kq`
    ).join("\n"),
  );
  console.log(
    `     Kafka's tools compared ${theirs.size} facts; different: ${
      expected.join(", ") || "none"
    }`,
  );
}

async function startClusters(): Promise<void> {
  const old = await startKafka({
    work,
    port: kafka.port,
    classPath: tools.classPath,
    jvmFlags: SMALL_JVM,
    settings: {
      ...kafka.brokerSettings(`,CONTROLLER://127.0.0.1:${kafka.port + 1}`),
      "listener.security.protocol.map":
        "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT",
      "log.retention.hours": "2160",
      "message.max.bytes": "5000000",
      "compression.type": "lz4",
      "group.share.delivery.count.limit": "7",
    },
  });
  processes.push(old.process);
  const settings = {
    ...kq.brokerSettings(),
    "log.retention.check.interval.ms": "1000",
  };
  processes.push((await startKq({ work, port: kq.port, settings })).process);
  for (const site of [kafka, kq]) await site.createUser("admin");
  writeProperties(flowFile, {
    "clusters": "old,new",
    "old->new.enabled": "true",
    "mirror.all": "true",
    "replication.policy.class": "IdentityReplicationPolicy",
    ...kafka.clientSettings("admin", "old."),
    ...kq.clientSettings("admin", "new."),
  });
}

async function fillKafka(): Promise<void> {
  await kafka.createUser("app");
  for (
    const topic of [
      "shop.orders --partitions 3",
      "shop.jobs",
      "shop.counts --config retention.ms=-1",
      ...ODD_TOPICS,
    ]
  ) {
    await kafka.run("topics", `--create --topic ${topic}`);
  }
  for (const topic of ODD_TOPICS) {
    await tools.run("JavaTools$Fill", [
      `127.0.0.1:${kafka.port}`,
      topic,
      "0",
      "0",
      "20",
      `${Date.now() - HISTORY_MS}`,
    ]);
  }
  for (
    const acl of [
      ...["shop.", "connect-"].map((name) =>
        `--allow-principal User:app --operation All --resource-pattern-type prefixed --topic ${name} --group ${name} --transactional-id ${name}`
      ),
      "--allow-principal User:app --operation Describe --topic * --cluster",
      "--deny-principal User:app --operation Read --topic payments-internal",
    ]
  ) await kafka.run("acls", `--add ${acl}`);
  await kafka.run(
    "configs",
    "--alter --user app --add-config producer_byte_rate=5000000",
  );
  await kafka.run(
    "configs",
    "--alter --group shop.workers --add-config share.auto.offset.reset=earliest",
  );
}

const steps: Record<string, () => Promise<void>> = {
  "the applications run on Kafka": async () => {
    await startClusters();
    await fillKafka();
    await shop.start(kafka);
    await shop.produce(kafka);
    await shop.createSink();
    await shop.expectEachOnce(kafka);
  },
  "the check fails before the mirror starts, and passes while both run":
    async () => {
      await mirror("check --items", 1);
      const log = `${work}/mirror.log`;
      processes.push(
        new KqProcess(["mirror", "start", flowFile], { out: log, err: log }),
      );
      await shop.produce(kafka);
      await shop.expectEachOnce(kafka);
      await eventually(() => mirror("check"), WAIT);
    },
  "after the promotion, only what the check names differs": async () => {
    await shop.stop();
    await shop.produce(kafka);
    await eventually(() => mirror("status --max-lag 1ms"), WAIT);
    await mirror("promote --yes");
    // Kafka shows a share group's start offset from before its last acknowledgement.
    await expectDifferences([
      "share group shop.workers",
      "ACL kafka-cluster",
      "user app",
    ], true);
  },
  "the applications continue on kq with their backlog": async () => {
    await kq.createUser("app");
    await kq.run(
      "acls",
      "--add --allow-principal User:app --operation Describe --cluster",
    );
    await shop.start(kq);
    await shop.produce(kq);
    await shop.expectEachOnce(kq);
  },
  "after the failback, only offsets and what the check names differ":
    async () => {
      await kq.run(
        "configs",
        "--alter --topic shop.orders --add-config retention.ms=9000000000",
      );
      await kq.run(
        "acls",
        "--add --allow-principal User:app --operation Read --topic db.replica",
      );
      await mirror("return --copy-only");
      await shop.stop();
      await shop.produce(kq);
      // A Streams application stays in its group until its session expires.
      await eventually(() => mirror("return --dry-run"), WAIT);
      await mirror("return --yes");
      await expectDifferences(["ACL db.replica"], false);
    },
  "the applications continue on Kafka with their backlog": async () => {
    await shop.start(kafka);
    await shop.produce(kafka);
    await shop.expectEachOnce(kafka);
    await shop.expectNoMoreCounts(kafka);
  },
};

await runSteps(work, steps, async () => {
  await shop.stop();
  await Promise.all([
    tools.close(),
    ...processes.map((each) => each.end("SIGKILL")),
  ]);
});
