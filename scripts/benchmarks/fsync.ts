// What it costs that acknowledged records survive a power cut: the workload of the benchmark keyed, on three nodes
// and then on one. Each of kq's clusters takes turns with default settings and with `write.caching=true` on the topic.
// Apache Kafka 4.4 runs on three nodes with its default, which does not wait for the disk, and with `flush.messages=1`.
//
// In a short turn, Kafka writes only to the page cache. So the sustained loads run for KQ_BENCH_SUSTAINED_SECONDS (20) before they
// are measured for as long. Both servers are bound by the disk if "disk MB/s" is near the disk's own rate. A turn needs that rate
// times 40 s in free space, and a fifth of the memory more.
//
// Figures are medians. A broker's CPU time leaves out what the kernel's workers do for its syncs.
// The needs and variables are those of keyed. KQ_BENCH_ROWS selects loads by their titles, such as "one node". Set
// KQ_BENCH_FOLDER to a file system with a journal, such as XFS, because one without a journal hides most of the cost.
// KQ_BENCH_SYNC_MS=5 makes every sync of all brokers that much longer, and needs cc and glibc 2.34.
//
// usage: scripts/bench fsync [KQ…]
// short: KQ_BENCH_ROUNDS=1 KQ_BENCH_SECONDS=0.5 KQ_BENCH_SUSTAINED_SECONDS=0.5 KQ_BENCH_WARM_SECONDS=0 scripts/bench fsync

import { timed } from "../harness/probe.ts";
import { isSelected, KeyedBench } from "./loads/keyed_bench.ts";
import { fsyncLoads } from "./loads/keyed_loads.ts";

const builds = Deno.args.length > 0 ? Deno.args : ["dist/kq"];

await using stack = new AsyncDisposableStack();
const delayMs = Deno.env.get("KQ_BENCH_SYNC_MS");
if (delayMs !== undefined) {
  const library = await Deno.makeTempFile({ suffix: ".so" });
  stack.defer(() => Deno.remove(library));
  await timed("cc", [
    ...["-std=gnu23", "-O2", "-shared", "-fPIC", `-DDELAY_MS=${delayMs}`],
    ...["-o", library, `${import.meta.dirname}/programs/slow_disk.c`],
  ]);
  Deno.env.set("LD_PRELOAD", library);
  console.log(`Each sync takes ${delayMs} ms longer.`);
}

for (const nodeCount of [3, 1]) {
  const loads = fsyncLoads(nodeCount);
  if (!loads.some(isSelected)) continue;
  await using bench = await KeyedBench.open(builds[0]);
  await bench.measureDisk();
  for (const build of builds) await bench.addKq(build, build, { nodeCount });
  if (nodeCount === 3) await bench.addKafka("Kafka 4.4");
  await bench.run(loads);
}
