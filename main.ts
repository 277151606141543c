// kq's entry point: runs a command line and exits with its code. This is the only place
// that builds the real host, and the only one that ends the process.

import { commands } from "./commands/mod.ts";
import { run } from "./core/tools/cli/run.ts";
import { RUNNER_WORD } from "./core/broker/features/console/runner_orders.ts";
import { denoHost } from "./core/platform/host/deno_host.ts";
import {
  closeInheritedDebugger,
  disableDebuggerSignal,
} from "./core/platform/host/deno/debugger_signal.ts";
import { useCheapFirstTimers } from "./core/platform/host/deno/first_timers.ts";
import { denoProcess } from "./core/platform/host/deno/process.ts";
import { tuneAllocator } from "./core/platform/host/linux/allocator.ts";
import { raiseOpenFilesLimit } from "./core/platform/host/linux/posix.ts";
import { notePollInterval } from "./core/platform/host/system_host.ts";
import { TEST_CLUSTER_WORD } from "./core/tools/test_cluster/types.ts";

const KAFKA_SCRIPT = /(^|\/)(kafka-|zookeeper-|zkServer)[^/]*$/;

// Called through a link such as kafka-topics.sh, a compiled executable runs that script.
// A shell cannot pass its own name on, so launch.sh puts it in front of the arguments.
const args = Deno.build.standalone && KAFKA_SCRIPT.test(process.argv0)
  ? [process.argv0, ...Deno.args]
  : Deno.args;
tuneAllocator(args);
// `deno run` raises the limit itself, and only it has the debugger.
if (Deno.build.standalone) raiseOpenFilesLimit();
else {
  closeInheritedDebugger();
  disableDebuggerSignal();
}
notePollInterval(Deno.env.get("DENO_TOKIO_EVENT_INTERVAL"));
const world = {
  host: denoHost(),
  process: denoProcess(),
  table: commands,
};
useCheapFirstTimers(world.host.clock);
if (args[0] === TEST_CLUSTER_WORD) {
  const { serveTestCluster } = await import(
    "./core/tools/test_cluster/serve.ts"
  );
  await serveTestCluster(world, Deno.exit);
}
if (KAFKA_SCRIPT.test(args[0] ?? "")) {
  const { kafkaScripts } = await import("./commands/kafka_scripts/mod.ts");
  const { runScript } = await import("./core/tools/cli/run_script.ts");
  Deno.exit(await runScript(args, world, kafkaScripts));
}
// A broker starts this program with RUNNER_WORD as the process that runs its console's commands.
const exitCode = args[0] === RUNNER_WORD
  ? await (await import("./core/tools/console_runner/runner_jobs.ts")).runJobs(
    world,
  )
  : await run(args, world);
Deno.exit(exitCode);
