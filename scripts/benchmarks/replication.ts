// Three brokers of kq and three of Apache Kafka under the same writes with acks=all at
// factor 3, and idle with many partitions: see scripts/bench.
//
// Both clusters run through all rounds; each load goes to one after the other. Figures
// are medians of the rounds, CPU time is that of all three brokers.
//
// short: KQ_BENCH_ROUNDS=1 scripts/bench replication

import { pause } from "../../core/testing/wait_until.ts";
import type { BrokerCluster } from "../harness/brokers/broker_cluster.ts";
import {
  BROKER_COUNT,
  startThreeBrokers,
} from "../harness/brokers/cluster_presets.ts";
import { kafkaClassPath, toolArgs } from "../harness/java/apache_kafka.ts";
import { cpuSeconds, memoryMb, timed, warmMemory } from "../harness/probe.ts";
import { middle, printTable, ROUNDS, type Row } from "./report/table.ts";

interface Load {
  readonly throughput: number;
  readonly p99Ms: number;
  readonly cpuSeconds: number;
}

interface Round {
  readonly small: Load;
  readonly large: Load;
}

const PARTITION_COUNT = 6;
const IDLE_PARTITION_COUNT = 2_000;
const IDLE_MS = 20_000;

const kq = Deno.args[0] ?? "dist/kq";
const classPath = await kafkaClassPath();
if (classPath === null) {
  console.error("bench: Apache Kafka cannot be had here: it takes Java, Maven");
  Deno.exit(1);
}
const java: string = classPath;
const work = await Deno.makeTempDir({ prefix: "kq-bench-" });
const clusters: BrokerCluster[] = [];

async function createTopic(
  cluster: BrokerCluster,
  topic: string,
  partitionCount: number,
): Promise<void> {
  await timed(kq, [
    ...["topic", "create", topic, "--partitions", `${partitionCount}`],
    ...["--replication-factor", `${BROKER_COUNT}`, "-b", cluster.addresses],
  ]);
}

/** One run of ProducerPerformance at full speed. */
async function produce(
  cluster: BrokerCluster,
  records: number,
  sizeBytes: number,
  ...properties: string[]
): Promise<Load> {
  await warmMemory(work, BROKER_COUNT * records * sizeBytes);
  const before = cluster.cpuSeconds();
  const { stdout } = await timed(
    "java",
    toolArgs(java, "org.apache.kafka.tools.ProducerPerformance", [
      ...["--topic", "replicated", "--num-records", `${records}`],
      ...["--record-size", `${sizeBytes}`, "--throughput", "-1"],
      "--producer-props",
      `bootstrap.servers=${cluster.addresses}`,
      "acks=all",
      ...properties,
    ]),
  );
  const line = stdout.trim().split("\n").at(-1)!;
  const match = line.match(/([\d.]+) records\/sec .* (\d+) ms 99th/);
  if (match === null) throw new Error(`no figures in: ${line}`);
  return {
    throughput: Number(match[1]),
    p99Ms: Number(match[2]),
    cpuSeconds: cluster.cpuSeconds() - before,
  };
}

async function measure(cluster: BrokerCluster): Promise<Round> {
  const small = await produce(cluster, 1_000_000, 100);
  const large = await produce(
    cluster,
    500_000,
    1000,
    "batch.size=131072",
    "linger.ms=5",
  );
  return { small, large };
}

function rowsOf(rounds: readonly Round[][]): Row[] {
  const row = (
    figure: string,
    pick: (round: Round) => number,
    bound: Row["bound"],
  ): Row => {
    const [kq, kafka] = [0, 1].map((i) =>
      middle(rounds.map((both) => pick(both[i])))
    );
    return { figure, kq, kafka, bound };
  };
  const cpu = "brokers' cpu s";
  return [
    row("100 B records/s", ({ small }) => small.throughput, [">=", 2]),
    row("100 B records, p99 ms", ({ small }) => small.p99Ms, ["<=", 1]),
    row(`1,000,000 of 100 B, ${cpu}`, ({ small }) => small.cpuSeconds, [
      "<=",
      0.3,
    ]),
    row("1 kB records/s", ({ large }) => large.throughput, [">=", 1.3]),
    row("1 kB records, p99 ms", ({ large }) => large.p99Ms, ["<=", 1]),
    row(`500,000 of 1 kB, ${cpu}`, ({ large }) => large.cpuSeconds, [
      "<=",
      0.3,
    ]),
  ];
}

/** The resource usage of the busiest broker with many partitions and no clients. */
async function idle(cluster: BrokerCluster) {
  await createTopic(cluster, "idle", IDLE_PARTITION_COUNT);
  await pause(IDLE_MS);
  const pids = cluster.brokers.map(({ pid }) => pid);
  const before = pids.map((pid) => cpuSeconds(pid));
  await pause(IDLE_MS);
  const spent = pids.map((pid, index) => cpuSeconds(pid) - before[index]);
  return {
    percent: Math.max(...spent) / IDLE_MS * 1000 * 100,
    memoryMb: Math.max(...pids.map((pid) => memoryMb(pid, "VmRSS"))),
  };
}

try {
  // The first start unpacks a self-extracting file; it is not measured.
  await timed(kq, ["version"]);
  for (const name of ["kq", "kafka"] as const) {
    const cluster = await startThreeBrokers({
      name,
      directory: `${work}/${name}`,
      kq,
      classPath,
    });
    clusters.push(cluster);
    await createTopic(cluster, "replicated", PARTITION_COUNT);
    await produce(cluster, 500_000, 100);
  }
  const rounds: Round[][] = [];
  for (let i = 0; i < ROUNDS; i++) {
    rounds.push([await measure(clusters[0]), await measure(clusters[1])]);
    console.error(`bench: round ${i + 1} of ${ROUNDS} is done`);
  }
  const [a, b] = [await idle(clusters[0]), await idle(clusters[1])];
  console.log(`\n${new Date().toISOString().slice(0, 10)}, ${kq}\n`);
  const partitions = `${IDLE_PARTITION_COUNT} partitions, idle`;
  printTable([
    ...rowsOf(rounds),
    {
      figure: `${partitions}: % of a core`,
      kq: a.percent,
      kafka: b.percent,
      most: 5,
    },
    {
      figure: `${partitions}: resident MB`,
      kq: a.memoryMb,
      kafka: b.memoryMb,
      most: 250,
    },
  ]);
} finally {
  for (const cluster of clusters) await cluster.end();
  await Deno.remove(work, { recursive: true });
}
