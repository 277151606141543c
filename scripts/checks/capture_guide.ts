// Runs docs/start/postgres.md against a real PostgreSQL.
//
// usage: scripts/deno run -A scripts/checks/capture_guide.ts

import { deepEqual } from "node:assert/strict";
import { freePorts } from "../../core/testing/free_ports.ts";
import { runSteps } from "../docs/examples/run_page.ts";
import { Shell } from "../docs/examples/shell.ts";
import { stepsOf } from "../docs/examples/steps.ts";
import { read } from "../docs/manual.ts";
import { startPostgres } from "../harness/postgres.ts";
import { usePostgres } from "./postgres_shell.ts";

await using shell = new Shell();
await shell.broker();
const port = freePorts();
const { process, bin } = await startPostgres(shell.work, port);
try {
  usePostgres(shell, bin, port);
  const { differing, failures } = await runSteps(
    stepsOf(read("docs/start/postgres.md")),
    shell,
  );
  deepEqual([...failures, ...differing.values()], []);
  console.log("the guide works");
} finally {
  await process.end("SIGINT");
}
