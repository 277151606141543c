// Upgrades a cluster of an earlier release to this version, one process at a time, and rolls
// it back, under idempotent, plain and transactional producers and a group. No acknowledged
// record may be lost, and no committed offset may move backward.
//
//   scripts/deno run -A scripts/kills/rolling_upgrade.ts RELEASE [ensemble|combined]
//
// RELEASE is a tag or commit in this repository's history. Exits with 1 if a check fails, and
// keeps the files.
//
// usage: scripts/deno run -A scripts/kills/rolling_upgrade.ts 60f74bc7 combined

import { createAdmin } from "../../core/client/admin.ts";
import { denoHost } from "../../core/platform/host/deno_host.ts";
import { SimRandom } from "../../core/testing/sim/random.ts";
import { pause } from "../../core/testing/wait_until.ts";
import { BrokerCluster } from "../harness/brokers/broker_cluster.ts";
import { kqCommand } from "../harness/kq_process.ts";
import { untilNone } from "./replication/moved_partitions.ts";
import { ReplicaClients } from "./replication/replica_clients.ts";
import { releasedCommand } from "./released_command.ts";

/** How long the clients run in each mix of versions. */
const LOAD_MS = 2000;
const IN_SYNC_MAX_MS = 120_000;

const [release, layout = "ensemble"] = Deno.args;
if (release === undefined || !["ensemble", "combined"].includes(layout)) {
  console.error("usage: rolling_upgrade.ts RELEASE [ensemble|combined]");
  Deno.exit(2);
}

const host = denoHost();
const work = await Deno.makeTempDir({ prefix: "kq-rolling-upgrade-" });
const problems: string[] = [];
const problem = (text: string): void => void problems.push(text);

const released = [await releasedCommand(release, work)];

const cluster = await BrokerCluster.start({
  directory: work,
  brokerCount: 3,
  isKraft: layout === "combined",
  kq: released,
  overrides: [
    "default.replication.factor=3",
    "min.insync.replicas=2",
    "offsets.topic.num.partitions=5",
    "transaction.state.log.num.partitions=5",
    "group.initial.rebalance.delay.ms=0",
  ],
  problem,
});
const admin = createAdmin(host, { "bootstrap.servers": cluster.addresses });
let acknowledgedCount = 0;
const clients = new ReplicaClients({
  host,
  bootstrap: cluster.addresses,
  directory: work,
  random: new SimRandom(1),
  partitionCount: 6,
  onAcknowledged: () => acknowledgedCount += 1,
  problem,
});

async function underReplicated(): Promise<string[]> {
  const listed = await admin.listTopics({ includeInternal: true });
  const topics = await admin.describeTopics(listed.map(({ name }) => name));
  return topics.flatMap(({ name, partitions }) =>
    partitions.filter(({ isr, replicas }) => isr.length < replicas.length)
      .map(({ partition, isr }) => `${name}-${partition} has the ISR ${isr}`)
  );
}

/** Waits until all replicas are in sync, and checks that writes are acknowledged. */
async function settle(step: string): Promise<void> {
  const left = await untilNone(
    () => underReplicated().catch((error) => [String(error)]),
    IN_SYNC_MAX_MS,
  );
  for (const line of left) problem(`${step}: ${line}`);
  const countBefore = acknowledgedCount;
  await pause(LOAD_MS);
  const stalled = await untilNone(
    () =>
      Promise.resolve(
        acknowledgedCount > countBefore ? [] : ["no write is acknowledged"],
      ),
    IN_SYNC_MAX_MS,
  );
  for (const line of stalled) problem(`${step}: ${line}`);
  console.log(`${step}: ${acknowledgedCount} writes acknowledged so far`);
}

async function roll(direction: string, kq: readonly string[]): Promise<void> {
  if (layout === "ensemble") {
    await cluster.killCoordinator();
    await cluster.startCoordinator(kq);
    await settle(`${direction} of the coordinator`);
  }
  for (const broker of cluster.brokers) {
    await broker.end("SIGTERM");
    broker.kq = kq;
    await broker.start();
    await settle(`${direction} of broker ${broker.id}`);
  }
}

try {
  await clients.start();
  await settle(`start of ${release}`);
  await roll("upgrade", kqCommand());
  await roll("rollback", released);
  await clients.finish();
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
  console.log(`FAILED  ${release} ${layout}; files are in ${work}`);
  Deno.exit(1);
}
await cluster.remove();
console.log("ok");
