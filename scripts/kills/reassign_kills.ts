// Partitions are reassigned back and forth under idempotent, plain and transactional
// producers and a group, while every other broker is killed and restarted; some
// reassignments are canceled midway and started again. Nothing may be lost or duplicated,
// and at the end no throttle or folder may be left.
//
//   deno run -A scripts/kills/reassign_kills.ts --seed 7
//   deno run -A scripts/kills/reassign_kills.ts --throttle 4000000     is that rate kept?
//
// Exits with 1 if a check fails, and keeps the files.
//
// usage: scripts/deno run -A scripts/kills/reassign_kills.ts --seed 1 --moves 2 --partitions 8

import { createAdmin } from "../../core/client/admin.ts";
import { denoHost } from "../../core/platform/host/deno_host.ts";
import { SimRandom } from "../../core/testing/sim/random.ts";
import { pause } from "../../core/testing/wait_until.ts";
import { BrokerCluster } from "../harness/brokers/broker_cluster.ts";
import type { ClusterBroker } from "../harness/brokers/cluster_broker.ts";
import { numberFlags } from "./flags.ts";
import {
  leftovers,
  movePartitions,
  standingOf,
  type Target,
  untilNone,
} from "./replication/moved_partitions.ts";
import { KEPT, ReplicaClients } from "./replication/replica_clients.ts";
import { measureThrottle } from "./replication/throttled_move.ts";

const flags = numberFlags(Deno.args, {
  seed: Math.floor(Math.random() * 1e9),
  /** There and back counts as two. */
  moves: 20,
  partitions: 20,
  /** Bytes per second for the first reassignment; each later one has more to copy. */
  rate: 200_000,
  /** Instead of the above, measures how well this throttle is kept, without any kills. */
  throttle: 0,
  /** 1 for TLS on all links, and SCRAM at the brokers. */
  secure: 0,
  /** 1 to keep the files in any case. */
  keep: 0,
});
const BROKERS = 4;
const FACTOR = 3;
/** How often a reassignment is canceled midway and started again. */
const RECALL_CHANCE = 0.25;
const DOWNTIME_MAX_MS = 2000;
const REGISTERED_MAX_MS = 60_000;
const MOVED_MAX_MS = 120_000;
const CLEAN_MAX_MS = 60_000;
/** How far a throttled reassignment's duration may be from what its rate implies. */
const THROTTLE_TOLERANCE = 0.1;

const random = new SimRandom(flags.seed);
const host = denoHost();
const work = await Deno.makeTempDir({ prefix: "kq-reassign-kills-" });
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

/** Three of four brokers; `side` 1 includes the one that 0 lacks, and has other leaders. */
function targetOf(side: number): Target {
  return Array.from({ length: flags.partitions }, (_, partition) =>
    Array.from(
      { length: FACTOR },
      (_, place) => (partition + 2 * side + place) % BROKERS + 1,
    ));
}

async function killAndStart(broker: ClusterBroker): Promise<void> {
  if (broker.hasEnded) problem(`broker ${broker.id}: ${broker.lastWords}`);
  await broker.end("SIGKILL");
  await pause(random.between(0, DOWNTIME_MAX_MS));
  await broker.start();
}

const cluster = await BrokerCluster.start({
  directory: work,
  brokerCount: BROKERS,
  isSecure: flags.secure === 1,
  overrides: [
    "zookeeper.session.timeout.ms=6000",
    "replica.lag.time.max.ms=10000",
    "offsets.topic.num.partitions=5",
    "transaction.state.log.num.partitions=5",
    "transaction.abort.timed.out.transaction.cleanup.interval.ms=1000",
    "group.initial.rebalance.delay.ms=0",
    "log.segment.delete.delay.ms=1000",
  ],
  problem,
});
const admin = createAdmin(host, {
  ...cluster.login,
  "bootstrap.servers": cluster.addresses,
  "default.api.timeout.ms": "120000",
});

