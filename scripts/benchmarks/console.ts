// The console's cost to a broker with 2,000 partitions and 1,000 groups: see
// scripts/bench.
//
//   first screen   from requesting the page to its verdict, in a tab with an empty cache
//   each screen    while it is open: the CPU time of the broker that is otherwise
//                  idle, then the longest waits of a producer that sends without a pause
//
// short: KQ_BENCH_MS=1000 scripts/bench console

import { denoHost } from "../../core/platform/host/deno_host.ts";
import { sleep } from "../../core/platform/host/host.ts";
import { freePorts } from "../../core/testing/free_ports.ts";
import { startBrowser, Tab } from "../console/browser.ts";
import { startKq, stopCleanly } from "../harness/brokers/single_broker.ts";
import { cpuSeconds, memoryMb } from "../harness/probe.ts";
import { ask, checkResponse, encodeProduce } from "./loads/fsync_load.ts";
import { fill, TOPICS } from "./loads/large_broker.ts";

const SPAN_MS = Number(Deno.env.get("KQ_BENCH_MS") ?? 20_000);
const VISITS = 5;

const host = denoHost();
const port = freePorts(2);
const url = `http://127.0.0.1:${port + 1}`;

/** Runs in the page, and records when the verdict is drawn. */
const STOPWATCH = `globalThis.shown = new Promise(function look(done) {
  if (document.querySelector(".verdict")) done(performance.now());
  else requestAnimationFrame(() => look(done));
})`;

async function firstScreenMs({ page }: Tab): Promise<number> {
  await page.addInitScript(STOPWATCH);
  await sleep(host.clock, 1000);
  await page.goto(url);
  const shownMs = await page.evaluate("shown");
  await page.close();
  return Math.round(Number(shownMs));
}

async function longestWaits(forMs: number): Promise<string> {
  using connection = await Deno.connect({ hostname: "127.0.0.1", port });
  connection.setNoDelay(true);
  const [frame, buffer] = [
    encodeProduce(TOPICS[0], 0, 100),
    new Uint8Array(1024),
  ];
  const waits: number[] = [];
  for (const endMs = performance.now() + forMs; performance.now() < endMs;) {
    const startMs = performance.now();
    checkResponse(await ask(connection, frame, buffer));
    waits.push(performance.now() - startMs);
  }
  waits.sort((a, b) => b - a);
  return [
    waits.length,
    waits.findIndex((ms) => ms <= 5),
    waits[Math.floor(waits.length / 1e4)].toFixed(1),
    waits[0].toFixed(1),
  ].join(" | ");
}

await using ending = new AsyncDisposableStack();
const work = await Deno.makeTempDir({ prefix: "kq-bench-" });
ending.defer(() => Deno.remove(work, { recursive: true }));
const browser = await startBrowser();
ending.defer(() => browser.close());
const broker = await startKq({
  command: Deno.args[0] ?? "dist/kq",
  port,
  directory: work,
  settings: {
    "http.listeners": url,
  },
});
ending.defer(() => stopCleanly(broker));
const { pid } = broker.process;
await fill(port);
await longestWaits(1000);

const firstScreens = [];
while (firstScreens.length < VISITS) {
  firstScreens.push(await firstScreenMs(await Tab.open(browser)));
}
console.log(
  `first screen, ms; the first visit starts the console's process: ${
    firstScreens.join(", ")
  }\n`,
);

console.log(
  "| screen | % of a core | requests | over 5 ms | p99.99, ms | longest, ms |",
);
console.log("| --- | ---: | ---: | ---: | ---: | ---: |");
const { page } = await Tab.open(browser);
for (const screen of ["none", "overview", "topics", "groups"]) {
  if (screen !== "none") await page.goto(`${url}/#/${screen}`);
  await sleep(host.clock, 2000);
  const beforeSeconds = cpuSeconds(pid);
  await sleep(host.clock, SPAN_MS);
  const percent = (cpuSeconds(pid) - beforeSeconds) * 1e5 / SPAN_MS;
  console.log(
    `| ${screen} | ${percent.toFixed(1)} | ${await longestWaits(SPAN_MS)} |`,
  );
}
const runner = parseInt(
  Deno.readTextFileSync(`/proc/${pid}/task/${pid}/children`),
);
console.log(
  `\nthe console's process: ${Math.round(memoryMb(runner, "VmRSS"))} MB, ${
    cpuSeconds(runner)
  } s of processor time`,
);
