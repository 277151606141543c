// Partition reassignment from one broker to another, on kq and on Apache Kafka: its
// speed, its CPU time, and its effect on a concurrent producer. See scripts/bench.
//
// Each cluster moves the same data there and back, once while idle, and once with a
// concurrent producer with acks=all. CPU time is that of all three brokers.
//
// short: KQ_BENCH_MB=200 KQ_BENCH_ROUNDS=1 scripts/bench moves

import { type Admin, createAdmin } from "../../core/client/admin.ts";
import { denoHost } from "../../core/platform/host/deno_host.ts";
import { exchange } from "../../core/platform/rpc/exchange.ts";
import { pause } from "../../core/testing/wait_until.ts";
import {
  alterPartitionReassignmentsRequest,
  alterPartitionReassignmentsResponse,
} from "../../core/platform/wire/kafka/messages/alter_partition_reassignments.ts";
import type { BrokerCluster } from "../harness/brokers/broker_cluster.ts";
import { startThreeBrokers } from "../harness/brokers/cluster_presets.ts";
import { kafkaClassPath, toolArgs } from "../harness/java/apache_kafka.ts";
import { timed } from "../harness/probe.ts";
import { middle, printTable, ROUNDS } from "./report/table.ts";

const MEGABYTES = Number(Deno.env.get("KQ_BENCH_MB") ?? 10_000);
const MOVED = "moved";
const PARTITIONS = 4;
const RECORD_BYTES = 10_000;
const BESIDE = "beside";
/** The concurrent producer's rate, far below the brokers' capacity. */
const RECORDS_PER_SECOND = 1000;
const USUAL_SECONDS = 10;
const DELETED_MS = 5000;
const MOVE = exchange(
  alterPartitionReassignmentsRequest,
  alterPartitionReassignmentsResponse,
);

interface Move {
  readonly seconds: number;
  readonly cpuSeconds: number;
}

interface Round extends Move {
  /** Latency of acks=all, in ms: without a reassignment, and during one. */
  readonly usualP99: number;
  readonly besideP99: number;
}

const kq = Deno.args[0] ?? "dist/kq";
const found = await kafkaClassPath();
if (found === null) {
  console.error("bench: Apache Kafka cannot be had here: it takes Java, Maven");
  Deno.exit(1);
}
const classPath: string = found;
const work = await Deno.makeTempDir({ prefix: "kq-bench-" });

/** One run of ProducerPerformance; returns the 99th percentile in ms. */
async function produce(
  cluster: BrokerCluster,
  topic: string,
  { records, throughput, sizeBytes }: {
    readonly records: number;
    readonly throughput: number;
    readonly sizeBytes: number;
  },
): Promise<number> {
  // Generating a random payload for each record takes longer than sending it.
  const payload = `${work}/payload`;
  const letters = crypto.getRandomValues(new Uint8Array(sizeBytes)).toBase64();
  await Deno.writeTextFile(payload, letters.slice(0, sizeBytes));
  const { stdout } = await timed(
    "java",
    toolArgs(classPath, "org.apache.kafka.tools.ProducerPerformance", [
      ...["--topic", topic, "--num-records", `${records}`],
      ...["--payload-file", payload, "--throughput", `${throughput}`],
      "--producer-props",
      `bootstrap.servers=${cluster.addresses}`,
      "acks=all",
      "batch.size=131072",
    ]),
  );
  const line = stdout.trim().split("\n").at(-1)!;
  const match = line.match(/ (\d+) ms 99th/);
  if (match === null) throw new Error(`no figures in: ${line}`);
  return Number(match[1]);
}

