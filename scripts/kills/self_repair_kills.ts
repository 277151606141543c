// Five combined nodes under idempotent, plain and transactional producers and a group lose
// one node for good. With auto.repair.mode=on and no command, every partition must return to
// three in-sync replicas that are equal, and no acknowledged record may be lost.
//
//   deno run -A scripts/kills/self_repair_kills.ts --seed 7
//
// Exits with 1 if that does not hold, and keeps the files.
//
// usage: scripts/deno run -A scripts/kills/self_repair_kills.ts --seed 1 --partitions 5 --seconds 3

import { createAdmin } from "../../core/client/admin.ts";
import { denoHost } from "../../core/platform/host/deno_host.ts";
import { SimRandom } from "../../core/testing/sim/random.ts";
import { pause } from "../../core/testing/wait_until.ts";
import { clusterHealth } from "../../core/tools/health/cluster_health.ts";
import { verifyReplicas } from "../../core/tools/health/verify_replicas.ts";
import { BrokerCluster } from "../harness/brokers/broker_cluster.ts";
import { numberFlags } from "./flags.ts";
import { untilNone } from "./replication/moved_partitions.ts";
import { ReplicaClients } from "./replication/replica_clients.ts";

const flags = numberFlags(Deno.args, {
  seed: Math.floor(Math.random() * 1e9),
  partitions: 30,
  /** Seconds of load before the kill, and again after the repair. */
  seconds: 15,
  /** 1 kills the controller; otherwise the seed chooses the node. */
  controller: 0,
});
const REPAIR_MAX_MS = 240_000;

const random = new SimRandom(flags.seed);
const host = denoHost();
const work = await Deno.makeTempDir({ prefix: "kq-self-repair-kills-" });
const problems: string[] = [];
const problem = (text: string): void => void problems.push(text);

console.log(`seed ${flags.seed}`);
const cluster = await BrokerCluster.start({
  directory: work,
  brokerCount: 5,
  isKraft: true,
  overrides: [
    "auto.repair.mode=on",
    "auto.repair.grace.ms=5000",
    "offsets.topic.num.partitions=5",
    "transaction.state.log.num.partitions=5",
    "group.initial.rebalance.delay.ms=0",
  ],
  problem,
});
const admin = createAdmin(host, { "bootstrap.servers": cluster.addresses });
const clients = new ReplicaClients({
  host,
  bootstrap: cluster.addresses,
  directory: work,
  random: random.fork(),
  partitionCount: flags.partitions,
  onAcknowledged: () => {},
  problem,
});

/** The partitions that do not have three in-sync replicas without the dead node. */
async function unrepaired(deadId: number): Promise<string[]> {
  const { partitions } = await clusterHealth(admin);
  return partitions
    .filter(({ replicas, isr }) =>
      replicas.includes(deadId) || replicas.length !== 3 || isr.length !== 3
    )
    .map(({ topic, partition, replicas, isr }) =>
      `${topic}-${partition} has the replicas ${replicas} and the ISR ${isr}`
    );
}

try {
  await clients.start();
  await pause(flags.seconds * 1000);
  const { controllerId } = await admin.describeCluster();
  const victim = flags.controller === 1
    ? cluster.brokers[controllerId - 1]
    : random.pick(cluster.brokers);
  const affectedCount = (await unrepaired(victim.id)).length;
  await victim.end("SIGKILL");
  const killedMs = performance.now();
  const left = await untilNone(
    () => unrepaired(victim.id).catch((error) => [String(error)]),
    REPAIR_MAX_MS,
  );
  left.forEach(problem);
  const seconds = Math.round((performance.now() - killedMs) / 1000);
  console.log(
    `killed node ${victim.id}: ${affectedCount} partitions affected, ${left.length} left after ${seconds} s`,
  );
  await pause(flags.seconds * 1000);
  await clients.finish();
  const { partitions, dataProblems } = await clusterHealth(admin);
  dataProblems.forEach(problem);
  for (const each of partitions) {
    const { findings } = await verifyReplicas(admin, each, {
      bytesPerSecond: null,
      repairs: false,
    });
    for (const finding of findings) {
      problem(`${each.topic}-${each.partition}: ${finding}`);
    }
  }
} finally {
  await clients.end();
  admin.close();
  await cluster.end();
}
const verdict = clients.judge();
for (const line of verdict.lines) console.log(line);
problems.push(...verdict.problems);
if (problems.length > 0) {
  for (const line of problems) console.log(`PROBLEM ${line}`);
  console.log(`FAILED  --seed ${flags.seed}; files are in ${work}`);
  Deno.exit(1);
}
await cluster.remove();
console.log("ok");
