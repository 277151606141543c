// kq consume --output-dir beside kcat -J into a file, on a million keyed JSON lines in 12 partitions,
// and its peak memory with one and with ten million. Times are those of the whole command. kq joins
// a group, syncs each file and commits; kcat does none of that, except in the row that adds a sync.
//
// usage: scripts/bench export [KQ]
// short: KQ_BENCH_QUICK=1 scripts/bench export

import { equal } from "node:assert/strict";
import { debianTool } from "../harness/install/install.ts";
import {
  IS_QUICK,
  KCAT_READ_FLAGS,
  shellBench,
  TURNS,
  writeOrders,
} from "./loads/shell_bench.ts";
import { kqRow, mediansOf, printTable, type Row } from "./report/table.ts";

const COUNT = IS_QUICK ? 10_000 : 1_000_000;
const MEMORY_RATIO_MAX = 1.25;

const kcat = `${await debianTool("kcat")} -q -b $KQ_BOOTSTRAP_SERVER ` +
  `-C -t t1 -e ${KCAT_READ_FLAGS} -J >$WORK/out/all.ndjson`;
const time = await debianTool("/usr/bin/time", "time");
await using bench = await shellBench(Deno.args[0] ?? "dist/kq");
await writeOrders(`${bench.work}/in`, COUNT);
await bench.run(
  "$KQ topic create t1 t10 -p 12 && $KQ produce t1 -k '|' $WORK/in",
);
// The first group creates the offsets topic.
await bench.run("$KQ consume t1 --group first -n 1", 1);

function exporting(topic: string, format: string): string {
  return `$KQ consume ${topic} --group g$$ --until-end -o ${format} --output-dir $WORK/out`;
}

/** @param recordCount How many records the files must have. */
async function measure(
  line: string,
  recordCount: number,
): Promise<Record<"wallS" | "cpuS" | "mb", number>> {
  await bench.run("rm -rf $WORK/out && mkdir $WORK/out && sync");
  const times = await bench.run(`${time} -f %M -o $WORK/kb ${line}`);
  const count = line.includes("parquet")
    ? `$KQ sql -o csv "select count(*) from '$WORK/out'" | tail -n 1`
    : "cat $WORK/out/* | wc -l";
  await bench.run(`${count} >$WORK/count`);
  const read = (name: string) =>
    Number(Deno.readTextFileSync(`${bench.work}/${name}`));
  equal(read("count"), recordCount, line);
  return { ...times, mb: read("kb") / 1024 };
}

const own = [], other = [], synced = [];
for (let turn = 0; turn < TURNS; turn++) {
  own.push(await measure(exporting("t1", "ndjson"), COUNT));
  other.push(await measure(kcat, COUNT));
  synced.push(await measure(`${kcat} && sync $WORK/out/*`, COUNT));
}
const [kq, peer, syncedPeer] = [own, other, synced].map(mediansOf);
const rows: Row[] = [
  { figure: "ndjson, s", kq: kq.wallS, kafka: peer.wallS, bound: ["<=", 0.5] },
  {
    figure: "ndjson, kcat with sync, s",
    kq: kq.wallS,
    kafka: syncedPeer.wallS,
  },
  { figure: "ndjson, CPU s", kq: kq.cpuS, kafka: peer.cpuS },
  { figure: "ndjson, peak MB", kq: kq.mb, kafka: peer.mb },
];
await bench.run(
  "for n in $(seq 10); do $KQ produce t10 -k '|' $WORK/in || exit; done",
);
for (const format of ["ndjson", "parquet"]) {
  const isKnown = format === "ndjson";
  const small = isKnown ? kq : await measure(exporting("t1", format), COUNT);
  if (!isKnown) {
    rows.push(kqRow(`${format}, s`, small.wallS));
    rows.push(kqRow(`${format}, peak MB`, small.mb));
  }
  const large = await measure(exporting("t10", format), 10 * COUNT);
  const mbMax = Math.round(MEMORY_RATIO_MAX * small.mb);
  rows.push(kqRow(`${format}, ten times, s`, large.wallS));
  rows.push(kqRow(`${format}, ten times, peak MB`, large.mb, mbMax));
}
printTable(rows, "kcat");
