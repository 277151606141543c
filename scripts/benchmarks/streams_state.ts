// Large state with exactly_once_v2: see scripts/bench. Each state is a table whose keys
// increase in 1000 places at once, like the orders of that many customers.
//
// Memory: kq builds one with 10 million keys. Recovery: kq and Kafka Streams 3.9.1 each
// build one of 1 GB, and are killed with kill -9 as soon as everything is committed; they
// count as recovered when they have served a query for the last key. Both have a
// group.instance.id, so that neither waits for its old session. A size of 0 skips its
// part.
//
// short: KQ_BENCH_KEYS=200000 KQ_BENCH_MB=50 scripts/bench streams-state

import { encodeBase64 } from "../../core/platform/base/bytes.ts";
import { createProducer } from "../../library.ts";
import { cpuSeconds, memoryMb } from "../harness/probe.ts";
import {
  CONFIG,
  kill,
  renewTopics,
  secondsToOutput,
  type Side,
  type Start,
  untilCommitted,
  withPrograms,
} from "./programs/streams_programs.ts";
import { printTable, type Row } from "./report/table.ts";

const KEYS = Number(Deno.env.get("KQ_BENCH_KEYS") ?? 10_000_000);
const MB = Number(Deno.env.get("KQ_BENCH_MB") ?? 1000);
const PLACES = 1000;
const KEY_BYTES = 12;
const ROW_BYTES = { memory: 20, recovery: 800 };

function keyOf(index: number): string {
  return `${PLACES + index % PLACES}-${1_000_000 + Math.floor(index / PLACES)}`;
}

async function feed(count: number, rowBytes: number): Promise<void> {
  await renewTopics("rows", "questions", "answers");
  const size = rowBytes - KEY_BYTES;
  const producer = createProducer({
    ...CONFIG,
    "linger.ms": "20",
    "batch.size": "200000",
  });
  const noise = new TextEncoder().encode(
    encodeBase64(crypto.getRandomValues(new Uint8Array(65_535))),
  );
  for (let i = 0; i < count; i++) {
    const at = Math.floor(Math.random() * (noise.length - size));
    const value = noise.subarray(at, at + size);
    await producer.sendNoWait({ topic: "rows", key: keyOf(i), value });
  }
  await producer.close();
}

function run(start: Start, side: Side, application: string): Deno.ChildProcess {
  return start(side, "latest", {
    "application.id": application,
    "processing.guarantee": "exactly_once_v2",
    "group.instance.id": "one",
  });
}

/** Has a program consume all rows, and kills it. @returns Its peak memory in MB. */
async function fill(
  program: Deno.ChildProcess,
  application: string,
  rows: number,
): Promise<number> {
  await untilCommitted(application, { rows });
  const peakMb = memoryMb(program.pid, "VmHWM");
  console.error(
    `bench: ${application}: ${
      cpuSeconds(program.pid)
    } processor-seconds, ${peakMb} MB`,
  );
  await kill(program);
  return peakMb;
}

async function memory(start: Start): Promise<Row[]> {
  await feed(KEYS, ROW_BYTES.memory);
  const kq = await fill(run(start, "kq", "keys"), "keys", KEYS);
  return [{
    figure: `${KEYS} keys: peak memory, MB`,
    kq,
    kafka: null,
    most: 300,
  }];
}

async function recover(start: Start, side: Side, rows: number) {
  await renewTopics("questions", "answers");
  const peakMb = await fill(run(start, side, side), side, rows);
  const producer = createProducer(CONFIG);
  await producer.send({ topic: "questions", key: keyOf(rows - 1), value: "?" });
  await producer.close();
  const seconds = await secondsToOutput(
    "answers",
    () => run(start, side, side),
  );
  console.error(`bench: ${side}: back in ${seconds} s`);
  return { peakMb, seconds };
}

async function recovery(start: Start): Promise<Row[]> {
  const rows = Math.ceil(MB * 1e6 / ROW_BYTES.recovery);
  await feed(rows, ROW_BYTES.recovery);
  const kq = await recover(start, "kq", rows);
  const java = await recover(start, "java", rows);
  return [
    {
      figure: `${MB} MB of state: peak memory, MB`,
      kq: kq.peakMb,
      kafka: java.peakMb,
    },
    {
      figure: `${MB} MB of state: back after kill -9, s`,
      kq: kq.seconds,
      kafka: java.seconds,
      bound: ["<=", 0.2],
    },
  ];
}

await withPrograms(Deno.args[0] ?? "dist/kq", async (start) => {
  printTable([
    ...KEYS > 0 ? await memory(start) : [],
    ...MB > 0 ? await recovery(start) : [],
  ], "Kafka Streams");
});
