// Emulated power cuts of one, two or all three brokers under a producer with acks=all.
// A cut is kill -9, after which the unsynced end of each log is truncated, zero-filled or
// missing, and the files that identify the running kernel are gone.
//
//   deno run -A scripts/kills/power_cuts.ts --seed 1 --rounds 200
//
// With default settings, no acknowledged record may be lost, although the cut also takes from the
// segments what only the journal has synced. With write.caching=true, no acknowledged record that
// any replica still held may be lost. Exits with 1 otherwise, and then keeps the files.
//
// usage: scripts/deno run -A scripts/kills/power_cuts.ts --seed 1 --rounds 3

import { createAdmin } from "../../core/client/admin.ts";
import { createProducer } from "../../core/client/producer.ts";
import { denoHost } from "../../core/platform/host/deno_host.ts";
import {
  segmentValues,
  validBatches,
} from "../../core/testing/segment_values.ts";
import { SimRandom } from "../../core/testing/sim/random.ts";
import { pause, waitUntil } from "../../core/testing/wait_until.ts";
import { BrokerCluster } from "../harness/brokers/broker_cluster.ts";
import type { ClusterBroker } from "../harness/brokers/cluster_broker.ts";
import { numberFlags } from "./flags.ts";
import { forgetKernel, loseJournaledWrites } from "./page_cache.ts";

const flags = numberFlags(Deno.args, {
  seed: Math.floor(Math.random() * 1e9),
  rounds: 200,
});
const LIMIT_MS = 120_000;
const FIRST_SEGMENT = `${"0".repeat(20)}.log`;

const random = new SimRandom(flags.seed);
const work = await Deno.makeTempDir({ prefix: "kq-power-cuts-" });
const problems: string[] = [];
const topics = ["cached", "durable"].map((name) => ({
  name,
  acknowledged: new Set<string>(),
  /** The offset after the highest acknowledged one. */
  acknowledgedEnd: 0,
  /** Values of which a cut took the last copy. */
  destroyed: new Set<string>(),
}));
type Topic = typeof topics[number];
let replayedBytes = 0;

function problem(text: string): void {
  console.log(`PROBLEM ${text}`);
  problems.push(text);
}

const segmentOf = (broker: ClusterBroker, { name }: Topic) =>
  `${broker.dataDirectory}/${name}-0/${FIRST_SEGMENT}`;

function readIfPresent(path: string): Uint8Array {
  try {
    return Deno.readFileSync(path);
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return new Uint8Array();
    throw error;
  }
}

function valuesOn(
  brokers: readonly ClusterBroker[],
  topic: Topic,
): Set<string> {
  return new Set(
    brokers.flatMap((each) =>
      segmentValues(readIfPresent(segmentOf(each, topic)))
    ),
  );
}

/** Records below this offset are on disk. By default, that is all acknowledged records. */
function syncedEnd(broker: ClusterBroker, topic: Topic): number {
  const path = `${broker.dataDirectory}/recovery-point-offset-checkpoint`;
  const text = new TextDecoder().decode(readIfPresent(path));
  const point = new RegExp(`^${topic.name} 0 (\\d+)$`, "m").exec(text)?.[1];
  return Math.max(
    Number(point ?? 0),
    topic.name === "durable" ? topic.acknowledgedEnd : 0,
  );
}

/** @returns What happened to the unsynced end. */
function damage(broker: ClusterBroker, topic: Topic): string {
  const path = segmentOf(broker, topic);
  const bytes = readIfPresent(path);
  const synced = syncedEnd(broker, topic);
  const start = [...validBatches(bytes)].find(({ baseOffset }) =>
    baseOffset >= synced
  )?.position;
  if (start === undefined) return "intact";
  const kind = random.pick(["truncated", "zero-filled", "missing", "intact"]);
  const position = bytes.length -
    random.below(Math.min(bytes.length - start, 20_000) + 1);
  if (kind === "truncated") Deno.truncateSync(path, position);
  if (kind === "zero-filled") Deno.writeFileSync(path, bytes.fill(0, position));
  if (kind === "missing" && start > 0) Deno.truncateSync(path, start);
  if (kind === "missing" && start === 0) Deno.removeSync(path);
  return kind;
}

