// Erases 100 records from a large topic of one broker. The limit is 1.5 times one search with
// kq consume, plus the time to copy and sync the segments that have a match. No other client may
// wait more than 50 ms. KQ_BENCH_GB is the size of the topic: 10 by default.
//
// usage: scripts/bench erase [KQ]
// short: KQ_BENCH_GB=1 scripts/bench erase

import { IS_QUICK, shellBench, writeOrders } from "./loads/shell_bench.ts";
import { longestWait } from "./loads/stall_probe.ts";
import { format, printHead, printRow } from "./report/table.ts";

const SIZE_GB = Number(Deno.env.get("KQ_BENCH_GB") ?? (IS_QUICK ? 0.05 : 10));
const MATCH_COUNT = 100;
const ROUND_COUNT = 10;
const FILE_RECORDS = IS_QUICK ? 30_000 : 300_000;
const WAIT_MS_MAX = 50;

await using bench = await shellBench(Deno.args[0] ?? "dist/kq");
await writeOrders(`${bench.work}/in`, FILE_RECORDS);
const fileCount = SIZE_GB * 1e9 / Deno.statSync(`${bench.work}/in`).size;
const files = Array(Math.max(1, Math.round(fileCount / ROUND_COUNT)))
  .fill("$WORK/in").join(" ");
await bench.run("$KQ topic create orders -p 6");
// Each customer's records are in one partition, and spread over all its segments.
for (let round = 0; round < ROUND_COUNT; round++) {
  await bench.run(`$KQ produce orders -k '|' ${files}`);
  await bench.run(
    `for user in ada eve; do seq -f "$user|{\\"id\\": %g, \\"user\\": \\"$user\\", \\"note\\": \\"$user-street\\"}" ${
      MATCH_COUNT / ROUND_COUNT
    }; done | $KQ produce orders -k '|'`,
  );
}
await bench.run("sync");

printHead(
  `${SIZE_GB} GB`,
  "search, s",
  "copy, s",
  "erase, s",
  "limit, s",
  "longest wait, ms",
  "its CPU time, ms",
  "",
);
for (
  const [user, filter] of [
    ["ada", "--grep ada-street"],
    ["eve", `--where 'value.user == "eve"'`],
  ]
) {
  const search = `$KQ consume orders --until-end ${filter}`;
  const { wallS: searchS } = await bench.run(search, MATCH_COUNT);
  await bench.run(
    `grep -lF ${user}-street $WORK/kq/orders-*/*.log >$WORK/matching`,
  );
  const { wallS: copyS } = await bench.run(
    "for file in $(cat $WORK/matching); do dd if=$file of=$WORK/copy bs=1M conv=fsync status=none && rm $WORK/copy; done",
  );
  let eraseS = 0;
  const { elapsedMs, cpuMs } = await longestWait(bench.broker, async () => {
    eraseS = (await bench.run(`$KQ topic erase orders ${filter} --yes`)).wallS;
  });
  await bench.run(`! grep -rqF ${user}-street $WORK/kq`);
  const limitS = 1.5 * searchS + copyS;
  printRow(
    filter.split(" ")[0],
    ...[searchS, copyS, eraseS, limitS, elapsedMs, cpuMs].map((each) =>
      format(each)
    ),
    eraseS <= limitS && elapsedMs <= WAIT_MS_MAX ? "met" : "**not met**",
  );
}
