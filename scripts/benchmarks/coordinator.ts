// The coordinator compared with Apache ZooKeeper, standalone and as three servers: see
// scripts/bench.
//
// One client program, built on ZooKeeper's own library, sets and reads znodes of 1 kB
// with 1 to 1,000 sessions, in write, mixed and read workloads. In each round both kinds
// of server start fresh, and are warmed up until their rate stops rising. Each load runs on
// one and then on the other, so that both see the same machine conditions.
// Each figure is the median of its rounds.
//
// Before that, for kq only: the cost of a write and of `kq zk tree` in a small tree and a
// large one.
//
// KQ_BENCH_ROUNDS and KQ_BENCH_MS (per load) make it shorter or longer. KQ_BENCH_ROWS is a
// pattern that selects loads by titles such as "3 servers, 100 sessions, 30 % writes".
//
// short: KQ_BENCH_ROUNDS=1 KQ_BENCH_MS=300 KQ_BENCH_WARM_SECONDS=1 scripts/bench coordinator

import { warmUp } from "./loads/warm_up.ts";
import {
  BenchmarkEnsemble,
  type CoordinatorName,
  type Programs,
} from "../harness/ensemble/benchmark_ensemble.ts";
import { kafkaClassPath } from "../harness/java/apache_kafka.ts";
import { compileProgram } from "../harness/java/compile.ts";
import { timed } from "../harness/probe.ts";
import { treeGrowth } from "./loads/tree_growth.ts";
import {
  ZnodeLoad,
  type ZnodeLoadFigures,
  type ZnodeLoadPlan,
} from "./loads/znode_load.ts";
import { middle, printTable, ROUNDS, type Row } from "./report/table.ts";

const SERVER_COUNTS = [1, 3];
const SESSION_COUNTS = [1, 10, 100, 1000];
const WRITE_PERCENTS = [100, 30, 0];
const MEASURED_MS = Number(Deno.env.get("KQ_BENCH_MS") ?? 1000);
/** Short runs use a tenth of the znodes. */
const ZNODES = MEASURED_MS < 1000 ? 20_000 : 200_000;
const ROWS = Deno.env.get("KQ_BENCH_ROWS");
const NAMES: readonly CoordinatorName[] = ["kq", "zookeeper"];

const kq = Deno.args[0] ?? "dist/kq";
// Apache Kafka 3.9.1 comes with ZooKeeper 3.8.4.
const found = await kafkaClassPath();
if (found === null) {
  console.error(
    "bench: Apache ZooKeeper cannot be had here: it takes Java, Maven",
  );
  Deno.exit(1);
}
const programs: Programs = { kq, classPath: found };
const loadClassPath = await compileProgram(
  found,
  new URL("./programs/ZnodeLoad.java", import.meta.url),
);
const work = await Deno.makeTempDir({ prefix: "kq-bench-" });

/** One coordinator's results in one round. */
interface Figures {
  readonly startMs: number;
  readonly loads: readonly ZnodeLoadFigures[];
  readonly residentMb: number;
  readonly peakMb: number;
}

type Round = Readonly<Record<CoordinatorName, Figures>>;

interface Contender {
  readonly ensemble: BenchmarkEnsemble;
  readonly load: ZnodeLoad;
  readonly figures: ZnodeLoadFigures[];
}

function plans(serverCount: number): ZnodeLoadPlan[] {
  return SESSION_COUNTS.flatMap((sessionCount) =>
    WRITE_PERCENTS.map((writePercent) => ({
      sessionCount,
      writePercent,
      warmUpMs: Math.min(500, MEASURED_MS / 2),
      measuredMs: MEASURED_MS,
    }))
  ).filter(({ sessionCount, writePercent }) =>
    new RegExp(ROWS ?? "").test(
      `${serverCount} servers, ${sessionCount} sessions, ${writePercent} % writes`,
    )
  );
}

