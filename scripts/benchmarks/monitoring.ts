// The cost of monitoring for a broker with 2,000 partitions and 1,000 groups: see
// scripts/bench.
//
//   scrapes   its CPU time per scrape, over all threads, while it is otherwise idle
//   load      two such brokers get the same requests at the same time, and take turns at
//             being monitored: by curl and Kafka's JmxTool every 5 s, and by the console in
//             Chromium. The tools and the machine affect both brokers alike;
//             the extra CPU time of the monitored one is lost to its clients.
//
// short: KQ_BENCH_ROUNDS=1 scripts/bench monitoring

import { pause } from "../../core/testing/wait_until.ts";
import { startBrowser, Tab } from "../console/browser.ts";
import { cpuSeconds, timed } from "../harness/probe.ts";
import {
  load,
  startWatched,
  TURN_MS,
  watch,
  type WatchedBroker,
} from "./loads/watched_broker.ts";
import { middle, ROUNDS } from "./report/table.ts";

const SCRAPES = 10;
/** Turns per broker in a round. */
const TURNS = 3;

async function measureScrapes({ pid, url }: WatchedBroker): Promise<void> {
  console.log(
    "| /metrics | samples | processor time, ms |\n| --- | ---: | ---: |",
  );
  for (
    const query of ["", "?partitions=all", "?names=confluent", "?names=kminion"]
  ) {
    const scrape = () => timed("curl", ["-sf", `${url}/metrics${query}`]);
    const count = (await scrape()).stdout.match(/^\w/gm)!.length;
    const beforeSeconds = cpuSeconds(pid);
    for (let left = SCRAPES; left > 0; left--) await scrape();
    const eachMs = (cpuSeconds(pid) - beforeSeconds) * 1000 / SCRAPES;
    console.log(`| ${query} | ${count} | ${eachMs.toFixed(0)} |`);
  }
}

/** The monitored broker's excess over the other in each figure, turn by turn. */
async function compare(
  both: readonly WatchedBroker[],
  at: 0 | 1,
  { page }: Tab,
): Promise<number[][]> {
  const watched = both[at];
  await page.goto(watched.url);
  await page.locator(".verdict").waitFor();
  await pause(2000);
  const turns = [];
  for (let turn = 0; turn < TURNS; turn++) {
    const [served] = await Promise.all([load(both), watch(watched)]);
    const [more, less] = [served[at], served[1 - at]].map((
      { cpuSeconds, waitsMs },
    ) => [
      100 * cpuSeconds * 1000 / TURN_MS,
      waitsMs[Math.floor(waitsMs.length * 0.999)],
      waitsMs.at(-1)!,
    ]);
    turns.push(more.map((figure, at) => figure - less[at]));
    console.error(
      `bench: ${served[0].waitsMs.length} requests: ${
        [more, less].map((all) => all.map((each) => each.toFixed(1))).join(
          " beside ",
        )
      }`,
    );
  }
  return turns;
}

async function measureLoad(
  both: readonly WatchedBroker[],
  tab: Tab,
): Promise<void> {
  const pairs: number[][] = [];
  // The first round is a warm-up.
  for (let round = 0; round <= ROUNDS; round++) {
    const [there, back] = [
      await compare(both, 0, tab),
      await compare(both, 1, tab),
    ];
    if (round === 0) continue;
    // Their mean cancels out any constant difference between the brokers.
    pairs.push(
      ...there.map((figures, turn) =>
        figures.map((figure, at) => (figure + back[turn][at]) / 2)
      ),
    );
  }
  console.log(
    "\n| more than the unwatched broker | mean | its standard error | middle | least | most |\n| --- | ---: | ---: | ---: | ---: | ---: |",
  );
  ["% of a core", "p99.9, ms", "longest wait, ms"].forEach((name, at) => {
    const all = pairs.map((figures) => figures[at]);
    const mean = all.reduce((sum, each) => sum + each) / all.length;
    const squares = all.reduce((sum, each) => sum + (each - mean) ** 2, 0);
    const error = Math.sqrt(squares / (all.length - 1) / all.length);
    const cells = [
      mean,
      error,
      middle(all),
      Math.min(...all),
      Math.max(...all),
    ];
    console.log(
      `| ${[name, ...cells.map((each) => each.toFixed(1))].join(" | ")} |`,
    );
  });
}

/** With the console still open on the second. */
async function measureIdle(both: readonly WatchedBroker[]): Promise<void> {
  const before = both.map(({ pid }) => cpuSeconds(pid));
  const startMs = performance.now();
  for (let turn = 0; turn < 2 * ROUNDS; turn++) {
    await Promise.all([watch(both[1]), pause(TURN_MS)]);
  }
  const seconds = (performance.now() - startMs) / 1000;
  const [alone, watched] = both.map(({ pid }, at) =>
    (100 * (cpuSeconds(pid) - before[at]) / seconds).toFixed(1)
  );
  console.log(
    `\nidle: ${watched} % of a core when watched, ${alone} % when not`,
  );
}

await using ending = new AsyncDisposableStack();
const kq = Deno.args[0] ?? "dist/kq";
const brokers = [
  await startWatched(kq, ending),
  await startWatched(kq, ending),
] as const;
await load(brokers);
await measureScrapes(brokers[0]);
const browser = ending.adopt(await startBrowser(), (each) => each.close());
await measureLoad(brokers, await Tab.open(browser));
await measureIdle(brokers);
