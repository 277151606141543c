// A large state by kq and by Kafka Streams 3.9.1, with exactly_once_v2: see scripts/bench.
//
// Each program makes a table of 10 million keys, 100 bytes with their values, and is killed
// with kill -9 as soon as all are committed. It works again when it has answered a
// question for the last key. Both have a group.instance.id, so that neither waits for
// its old session. Keys rise in 1000 places at once, as the orders of so many customers.
//
// short: KQ_BENCH_KEYS=200000 scripts/bench streams-state

import { encodeBase64 } from "../../core/base/bytes.ts";
import { createProducer } from "../../library.ts";
import { cpuSeconds, memoryMb } from "./probe.ts";
import {
  CONFIG,
  kill,
  renewTopics,
  secondsToOutput,
  type Side,
  type Start,
  untilCommitted,
  withPrograms,
} from "./streams_programs.ts";
import { printTable } from "./table.ts";

const KEYS = Number(Deno.env.get("KQ_BENCH_KEYS") ?? 10_000_000);
const PLACES = 1000;
const VALUE_LENGTH = 88;

function keyOf(index: number): string {
  return `${PLACES + index % PLACES}-${1_000_000 + Math.floor(index / PLACES)}`;
}

async function feed(): Promise<void> {
  const producer = createProducer({
    ...CONFIG,
    "linger.ms": "20",
    "batch.size": "200000",
  });
  const noise = new TextEncoder().encode(
    encodeBase64(crypto.getRandomValues(new Uint8Array(65_535))),
  );
  for (let i = 0; i < KEYS; i++) {
    const at = Math.floor(Math.random() * (noise.length - VALUE_LENGTH));
    const value = noise.subarray(at, at + VALUE_LENGTH);
    await producer.sendNoWait({ topic: "rows", key: keyOf(i), value });
  }
  await producer.close();
}

async function measure(start: Start, side: Side) {
  const run = () =>
    start(side, "latest", {
      "application.id": side,
      "processing.guarantee": "exactly_once_v2",
      "group.instance.id": "one",
    });
  await renewTopics("questions", "answers");
  const program = run();
  await untilCommitted(side, { rows: KEYS });
  const peakMb = memoryMb(program.pid, "VmHWM");
  const rate = KEYS / cpuSeconds(program.pid);
  await kill(program);
  const producer = createProducer(CONFIG);
  await producer.send({ topic: "questions", key: keyOf(KEYS - 1), value: "?" });
  await producer.close();
  const figures = {
    peakMb,
    rate,
    seconds: await secondsToOutput("answers", run),
  };
  console.error(`bench: ${side}: ${JSON.stringify(figures)}`);
  return figures;
}

await withPrograms(async (start) => {
  await renewTopics("rows");
  await feed();
  const kq = await measure(start, "kq");
  const java = await measure(start, "java");
  const both = (field: keyof typeof kq) => ({
    kq: kq[field],
    kafka: java[field],
  });
  printTable([
    { figure: `${KEYS} keys: peak memory, MB`, ...both("peakMb"), most: 300 },
    { figure: "new keys a processor-second", ...both("rate") },
    {
      figure: "after kill -9: start to first answer, s",
      ...both("seconds"),
      bound: ["<=", 0.2],
    },
  ], "Kafka Streams");
});
