// Share groups on kq and on Apache Kafka 4.4 in one run: see scripts/bench.
//
// One broker, one partition, records of 100 bytes in batches of 16 KiB. A new group of 1 or
// 16 consumers (Kafka's Java client with its defaults, in one JVM) accepts all of them. Two
// such runs warm up the broker and the client first. KQ_BENCH_RECORDS sets the count.
//
// short: KQ_BENCH_ROUNDS=1 KQ_BENCH_RECORDS=200000 scripts/bench queues

import { ConfigResourceType, createAdmin } from "../../core/client/admin.ts";
import { createProducer } from "../../core/client/producer.ts";
import { denoHost } from "../../core/platform/host/deno_host.ts";
import { KraftCluster } from "../harness/brokers/kraft_cluster.ts";
import {
  freePort,
  startKq,
  stopCleanly,
} from "../harness/brokers/single_broker.ts";
import {
  KAFKA_4,
  requireKafkaClassPath,
} from "../harness/java/apache_kafka.ts";
import { compileProgram } from "../harness/java/compile.ts";
import { middle, printTable, ROUNDS, type Row } from "./report/table.ts";

const RECORDS = Number(Deno.env.get("KQ_BENCH_RECORDS") ?? 4_000_000);
const CONSUMER_COUNTS = [1, 16];
const TOPIC = "jobs";

interface Run {
  readonly consumerCount: number;
  readonly firstMs: number;
  readonly seconds: number;
  readonly cpuSeconds: number;
}

async function prepare(
  bootstrap: string,
  groups: readonly string[],
): Promise<void> {
  const config = { "bootstrap.servers": bootstrap };
  const admin = createAdmin(denoHost(), config);
  const results = [
    ...await admin.createTopics([{ name: TOPIC, partitionCount: 1 }]),
    ...await admin.alterConfigs(groups.map((name) => ({
      resource: { type: ConfigResourceType.group, name },
      configs: { "share.auto.offset.reset": "earliest" },
    }))),
  ];
  admin.close();
  for (const { error } of results) if (error !== null) throw error;
  const producer = createProducer(denoHost(), {
    ...config,
    "batch.size": 16_384,
    "linger.ms": 50,
  });
  const record = { topic: TOPIC, value: new Uint8Array(100) };
  for (let sent = 0; sent < RECORDS; sent += 50_000) {
    await Promise.all(
      Array.from(
        { length: Math.min(50_000, RECORDS - sent) },
        () => producer.send(record),
      ),
    );
  }
  await producer.close();
}

async function measure(bootstrap: string, pid: number): Promise<Run[]> {
  const counts = Array<number[]>(ROUNDS + 1).fill(CONSUMER_COUNTS).flat();
  await prepare(bootstrap, counts.map((_, index) => `group-${index}`));
  const { success, stdout } = await new Deno.Command("java", {
    args: [
      ...[
        "-Xmx1g",
        "-Dorg.slf4j.simpleLogger.defaultLogLevel=error",
        "-cp",
        program,
        "ShareLoad",
      ],
      ...[bootstrap, TOPIC, `${RECORDS}`, `${pid}`],
      ...counts.map((count, index) => `group-${index}:${count}`),
    ],
    stderr: "inherit",
    signal: AbortSignal.timeout(1_800_000),
  }).output();
  if (!success) throw new Error("the load has failed");
  return new TextDecoder().decode(stdout).trim().split("\n")
    .map((line, index) => ({
      ...JSON.parse(line),
      consumerCount: counts[index],
    }))
    .slice(CONSUMER_COUNTS.length);
}

async function measureKq(): Promise<Run[]> {
  const broker = await startKq({
    command: kq,
    port: freePort(),
    directory: `${work}/kq`,
  });
  return await measure(`127.0.0.1:${broker.port}`, broker.process.pid).finally(
    () => stopCleanly(broker),
  );
}

async function measureKafka(): Promise<Run[]> {
  await using cluster = await KraftCluster.start({
    directory: `${work}/kafka`,
    jvmFlags: ["-Xmx1g", "-Xms1g"],
  });
  return await measure(cluster.bootstrap, cluster.process(1).pid);
}

const [kq = "dist/kq"] = Deno.args;
const program = await compileProgram(
  await requireKafkaClassPath(KAFKA_4),
  new URL("./programs/ShareLoad.java", import.meta.url),
);
const work = await Deno.makeTempDir({ prefix: "kq-bench-" });
try {
  const runs = { kq: await measureKq(), kafka: await measureKafka() };
  const row = (
    figure: string,
    consumerCount: number,
    of: (run: Run) => number,
  ): Row => {
    const median = (all: Run[]) =>
      middle(all.filter((run) => run.consumerCount === consumerCount).map(of));
    return { figure, kq: median(runs.kq), kafka: median(runs.kafka) };
  };
  printTable([
    ...CONSUMER_COUNTS.flatMap((count): Row[] => {
      const name = count === 1 ? "1 consumer" : `${count} consumers`;
      return [
        {
          ...row(
            `${name}: acknowledged records/s`,
            count,
            ({ seconds }) => RECORDS / seconds,
          ),
          bound: [">=", 1.5],
        },
        {
          ...row(
            `${name}: broker CPU time per record, ns`,
            count,
            ({ cpuSeconds }) => 1e9 * cpuSeconds / RECORDS,
          ),
          bound: ["<=", 0.5],
        },
      ];
    }),
    {
      ...row("first record of a new group, ms", 1, ({ firstMs }) => firstMs),
      most: 1000,
    },
  ]);
} finally {
  await Deno.remove(work, { recursive: true });
}