/** Reassigns all partitions while every other broker is killed. */
async function moveUnderKills(count: number): Promise<void> {
  const target = targetOf(1 - count % 2);
  const bytesPerSecond = flags.rate * (count + 1);
  // Brokers get no replicas while they are offline.
  const begin = async (target: Target) => {
    const move = { target, bytesPerSecond };
    const ask = () => movePartitions(admin, KEPT, move);
    (await untilNone(ask, DOWNTIME_MAX_MS + REGISTERED_MAX_MS)).forEach(
      problem,
    );
  };
  const beganMs = performance.now();
  await begin(target);
  const struck = cluster.brokers.filter(({ id }) =>
    id % 2 === (count >> 1) % 2
  );
  for (const broker of struck) {
    await pause(random.between(0, 1000));
    if (random.chance(RECALL_CHANCE)) {
      say("  called off, and begun anew");
      await begin(target.map(() => null));
      await begin(target);
    }
    await killAndStart(broker);
  }
  const killedMs = Math.round(performance.now() - beganMs);
  const stuck = await untilNone(async () => {
    const { isMoving, isInSync, replicas } = await standingOf(admin, KEPT);
    const isThere = JSON.stringify(replicas) === JSON.stringify(target);
    return isMoving || !isInSync || !isThere ? [JSON.stringify(replicas)] : [];
  }, MOVED_MAX_MS);
  for (const each of stuck) problem(`not moved in ${MOVED_MAX_MS} ms: ${each}`);
  const tookMs = Math.round(performance.now() - beganMs);
  const ids = struck.map(({ id }) => id);
  say(
    `move ${
      count + 1
    }: ${tookMs} ms; brokers ${ids} killed, and back after ${killedMs} ms`,
  );
}

async function runUnderClients(): Promise<() => void> {
  const clients = new ReplicaClients({
    host,
    bootstrap: cluster.addresses,
    login: cluster.login,
    directory: work,
    random: random.fork(),
    partitionCount: flags.partitions,
    onAcknowledged: () => {},
    problem,
  });
  try {
    await clients.start();
    for (let i = 0; i < flags.moves && problems.length === 0; i++) {
      await moveUnderKills(i);
    }
    await clients.finish();
  } finally {
    await clients.end();
  }
  return () => {
    const verdict = clients.judge();
    verdict.lines.forEach(say);
    problems.push(...verdict.problems);
  };
}

async function runThrottled(): Promise<void> {
  const { byteCount, tookMs } = await measureThrottle(admin, {
    bootstrap: cluster.addresses,
    login: cluster.login,
    bytesPerSecond: flags.throttle,
  });
  const rate = byteCount * 1000 / tookMs;
  const part = rate / flags.throttle;
  say(
    `${byteCount} bytes in ${Math.round(tookMs)} ms: ${
      Math.round(rate)
    } bytes a second, ${(100 * part).toFixed(1)} % of the throttle`,
  );
  if (Math.abs(part - 1) > THROTTLE_TOLERANCE) problem("it is not kept");
}

console.log(`seed ${flags.seed}`);
let judge = () => {};
try {
  if (flags.throttle > 0) await runThrottled();
  else judge = await runUnderClients();
  const left = await untilNone(() =>
    leftovers(admin, {
      readZnode: (path) => cluster.read(path),
      dataDirectories: new Map(
        cluster.brokers.map(({ id, dataDirectory }) => [id, dataDirectory]),
      ),
    }), CLEAN_MAX_MS);
  left.forEach(problem);
} finally {
  admin.close();
  await cluster.end();
}
judge();
if (problems.length > 0) {
  for (const line of problems) console.log(`PROBLEM ${line}`);
  console.log(
    `FAILED  deno run -A scripts/kills/reassign_kills.ts ${
      Object.entries(flags).map(([key, value]) => `--${key} ${value}`).join(" ")
    }\nfiles are in ${work}`,
  );
  Deno.exit(1);
}
if (flags.keep === 1) console.log(`files are in ${work}`);
else await cluster.remove();
console.log("ok");
