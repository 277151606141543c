// Runs the Python programs of this folder, with the pinned DuckDB.

import { pythonWith } from "../../harness/install/install.ts";

export async function spawnWithDuckdb(
  program: string,
  args: readonly string[] = [],
): Promise<Deno.ChildProcess> {
  const python = await pythonWith("duckdb-2.0.1", ["duckdb==2.0.1"]);
  return new Deno.Command(python, {
    args: [`${import.meta.dirname}/${program}`, ...args],
    stdin: "piped",
  }).spawn();
}
