// A week of nightly exports to a table with day folders, in a folder and on MinIO. The records gain
// fields, conflict with a column, move from JSON to Avro, change their schema, and arrive late. Runs are
// killed, another reader moves the group, and its offsets are lost. DuckDB and pyarrow then compare the
// table with what was sent, and a load of the table must equal the topic.
//
// usage: scripts/deno run -A scripts/kills/export_week.ts --seed 1 --records 300

import { deepEqual, equal } from "node:assert/strict";
import { DAY_MS } from "../../core/platform/base/units.ts";
import { denoHost } from "../../core/platform/host/deno_host.ts";
import { openObjectStore } from "../../core/platform/objects/open_store.ts";
import { runCommand } from "../../core/testing/fixtures/command_world.ts";
import { SimRandom } from "../../core/testing/sim/random.ts";
import { pause } from "../../core/testing/wait_until.ts";
import { freePort, startKq } from "../harness/brokers/single_broker.ts";
import { duckdbPython } from "../harness/install/duckdb.ts";
import { pythonWith } from "../harness/install/install.ts";
import { kqCommand } from "../harness/kq_process.ts";
import { startMinio } from "../harness/object_servers.ts";
import { timed } from "../harness/probe.ts";
import { ManagedProcess } from "../harness/process.ts";
import { numberFlags } from "./flags.ts";

const flags = numberFlags(Deno.args, {
  seed: Math.floor(Math.random() * 1e9),
  records: 300,
});
const MONDAY_MS = Date.UTC(2026, 11, 14);
const AVRO_FIELDS = [
  { name: "id", type: "long" },
  { name: "amount", type: "double" },
  { name: "customer", type: "string" },
  { name: "due", type: { type: "int", logicalType: "date" }, default: 0 },
];
const UNFIT = ['{"id": "x-7"}', '{"id": 1.5, "amount": 2}', "not JSON"];

const random = new SimRandom(flags.seed);
const judges = {
  duckdb: await duckdbPython(),
  pyarrow: await pythonWith("pyarrow-27.0.0", ["pyarrow==27.0.0"]),
};
const work = await Deno.makeTempDir({ prefix: "kq-export-week-" });
console.log(`seed ${flags.seed}, files in ${work}`);
await using stack = new AsyncDisposableStack();
const minio = stack.use(await startMinio(work));
const port = freePort(), connection = ["-b", `127.0.0.1:${port}`];
const broker = await startKq({
  command: Deno.env.get("KQ") ?? "scripts/kq",
  port,
  work,
  settings: { "group.initial.rebalance.delay.ms": "0" },
});
stack.defer(() => broker.stop());

async function kq(line: string, stdin?: string): Promise<string> {
  const { exitCode, stdout, stderr } = await runCommand(
    [...line.split(" "), ...connection],
    { stdin, env: minio.env },
  );
  equal(exitCode, 0, `kq ${line}: ${stderr}`);
  return stdout;
}

function valueOf(night: number, id: number): string | null {
  if (random.chance(0.03)) return null;
  if (night === 3 && random.chance(0.05)) return UNFIT[id % UNFIT.length];
  const value = {
    id,
    amount: random.below(10_000) / 100,
    customer: ["ada", "Zoë", 'a "b"\n', ""][id % 4],
  };
  const items = Array.from({ length: id % 3 }, (_, n) => ({ sku: `s${n}`, n }));
  return JSON.stringify({
    ...value,
    ...night < 4 &&
      { items, to: { city: "Oslo", ...night > 1 && { zip: id } } },
    ...night > 0 && night < 4 && { paid: id % 2 === 0 },
    ...night === 6 && { due: "2027-01-31" },
  });
}

/** @returns The records as lines of ndjson. */
async function produceDay(topic: string, night: number): Promise<string> {
  const lines = Array.from({ length: flags.records }, (_, index) => {
    const id = night * flags.records + index;
    const day = night - (random.chance(0.1) ? random.below(10) : 0);
    return JSON.stringify({
      key: `k${id}`,
      value: valueOf(night, id),
      timestamp: MONDAY_MS + day * DAY_MS + random.below(DAY_MS),
      headers: id % 5 === 0 ? [{ key: "night", value: `${night}` }] : [],
    }) + "\n";
  }).join("");
  const fields = AVRO_FIELDS.slice(0, night === 6 ? 4 : 3);
  await Deno.writeTextFile(
    `${work}/order.avsc`,
    JSON.stringify({ type: "record", name: "Order", fields }),
  );
  const schema = night < 4 ? "" : ` --schema ${work}/order.avsc`;
  await kq(`produce ${topic} -i ndjson${schema}`, lines);
  return lines;
}

for (const topic of ["folder", "minio"]) {
  const location = topic === "minio" ? minio.url("lake") : `${work}/lake`;
  const store = await openObjectStore(location, {
    host: denoHost(),
    env: (name) => minio.env[name],
  });
  stack.defer(() => store.close());
  const names = async () =>
    (await Array.fromAsync(store.list(""), ({ key }) => key))
      .filter((key) => key.endsWith(".parquet"));
  // A static member takes the place of a killed one at once.
  const job = (group: string) =>
    `consume ${topic} --group ${group} --output-dir ${location} -o parquet --folder-by day --until-end -X group.instance.id=job`;
  await kq(`topic create ${topic} ${topic}-copy -p 3 -c retention.ms=-1`);
  let source = "", killCount = 0;
  for (let night = 0; night < 7; night++) {
    source += await produceDay(topic, night);
    // A group that has no offsets.
    const group = night < 5 ? topic : `${topic}-2`;
    if (night === 2) await kq(`consume ${topic}:0 --group ${group} -n 5`);
    if (night % 2 === 1 || night === 6) {
      const log = `${work}/${topic}.log`, { length } = await names();
      const victim = new ManagedProcess(
        [...kqCommand(), ...job(group).split(" "), ...connection],
        { out: log, err: log },
        minio.env,
      );
      stack.defer(async () => void await victim.end("SIGKILL"));
      while (!victim.hasEnded && (await names()).length === length) {
        await pause(5);
      }
      if (!victim.hasEnded) killCount++;
      await victim.end("SIGKILL");
    }
    await kq(job(group));
  }

  // DuckDB's extension for S3 would need a download.
  const folder = topic === "minio" ? `${work}/downloaded` : location;
  for (const name of topic === "minio" ? await names() : []) {
    await Deno.mkdir(`${folder}/${name.split("/")[0]}`, { recursive: true });
    await Deno.writeFile(`${folder}/${name}`, await store.get(name));
  }
  await Deno.writeTextFile(`${work}/source.ndjson`, source);
  for (const [judge, python] of Object.entries(judges)) {
    const { stdout } = await timed(python, [
      `${import.meta.dirname}/export_week_judge.py`,
      ...[judge, folder, `${work}/source.ndjson`],
    ]);
    console.log(`${topic}, ${killCount} kills: ${stdout.trim()}`);
  }
  await kq(`produce ${topic}-copy ${location} -i parquet`);
  const [original, copy] = await Promise.all(
    [topic, `${topic}-copy`].map(async (name) =>
      (await kq(
        `consume ${name} --until-end -f %p:%o:%d:%k:%V:%v{hex}:%h{%k=%v}\\n`,
      )).split("\n").sort()
    ),
  );
  deepEqual(copy, original);
}
await stack.disposeAsync();
await Deno.remove(work, { recursive: true });
