// Brokers of kq and of Apache Kafka 3.9.1 in one cluster. Each of three brokers switches
// from one to the other and back, under load, on the same directory and configuration. So
// the controller, the leaders and the group coordinators alternate between the two.
//
//   deno run -A scripts/kills/mixed_cluster.ts --rounds 1 --throughput 300
//
// A producer waits for all replicas, and a group member reads; both are Apache Kafka's
// own. At the end every acknowledged record must have been read, once and in order.
//
// usage: scripts/deno run -A scripts/kills/mixed_cluster.ts --changes 2 --throughput 100

import { pause } from "../../core/testing/wait_until.ts";
import {
  type Kind,
  type MixedBroker,
  MixedCluster,
} from "../harness/brokers/mixed_brokers.ts";
import { kafkaClassPath } from "../harness/java/apache_kafka.ts";
import {
  JavaPrograms,
  VerifiedConsumer,
  VerifiedProducer,
} from "../harness/java/java_programs.ts";
import { numberFlags } from "./flags.ts";
import { checkKept } from "./replication/kept_records.ts";

const flags = numberFlags(Deno.args, {
  /** Each round has three switches to kq and three back. */
  rounds: 1,
  /** Ends after this many switches; 0 ends after the rounds. */
  changes: 0,
  throughput: 300,
  partitions: 6,
});
const TOPIC = "kept";
const BROKER_COUNT = 3;

const classPath = await kafkaClassPath();
if (classPath === null) {
  console.log(
    "skipped: Apache Kafka takes Java 17, and Maven for the first run",
  );
  Deno.exit(0);
}
const programs = new JavaPrograms(classPath);
const work = await Deno.makeTempDir({ prefix: "kq-mixed-cluster-" });
const problems: string[] = [];
const problem = (text: string) => {
  console.log(`PROBLEM ${text}`);
  problems.push(text);
};
const cluster = await MixedCluster.open({
  directory: work,
  programs,
  brokerCount: BROKER_COUNT,
  problem,
});

async function change(
  broker: MixedBroker,
  kind: Kind,
  producer: VerifiedProducer,
): Promise<void> {
  const startMs = Date.now();
  await broker.stop();
  await producer.untilMore(`${broker.name} stops`);
  broker.start(kind);
  await cluster.untilInSync(TOPIC, flags.partitions);
  await cluster.electPreferred(TOPIC);
  await producer.untilMore("all brokers lead");
  const count = (wanted: Kind) =>
    cluster.brokers.filter(({ kind }) => kind === wanted).length;
  console.log(
    `${count("kq")} kq + ${count("Apache")} Apache: controller ${
      (await cluster.controller())?.kind
    }, leaders ${await cluster.leadersOf(TOPIC)}; longest pause ${
      producer.longestPauseMs(startMs)
    } ms`,
  );
}

try {
  for (const broker of cluster.brokers) broker.start("Apache");
  await cluster.untilRegistered(BROKER_COUNT);
  const bootstrap = cluster.addresses;
  await programs.run("org.apache.kafka.tools.TopicCommand", [
    ...["--bootstrap-server", bootstrap, "--create", "--topic", TOPIC],
    ...["--partitions", `${flags.partitions}`],
    ...["--replication-factor", `${BROKER_COUNT}`],
  ]);
  await cluster.untilInSync(TOPIC, flags.partitions);
  const common = { bootstrap, topic: TOPIC, directory: work };
  const { throughput } = flags;
  const producer = new VerifiedProducer(programs, {
    ...common,
    throughput,
    retries: true,
  });
  const consumer = new VerifiedConsumer(programs, { ...common, group: "g" });
  await pause(1000);
  await producer.untilMore("the start");
  const changes = Array.from({ length: flags.rounds }, () => [
    ...cluster.brokers.map((broker) => [broker, "kq"] as const),
    ...cluster.brokers.map((broker) => [broker, "Apache"] as const),
  ]).flat();
  for (const [broker, kind] of changes.slice(0, flags.changes || undefined)) {
    await change(broker, kind, producer);
  }
  await producer.stop();
  const { is } = await checkKept(producer.acknowledged(), consumer, problem);
  console.log(`${is}, ${producer.rejected().length} refused`);
  await consumer.stop();
} catch (error) {
  problem(error instanceof Error ? error.stack ?? error.message : `${error}`);
} finally {
  await cluster.end();
}
if (problems.length === 0) await Deno.remove(work, { recursive: true });
else console.log(`all files are kept in ${work}`);
Deno.exit(problems.length === 0 ? 0 : 1);
