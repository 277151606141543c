// kq's entry point: runs a command line, and exits with its code.

import { commands } from "./commands/mod.ts";
import { RUNNER_WORD } from "./core/broker/features/console/runner_orders.ts";
import { prepareRuntime } from "./core/platform/host/deno/runtime.ts";
import { run } from "./core/tools/cli/run.ts";
import { TEST_CLUSTER_WORD } from "./core/tools/test_cluster/types.ts";

const KAFKA_SCRIPT = /(^|\/)(kafka-|zookeeper-|zkServer|zkCli)[^/]*$/;

const { args, host, process } = prepareRuntime(KAFKA_SCRIPT);
const world = { host, process, table: commands };

if (KAFKA_SCRIPT.test(args[0] ?? "")) {
  // One of Kafka's or ZooKeeper's scripts, such as kafka-topics.sh.
  const { kafkaScripts } = await import("./commands/kafka_scripts/mod.ts");
  const { runScript } = await import("./core/tools/cli/run_script.ts");
  Deno.exit(await runScript(args, world, kafkaScripts));
} else if (args[0] === TEST_CLUSTER_WORD) {
  // The brokers of a test.
  const { serveTestCluster } = await import(
    "./core/tools/test_cluster/serve.ts"
  );
  await serveTestCluster(world, Deno.exit);
} else if (args[0] === RUNNER_WORD) {
  // The process that runs the commands of a broker's web console.
  const { runJobs } = await import(
    "./core/tools/console_runner/runner_jobs.ts"
  );
  Deno.exit(await runJobs(world));
} else {
  Deno.exit(await run(args, world));
}
