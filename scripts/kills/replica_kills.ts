// Replicating brokers are killed, stopped, paused, disconnected, slowed down and left
// without a disk, by seed, under idempotent, plain and transactional producers with
// acks=all, and a group. No acknowledged record may be lost, reordered or duplicated, and
// no transaction torn. The run also measures how long writes stall.
//
//   deno run -A scripts/kills/replica_kills.ts --seed 7 --seconds 300 [--kafka 1 | --kraft 1]
//
// With `--perMachine 2`, each broker is a machine with two brokers, and every fault hits both at once.
//
// Link and disk faults need network namespaces, and failing disks a C compiler; faults
// that the machine does not support are skipped. Exits with 1 if a check fails, and keeps
// the files.
//
// usage: scripts/deno run -A scripts/kills/replica_kills.ts --seed 1 --seconds 15 --every 2 --longest 2

import { denoHost } from "../../core/platform/host/deno_host.ts";
import { SimRandom } from "../../core/testing/sim/random.ts";
import { pause } from "../../core/testing/wait_until.ts";
import { BrokerCluster } from "../harness/brokers/broker_cluster.ts";
import { Standstills } from "../harness/brokers/standstills.ts";
import {
  enterOwnNetwork,
  OwnNetwork,
} from "../harness/environment/own_network.ts";
import { kafkaClassPath } from "../harness/java/apache_kafka.ts";
import { numberFlags } from "./flags.ts";
import { KEPT, ReplicaClients } from "./replication/replica_clients.ts";
import { drawFault } from "./replication/replica_faults.ts";

const flags = numberFlags(Deno.args, {
  seed: Math.floor(Math.random() * 1e9),
  seconds: 60,
  /** Seconds from one fault to the next, unless that one takes longer. */
  every: 5,
  /** Seconds that a fault may last at most. */
  longest: 30,
  /** 1 for only kill -9 and SIGTERM of single brokers. */
  ends: 0,
  partitions: 6,
  brokers: 3,
  /** `brokers.per.machine`; not with --kafka. */
  perMachine: 1,
  /** How many of them are Apache Kafka's. */
  kafka: 0,
  /** 1 for combined KRaft-style nodes in place of a coordinator; not with --kafka or --secure. */
  kraft: 0,
  /** The session timeout of the brokers. */
  session: 6000,
  /** `replica.lag.time.max.ms`. */
  lag: 10_000,
  /** 1 for TLS on all links, and SCRAM at the brokers. */
  secure: 0,
  /** 1 to keep the files in any case. */
  keep: 0,
});
/** How often one of the copiers is killed as well. */
const COPIER_CHANCE = 0.3;
/** How often the next fault strikes before all are in sync again. */
const UNSETTLED_CHANCE = 0.2;
/** Time for the clients to get going. */
const SETTLE_MS = 3000;
/**
 * Reasons why a broker may exit by itself. Like Apache Kafka's, it waits only a limited
 * time for a coordinator, and gives up a disk that has no space for the leader epochs of
 * a log that it has truncated. A combined node exits when its controller cannot write.
 */
const MAY_END =
  /Cannot reach ZooKeeper|disk|log directory|leader-epoch-checkpoint.*no space left|\/coordinator\/.*(no space left|input\/output)/i;
/** How long brokers may take until all are in sync again. */
const IN_SYNC_MAX_MS = 90_000;
const FINISH_MAX_MS = 180_000;

if (flags.kraft === 1 && flags.kafka + flags.secure > 0) {
  console.error("--kraft cannot be combined with --kafka or --secure");
  Deno.exit(2);
}
if (flags.perMachine > 1 && flags.kafka > 0) {
  console.error("--perMachine cannot be combined with --kafka");
  Deno.exit(2);
}
// Downloaded before the script enters its own network.
const classPath = flags.kafka === 0 ? "" : await kafkaClassPath();
if (classPath === null) {
  console.error("Apache Kafka cannot be had here: it takes Java and Maven");
  Deno.exit(1);
}
await enterOwnNetwork(Deno.args);
const network = await OwnNetwork.make(flags.brokers);
const random = new SimRandom(flags.seed);
const work = await Deno.makeTempDir({ prefix: "kq-replica-kills-" });
const problems: string[] = [];
const startMs = performance.now();

function say(line: string): void {
  const seconds = ((performance.now() - startMs) / 1000).toFixed(1);
  console.log(`${seconds.padStart(6)} s  ${line}`);
}

function problem(text: string): void {
  say(`PROBLEM ${text}`);
  problems.push(text);
}

