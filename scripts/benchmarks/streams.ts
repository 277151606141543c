// Word count with kq's default settings, on each executable in turn. Then word count by kq
// and by Kafka Streams 3.9.1, one after the other on the same broker of kq: see scripts/bench.
//
// Lines have ten words out of 20,000. Each program counts some first, then the lines
// that are measured, which are fed meanwhile; it is done with them when their offsets
// are committed. With default settings, it is done when its metrics show them counted,
// because at_least_once would idle until its next commit. The delay is from a line's
// send until a read_committed consumer has its count. A figure is the median of its rounds.
//
// short: KQ_BENCH_ROUNDS=1 KQ_BENCH_LINES=50000 scripts/bench streams
// before and after a change, without Java: KQ_BENCH_KAFKA=off scripts/bench streams NEW_KQ OLD_KQ

import { SimRandom } from "../../core/testing/sim/random.ts";
import { pause, waitUntil } from "../../core/testing/wait_until.ts";
import { decodeUtf8 } from "../../core/platform/base/bytes.ts";
import { createConsumer, createProducer } from "../../library.ts";
import { cpuSeconds, memoryMb } from "../harness/probe.ts";
import {
  CONFIG,
  kill,
  METRICS,
  renewTopics,
  secondsToOutput,
  type Side,
  SIDES,
  type Start,
  untilCommitted,
  withPrograms,
} from "./programs/streams_programs.ts";
import { kqRow, middle, printTable, ROUNDS, type Row } from "./report/table.ts";

const WORDS_A_LINE = 10;
const VOCABULARY = 20_000;
const COMMIT_MS = 5000;
const STARTS = 5;
const LIVE = { lines: 200, everyMs: 20 };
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
    // The default of Kafka Streams with exactly_once_v2.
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

/** Waits until the running application has counted the words of this many lines. */
function untilStored(lines: number): Promise<void> {
  return waitUntil(
    async () => {
      const response = await fetch(`http://${METRICS}/metrics`).catch(() =>
        null
      );
      const text = await response?.text() ?? "";
      const count = /state_metrics_put_total\{.*"counts"\} (\S+)/.exec(text)
        ?.[1];
      return Number(count) >= lines * WORDS_A_LINE;
    },
    "the counts",
    { intervalMs: 50 },
  );
}

/** The sorted delays of lines that arrive one by one, each with a new word. */
async function liveDelaysMs(): Promise<number[]> {
  const producer = createProducer({ ...CONFIG, "linger.ms": "0" });
  const consumer = createConsumer(CONFIG);
  const place = { topic: "counts", partition: 0 };
  consumer.assign([place]);
  await consumer.position(place);
  const sentMs = new Map<string, number>(), delaysMs: number[] = [];
  const sending = (async () => {
    for (let i = 0; i < LIVE.lines; i++) {
      sentMs.set(`live${i}`, performance.now());
      await producer.sendNoWait({ topic: "lines", value: `live${i}` });
      await pause(LIVE.everyMs);
    }
  })();
  while (delaysMs.length < LIVE.lines) {
    for (const { records } of await consumer.poll(1000)) {
      for (const { key } of records) {
        const startMs = sentMs.get(decodeUtf8(key!));
        if (startMs !== undefined) delaysMs.push(performance.now() - startMs);
      }
    }
  }
  await sending;
  await producer.close();
  consumer.close();
  return delaysMs.sort((a, b) => a - b);
}

/** @param measuresDelay False for an older executable, whose results may take 30 s. */
async function measureDefaults(
  kq: string,
  measuresDelay: boolean,
): Promise<{ wordsPerSecond: number; delaysMs: number[] }> {
  let wordsPerSecond = 0, delaysMs: number[] = [];
  await withPrograms(kq, async (start) => {
    await renewTopics("lines", "counts");
    await feed(lineCount);
    start("kq", "words", { "application.id": "defaults" }, [
      "--metrics",
      METRICS,
    ]);
    await untilStored(lineCount);
    const beforeMs = performance.now();
    await feed(2 * lineCount);
    await untilStored(3 * lineCount);
    wordsPerSecond = 2 * lineCount * WORDS_A_LINE /
      ((performance.now() - beforeMs) / 1000);
    if (!measuresDelay) return;
    await untilCounted("defaults", 3 * lineCount);
    delaysMs = await liveDelaysMs();
  }, { hasJava: false });
  return { wordsPerSecond, delaysMs };
}

async function printDefaults(kq: string, other?: string): Promise<void> {
  const own: Awaited<ReturnType<typeof measureDefaults>>[] = [];
  const others: number[] = [];
  for (let round = 0; round < ROUNDS; round++) {
    own.push(await measureDefaults(kq, true));
    if (other) {
      others.push((await measureDefaults(other, false)).wordsPerSecond);
    }
  }
  const delayMs = (share: number): number =>
    middle(
      own.map(({ delaysMs }) => delaysMs[Math.ceil(share * LIVE.lines) - 1]),
    );
  printTable([
    {
      figure: "defaults: words/s",
      kq: middle(own.map(({ wordsPerSecond }) => wordsPerSecond)),
      kafka: other ? middle(others) : null,
      bound: [">=", 0.8],
    },
    kqRow("defaults: delay of a result, median, ms", delayMs(0.5)),
    kqRow("defaults: delay of a result, p99, ms", delayMs(0.99), 250),
  ], "other");
}

async function printComparison(start: Start): Promise<void> {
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
}

const [kq = "dist/kq", other] = Deno.args;
await printDefaults(kq, other);
if (Deno.env.get("KQ_BENCH_KAFKA") !== "off") {
  console.log();
  await withPrograms(kq, printComparison);
}
