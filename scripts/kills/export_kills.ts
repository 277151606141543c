// Two members of a group export a growing topic, and are killed again and again, mostly while they
// write a file. Some are paused beyond their session instead. After a last run with --until-end, DuckDB
// must find each record in exactly one file. A file that was once visible must never change.
// The locations are a folder, with Parquet and with CSV, and MinIO, with ndjson; the cluster has three brokers.
//
// usage: scripts/deno run -A scripts/kills/export_kills.ts --seed 1 --kills 10

import { deepEqual, equal, ok } from "node:assert/strict";
import { denoHost } from "../../core/platform/host/deno_host.ts";
import type { ObjectStore } from "../../core/platform/objects/object_store.ts";
import { openObjectStore } from "../../core/platform/objects/open_store.ts";
import { runCommand } from "../../core/testing/fixtures/command_world.ts";
import { SimRandom } from "../../core/testing/sim/random.ts";
import { pause } from "../../core/testing/wait_until.ts";
import { duckdbPython } from "../harness/install/duckdb.ts";
import { startThreeBrokers } from "../harness/brokers/cluster_presets.ts";
import { kqCommand } from "../harness/kq_process.ts";
import { startMinio } from "../harness/object_servers.ts";
import { timed } from "../harness/probe.ts";
import { ManagedProcess } from "../harness/process.ts";
import { numberFlags } from "./flags.ts";

const flags = numberFlags(Deno.args, {
  seed: Math.floor(Math.random() * 1e9),
  kills: 40,
});
const SESSION_MS = 2000;
const RECORDS_PER_LOAD = 500;

const random = new SimRandom(flags.seed);
const python = await duckdbPython();
const work = await Deno.makeTempDir({ prefix: "kq-export-kills-" });
console.log(`seed ${flags.seed}, files in ${work}`);
await using stack = new AsyncDisposableStack();
const minio = stack.use(await startMinio(work));
await Deno.mkdir(`${work}/cluster`);
const cluster = await startThreeBrokers({
  name: "kq",
  directory: `${work}/cluster`,
  kq: Deno.env.get("KQ") ?? "scripts/kq",
  settings: { "group.min.session.timeout.ms": `${SESSION_MS}` },
});
stack.defer(() => cluster.end());
const connection = ["-b", cluster.addresses, "--timeout", "60s"];

async function kq(line: string, stdin?: string): Promise<string> {
  const words = [...line.split(" "), ...connection];
  const { exitCode, stdout, stderr } = await runCommand(words, { stdin });
  equal(exitCode, 0, `kq ${line}: ${stderr}`);
  return stdout;
}

/** One topic, group and location; all have the format's name. */
class Trial {
  recordCount = 0;
  killCount = 0;
  readonly #sizes = new Map<string, number>();

  constructor(
    readonly format: string,
    readonly location: string,
    readonly store: ObjectStore,
  ) {}

  start(...more: string[]): ManagedProcess {
    const { format, location } = this, log = `${work}/${format}.log`;
    const process = new ManagedProcess(
      [
        ...kqCommand(),
        ...["consume", format, "--group", format, "-o", format],
        ...["--output-dir", location, "--file-size", "50kB"],
        ...["--file-age", "100ms", "-X", `session.timeout.ms=${SESSION_MS}`],
        ...["-X", "heartbeat.interval.ms=200", ...connection, ...more],
      ],
      { out: log, err: log },
      minio.env,
    );
    stack.defer(async () => void await process.end("SIGKILL"));
    return process;
  }

  /** @returns The number of files. */
  async look(): Promise<number> {
    for await (const { key, sizeBytes } of this.store.list("")) {
      if (key.startsWith(".kq/")) continue;
      equal(sizeBytes, this.#sizes.get(key) ?? sizeBytes, `${key} has changed`);
      this.#sizes.set(key, sizeBytes);
    }
    return this.#sizes.size;
  }

  async load(): Promise<void> {
    while (this.killCount < flags.kills) {
      const lines = Array.from({ length: RECORDS_PER_LOAD }, () => {
        const id = this.recordCount++;
        return `${id}|{"id": ${id}, "note": "a, \\"b\\""}\n`;
      });
      await kq(`produce ${this.format} -k |`, lines.join(""));
      await pause(100);
    }
  }

  /** A kill follows a new file, when other files are being written and offsets committed. */
  async kill(): Promise<void> {
    const members = [this.start(), this.start()];
    for (; this.killCount < flags.kills; this.killCount++) {
      const index = random.below(2), victim = members[index];
      await pause(SESSION_MS + random.between(500, 1500));
      const before = await this.look();
      await victim.waitUntilReady(
        "the export",
        async () => await this.look() > before,
        { timeoutMs: 120_000, intervalMs: 1 },
      );
      await pause(random.between(0, 10));
      ok(!victim.hasEnded, `a member has exited: see ${this.format}.log`);
      if (random.chance(0.2)) {
        victim.signal("SIGSTOP");
        await pause(2 * SESSION_MS);
        victim.signal("SIGCONT");
        await pause(random.between(0, 500));
      }
      await victim.end("SIGKILL");
      members[index] = this.start();
    }
    await Promise.all(members.map((member) => member.end("SIGKILL")));
  }

  /** DuckDB's extension for S3 would need a download. */
  async download(): Promise<string> {
    const folder = `${work}/downloaded`;
    await Deno.mkdir(folder);
    for (const key of this.#sizes.keys()) {
      const response = await minio.fetch("GET", `lake/${key}`);
      await Deno.writeFile(`${folder}/${key}`, await response.bytes());
    }
    return folder;
  }
}

for (const format of ["parquet", "csv", "ndjson"]) {
  const isBucket = format === "ndjson";
  const location = isBucket ? minio.url("lake") : `${work}/${format}`;
  const store = await openObjectStore(location, {
    host: denoHost(),
    env: (name) => minio.env[name],
  });
  stack.defer(() => store.close());
  const trial = new Trial(format, location, store);
  await kq(`topic create ${format} -p 4`);
  await Promise.all([trial.load(), trial.kill()]);
  equal(await trial.start("--until-end").finished, 0, `see ${format}.log`);
  await trial.look();
  const folder = isBucket ? await trial.download() : location;
  deepEqual(
    [...Deno.readDirSync(folder)].filter(({ name }) =>
      !name.startsWith(format) && name !== ".kq"
    ),
    [],
  );
  const { stdout } = await timed(python, [
    `${import.meta.dirname}/export_judge.py`,
    ...[folder, format, `${trial.recordCount}`],
  ]);
  console.log(
    `${isBucket ? "MinIO" : "folder"}, ${flags.kills} kills: ${stdout.trim()}`,
  );
}
await stack.disposeAsync();
await Deno.remove(work, { recursive: true });
