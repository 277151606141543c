// What each fast path gains: brokers with all of them beside brokers that lack it, on the row of the benchmark
// saturation that core/platform/host/linux/fast_paths.ts names. A path that gains less than a tenth on every row,
// in throughput and in CPU time, should be deleted. Needs cc and OpenSSL's headers.
//
//   KQ_BENCH_PATHS=PATTERN     only the paths with matching names
//   KQ_BENCH_ROWS=PATTERN      these rows, instead of each path's own
//   KQ_BENCH_SETTINGS          as for saturation; with two cores, tlsThreads needs num.network.threads=3
//
// usage: scripts/bench fast-paths [KQ]
// short: KQ_BENCH_ROUNDS=1 KQ_BENCH_PATHS=sendFile scripts/bench fast-paths

import { FAST_PATHS } from "../../core/platform/host/linux/fast_paths.ts";
import { LoadGenerator } from "./loads/load_generator.ts";
import {
  replicatedLoads,
  singleBrokerLoads,
} from "./loads/saturation_loads.ts";
import { startClusters, startSingleBrokers, wrapped } from "./loads/servers.ts";
import { SaturationTables } from "./report/saturation_tables.ts";

const build = Deno.args[0] ?? "dist/kq";
const rows = Deno.env.get("KQ_BENCH_ROWS");
const paths = Object.entries(FAST_PATHS).filter(([name]) =>
  name.match(Deno.env.get("KQ_BENCH_PATHS") ?? "")
);

await using stack = new AsyncDisposableStack();
const directory = await Deno.makeTempDir({ prefix: "kq-bench-" });
stack.defer(() => Deno.remove(directory, { recursive: true }));
const generator = await LoadGenerator.build(directory);
const tables = new SaturationTables(generator);

// Each group gets new brokers, so that all of them are equally warm.
for (const [row, group] of Map.groupBy(paths, ([, { row }]) => rows ?? row)) {
  const isChosen = ({ title }: { title: string }): boolean =>
    rows ? title.match(rows) !== null : title === row;
  const isReplicated = !singleBrokerLoads.some(isChosen);
  const loads = (isReplicated ? replicatedLoads : singleBrokerLoads).filter(
    isChosen,
  );
  if (loads.length === 0) throw new Error(`saturation has no row "${row}"`);
  await using stack = new AsyncDisposableStack();
  const own = await Deno.makeTempDir({ dir: directory });
  const names = group.map(([name]) => name);
  const builds = names.map((name) =>
    wrapped(`env KQ_FAST_PATHS_OFF=${name}`, build, `${own}/${name}`)
  );
  const targets = await (isReplicated ? startClusters : startSingleBrokers)({
    builds: [build, ...builds],
    hasKafka: false,
    directory: own,
    generator,
    stack,
  });
  await tables.printGains(
    targets.map((target, index) => ({
      ...target,
      label: names[index - 1] ?? build,
    })),
    loads,
  );
}
Deno.exitCode = tables.failedRowCount > 0 ? 1 : 0;
