// Runs the command line of this checkout, or of an earlier release's, in this process.

import { fileURLToPath } from "node:url";
import type { Process } from "../../core/platform/host/host.ts";

/** The root of this checkout, with a trailing slash like every `root` here. */
export const THIS_TREE: string = fileURLToPath(
  new URL("../../", import.meta.url),
);

/** Runs a kq command from the source in `root`, and returns its exit code. */
export async function runFromTree(
  root: string,
  argv: readonly string[],
  process: Process,
): Promise<number> {
  const { commands } = await import(`${root}commands/mod.ts`);
  const { denoHost } = await import(`${root}core/platform/host/deno_host.ts`);
  const { run } = await import(`${root}core/tools/cli/run.ts`);
  const world = { host: denoHost(), process, table: commands };
  if (!argv[0]?.startsWith("kafka-")) return await run(argv, world);
  const { kafkaScripts } = await import(`${root}commands/kafka_scripts/mod.ts`);
  const { runScript } = await import(`${root}core/tools/cli/run_script.ts`);
  return await runScript(argv, world, kafkaScripts);
}
