// The wall time and CPU time of short commands against a local broker, beside that of an empty Deno program.
//
// All commands and executables take turns, and wall times are medians. CPU times are means,
// because Linux counts them in ticks. The first two turns fill
// the caches and do not count. KQ_BENCH_ROUNDS is the number of turns (21).
//
// usage: scripts/bench commands [KQ…]
// short: KQ_BENCH_ROUNDS=1 scripts/bench commands

import { resolve } from "node:path";
import { freePorts } from "../../core/testing/free_ports.ts";
import { startKq, stopCleanly } from "../harness/brokers/single_broker.ts";
import { childrenCpuSeconds } from "../harness/probe.ts";
import { middle, printHead, printRow } from "./report/table.ts";

const TURNS = Number(Deno.env.get("KQ_BENCH_ROUNDS") ?? 21);
const WARM_TURNS = 2;
const LINES = [
  "version",
  "topic list",
  "topic create orders --if-not-exists",
  "produce events record.txt",
  "consume orders --until-end",
  "offset reset billing --topic orders --to-earliest",
  "group describe billing --sample 0s",
  "cluster health",
  "broker list",
  "reassign status",
  "compact status",
];

const builds = Deno.args.length > 0 ? Deno.args : ["dist/kq"];
const port = freePorts();
await using ending = new AsyncDisposableStack();
const work = await Deno.makeTempDir({ prefix: "kq-bench-" });
ending.defer(() => Deno.remove(work, { recursive: true }));

function timeMs(program: string, line: string): number {
  const beganMs = performance.now();
  const { success, stderr } = new Deno.Command(resolve(program), {
    args: line.split(" "),
    cwd: work,
    env: {
      KQ_BOOTSTRAP_SERVER: `127.0.0.1:${port}`,
      XDG_CONFIG_HOME: work,
      // A cache that other programs have filled would slow the empty one.
      DENO_DIR: `${work}/cache`,
    },
    stdin: "null",
  }).outputSync();
  if (!success) throw new Error(`${line}: ${new TextDecoder().decode(stderr)}`);
  return performance.now() - beganMs;
}

const broker = await startKq({
  command: builds[0],
  port,
  directory: work,
  settings: { "group.initial.rebalance.delay.ms": "0" },
});
ending.defer(() => stopCleanly(broker));
Deno.writeTextFileSync(`${work}/empty.js`, "");
Deno.writeTextFileSync(`${work}/record.txt`, "one\n");
timeMs(builds[0], "produce orders record.txt");
timeMs(builds[0], "consume orders -g billing --until-end");

const cpuMs = LINES.map(() => builds.map(() => 0));
const turns = Array.from({ length: WARM_TURNS + TURNS }, (_, turn) => ({
  emptyMs: timeMs(Deno.execPath(), "run --no-config empty.js"),
  linesMs: LINES.map((line, row) =>
    builds.map((build, column) => {
      const before = childrenCpuSeconds();
      const ms = timeMs(build, line);
      const seconds = childrenCpuSeconds() - before;
      if (turn >= WARM_TURNS) cpuMs[row][column] += 1000 * seconds / TURNS;
      return ms;
    })
  ),
})).slice(WARM_TURNS);

const emptyMs = middle(turns.map((turn) => turn.emptyMs));
console.log(`An empty Deno program takes ${emptyMs.toFixed(0)} ms.\n`);
printHead(
  "command",
  ...builds.flatMap((
    build,
  ) => [`${build}, ms`, "time / an empty program's", "CPU ms"]),
);
for (const [row, line] of LINES.entries()) {
  const cells = builds.flatMap((_, column) => {
    const ms = middle(turns.map(({ linesMs }) => linesMs[row][column]));
    return [
      ms.toFixed(0),
      (ms / emptyMs).toFixed(1),
      cpuMs[row][column].toFixed(0),
    ];
  });
  printRow(`\`kq ${line}\``, ...cells);
}
