// The first page of the console's search in a topic with 1,000 partitions, beside a read of the
// whole topic that prints nothing. The records of all partitions alternate in time.
//
// Each call gets a new process of the console. The table has that process's peak memory and the
// call's CPU time in it and in the broker, as medians of KQ_BENCH_ROUNDS (3).
// KQ_BENCH_PARTITIONS is the number of partitions, and KQ_BENCH_ONLY a part of the topics' names.
//
// usage: scripts/bench search [KQ]
// short: KQ_BENCH_ROUNDS=1 KQ_BENCH_PARTITIONS=20 scripts/bench search

import { createProducer } from "../../core/client/producer.ts";
import { encodeUtf8 } from "../../core/platform/base/bytes.ts";
import type { Call, CallFlags } from "../../core/platform/base/command_call.ts";
import { denoHost } from "../../core/platform/host/deno_host.ts";
import { freePorts } from "../../core/testing/free_ports.ts";
import { waitUntil } from "../../core/testing/wait_until.ts";
import { startKq, stopCleanly } from "../harness/brokers/single_broker.ts";
import { cpuSeconds, memoryMb, timed } from "../harness/probe.ts";
import { middle, printHead, printRow, ROUNDS } from "./report/table.ts";

const PARTITIONS = Number(Deno.env.get("KQ_BENCH_PARTITIONS") ?? 1000);

/** The number of batches is that of each partition. */
const TOPICS = [
  { name: "zstd-1MB", codec: "zstd", batches: 1, records: 950, bytes: 1000 },
  { name: "plain-64kB", codec: "none", batches: 3, records: 300, bytes: 200 },
  { name: "plain-2kB", codec: "none", batches: 50, records: 10, bytes: 200 },
];

const PAGE = { "by-time": true, "max-messages": "500" };
const CALLS: Readonly<Record<string, CallFlags>> = {
  "the whole topic": { "until-end": true, grep: "absent" },
  "first page, all match": { ...PAGE, grep: "order" },
  "first page, 1% match": { ...PAGE, grep: "error" },
  "first page, none match": { ...PAGE, grep: "absent" },
  "the newest 20 of each": { "until-end": true, "from-offset": "-20" },
};

const kq = Deno.args[0] ?? "dist/kq";
const port = freePorts(2);
const address = `127.0.0.1:${port}`, url = `http://127.0.0.1:${port + 1}`;

async function fill(topic: typeof TOPICS[number]): Promise<void> {
  const create = `topic create ${topic.name} -p ${PARTITIONS} --timeout 2m`;
  await timed(kq, `${create} -b ${address}`.split(" "));
  const producer = createProducer(denoHost(), {
    "bootstrap.servers": address,
    "compression.type": topic.codec,
    "batch.size": `${topic.records * (topic.bytes + 50)}`,
    "linger.ms": "10000",
  });
  const partitionsPerFlush = Math.ceil(10_000 / topic.records);
  const startMs = Date.now() - 3_600_000;
  for (let batch = 0; batch < topic.batches; batch++) {
    for (let partition = 0; partition < PARTITIONS; partition++) {
      for (let at = 0; at < topic.records; at++) {
        const id = (batch * topic.records + at) * PARTITIONS + partition;
        const level = id % 101 === 0 ? "error" : "info";
        void producer.send({
          topic: topic.name,
          partition,
          timestampMs: startMs + id,
          value: encodeUtf8(
            `${level}: order ${id}`.padEnd(topic.bytes, " at Shop.handle"),
          ),
        });
      }
      if (partition % partitionsPerFlush === 0) await producer.flush();
    }
    await producer.flush();
  }
  await producer.close();
}

async function run(call: Call): Promise<void> {
  const response = await fetch(`${url}/api/run`, {
    method: "POST",
    body: JSON.stringify(call),
  });
  const end = (await response.text()).slice(-500);
  if (!end.includes('{"exitCode":0')) throw new Error(end);
}

async function measure(pid: number, call: Call): Promise<number[]> {
  const children = () =>
    Deno.readTextFileSync(`/proc/${pid}/task/${pid}/children`);
  await run({ command: "topic list" });
  const runner = parseInt(children());
  const before = [runner, pid].map(cpuSeconds);
  await run(call);
  const figures = [
    memoryMb(runner, "VmHWM"),
    ...[runner, pid].map((each, at) => cpuSeconds(each) - before[at]),
  ];
  Deno.kill(runner, "SIGKILL");
  await waitUntil(() => children() === "", "the end of the console's process");
  return figures;
}

await using ending = new AsyncDisposableStack();
const work = await Deno.makeTempDir({ prefix: "kq-bench-" });
ending.defer(() => Deno.remove(work, { recursive: true }));
const broker = await startKq({
  command: kq,
  port,
  work,
  settings: { "http.listeners": url, "write.caching": "true" },
});
ending.defer(() => stopCleanly(broker));

printHead("batches", "call", "peak MB", "CPU s", "broker's CPU s");
for (const topic of TOPICS) {
  if (!topic.name.includes(Deno.env.get("KQ_BENCH_ONLY") ?? "")) continue;
  await fill(topic);
  for (const [name, own] of Object.entries(CALLS)) {
    const flags = { ...own, "max-scanned": "1000000" };
    const call = { command: "consume", args: [topic.name], flags };
    const rounds: number[][] = [];
    while (rounds.length < ROUNDS) {
      rounds.push(await measure(broker.process.pid, call));
    }
    const figures = [0, 2, 2].map((digits, at) =>
      middle(rounds.map((round) => round[at])).toFixed(digits)
    );
    printRow(topic.name, name, ...figures);
  }
}
