// A controller of kq or of Apache Kafka 3.9.1, with brokers of the other kind. Topics are
// created, expanded and deleted, also while a broker is offline. Brokers of each kind are
// stopped and killed, the controller last, and all of them coordinate groups and
// transactions throughout.
//
//   deno run -A scripts/kills/mixed_controller.ts --kq 1 --controller 1
//
// The first of the three brokers are kq's. All producers, consumers and copiers are
// Apache Kafka's own. At the end every acknowledged record must exist once and in order,
// and so must every copy.
//
// usage: scripts/deno run -A scripts/kills/mixed_controller.ts --kq 2 --controller 3 --kills 1 --throughput 100

import { waitUntil } from "../../core/testing/wait_until.ts";
import {
  INTERNAL_PARTITIONS,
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
import {
  nameIn,
  TransactionalCopies,
} from "./transactions/transactional_copies.ts";

const flags = numberFlags(Deno.args, {
  /** How many of the three brokers are kq's. */
  kq: 1,
  /** Which broker is controller at first. */
  controller: 1,
  /** How many brokers are killed, one after the other. */
  kills: 3,
  throughput: 200,
});
const BROKER_COUNT = 3;
const PARTITION_COUNT = 3;
const [KEPT, COPIED, GROWN, GONE, LATE] = [
  "kept",
  "copied",
  "grown",
  "gone",
  "late",
];

const classPath = await kafkaClassPath();
if (classPath === null) {
  console.log(
    "skipped: Apache Kafka takes Java 17, and Maven for the first run",
  );
  Deno.exit(0);
}
const programs = new JavaPrograms(classPath);
const work = await Deno.makeTempDir({ prefix: "kq-mixed-controller-" });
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
const bootstrap = cluster.addresses;
const first = cluster.broker(flags.controller)!;
const others = cluster.brokers.filter((broker) => broker !== first);

async function topics(...args: string[]): Promise<void> {
  await programs.run("org.apache.kafka.tools.TopicCommand", [
    ...["--bootstrap-server", bootstrap],
    ...args,
  ]);
}

const make = (topic: string, partitions: number, replicas = BROKER_COUNT) =>
  topics(
    ...["--create", "--topic", topic, "--partitions", `${partitions}`],
    ...["--replication-factor", `${replicas}`],
  );

function foldersOf({ dataDirectory }: MixedBroker, topic: string): string[] {
  return [...Deno.readDirSync(dataDirectory)].map(({ name }) => name)
    .filter((name) =>
      name.startsWith(`${topic}-`) && !name.endsWith("-delete")
    );
}

async function say(what: string): Promise<void> {
  const controller = await cluster.controller();
  console.log(
    `${what}: controller ${controller?.name}, ${KEPT} led by ${await cluster
      .leadersOf(KEPT)}, groups by ${await cluster.leadersOf(
        "__consumer_offsets",
      )}, transactions by ${await cluster.leadersOf("__transaction_state")}`,
  );
}

/** Changes topics while a broker that hosts their replicas is offline. */
async function changeTopicsWithout(offline: MixedBroker): Promise<void> {
  await offline.stop();
  await cluster.untilInSync(KEPT, PARTITION_COUNT, BROKER_COUNT - 1);
  await topics("--delete", "--topic", GONE);
  await make(LATE, 2, BROKER_COUNT - 1);
  await topics("--alter", "--topic", GROWN, "--partitions", "3");
  await cluster.untilInSync(LATE, 2, BROKER_COUNT - 1);
  offline.start();
  await cluster.untilInSync(KEPT, PARTITION_COUNT);
  await waitUntil(
    async () =>
      !(await cluster.children("/brokers/topics")).includes(GONE) &&
      cluster.brokers.every((broker) => foldersOf(broker, GONE).length === 0),
    `end of a deleted topic once ${offline.name} is back`,
  );
  await make(GONE, 2);
  await cluster.untilInSync(GONE, 2);
  await cluster.untilInSync(GROWN, 3, BROKER_COUNT - 1);
  await say(`topics have changed without ${offline.name}`);
}

async function killAndStart(
  broker: MixedBroker,
  producer: VerifiedProducer,
): Promise<void> {
  const startMs = Date.now();
  await broker.stop("SIGKILL");
  await producer.untilMore(`${broker.name} is killed`);
  if (broker.kind === "Apache") {
    // It exits at once if its previous registration still exists.
    await waitUntil(
      async () => await cluster.registered(broker) === null,
      `end of the session of ${broker.name}`,
    );
  }
  await cluster.startAgain(broker);
  await cluster.untilRegistered(BROKER_COUNT);
  await cluster.untilInSync(KEPT, PARTITION_COUNT);
  await cluster.electPreferred(KEPT);
  await say(
    `${broker.name} was killed, and is back; longest pause ${
      producer.longestPauseMs(startMs)
    } ms`,
  );
}

/** A controller that is elected after a leader's return has not seen it go offline. */
async function returnUnseen(broker: MixedBroker): Promise<void> {
  const before = await cluster.states(KEPT);
  await cluster.withoutController(async () => {
    await broker.stop("SIGKILL");
    await cluster.startAgain(broker);
  });
  await waitUntil(
    async () =>
      (await cluster.states(KEPT)).every(({ leader_epoch }, index) =>
        leader_epoch > before[index].leader_epoch
      ),
    `new leader epoch after the return of ${broker.name}`,
  );
  await cluster.untilInSync(KEPT, PARTITION_COUNT);
  await say(`${broker.name} was back before a controller was elected`);
}

try {
  for (const broker of cluster.brokers) {
    broker.kind = broker.id <= flags.kq ? "kq" : "Apache";
  }
  first.start();
  await cluster.untilRegistered(1);
  for (const broker of others) broker.start();
  await cluster.untilRegistered(BROKER_COUNT);
  await make(KEPT, PARTITION_COUNT);
  await make(COPIED, PARTITION_COUNT);
  // New partitions need as many live brokers as they have replicas.
  await make(GROWN, 1, BROKER_COUNT - 1);
  await make(GONE, 2);
  await cluster.untilInSync(KEPT, PARTITION_COUNT);
  const common = { bootstrap, topic: KEPT, directory: work };
  const { throughput } = flags;
  const producer = new VerifiedProducer(programs, {
    ...common,
    throughput,
    retries: true,
  });
  const consumer = new VerifiedConsumer(programs, {
    ...common,
    group: nameIn(0, INTERNAL_PARTITIONS, "readers"),
  });
  await producer.untilMore("the start");
  const copies = new TransactionalCopies({
    ...{ programs, bootstrap, from: KEPT, to: COPIED },
    partitionCount: PARTITION_COUNT,
    internalPartitionCount: INTERNAL_PARTITIONS,
  });
  await cluster.untilInSync("__transaction_state", INTERNAL_PARTITIONS);
  await cluster.electPreferred(KEPT);
  await say("all brokers lead");
  const other = others.find(({ kind }) => kind !== first.kind) ?? others[0];
  await changeTopicsWithout(other);
  const killed = [other, ...others.filter((each) => each !== other), first];
  for (const broker of killed.slice(0, flags.kills)) {
    await killAndStart(broker, producer);
  }
  if (other.kind !== first.kind) await returnUnseen(cluster.broker(1)!);
  await producer.stop();
  const { records, is } = await checkKept(
    producer.acknowledged(),
    consumer,
    problem,
  );
  console.log(`${is}, ${producer.rejected().length} refused`);
  await consumer.stop();
  await copies.finish();
  let copiedCount = 0;
  for (let index = 0; index < PARTITION_COUNT; index++) {
    const copied = await copies.read(index);
    const source = records.filter(({ partition }) => partition === index)
      .map(({ value }) => value);
    copiedCount += copied.length;
    if (copied.join() !== source.join()) {
      problem(
        `partition ${index} has ${source.length} records, its copy ${copied.length}, of them ${
          new Set(copied).size
        } different`,
      );
    }
  }
  console.log(
    `${copiedCount} records copied in transactions by ${copies.runCount} copiers, ${copies.failedCount} of them gave up`,
  );
} catch (error) {
  problem(error instanceof Error ? error.stack ?? error.message : `${error}`);
} finally {
  await cluster.end();
}
if (problems.length === 0) await Deno.remove(work, { recursive: true });
else console.log(`all files are kept in ${work}`);
Deno.exit(problems.length === 0 ? 0 : 1);
