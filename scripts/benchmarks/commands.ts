// The wall time of short commands against a local broker, beside that of an empty Deno program.
//
// All commands and executables take turns, and figures are medians. The first two turns fill
// the caches and do not count. KQ_BENCH_ROUNDS is the number of turns (21).
//
// usage: scripts/bench commands [KQ…]
// short: KQ_BENCH_ROUNDS=1 scripts/bench commands

import { resolve } from "node:path";
import { freePorts } from "../../core/testing/free_ports.ts";
import { startKq, stopCleanly } from "../harness/brokers/single_broker.ts";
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

const turns = Array.from({ length: WARM_TURNS + TURNS }, () => ({
  emptyMs: timeMs(Deno.execPath(), "run --no-config empty.js"),
  linesMs: LINES.map((line) => builds.map((build) => timeMs(build, line))),
})).slice(WARM_TURNS);

const emptyMs = middle(turns.map((turn) => turn.emptyMs));
console.log(`An empty Deno program takes ${emptyMs.toFixed(0)} ms.\n`);
printHead(
  "command",
  ...builds.flatMap((build) => [`${build}, ms`, "time / an empty program's"]),
);
for (const [row, line] of LINES.entries()) {
  const cells = builds.flatMap((_, column) => {
    const ms = middle(turns.map(({ linesMs }) => linesMs[row][column]));
    return [ms.toFixed(0), (ms / emptyMs).toFixed(1)];
  });
  printRow(`\`kq ${line}\``, ...cells);
}
