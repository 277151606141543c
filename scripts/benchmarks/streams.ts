// Word count by kq and by Kafka Streams 3.9.1, one after the other on the same broker of
// kq: see scripts/bench.
//
// Lines have ten words out of 20,000. Each program counts some first, then the lines
// that are measured, which are fed meanwhile; it is done with them when their offsets
// are committed. A figure is the median of its rounds.
//
// short: KQ_BENCH_ROUNDS=1 KQ_BENCH_LINES=50000 scripts/bench streams

import { SimRandom } from "../../core/testing/sim/random.ts";
import { createProducer } from "../../library.ts";
import { cpuSeconds, memoryMb } from "../harness/probe.ts";
import {
  CONFIG,
  kill,
  renewTopics,
  secondsToOutput,
  type Side,
  SIDES,
  type Start,
  untilCommitted,
  withPrograms,
} from "./programs/streams_programs.ts";
import { middle, printTable, ROUNDS, type Row } from "./report/table.ts";

const WORDS_A_LINE = 10;
const VOCABULARY = 20_000;
const COMMIT_MS = 5000;
const STARTS = 5;
const GUARANTEES = ["at_least_once", "exactly_once_v2"] as const;

type Guarantee = typeof GUARANTEES[number];

interface Figures {
  readonly wordsPerSecond: number;
  readonly wordsPerCpuSecond: number;
  readonly residentMb: number;
}

const lineCount = Number(Deno.env.get("KQ_BENCH_LINES") ?? "200000");

/** Writes lines of random words, the same for all programs. */
async function feed(count: number): Promise<void> {
  const producer = createProducer({
    ...CONFIG,
    "linger.ms": "20",
    "batch.size": "200000",
  });
  const random = new SimRandom(16);
  for (let i = 0; i < count; i++) {
    const value = Array.from(
      { length: WORDS_A_LINE },
      () => `word${Math.floor(random.next() * VOCABULARY)}`,
    ).join(" ");
    await producer.sendNoWait({ topic: "lines", partition: 0, value });
  }
  await producer.close();
}

/** Waits until an application has committed this many lines, and all their words. */
async function untilCounted(application: string, lines: number): Promise<void> {
  await untilCommitted(application, {
    lines,
    [`${application}-words-repartition`]: lines * WORDS_A_LINE,
  });
}

async function measure(
  start: Start,
  side: Side,
  guarantee: Guarantee,
  round: number,
): Promise<Figures> {
  await renewTopics("lines", "counts");
  const application = `${side}-${guarantee.replaceAll("_", "-")}-${round}`;
  await feed(lineCount);
  const program = start(side, "words", {
    "application.id": application,
    "processing.guarantee": guarantee,
    // With exactly_once_v2 both commit every 100 ms by themselves.
    "commit.interval.ms": String(
      guarantee === "at_least_once" ? COMMIT_MS : 100,
    ),
  });
  try {
    await untilCounted(application, lineCount);
    const [beforeMs, beforeCpu] = [performance.now(), cpuSeconds(program.pid)];
    await feed(lineCount);
    await untilCounted(application, 2 * lineCount);
    const seconds = (performance.now() - beforeMs) / 1000;
    const words = lineCount * WORDS_A_LINE;
    return {
      wordsPerSecond: words / seconds,
      wordsPerCpuSecond: words / (cpuSeconds(program.pid) - beforeCpu),
      residentMb: memoryMb(program.pid, "VmHWM"),
    };
  } finally {
    await kill(program);
  }
}

function rowsOf(
  guarantee: Guarantee,
  taken: ReadonlyMap<string, readonly Figures[]>,
): Row[] {
  const row = (
    figure: string,
    field: keyof Figures,
    bound?: Row["bound"],
  ): Row => {
    const of = (side: Side) =>
      middle(taken.get(`${side} ${guarantee}`)!.map((each) => each[field]));
    return {
      figure: `${guarantee}: ${figure}`,
      kq: of("kq"),
      kafka: of("java"),
      bound,
    };
  };
  return [
    row("words a processor-second", "wordsPerCpuSecond", [">=", 2]),
    row("words/s", "wordsPerSecond"),
    row("resident memory, MB", "residentMb"),
  ];
}

/** Starts a new kq application with default settings and one line waiting for it. */
async function firstRecord(start: Start): Promise<Row> {
  const taken: number[] = [];
  for (let round = 0; round < STARTS; round++) {
    await renewTopics("lines", "counts");
    await feed(1);
    const config = { "application.id": `first-${round}` };
    taken.push(
      await secondsToOutput("counts", () => start("kq", "words", config)),
    );
  }
  return {
    figure: "from `run` to the first count, s",
    kq: middle(taken),
    kafka: null,
    most: 0.5,
  };
}

await withPrograms(Deno.args[0] ?? "dist/kq", async (start) => {
  const taken = new Map<string, Figures[]>();
  for (let round = 0; round < ROUNDS; round++) {
    for (const guarantee of GUARANTEES) {
      for (const side of round % 2 === 0 ? SIDES : SIDES.toReversed()) {
        const figures = await measure(start, side, guarantee, round);
        console.error(
          `bench: ${side}, ${guarantee}: ${JSON.stringify(figures)}`,
        );
        const key = `${side} ${guarantee}`;
        taken.set(key, [...taken.get(key) ?? [], figures]);
      }
    }
  }
  printTable(
    [
      ...GUARANTEES.flatMap((guarantee) => rowsOf(guarantee, taken)),
      await firstRecord(start),
    ],
    "Kafka Streams",
  );
});
