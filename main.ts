// kq's entry point: runs a command line and exits with its code. This is the only place
// that builds the real host, and the only one that ends the process.

import { commands } from "./commands/mod.ts";
import { run } from "./core/tools/cli/run.ts";
import { RUNNER_WORD } from "./core/broker/features/console/runner_orders.ts";
import { denoHost } from "./core/platform/host/deno_host.ts";
import { denoProcess } from "./core/platform/host/deno/process.ts";
import { TEST_CLUSTER_WORD } from "./core/tools/test_cluster/types.ts";

const world = {
  host: denoHost(),
  process: denoProcess(),
  table: commands,
};
if (Deno.args[0] === TEST_CLUSTER_WORD) {
  const { serveTestCluster } = await import(
    "./core/tools/test_cluster/serve.ts"
  );
  await serveTestCluster(world, Deno.exit);
}
if (/(^|\/)(kafka-|zookeeper-|zkServer)[^/]*$/.test(Deno.args[0] ?? "")) {
  const { kafkaScripts } = await import("./commands/kafka_scripts/mod.ts");
  const { runScript } = await import("./core/tools/cli/run_script.ts");
  Deno.exit(await runScript(Deno.args, world, kafkaScripts));
}
const exitCode = Deno.args[0] === RUNNER_WORD
  ? await (await import("./core/tools/console_runner/runner_jobs.ts")).runJobs(
    world,
  )
  : await run(Deno.args, world);
Deno.exit(exitCode);