console.log(
  `seed ${flags.seed}: ${flags.seconds} s, a fault each ${flags.every} s`,
);
const cluster = await BrokerCluster.start({
  directory: work,
  brokerCount: flags.brokers,
  brokersPerMachine: flags.perMachine,
  apache: {
    count: flags.kafka,
    classPath,
    jvmFlags: ["-XX:TieredStopAtLevel=1"],
  },
  isSecure: flags.secure === 1,
  isKraft: flags.kraft === 1,
  overrides: [
    // Only Apache Kafka's brokers need settings to replicate.
    ...flags.kafka === 0
      ? []
      : ["default.replication.factor=3", "min.insync.replicas=2"],
    `zookeeper.session.timeout.ms=${flags.session}`,
    "zookeeper.connection.timeout.ms=60000",
    `broker.session.timeout.ms=${flags.session}`,
    `replica.lag.time.max.ms=${flags.lag}`,
    "offsets.topic.num.partitions=5",
    "transaction.state.log.num.partitions=5",
    "transaction.abort.timed.out.transaction.cleanup.interval.ms=1000",
    "group.initial.rebalance.delay.ms=0",
    "group.consumer.session.timeout.ms=6000",
    "group.consumer.min.session.timeout.ms=1000",
    "group.consumer.heartbeat.interval.ms=500",
    "group.consumer.min.heartbeat.interval.ms=500",
  ],
  network,
  problem,
});
const standstills = new Standstills(flags.partitions);
const clients = new ReplicaClients({
  host: denoHost(),
  bootstrap: cluster.addresses,
  login: cluster.login,
  directory: work,
  random: random.fork(),
  partitionCount: flags.partitions,
  isMixed: flags.kafka > 0,
  onAcknowledged: (partition) => standstills.acknowledged(partition),
  problem,
});

async function untilInSync(): Promise<void> {
  const isInSync = await cluster.untilInSync(
    KEPT,
    flags.partitions,
    {
      limitMs: IN_SYNC_MAX_MS,
      onEnded: ({ id, lastWords, kind }) => {
        say(`  broker ${id} has ended, and is started again: ${lastWords}`);
        if (kind === "kq" && !MAY_END.test(lastWords)) {
          problem(`broker ${id}: ${lastWords}`);
        }
      },
    },
  );
  if (isInSync) return;
  const states = await cluster.statesOf(KEPT, flags.partitions);
  problem(
    `not all are in sync again after ${IN_SYNC_MAX_MS} ms: ${
      JSON.stringify(states)
    }`,
  );
}

/** Injects a fault, waits until it is over, and usually until all replicas are in sync. */
async function strike(): Promise<void> {
  const { kind, victims, strike } = await drawFault({
    cluster,
    random,
    longestMs: flags.longest * 1000,
    endsOnly: flags.ends === 1,
  });
  const ids = victims.flatMap(({ brokerIds }) => brokerIds);
  const states = await cluster.statesOf(KEPT, flags.partitions);
  const led = new Set(
    states.keys().filter((index) => ids.includes(states[index].leader)),
  );
  const controller = await cluster.controller();
  say(`${kind}: ${ids} (controller ${controller?.id ?? "none"})`);
  faultCount += 1;
  // A fault that overlaps the previous one would measure both.
  if (isSettled) standstills.begin({ kind, led });
  const beganMs = performance.now();
  if (random.chance(COPIER_CHANCE)) await clients.killCopier();
  await strike(() => {
    say(`  writes stood still: ${standstills.end()}`);
    if (isSettled) standstills.begin({ kind: `return after ${kind}`, led });
  });
  const overMs = performance.now();
  const lasted = `  over after ${Math.round(overMs - beganMs)} ms`;
  isSettled = !random.chance(UNSETTLED_CHANCE);
  if (!isSettled) {
    standstills.forget();
    return say(`${lasted}; the next one at once`);
  }
  await untilInSync();
  const inSyncMs = Math.round(performance.now() - overMs);
  while (!standstills.isOverSince(overMs)) {
    if (performance.now() > overMs + IN_SYNC_MAX_MS) {
      return problem(`writes do not go on ${IN_SYNC_MAX_MS} ms later`);
    }
    await pause(10);
  }
  say(
    `${lasted}, all in sync ${inSyncMs} ms later; writes stood still: ${standstills.end()}`,
  );
}

/** Clients of an unavailable cluster would retry forever. */
async function untilFinished(): Promise<void> {
  const late = Promise.withResolvers<never>();
  const timer = setTimeout(
    () =>
      late.reject(
        new Error(`clients do not finish within ${FINISH_MAX_MS} ms`),
      ),
    FINISH_MAX_MS,
  );
  await Promise.race([clients.finish(), late.promise])
    .finally(() => clearTimeout(timer));
}

let faultCount = 0;
let isSettled = true;
let isDone = false;
try {
  await clients.start();
  await pause(SETTLE_MS);
  const endMs = performance.now() + flags.seconds * 1000;
  while (performance.now() < endMs && problems.length === 0) {
    const dueMs = performance.now() + flags.every * 1000;
    await strike();
    await pause(Math.max(0, dueMs - performance.now()));
  }
  await untilInSync();
  await untilFinished();
  isDone = true;
} finally {
  await clients.end();
  await cluster.end();
  if (!isDone) say(`files are in ${work}`);
}

const verdict = clients.judge();
verdict.lines.forEach(say);
problems.push(...verdict.problems);
say(`${faultCount} faults`);
standstills.lines().forEach(say);
if (problems.length > 0) {
  for (const line of problems) console.log(`PROBLEM ${line}`);
  console.log(
    `FAILED  deno run -A scripts/kills/replica_kills.ts ${
      Object.entries(flags).map(([key, value]) => `--${key} ${value}`).join(" ")
    }\nfiles are in ${work}`,
  );
  for (const { disk } of cluster.brokers) await disk?.keep();
  Deno.exit(1);
}
if (flags.keep === 1) console.log(`files are in ${work}`);
else await cluster.remove();
console.log("ok");
