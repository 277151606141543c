// kq's mirror and MirrorMaker 2 of Kafka 3.9.1, one after the other between the same two
// brokers of kq: see scripts/bench.
//
// Each first mirrors a warm-up of a fifth as many records, then the measured ones (100
// bytes, six partitions) while they are produced, then 1,000 per second. CPU time and
// peak memory are the mirror's own.
//
// short: KQ_BENCH_RECORDS=100000 KQ_BENCH_TOPICS=50 scripts/bench mirror

import { freePorts } from "../../core/testing/free_ports.ts";
import { pause } from "../../core/testing/wait_until.ts";
import { createAdmin, createConsumer, createProducer } from "../../library.ts";
import {
  type Broker,
  startKq,
  stopCleanly,
} from "../harness/brokers/single_broker.ts";
import { mirrorMakerClassPath } from "../harness/java/apache_kafka.ts";
import {
  mirrorFile,
  mirrorMakerCommand,
} from "../harness/java/mirror_maker.ts";
import { cpuSeconds, memoryMb, timedSilently } from "../harness/probe.ts";
import { middle, printTable, type Row } from "./report/table.ts";
import { signalUnlessExited } from "../harness/process.ts";

const RECORDS = Number(Deno.env.get("KQ_BENCH_RECORDS") ?? 4_000_000);
const TOPICS = Number(Deno.env.get("KQ_BENCH_TOPICS") ?? 1000);
const PARTITIONS = 6;
const STEADY_COUNT = 5001;
const PATIENCE_MS = 300_000;
const KINDS = ["kept", "translated"] as const;

type Side = typeof KINDS[number] | "java";

const kq = Deno.args[0] ?? "dist/kq";
const classPath = await mirrorMakerClassPath();
if (classPath === null) {
  console.error(
    "bench: MirrorMaker 2 cannot be had here: it takes Java, Maven",
  );
  Deno.exit(1);
}
const work = await Deno.makeTempDir({ prefix: "kq-bench-" });
const ports = [freePorts(), freePorts()];
const [here, there] = ports.map((port) => ({
  "bootstrap.servers": `127.0.0.1:${port}`,
}));
const source = createAdmin(here),
  target = createAdmin(there),
  producer = createProducer(here);

async function mirroring<T>(
  side: Side,
  topics: string,
  measure: (pid: number) => Promise<T>,
): Promise<T> {
  const file = `${work}/${side}.properties`;
  await Deno.writeTextFile(
    file,
    mirrorFile(side, ports, [
      `topics = ${topics}`,
      `keep.offsets = ${side === "kept"}`,
    ]),
  );
  const [command, ...args] = side === "java"
    ? mirrorMakerCommand(classPath!, file)
    : [kq, "mirror", "start", file];
  const child = new Deno.Command(command, {
    args,
    stdout: "null",
    stderr: "null",
  }).spawn();
  try {
    return await measure(child.pid);
  } finally {
    signalUnlessExited(child, side === "java" ? "SIGKILL" : "SIGTERM");
    await child.status;
  }
}

/**
 * Waits until no mirror topic ends before its source; because of markers, this is early
 * by a few records in a million.
 */
async function untilCopied(
  side: Side,
  topics: readonly string[],
  partitionCount = 1,
): Promise<void> {
  const queries = (prefix: string) =>
    topics.flatMap((topic) =>
      Array.from(
        { length: partitionCount },
        (_, partition) => ({
          topic: prefix + topic,
          partition,
          timestampMs: -1,
        }),
      )
    );
  const ends = await source.listOffsets(queries(""));
  for (
    const untilMs = performance.now() + PATIENCE_MS;
    performance.now() < untilMs;
    await pause(100)
  ) {
    const copied = await target.listOffsets(queries(`${side}.`), {
      isolationLevel: "read_committed",
    });
    if (
      copied.every(({ value }, at) =>
        (value?.offset ?? -1) >= ends[at].value!.offset
      )
    ) return;
  }
  throw new Error(`${side} has not copied ${topics[0]}`);
}

