// See scripts/conformance/mirror.

import { deepEqual, equal, ok } from "node:assert/strict";
import { runCommand } from "../../core/testing/fixtures/command_world.ts";
import { eventually } from "../../core/testing/wait_until.ts";
import {
  freePort,
  type RunningBroker,
  startKafka,
  startKq,
} from "../harness/brokers/single_broker.ts";
import {
  mirrorMakerClassPath,
  toolArgs,
} from "../harness/java/apache_kafka.ts";
import {
  mirrorFile,
  mirrorMakerCommand,
} from "../harness/java/mirror_maker.ts";
import { timed } from "../harness/probe.ts";
import { ManagedProcess } from "../harness/process.ts";
import { UnavailableError } from "../harness/unavailable.ts";
import { withProgram } from "./suite/java_program.ts";

const CODECS = ["none", "gzip", "snappy", "lz4", "zstd"];
const BATCH = 40;

const classPath = await mirrorMakerClassPath();
if (classPath === null) {
  throw new UnavailableError("needs Java 25, and Maven for the first run");
}
const work = await Deno.makeTempDir({ prefix: "kq-mirror-" });
const counts = { passed: 0, failed: 0 };

async function kq(line: string, stdin = ""): Promise<string[]> {
  const { exitCode, stdout, stderr } = await runCommand(
    `${line} --timeout 60s`.split(/ +/),
    { stdin },
  );
  equal(exitCode, 0, `kq ${line}: ${stderr}`);
  return stdout.split("\n").slice(0, -1);
}

/** One topic and one group, both named after the source. Values count up from 0. */
class Scene {
  readonly file: string;
  readonly here: string;
  readonly there: string;
  readonly #servers: readonly string[];
  #count = 0;

  constructor(
    readonly alias: string,
    source: RunningBroker,
    target: RunningBroker,
  ) {
    this.#servers = [source, target].map(({ port }) => `127.0.0.1:${port}`);
    this.here = `${alias} -b ${this.#servers[0]}`;
    this.there = `${alias}.${alias} -b ${this.#servers[1]}`;
    this.file = `${work}/${alias}.properties`;
    Deno.writeTextFileSync(
      this.file,
      mirrorFile(alias, [source.port, target.port], [
        `${alias}->b.topics = ${alias}`,
        `${alias}->b.groups = ${alias}`,
        "emit.checkpoints.interval.seconds = 1",
        "offset.storage.partitions = 2",
        "b.offset.flush.interval.ms = 8000",
      ]),
    );
  }

  async write(where: string, flags = ""): Promise<void> {
    await kq(
      `produce ${where} -H h=1 ${flags}`,
      Array.from({ length: BATCH }, () => `${this.#count++}\n`).join(""),
    );
  }

  read(where: string, flags = ""): Promise<string[]> {
    return kq(
      `consume ${where} --until-end --isolation-level read_committed ${flags}`,
    );
  }

  readOn(where: string, count: number): Promise<string[]> {
    return this.read(where, `--group ${this.alias} -n ${count}`);
  }

