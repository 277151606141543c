// The workload of the published Kafka benchmarks: records of 1 kB over many partitions, three replicas, acks=all,
// four producers and a consumer group of four. Prints end-to-end latency, throughput and the brokers' CPU time.
//
// Each executable, and Apache Kafka 4.4, runs three combined nodes, which are warmed up until their rate stops rising.
// They take turns, each turn on a new topic, and figures are medians. The client is franz-go (programs/keyed). Needs
// Linux, Go, a JDK, Maven, perf for the count of system calls, and 8 GiB of memory.
//
//   KQ_BENCH_ROWS=PATTERN      only the loads with matching titles
//   KQ_BENCH_FOLDER=PATH       where the logs are (TMPDIR)
//   KQ_BENCH_KAFKA=off         kq only
//   KQ_BENCH_VARIANTS=off      without the other setups of kq, such as two log directories
//   KQ_BENCH_ROUNDS=N          turns of the first load (3)
//   KQ_BENCH_EXTRA_ROUNDS=N    turns of the other loads (1)
//   KQ_BENCH_SECONDS=N         how long a turn measures each rate (2)
//   KQ_BENCH_WARM_SECONDS=N    the limit of a cluster's warm-up (600); KQ_BENCH_KAFKA_WARM_SECONDS overrides it for Kafka
//
// usage: scripts/bench keyed [KQ…]
// short: KQ_BENCH_ROUNDS=1 KQ_BENCH_SECONDS=0.5 KQ_BENCH_WARM_SECONDS=6 KQ_BENCH_ROWS=backlog scripts/bench keyed

import { KeyedBench } from "./loads/keyed_bench.ts";
import { keyedLoads } from "./loads/keyed_loads.ts";

const builds = Deno.args.length > 0 ? Deno.args : ["dist/kq"];

await using bench = await KeyedBench.open(builds[0]);
for (const build of builds) await bench.addKq(build, build);
await bench.addKafka("Kafka 4.4");
await bench.run(keyedLoads);