/** The delay from a record's creation to a read_committed consumer on the target. */
async function medianDelayMs(side: Side, topic: string): Promise<number> {
  const consumer = createConsumer({
    ...there,
    "isolation.level": "read_committed",
    "auto.offset.reset": "earliest",
  });
  consumer.assign([{ topic: `${side}.${topic}`, partition: 0 }]);
  const delays: number[] = [];
  const feed = async () => {
    for (
      let count = 0, beganMs = performance.now();
      count < STEADY_COUNT;
      await pause(2)
    ) {
      for (
        ;
        count < Math.min(performance.now() - beganMs, STEADY_COUNT);
        count++
      ) await producer.sendNoWait({ topic, value: "x".repeat(100) });
    }
  };
  const read = async () => {
    while (delays.length < STEADY_COUNT) {
      const chunks = await consumer.poll(PATIENCE_MS);
      if (chunks.length === 0) {
        throw new Error(`${side} has not copied ${topic}`);
      }
      for (const { records } of chunks) {
        delays.push(
          ...records.map(({ timestampMs }) => Date.now() - timestampMs),
        );
      }
    }
  };
  await Promise.all([feed(), read()]).finally(() => consumer.close());
  return middle(delays);
}

async function underLoad(side: Side) {
  const load = `load-${side}`, steady = `steady-${side}`;
  await source.createTopics([{ name: load, partitionCount: PARTITIONS }, {
    name: steady,
  }]);
  const copy = async (count: number) => {
    await timedSilently(kq, [
      "perf",
      "produce",
      load,
      "-n",
      `${count}`,
      "-s",
      "100",
      "-b",
      here["bootstrap.servers"],
    ]);
    await untilCopied(side, [load], PARTITIONS);
  };
  return await mirroring(side, `${load}, ${steady}`, async (pid) => {
    await copy(RECORDS / 5);
    const before = cpuSeconds(pid);
    await copy(RECORDS);
    const perCpuSecond = RECORDS / (cpuSeconds(pid) - before);
    return {
      perCpuSecond,
      delayMs: await medianDelayMs(side, steady),
      peakMb: memoryMb(pid, "VmHWM"),
    };
  });
}

function withManyTopics(side: Side, topics: readonly string[]) {
  const copy = async (some: readonly string[]) => {
    await Promise.all(
      some.flatMap((topic) =>
        Array.from(
          { length: 20 },
          () => producer.send({ topic, value: "x".repeat(100) }),
        )
      ),
    );
    await untilCopied(side, some);
  };
  return mirroring(side, "many-.*", async (pid) => {
    for (let round = 0; round < 4; round++) await copy(topics);
    let newTopicMs = 0;
    for (let round = 0; round < 3; round++) {
      const beganMs = performance.now();
      await copy([`many-${side}-${round}`]);
      newTopicMs = Math.max(newTopicMs, performance.now() - beganMs);
    }
    return { newTopicMs, peakMb: memoryMb(pid, "VmHWM") };
  });
}

const brokers: Broker[] = [];
try {
  for (const port of ports) {
    brokers.push(
      await startKq({
        command: kq,
        port,
        directory: `${work}/${port}`,
        settings: {
          "group.initial.rebalance.delay.ms": "0",
        },
      }),
    );
  }
  const java = await underLoad("java"), rows: Row[] = [];
  for (const kind of KINDS) {
    const own = await underLoad(kind);
    rows.push(
      {
        figure: `${kind}: records a processor-second`,
        kq: own.perCpuSecond,
        kafka: java.perCpuSecond,
        bound: [">=", 2],
      },
      {
        figure: `${kind}: peak memory, MB`,
        kq: own.peakMb,
        kafka: java.peakMb,
        bound: ["<=", 0.1],
      },
      {
        figure: `${kind}: median delay at 1,000/s, ms`,
        kq: own.delayMs,
        kafka: java.delayMs,
        most: 500,
      },
    );
  }
  const topics = Array.from({ length: TOPICS }, (_, index) => `many-${index}`);
  await source.createTopics(topics.map((name) => ({ name })), {
    timeoutMs: PATIENCE_MS,
  });
  for (const kind of KINDS) {
    const { peakMb, newTopicMs } = await withManyTopics(kind, topics);
    rows.push(
      {
        figure: `${kind}, ${TOPICS} topics: peak memory, MB`,
        kq: peakMb,
        kafka: null,
        most: 300,
      },
      {
        figure: `${kind}, ${TOPICS} topics: one more is copied, ms`,
        kq: newTopicMs,
        kafka: null,
        most: 5000,
      },
    );
  }
  printTable(rows, "MirrorMaker");
} finally {
  source.close();
  target.close();
  await producer.close({ timeoutMs: 0 });
  await Promise.all(brokers.map(stopCleanly));
  await Deno.remove(work, { recursive: true });
}
