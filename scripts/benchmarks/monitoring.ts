// What being watched costs a broker of 2,000 partitions and 1,000 groups: see scripts/bench.
//
//   scrapes   its processor time for one, of all threads, while it is otherwise idle
//   load      single records to all partitions, as fast as they are answered, in turns
//             unwatched and watched: by curl and by Kafka's JmxTool every 5 s, and by
//             the console in Chromium
//
// short: KQ_BENCH_ROUNDS=1 scripts/bench monitoring

import { freePorts } from "../../core/testing/free_ports.ts";
import { kafkaClassPath, toolArgs } from "../conformance/apache_kafka.ts";
import { startBrowser, Tab } from "../console/browser.ts";
import { KilledProcess, pause } from "../kills/kq_process.ts";
import { startKq, stop } from "./brokers.ts";
import { ask, checkAnswer, encodeProduce } from "./fsync_load.ts";
import { fill, PARTITIONS, TOPICS } from "./large_broker.ts";
import { cpuSeconds, timed } from "./probe.ts";
import { middle, ROUNDS } from "./table.ts";

const CONNECTIONS = 8;
const SCRAPES = 10;
/** Holds one look of each watcher. */
const TURN_MS = 5000;

const port = freePorts(3);
const url = `http://127.0.0.1:${port + 1}`;
const frames = TOPICS.flatMap((topic) =>
  PARTITIONS.map((index) => encodeProduce(topic, index, 100))
);

async function measureScrapes(pid: number): Promise<void> {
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

/** Requests a second, and the waits in milliseconds: p99.9 and the longest. */
async function load(): Promise<number[]> {
  const waits = new Float32Array(2e6);
  let count = 0;
  const endMs = performance.now() + TURN_MS;
  await Promise.all(Array.from({ length: CONNECTIONS }, async () => {
    using connection = await Deno.connect({ hostname: "127.0.0.1", port });
    connection.setNoDelay(true);
    const buffer = new Uint8Array(1024);
    for (let startMs; (startMs = performance.now()) < endMs;) {
      const index = count++;
      checkAnswer(await ask(connection, frames[index % frames.length], buffer));
      waits[index] = performance.now() - startMs;
    }
  }));
  waits.subarray(0, count).sort();
  return [
    count * 1000 / TURN_MS,
    waits[Math.floor(count * 0.999)],
    waits[count - 1],
  ];
}

/** Reads all about the broker as a whole; it is stopped but for its turns. */
async function startJmxTool(out: string): Promise<KilledProcess> {
  Deno.writeTextFileSync(out, "");
  const tool = new KilledProcess([
    "java",
    "-XX:TieredStopAtLevel=1",
    ...toolArgs((await kafkaClassPath())!, "org.apache.kafka.tools.JmxTool", [
      `--jmx-url=service:jmx:rmi:///jndi/rmi://127.0.0.1:${port + 2}/jmxrmi`,
      "--object-name=kafka.*:type=*,name=*",
      "--object-name=kafka.network:name=TotalTimeMs,*",
      `--reporting-interval=${TURN_MS}`,
    ]),
  ], { out, err: out });
  while (!/^\d+,/m.test(Deno.readTextFileSync(out))) {
    if (tool.hasEnded) throw new Error(Deno.readTextFileSync(out));
    await pause(100);
  }
  tool.signal("SIGSTOP");
  return tool;
}

async function measureLoad(jmx: KilledProcess, { page }: Tab): Promise<void> {
  const watched = async () => {
    const scraped = timed("sh", [
      "-c",
      `sleep 1; curl -sf -o /dev/null ${url}/metrics`,
    ]);
    jmx.signal("SIGCONT");
    const figures = await load();
    jmx.signal("SIGSTOP");
    await scraped;
    return figures;
  };
  const withConsole = async () => {
    await page.goto(url);
    await page.locator(".verdict").waitFor();
    await pause(2000);
    return await watched().finally(() =>
      page.goto("about:blank").then(() => pause(500))
    );
  };
  const turns = Object.entries({
    "nobody": load,
    "/metrics, JMX": watched,
    "and the console": withConsole,
  })
    .map(([name, run]) => ({ name, run, rounds: [] as number[][] }));
  for (let round = 0; round < ROUNDS; round++) {
    for (const { run, rounds } of turns) rounds.push(await run());
  }
  console.log(
    "\n| watched by | requests/s | p99.9, ms | longest, ms |\n| --- | ---: | ---: | ---: |",
  );
  for (const { name, rounds } of turns) {
    const cells = [0, 1, 1].map((digits, at) => {
      const all = rounds.map((figures) => figures[at]);
      const [usual, least, most] = [
        middle(all),
        Math.min(...all),
        Math.max(...all),
      ].map((each) => each.toFixed(digits));
      return `${usual} (${least} to ${most})`;
    });
    console.log(`| ${[name, ...cells].join(" | ")} |`);
  }
}

await using ending = new AsyncDisposableStack();
const work = await Deno.makeTempDir({ prefix: "kq-bench-" });
ending.defer(() => Deno.remove(work, { recursive: true }));
const keys = { "http.listeners": url, "jmx.port": `${port + 2}` };
const broker = ending.adopt(
  await startKq(Deno.args[0] ?? "dist/kq", port, `${work}/data`, keys),
  stop,
);
await fill(port);
await load();
await measureScrapes(broker.process.pid);
await measureLoad(
  ending.adopt(
    await startJmxTool(`${work}/jmx`),
    async (tool) => void await tool.end("SIGKILL"),
  ),
  await Tab.open(
    ending.adopt(await startBrowser(), (browser) => browser.close()),
  ),
);
