// Runs the command line of this checkout in this process.

import { fileURLToPath } from "node:url";
import { kafkaScripts } from "../../commands/kafka_scripts/mod.ts";
import { commands } from "../../commands/mod.ts";
import { denoHost } from "../../core/platform/host/deno_host.ts";
import type { Process } from "../../core/platform/host/host.ts";
import { run } from "../../core/tools/cli/run.ts";
import { runScript } from "../../core/tools/cli/run_script.ts";

/** The root of this checkout, with a trailing slash. */
export const THIS_TREE: string = fileURLToPath(
  new URL("../../", import.meta.url),
);

/** Runs a kq command or one of Kafka's scripts, and returns its exit code. */
export function runFromTree(
  argv: readonly string[],
  process: Process,
): Promise<number> {
  const world = { host: denoHost(), process, table: commands };
  return argv[0]?.startsWith("kafka-")
    ? runScript(argv, world, kafkaScripts)
    : run(argv, world);
}