  hasAll(where: string): Promise<void> {
    const all = Array.from({ length: this.#count }, (_, number) => `${number}`);
    return eventually(async () => deepEqual(await this.read(where), all));
  }

  async during(
    command: readonly string[],
    run: () => Promise<void>,
  ): Promise<void> {
    const log = `${work}/${this.alias}.log`;
    const process = new ManagedProcess(command, { out: log, err: log });
    await run().finally(() => process.end("SIGKILL"));
  }

  mirroring(run: () => Promise<void>): Promise<void> {
    return this.during([
      Deno.env.get("KQ") ?? "scripts/kq",
      "mirror",
      "start",
      this.file,
    ], run);
  }

  async step(name: string, run: () => Promise<unknown>): Promise<void> {
    const error = await run().then(() => null, (thrown) => thrown);
    counts[error === null ? "passed" : "failed"]++;
    console.log(
      `${error === null ? "ok  " : "FAIL"} ${this.alias}: ${name}${
        error === null ? "" : `: ${error.message}`
      }`,
    );
  }

  /** @param next The value at which the group resumes. */
  async judgeByMirrorMaker(next: number, hasSyncs: boolean): Promise<void> {
    const { alias } = this,
      program = await withProgram(classPath!, "MirrorReader");
    const byOffset = async (where: string) =>
      new Map(
        (await this.read(where, "-f %o,%v\\n")).map((line) =>
          line.split(",") as [string, string]
        ),
      );
    const originals = await byOffset(this.here),
      copies = await byOffset(this.there);
    await eventually(async () => {
      const lines = (await timed(
        "java",
        toolArgs(program, "MirrorReader", [...this.#servers, alias, alias]),
      )).stdout.split("\n");
      const said = (start: string) =>
        lines.filter((line) => line.startsWith(start)).map((line) =>
          line.split(" ").slice(2)
        );
      for (const line of ["upstream true", "hops 1", `heartbeat b ${alias}`]) {
        ok(lines.includes(line), line);
      }
      equal(copies.get(said(`offset ${alias}.${alias}-0`)[0][0]), `${next}`);
      equal(
        originals.get(said(`checkpoint ${alias}.${alias}-0`).at(-1)![0]),
        `${next}`,
      );
      const syncs = said(`sync ${alias}-0`);
      for (const [upstream, downstream] of syncs) {
        equal(copies.get(downstream), originals.get(upstream) ?? "a record");
      }
      if (hasSyncs) {
        equal(originals.get(syncs.at(-1)![0]), `${this.#count - 1}`);
      }
    });
  }
}

async function thereAndBack(scene: Scene, hasSyncs: boolean): Promise<void> {
  const { here, there, file } = scene;
  await scene.write(here, "--transactional-id first");
  await scene.mirroring(async () => {
    await scene.step("records of every compression arrive", async () => {
      await scene.hasAll(there);
      for (const codec of CODECS) await scene.write(here, `-z ${codec}`);
      await scene.hasAll(there);
      await kq(`mirror check ${file}`);
    });
    await scene.readOn(here, 133);
    await scene.step(
      "MirrorMaker 2's classes read its topics, to the byte and to the record",
      () => scene.judgeByMirrorMaker(133, hasSyncs),
    );
    await scene.step("a group fails over and comes back", async () => {
      await kq(`mirror promote ${file} --yes`);
      await scene.write(there);
      equal((await scene.readOn(there, 120))[0], "133");
      await kq(`mirror return ${file} --yes`);
      deepEqual(await scene.readOn(here, 1), ["253"]);
      await scene.write(here);
      for (const where of [here, there]) await scene.hasAll(where);
    });
  });
}

async function takeOver(scene: Scene, target: RunningBroker): Promise<void> {
  const { here, there, file, alias } = scene;
  await scene.write(here, "--transactional-id first");
  await scene.step(
    "MirrorMaker 2 copies, notes its place, copies more, and is killed",
    () =>
      scene.during(mirrorMakerCommand(classPath!, file), async () => {
        // It may take two waits to start.
        await scene.hasAll(there).catch(() => scene.hasAll(there));
        const noted = () =>
          scene.read(
            `mm2-offsets.${alias}.internal -b 127.0.0.1:${target.port}`,
            "-f %k\\n",
          );
        await eventually(async () =>
          ok((await noted()).some((key) => key.includes(`"topic":"${alias}"`)))
        );
        await scene.write(here);
        await scene.hasAll(there);
      }),
  );
  await scene.write(here);
  await scene.readOn(here, 97);
  await scene.mirroring(async () => {
    await scene.step("kq goes on there: every record once", async () => {
      await scene.hasAll(there);
      await kq(`mirror check ${file}`);
      await eventually(() =>
        kq(`mirror status ${file} -t ${alias} -t heartbeats --max-lag 5s`)
      );
    });
    await scene.step(
      "its checkpoints go on",
      () => scene.judgeByMirrorMaker(97, true),
    );
  });
}

const brokers: RunningBroker[] = [];
try {
  const settings = {
    "offsets.topic.num.partitions": "3",
    "transaction.state.log.num.partitions": "3",
    "group.initial.rebalance.delay.ms": "0",
  };
  for (const start of [startKq, startKafka]) {
    brokers.push(
      await start({
        work: await Deno.makeTempDir({ dir: work }),
        port: freePort(),
        settings,
      }),
    );
  }
  const [own, kafka] = brokers;
  await takeOver(new Scene("taken-over", own, kafka), kafka);
  await thereAndBack(new Scene("kq-to-kafka", own, kafka), true);
  await thereAndBack(new Scene("kafka-to-kq", kafka, own), false);
} finally {
  for (const broker of brokers) await broker.stop();
}
if (counts.failed === 0) await Deno.remove(work, { recursive: true });
else console.log(`files are in ${work}`);
console.log(`${counts.passed} passed, ${counts.failed} failed, 0 skipped`);
Deno.exitCode = counts.failed === 0 ? 0 : 1;
