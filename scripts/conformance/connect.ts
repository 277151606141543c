// See scripts/conformance/connect.

import { deepEqual, equal } from "node:assert/strict";
import { runCommand } from "../../core/testing/fixtures/command_world.ts";
import { eventually } from "../../core/testing/wait_until.ts";
import { freePort, startKq } from "../harness/brokers/single_broker.ts";
import { connectClassPath } from "../harness/java/apache_kafka.ts";
import {
  callConnector,
  connectorConfig,
  startWorker,
} from "../harness/java/debezium.ts";
import { type Postgres, startPostgres } from "../harness/postgres.ts";
import type { ManagedProcess } from "../harness/process.ts";

const ROWS_PER_STEP = 100;
const WAIT = { timeoutMs: 300_000, intervalMs: 500 };

const classPath = await connectClassPath() ??
  cannotRun("it needs Java, and Maven to fetch Kafka Connect");
const work = await Deno.makeTempDir({ prefix: "kq-connect-" });
const [kqPort, postgresPort, restPort] = [freePort(), freePort(), freePort()];
const processes: ManagedProcess[] = [];
let postgres: Postgres, rowCount = 0;

function cannotRun(reason: string): never {
  console.log(`FAIL cannot run: ${reason}\n0 passed, 1 failed, 0 skipped`);
  Deno.exit(1);
}

async function startBroker(): Promise<ManagedProcess> {
  const settings = { "group.initial.rebalance.delay.ms": "0" };
  processes.push((await startKq({ work, port: kqPort, settings })).process);
  return processes.at(-1)!;
}

function addWorker(): ManagedProcess {
  processes.push(
    startWorker({
      classPath,
      work,
      bootstrap: `127.0.0.1:${kqPort}`,
      restPort,
    }),
  );
  return processes.at(-1)!;
}

async function insertRows(): Promise<void> {
  const first = rowCount + 1;
  rowCount += ROWS_PER_STEP;
  await postgres.sql(
    `INSERT INTO orders SELECT generate_series(${first}, ${rowCount})`,
  );
}

async function expectEachRowOnce(): Promise<void> {
  const ids = await eventually(async () => {
    const { exitCode, stdout, stderr } = await runCommand(
      `consume shop.public.orders -s earliest --until-end --isolation-level read_committed -b 127.0.0.1:${kqPort}`
        .split(" "),
    );
    equal(exitCode, 0, stderr);
    const ids = stdout.split("\n").slice(0, -1).map((line): number =>
      JSON.parse(line).after.id
    );
    equal(ids.at(-1), rowCount);
    return ids;
  }, WAIT);
  deepEqual(ids, Array.from({ length: rowCount }, (_, index) => index + 1));
}

let [broker, worker]: ManagedProcess[] = [];
const steps: Record<string, () => Promise<void>> = {
  "the snapshot arrives": async () => {
    postgres = await startPostgres(work, postgresPort);
    processes.push(postgres.process);
    await postgres.sql("CREATE TABLE orders (id int PRIMARY KEY)");
    await insertRows();
    broker = await startBroker();
    worker = addWorker();
    await callConnector(
      worker,
      restPort,
      "PUT",
      "shop/config",
      connectorConfig(postgresPort, "shop"),
    );
  },
  "changes arrive": insertRows,
  "changes arrive after the broker is killed": async () => {
    await insertRows();
    await broker.end("SIGKILL");
    await insertRows();
    broker = await startBroker();
  },
  "a killed worker resumes from its offsets in kq": async () => {
    await insertRows();
    await worker.end("SIGKILL");
    await insertRows();
    worker = addWorker();
  },
};

let [passed, failed] = [0, 0];
for (const [name, step] of Object.entries(steps)) {
  try {
    await step();
    await expectEachRowOnce();
    passed++;
  } catch (error) {
    console.log(`FAIL ${name} (logs in ${work}): ${error}`);
    failed++;
    break;
  }
}
// SIGQUIT is PostgreSQL's immediate shutdown, which also ends its children.
await Promise.all(
  processes.map((each, index) => each.end(index === 0 ? "SIGQUIT" : "SIGKILL")),
);
if (failed === 0) await Deno.remove(work, { recursive: true });
console.log(`${passed} passed, ${failed} failed, 0 skipped`);
Deno.exitCode = failed;
