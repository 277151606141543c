// Runs the Python programs of this folder, with the pinned DuckDB.

import { duckdbPython } from "../../harness/install/duckdb.ts";

export async function spawnWithDuckdb(
  program: string,
  args: readonly string[] = [],
): Promise<Deno.ChildProcess> {
  const python = await duckdbPython();
  return new Deno.Command(python, {
    args: [`${import.meta.dirname}/${program}`, ...args],
    stdin: "piped",
  }).spawn();
}
