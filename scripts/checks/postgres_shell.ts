// Lets a page's shell use a PostgreSQL without naming it.

import type { Shell } from "../docs/examples/shell.ts";

/** @param bin The folder of `psql`. */
export function usePostgres(shell: Shell, bin: string, port: number): void {
  const variables = {
    PGHOST: "127.0.0.1",
    PGPORT: `${port}`,
    PGUSER: "shop",
    PGDATABASE: "postgres",
  };
  // The page's `kq` runs in this process, so its commands inherit this environment.
  for (const [name, value] of Object.entries(variables)) {
    Deno.env.set(name, shell.env[name] = value);
  }
  Deno.env.set("PATH", `${bin}:${Deno.env.get("PATH")}`);
}
