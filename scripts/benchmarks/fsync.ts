// What an fsync before every response costs, on each executable and on Apache Kafka 4.4 in one run.
//
//   one broker    Producers send records of 1 kB with acks=all to a topic with `flush.messages=1`, and each waits for
//                 its response. In each round the brokers start fresh and get a warm-up.
//   three nodes   The workload of the benchmark keyed, on 100 partitions. Each cluster takes turns with and without
//                 `flush.messages=1`.
//   sync calls    The same with `flush.messages=1`, while perf counts the calls and the wake-ups for each produce request.
//
// Figures are medians. A broker's CPU time leaves out what the kernel's workers do for its syncs.
// The needs and variables are those of keyed. KQ_BENCH_ROWS selects by the names above. Set KQ_BENCH_FOLDER to
// a file system with a journal, such as XFS, because one without a journal hides most of the cost.
//
// usage: scripts/bench fsync [KQ…]
// short: KQ_BENCH_ROUNDS=1 KQ_BENCH_SECONDS=0.5 KQ_BENCH_WARM_SECONDS=0 scripts/bench fsync

import {
  type Broker,
  startKafka,
  startKq,
  stopCleanly,
} from "../harness/brokers/single_broker.ts";
import { freePorts } from "../../core/testing/free_ports.ts";
import { cpuSeconds, timed } from "../harness/probe.ts";
import { type ProduceFigures, produceOneByOne } from "./loads/fsync_load.ts";
import {
  createLogFolder,
  HAS_KAFKA,
  isSelected,
  KeyedBench,
  TURN_SECONDS,
} from "./loads/keyed_bench.ts";
import { fsyncLoads } from "./loads/keyed_loads.ts";
import { mediansOf, printTable, ROUNDS, type Row } from "./report/table.ts";

/** `cpuUs` is the broker's CPU time per record. */
type Figures = Record<keyof ProduceFigures | "cpuUs", number>;

const KAFKA = "Apache Kafka";
const RECORD_BYTES = 1000;
const WARM_UP_SECONDS = 2 * TURN_SECONDS;
const SECONDS = 4 * TURN_SECONDS;
const SINGLE_BROKER_LOADS = [
  { title: "1 producer", producerCount: 1, partitionCount: 1 },
  { title: "16 producers, 1 partition", producerCount: 16, partitionCount: 1 },
  {
    title: "16 producers, 16 partitions",
    producerCount: 16,
    partitionCount: 16,
  },
].map((load) => ({ ...load, title: `one broker, ${load.title}` }));
type Load = (typeof SINGLE_BROKER_LOADS)[number];

const builds = Deno.args.length > 0 ? Deno.args : ["dist/kq"];

async function produce(
  { port, process }: Broker,
  load: Load,
  topic: string,
  seconds: number,
): Promise<Figures> {
  const before = cpuSeconds(process.pid);
  const figures = await produceOneByOne({
    ...load,
    port,
    topic,
    recordBytes: RECORD_BYTES,
    seconds,
  });
  const usedSeconds = cpuSeconds(process.pid) - before;
  const records = figures.recordsPerSecond * seconds;
  return { ...figures, cpuUs: usedSeconds / records * 1e6 };
}

/** One round on new brokers. @returns The figures by load, and then by broker. */
async function round(
  labels: readonly string[],
  loads: readonly Load[],
  folder: string,
): Promise<Figures[][]> {
  await using stack = new AsyncDisposableStack();
  const brokers: Broker[] = [];
  for (const label of labels) {
    const own = await Deno.makeTempDir({ dir: folder });
    const options = { port: freePorts(2), directory: `${own}/data` };
    const broker = label === KAFKA
      ? await startKafka(options)
      : await startKq({ ...options, command: label });
    stack.defer(() => stopCleanly(broker));
    brokers.push(broker);
  }
  const results: Figures[][] = [];
  for (const [index, load] of loads.entries()) {
    const topic = `synced-${index}`;
    for (const broker of brokers) {
      const bootstrap = ["-b", `127.0.0.1:${broker.port}`];
      await timed(builds[0], [
        ...["topic", "create", topic, ...bootstrap],
        ...["--partitions", `${load.partitionCount}`],
        ...["--config", "flush.messages=1"],
      ]);
      // Kafka confirms a new topic before it leads all partitions, and the load does not retry.
      if (broker === brokers[labels.indexOf(KAFKA)]) {
        await timed(builds[0], ["consume", topic, "--until-end", ...bootstrap]);
      }
      await produce(broker, load, topic, WARM_UP_SECONDS);
    }
    results.push([]);
    for (const broker of brokers) {
      results[index].push(await produce(broker, load, topic, SECONDS));
    }
  }
  return results;
}

function rowsOf(
  title: string,
  kq: Figures,
  other: Figures | null,
  bound: Row["bound"],
): Row[] {
  const row = (figure: string, key: keyof Figures): Row => (
    { figure: `${title}, ${figure}`, kq: kq[key], kafka: other?.[key] ?? null }
  );
  return [
    { ...row("records/s", "recordsPerSecond"), bound },
    row("p99 ms", "p99Ms"),
    row("broker CPU µs per record", "cpuUs"),
  ];
}

/** Prints the first executable beside each other broker. */
async function runSingleBrokers(loads: readonly Load[]): Promise<void> {
  await using stack = new AsyncDisposableStack();
  const folder = await createLogFolder(stack);
  const labels = HAS_KAFKA ? [...builds, KAFKA] : builds;
  const rounds: Figures[][][] = [];
  while (rounds.length < ROUNDS) {
    rounds.push(await round(labels, loads, folder));
  }
  const medians = (load: number, broker: number): Figures =>
    mediansOf(rounds.map((figures) => figures[load][broker]));
  for (const [other, label] of labels.entries()) {
    if (other === 0 && labels.length > 1) continue;
    console.log(`\n${new Date().toISOString().slice(0, 10)}, ${builds[0]}\n`);
    const rows = loads.flatMap(({ title, producerCount }, load) =>
      rowsOf(
        title,
        medians(load, 0),
        other === 0 ? null : medians(load, other),
        label === KAFKA && producerCount > 1 ? [">=", 3] : undefined,
      )
    );
    printTable(rows, other === 0 ? KAFKA : label);
  }
}

const singleBrokerLoads = SINGLE_BROKER_LOADS.filter(isSelected);
if (singleBrokerLoads.length > 0) await runSingleBrokers(singleBrokerLoads);
if (fsyncLoads.some(isSelected)) {
  await using bench = await KeyedBench.open(builds[0]);
  for (const build of builds) await bench.addKq(build, build);
  await bench.addKafka("Kafka 4.4");
  await bench.run(fsyncLoads);
}