async function cutPower(round: number): Promise<void> {
  const first = random.below(3);
  const victims = Array.from(
    { length: 1 + (round + 1) % 3 },
    (_, i) => cluster.brokers[(first + i) % 3],
  );
  await Promise.all(victims.map((broker) => broker.end("SIGKILL")));
  // Let acknowledgements that were sent before the cut arrive.
  await pause(200);
  const [cached, durable] = topics;
  const before = valuesOn(victims, cached);
  const damages = victims.map((broker) => {
    damage(broker, durable);
    replayedBytes += loseJournaledWrites(broker.dataDirectory);
    forgetKernel(broker.dataDirectory);
    return `broker ${broker.id} ${damage(broker, cached)}`;
  });
  for (const value of before.difference(valuesOn(cluster.brokers, cached))) {
    cached.destroyed.add(value);
  }
  console.log(`cut ${round}: ${damages.join(", ")}`);
  await Promise.all(victims.map(async (broker) => {
    await pause(random.below(1500));
    await broker.start();
  }));
}

/** Waits until every replica has a record that was acknowledged after the cut. */
async function untilRecovered(topic: Topic): Promise<void> {
  const value = `probe ${crypto.randomUUID()}`;
  await send(topic, value);
  await waitUntil(
    async () => {
      const [{ isr }] = await cluster.statesOf(topic.name, 1);
      return isr.length === 3 &&
        cluster.brokers.every((each) => valuesOn([each], topic).has(value));
    },
    `all replicas of ${topic.name} in sync`,
    { timeoutMs: LIMIT_MS, intervalMs: 200 },
  );
}

function checkReplicas(topic: Topic, expected: ReadonlySet<string>): void {
  for (const broker of cluster.brokers) {
    const lost = expected.difference(topic.destroyed).difference(
      valuesOn([broker], topic),
    );
    if (lost.size === 0) continue;
    problem(
      `broker ${broker.id} lacks ${lost.size} acknowledged records of ${topic.name}, such as ${
        [...lost][0]
      }`,
    );
  }
}

async function send(topic: Topic, value: string): Promise<void> {
  const { offset } = await producer.send({
    topic: topic.name,
    partition: 0,
    value,
  });
  topic.acknowledged.add(value);
  topic.acknowledgedEnd = Math.max(topic.acknowledgedEnd, offset + 1);
}

console.log(`seed ${flags.seed}: ${flags.rounds} power cuts`);
const cluster = await BrokerCluster.start({
  directory: work,
  brokerCount: 3,
  overrides: [
    "min.insync.replicas=2",
    "zookeeper.session.timeout.ms=3000",
    "zookeeper.connection.timeout.ms=60000",
  ],
  problem,
});
const config = {
  "bootstrap.servers": cluster.addresses,
  "reconnect.backoff.max.ms": "200",
  "retry.backoff.max.ms": "200",
};
const producer = createProducer(denoHost(), {
  ...config,
  "acks": "all",
  // A real loss is a gap in the sequence numbers, which would stop an idempotent producer.
  "enable.idempotence": "false",
  "delivery.timeout.ms": String(LIMIT_MS),
  "max.block.ms": String(LIMIT_MS),
});
let timer: ReturnType<typeof setInterval> | undefined;
try {
  const admin = createAdmin(denoHost(), config);
  await admin.createTopics(topics.map(({ name }) => ({
    name,
    partitionCount: 1,
    replicationFactor: 3,
    configs: name === "cached"
      ? { "write.caching": "true" }
      : {} as Record<string, string>,
  })));
  admin.close();
  let count = 0;
  timer = setInterval(() => {
    for (const topic of topics) {
      send(topic, `record ${count++}`).catch(() => {});
    }
  }, 25);
  await Promise.all(topics.map(untilRecovered));
  for (let round = 1; round <= flags.rounds && problems.length === 0; round++) {
    await pause(100 + random.below(400));
    await cutPower(round);
    const expected = topics.map(({ acknowledged }) => new Set(acknowledged));
    await Promise.all(topics.map(untilRecovered));
    for (const [i, topic] of topics.entries()) {
      checkReplicas(topic, expected[i]);
    }
  }
  if (replayedBytes === 0) problem("no cut has left anything to the journal");
} catch (error) {
  problem(String(error));
} finally {
  clearInterval(timer);
  await producer.close({ timeoutMs: 0 });
  await cluster.end();
}
for (const { name, acknowledged, destroyed } of topics) {
  console.log(
    `${name}: ${acknowledged.size} acknowledged, ${
      acknowledged.intersection(destroyed).size
    } of them on no disk after a cut`,
  );
}
console.log(`${replayedBytes} bytes came back from the journals`);
if (problems.length === 0) await cluster.remove();
else console.log(`The files are in ${work}`);
Deno.exitCode = problems.length === 0 ? 0 : 1;