async function measure(serverCount: number, index: number): Promise<Round> {
  const contenders: Contender[] = [];
  try {
    for (const name of NAMES) {
      const directory = `${work}/${name}-${serverCount}-${index}`;
      const plan = { name, serverCount, directory };
      const ensemble = await BenchmarkEnsemble.start(programs, plan);
      const load = new ZnodeLoad(loadClassPath, ensemble);
      contenders.push({ ensemble, load, figures: [] });
    }
    // The order alternates between rounds.
    if (index % 2 === 1) contenders.reverse();
    for (const { ensemble, load } of contenders) {
      const mixed = { sessionCount: 10, writePercent: 30, warmUpMs: 0 };
      const label = `${ensemble.name}, ${serverCount} server(s)`;
      console.log(
        await warmUp(
          { label },
          async (seconds) =>
            (await load.run({ ...mixed, measuredMs: 1000 * seconds }))
              .operationsPerSecond,
          3 * MEASURED_MS / 1000,
        ),
      );
    }
    for (const plan of plans(serverCount)) {
      for (const { load, figures } of contenders) {
        figures.push(await load.run(plan));
      }
    }
    return roundOf(contenders);
  } finally {
    for (const { ensemble, load } of contenders) {
      await load.stop();
      await ensemble.stop();
      await Deno.remove(ensemble.plan.directory, { recursive: true });
    }
  }
}

function roundOf(contenders: readonly Contender[]): Round {
  const of = (wanted: CoordinatorName): Figures => {
    const { ensemble, figures } = contenders.find(({ ensemble }) =>
      ensemble.name === wanted
    )!;
    return {
      startMs: ensemble.startMs,
      loads: figures,
      residentMb: ensemble.residentMb(),
      peakMb: ensemble.peakMb(),
    };
  };
  return { kq: of("kq"), zookeeper: of("zookeeper") };
}

function rowsOf(serverCount: number, rounds: readonly Round[]): Row[] {
  const row = (
    figure: string,
    pick: (figures: Figures) => number,
    bound?: Row["bound"],
  ): Row => ({
    figure,
    kq: middle(rounds.map((round) => pick(round.kq))),
    kafka: middle(rounds.map((round) => pick(round.zookeeper))),
    bound,
  });
  const rows: Row[] = [];
  for (
    const [index, { sessionCount, writePercent }] of plans(serverCount)
      .entries()
  ) {
    const load = `${sessionCount} sessions, ${writePercent} % writes`;
    rows.push(
      row(
        `${load}, operations/s`,
        ({ loads }) => loads[index].operationsPerSecond,
        [">=", 1],
      ),
      row(
        `${load}, servers' cpu µs/operation`,
        ({ loads }) => loads[index].cpuMicroseconds,
      ),
    );
  }
  rows.push(
    row("resident memory after all loads, MB", (each) => each.residentMb, [
      "<=",
      0.25,
    ]),
    row("peak memory, MB", (each) => each.peakMb),
    row("start to first served request, ms", (each) => each.startMs, [
      "<=",
      0.1,
    ]),
  );
  return rows;
}

/** Both write below one folder; if that is in memory, fsync costs nothing. */
async function fileSystem(): Promise<string> {
  const { stdout } = await timed("df", ["--output=source,fstype", work]);
  return stdout.trim().split("\n").at(-1)!.split(/\s+/).join(", ");
}

try {
  // The first start unpacks a self-extracting file; it is not measured.
  await timed(kq, ["version"]);
  const growth = ROWS !== undefined ? null : await treeGrowth({
    programs,
    directory: `${work}/growth`,
    znodeCount: ZNODES,
    writeCount: ZNODES / 2,
  });
  const date = new Date().toISOString().slice(0, 10);
  console.log(`\n${date}, ${kq}; both sync to ${await fileSystem()}`);
  if (growth !== null) {
    console.log("\nOne coordinator as its tree grows:\n");
    printTable(growth, "Apache ZooKeeper");
  }
  for (const serverCount of SERVER_COUNTS) {
    if (plans(serverCount).length === 0) continue;
    const rounds: Round[] = [];
    for (let index = 0; index < ROUNDS; index++) {
      rounds.push(await measure(serverCount, index));
      console.error(
        `bench: ${serverCount} servers, round ${
          index + 1
        } of ${ROUNDS} is done`,
      );
    }
    console.log(`\nCoordinators of ${serverCount} servers:\n`);
    printTable(rowsOf(serverCount, rounds), "Apache ZooKeeper");
  }
} finally {
  await Deno.remove(work, { recursive: true });
}