/** Reassigns all partitions to one broker. */
async function move(
  admin: Admin,
  cluster: BrokerCluster,
  to: number,
): Promise<Move> {
  const partitions = Array.from(
    { length: PARTITIONS },
    (_, partitionIndex) => ({ partitionIndex, replicas: [to] }),
  );
  const cpuBefore = cluster.cpuSeconds();
  const startMs = performance.now();
  const response = await admin.cluster.callController(MOVE, {
    topics: [{ name: MOVED, partitions }],
  }, {
    deadlineMs: admin.cluster.deadline(),
    errorCodes: ({ errorCode }) => [errorCode],
  });
  const rejected = response.responses[0].partitions.find((each) =>
    each.errorCode !== 0
  );
  if (rejected !== undefined) throw new Error(`${rejected.errorMessage}`);
  while ((await admin.listPartitionReassignments()).length > 0) {
    await pause(100);
  }
  return {
    seconds: (performance.now() - startMs) / 1000,
    cpuSeconds: cluster.cpuSeconds() - cpuBefore,
  };
}

/** Keeps the previous step's pending writes and deletions out of the next measurement. */
async function settle(): Promise<void> {
  await pause(DELETED_MS);
  await timed("sync", []);
}

async function measure(cluster: BrokerCluster, admin: Admin): Promise<Round> {
  await settle();
  const load = { throughput: RECORDS_PER_SECOND, sizeBytes: 100 };
  const usual = { ...load, records: USUAL_SECONDS * RECORDS_PER_SECOND };
  const usualP99 = await produce(cluster, BESIDE, usual);
  const alone = await move(admin, cluster, 2);
  await settle();
  // It writes for as long as the reassignment may take, and may overlap with what
  // follows.
  const seconds = Math.max(USUAL_SECONDS, alone.seconds);
  const beside = { ...load, records: seconds * RECORDS_PER_SECOND | 0 };
  const [besideP99] = await Promise.all([
    produce(cluster, BESIDE, beside),
    move(admin, cluster, 1),
  ]);
  return { ...alone, usualP99, besideP99 };
}

/** Runs all rounds on one kind of broker; the other kind does not run meanwhile. */
async function measureAll(name: "kq" | "kafka"): Promise<Round[]> {
  const directory = `${work}/${name}`;
  const cluster = await startThreeBrokers({
    name,
    directory,
    kq,
    classPath,
    settings: { "log.segment.delete.delay.ms": "1000" },
  });
  try {
    const admin = createAdmin(denoHost(), {
      "bootstrap.servers": cluster.addresses,
    });
    const made = await admin.createTopics([
      {
        name: MOVED,
        assignments: Array.from({ length: PARTITIONS }, () => [1]),
        configs: { "min.insync.replicas": "1" },
      },
      { name: BESIDE, partitionCount: 6, replicationFactor: 3 },
    ]);
    for (const { error } of made) if (error !== null) throw error;
    await produce(cluster, MOVED, {
      records: MEGABYTES * 1e6 / RECORD_BYTES,
      throughput: -1,
      sizeBytes: RECORD_BYTES,
    });
    const rounds: Round[] = [];
    for (let i = 0; i < ROUNDS; i++) {
      rounds.push(await measure(cluster, admin));
      console.error(`bench: ${name}: ${JSON.stringify(rounds[i])}`);
    }
    admin.close();
    return rounds;
  } finally {
    await cluster.end();
    await Deno.remove(directory, { recursive: true });
  }
}

try {
  const all = [await measureAll("kq"), await measureAll("kafka")];
  const row = (figure: string, pick: (round: Round) => number) => {
    const [kq, kafka] = all.map((rounds) => middle(rounds.map(pick)));
    return { figure, kq, kafka };
  };
  console.log(`\n${new Date().toISOString().slice(0, 10)}, ${kq}\n`);
  printTable([
    {
      ...row(
        `${MEGABYTES} MB moved, MB/s`,
        ({ seconds }) => MEGABYTES / seconds,
      ),
      bound: [">=", 0.9],
    },
    {
      ...row("for brokers' cpu s", ({ cpuSeconds }) => cpuSeconds),
      bound: ["<=", 0.4],
    },
    row("acks=all, usual p99 ms", ({ usualP99 }) => usualP99),
    row("acks=all beside a move, p99 ms", ({ besideP99 }) => besideP99),
    {
      ...row(
        "beside a move / usual",
        ({ besideP99, usualP99 }) => besideP99 / usualP99,
      ),
      most: 3,
    },
  ]);
} finally {
  await Deno.remove(work, { recursive: true });
}
