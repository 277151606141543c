// Runs docs/start/load-and-export.md against a real PostgreSQL. Then the table must equal the topic
// after updates, tombstones, repeated batches, a bad record, a redrive and an outage.
//
// usage: scripts/deno run -A scripts/checks/postgres_guide.ts

import { deepEqual, equal, match } from "node:assert/strict";
import { quotedWords } from "../../core/platform/base/command_call.ts";
import { freePorts } from "../../core/testing/free_ports.ts";
import { runSteps } from "../docs/examples/run_page.ts";
import { Shell } from "../docs/examples/shell.ts";
import { stepsOf } from "../docs/examples/steps.ts";
import { read } from "../docs/manual.ts";
import { startPostgres } from "../harness/postgres.ts";
import { usePostgres } from "./postgres_shell.ts";

const steps = stepsOf(read("docs/start/load-and-export.md"));
const load = steps.find(({ command }) => command.includes("-- psql"))!.command;

await using shell = new Shell();
await shell.broker();
const port = freePorts();
const { process, bin, sql } = await startPostgres(shell.work, port);
try {
  usePostgres(shell, bin, port);
  const { differing, failures } = await runSteps(steps, shell);
  deepEqual([...failures, ...differing.values()], []);

  const table = () =>
    sql("SELECT id, customer, amount FROM orders ORDER BY id");
  const produce = (...lines: string[]) =>
    shell.run(
      `printf '%s\\n' ${quotedWords(lines)} | kq produce orders -i ndjson`,
    );
  const order = (id: number, fields: object | null): string =>
    JSON.stringify({ key: `${id}`, value: fields && JSON.stringify(fields) });
  const loadWith = (flags: string) =>
    shell.execute(load.replace(" -- ", ` --max-backoff 10ms ${flags} -- `));
  const parking = "--dead-letter-topic dlq.orders";

  await produce(
    order(1, { customer: "ada", amount: 21 }),
    order(2, null),
    order(1, { customer: '=1+1, "x"', amount: 22 }),
    order(6, { amount: 6 }),
    order(6, null),
    order(3, null),
    order(3, { amount: -3 }),
  );
  const rows = '1|=1+1, "x"|22\n3||-3\n5||10';
  await shell.run(load);
  equal(await table(), rows);
  for (const size of [1, 3, 100]) {
    await shell.run(
      "kq offset reset postgres --topic orders --to-offset 4 --execute",
    );
    equal((await loadWith(`--batch-size ${size}`)).exitCode, 0);
    equal(await table(), rows);
  }

  await sql("ALTER TABLE orders ALTER amount TYPE text");
  await shell.run("kq queue redrive dlq.orders --group postgres");
  await shell.run(load);
  equal(await sql("SELECT amount FROM orders WHERE id = 4"), "ten");

  await sql("ALTER TABLE orders ADD CHECK (customer <> 'bad')");
  await produce(
    ...Array.from(
      { length: 1000 },
      (_, index) =>
        order(100 + index, { customer: index === 700 ? "bad" : "good" }),
    ),
  );
  const count = () => sql("SELECT count(*) FROM orders WHERE id >= 100");
  const stopped = await loadWith("");
  equal(stopped.exitCode, 1);
  match(
    stopped.output,
    /psql exited with 3 for orders:0 offset 713; the records before it are committed/,
  );
  equal(await count(), "700");
  equal((await loadWith(parking)).exitCode, 0);
  equal(await count(), "999");

  await process.end("SIGINT");
  await produce(order(7, {}));
  const down = await loadWith(parking);
  equal(down.exitCode, 1);
  match(
    down.output,
    /psql exited with 2 for orders:0 offset 1013; no other record has succeeded/,
  );
  equal(
    (await shell.execute("kq consume dlq.orders --count")).output.trim(),
    "2",
  );
  console.log("the guide works");
} finally {
  await process.end("SIGINT");
}
