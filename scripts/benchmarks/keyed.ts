// The workload of the published Kafka benchmarks: records of 1 kB over many partitions, three replicas, acks=all,
// four producers and a consumer group of four. Prints end-to-end latency, throughput and the brokers' CPU time.
//
// Each executable, and Apache Kafka 4.4, runs three combined nodes, which are warmed up until their rate stops rising.
// They take turns, each turn on a new topic, and figures are medians. The client is franz-go (programs/keyed). Needs
// Linux, Go, a JDK, Maven, perf for the count of system calls, and 8 GiB of memory.
//
//   KQ_BENCH_ROWS=PATTERN      only the loads with matching titles
//   KQ_BENCH_KAFKA=off         kq only
//   KQ_BENCH_VARIANTS=off      without the other setups of kq, such as two log directories
//   KQ_BENCH_ROUNDS=N          turns of the first load (3)
//   KQ_BENCH_EXTRA_ROUNDS=N    turns of the other loads (1)
//   KQ_BENCH_SECONDS=N         how long a turn measures each rate (2)
//   KQ_BENCH_WARM_SECONDS=N    the limit of a cluster's warm-up (600)
//
// usage: scripts/bench keyed [KQ…]
// short: KQ_BENCH_ROUNDS=1 KQ_BENCH_SECONDS=0.5 KQ_BENCH_WARM_SECONDS=6 KQ_BENCH_ROWS=backlog scripts/bench keyed

import {
  KeyedDriver,
  type KeyedLoad,
  keyedLoads,
  SATURATED,
} from "./loads/keyed_loads.ts";
import {
  type NodesTarget,
  startKafkaNodes,
  startKqNodes,
  untilQuiet,
} from "./loads/servers.ts";
import { warmUp } from "./loads/warm_up.ts";
import { type Contender, KeyedTable } from "./report/keyed_table.ts";
import { ROUNDS } from "./report/table.ts";

const TURN_SECONDS = Number(Deno.env.get("KQ_BENCH_SECONDS") ?? 2);
const EXTRA_ROUNDS = Number(Deno.env.get("KQ_BENCH_EXTRA_ROUNDS") ?? 1);
const HAS_VARIANTS = Deno.env.get("KQ_BENCH_VARIANTS") !== "off";
/** A low rate takes other code paths than saturation. */
const WARM_RATES = [2000, 10_000];
const WARM_RATE_SECONDS = 2 * TURN_SECONDS;
/** Both runtimes warm up slowly: after 25 s, V8's compiler still takes a tenth of the brokers' CPU time. */
const WARM_WINDOW_SECONDS = 8;

const builds = Deno.args.length > 0 ? Deno.args : ["dist/kq"];
const selection = new RegExp(Deno.env.get("KQ_BENCH_ROWS") ?? "");

const directory = await Deno.makeTempDir({ prefix: "kq-bench-" });
await using stack = new AsyncDisposableStack();
stack.defer(() => Deno.remove(directory, { recursive: true }));
const driver = await KeyedDriver.build(directory);
const table = new KeyedTable();

/** Starts and warms a cluster. One that fails is reported and left out. */
async function warm(
  label: string,
  start: () => Promise<NodesTarget>,
): Promise<NodesTarget[]> {
  try {
    const target = { ...await start(), label };
    await driver.run(target, { rates: WARM_RATES }, WARM_RATE_SECONDS);
    const sentence = await warmUp(target, async (seconds) => {
      const options = { rates: [SATURATED] };
      const [{ rate }] = await driver.run(target, options, seconds);
      return rate;
    }, WARM_WINDOW_SECONDS);
    console.log(sentence);
    return [target];
  } catch (error) {
    table.printFailure("start", label, error);
    return [];
  }
}

async function runLoad(
  { title, options, isExtra, variants = [] }: KeyedLoad,
  clusters: readonly NodesTarget[],
): Promise<void> {
  await using stack = new AsyncDisposableStack();
  let contenders = clusters.map((target): Contender => (
    { target, rates: options.rates, turns: [] }
  ));
  for (const variant of HAS_VARIANTS ? variants : []) {
    const [build] = builds;
    const targets = await warm(
      `${build}, ${variant.label}`,
      () => startKqNodes({ build, directory, stack }, variant),
    );
    for (const target of targets) {
      contenders.push({ target, rates: variant.rates, turns: [] });
    }
  }
  for (let round = 0; round < (isExtra ? EXTRA_ROUNDS : ROUNDS); round++) {
    for (const contender of contenders) {
      const { target, rates, turns } = contender;
      try {
        turns.push(
          await driver.run(target, { ...options, rates }, TURN_SECONDS),
        );
        await untilQuiet(target);
      } catch (error) {
        table.printFailure(title, target.label, error);
        contenders = contenders.filter((each) => each !== contender);
      }
    }
  }
  table.printLoad(title, options.rates, contenders);
}

const clusters: NodesTarget[] = [];
for (const build of builds) {
  clusters.push(
    ...await warm(build, () => startKqNodes({ build, directory, stack })),
  );
}
if (Deno.env.get("KQ_BENCH_KAFKA") !== "off") {
  clusters.push(
    ...await warm("Kafka 4.4", () => startKafkaNodes({ directory, stack })),
  );
}
for (const load of keyedLoads.filter(({ title }) => selection.test(title))) {
  await runLoad(load, clusters);
}
Deno.exitCode = table.failureCount > 0 ? 1 : 0;
