// kq's client library on Node beside KafkaJS and @platformatic/kafka: a million records of
// 140 bytes in 12 partitions. Times are those of the whole process; programs/node_clients.mjs
// has the loads. The library is bundled from source, and KQ is the broker.
//
// usage: scripts/bench library [KQ]
// short: KQ_BENCH_QUICK=1 scripts/bench library

import { nodeWith } from "../harness/install/install.ts";
import { bundle } from "../packaging/bundle.ts";
import { IS_QUICK, shellBench, TURNS } from "./loads/shell_bench.ts";
import { format, mediansOf, printHead, printRow } from "./report/table.ts";

const COUNT = IS_QUICK ? 20_000 : 1_000_000;
const CLIENTS = ["kq", "kafkajs", "platformatic"];

const { node, directory } = await nodeWith([
  "kafkajs@2.2.4",
  "@platformatic/kafka@2.20.0",
], "benchmark");
await using bench = await shellBench(Deno.args[0] ?? "dist/kq");
await bundle("library.ts", `${bench.work}/library.mjs`);
const run = (client: string, job: string, topic: string) =>
  bench.load(
    `'${node}' scripts/benchmarks/programs/node_clients.mjs ${client} ${job} ${bench.address} ${topic} ${COUNT} '${directory}' $WORK/library.mjs`,
    topic,
    job === "produce" ? COUNT : 0,
  );

await bench.run("$KQ topic create read written -p 12");
await run("kq", "produce", "read");
// The first group creates the offsets topic.
await run("kq", "consume", "read");

printHead("figure", ...CLIENTS, "kq ahead");
for (const [job, topic] of [["produce", "written"], ["consume", "read"]]) {
  const turns = CLIENTS.map((): Record<"wallS" | "cpuS", number>[] => []);
  for (let turn = 0; turn < TURNS; turn++) {
    for (const [index, client] of CLIENTS.entries()) {
      turns[index].push(await run(client, job, topic));
    }
  }
  const medians = turns.map((each) => mediansOf(each));
  const rates = medians.map(({ wallS }) => COUNT / wallS);
  printRow(
    `${job}, records/s`,
    ...rates.map(format),
    rates[0] === Math.max(...rates) ? "met" : "**not met**",
  );
  printRow(`${job}, CPU s`, ...medians.map(({ cpuS }) => format(cpuS)), "");
}
