// Runs docs/start/load-and-export.md against a real PostgreSQL. Then a record that PostgreSQL
// rejects must stop the loader and commit nothing, and a repeated batch must add no row.
//
// usage: scripts/deno run -A scripts/checks/postgres_guide.ts

import { deepEqual, equal, match } from "node:assert/strict";
import { freePorts } from "../../core/testing/free_ports.ts";
import { runSteps } from "../docs/examples/run_page.ts";
import { Shell } from "../docs/examples/shell.ts";
import { stepsOf } from "../docs/examples/steps.ts";
import { read } from "../docs/manual.ts";
import { startPostgres } from "../harness/postgres.ts";

const steps = stepsOf(read("docs/start/load-and-export.md"));
const load = steps.find(({ command }) => command.includes("-- psql"))!.command;

await using shell = new Shell();
await shell.broker();
const port = freePorts();
const { process, bin, sql } = await startPostgres(shell.work, port);
try {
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
  const { differing, failures } = await runSteps(steps, shell);
  deepEqual([...failures, ...differing.values()], []);

  const rows = await sql("SELECT * FROM orders ORDER BY id");
  await shell.run(
    "kq offset reset postgres --topic orders --to-earliest --execute",
  );
  await shell.run(load);
  equal(await sql("SELECT * FROM orders ORDER BY id"), rows);

  await shell.run(`printf '{"id": 9}\\n{"id": "ten"}\\n' | kq produce orders`);
  for (let attempt = 0; attempt < 2; attempt++) {
    const { exitCode, output } = await shell.execute(load);
    equal(exitCode, 1);
    match(output, /psql exited with 3 for orders:0 offsets 3 to 4/);
  }
  equal(await sql("SELECT * FROM orders ORDER BY id"), rows);
  console.log("the guide works");
} finally {
  await process.end("SIGINT");
}
