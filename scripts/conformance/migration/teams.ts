// Two teams move from a live Apache Kafka 4.4 to kq, each with its own mirror, and the second after
// a rehearsal. librdkafka must find no difference that kq did not name.
// Needs Java and Maven. Ends with `N passed, N failed, N skipped`.
//
// usage: scripts/deno run -A scripts/conformance/migration/teams.ts

import { deepEqual, doesNotMatch, equal, match, ok } from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { runCommand } from "../../../core/testing/fixtures/command_world.ts";
import { eventually } from "../../../core/testing/wait_until.ts";
import {
  freePort,
  startKafka,
  startKq,
} from "../../harness/brokers/single_broker.ts";
import { debianTool } from "../../harness/install/install.ts";
import {
  KAFKA_4,
  requireKafkaClassPath,
  SMALL_JVM,
} from "../../harness/java/apache_kafka.ts";
import { KqProcess } from "../../harness/kq_process.ts";
import type { ManagedProcess } from "../../harness/process.ts";
import { WAIT } from "./shop.ts";
import { runSteps } from "./steps.ts";

const BATCH_SIZE = 100;
const SETTINGS = {
  "auto.create.topics.enable": "false",
  "group.initial.rebalance.delay.ms": "0",
  "offsets.topic.num.partitions": "1",
  "transaction.state.log.num.partitions": "1",
};

const kcatPath = await debianTool("kcat");
const work = await Deno.makeTempDir({ prefix: "kq-teams-" });
const ports = [freePort(), freePort()];
const [kafka, kq] = ports.map((port) => `127.0.0.1:${port}`);
const processes: ManagedProcess[] = [];
let recordCount = 0;

function kcat(address: string, line: string, input = ""): string[] {
  return execFileSync(kcatPath, ["-q", "-b", address, ...line.split(" ")], {
    input,
    encoding: "utf8",
    stdio: "pipe",
    timeout: WAIT.timeoutMs,
  })
    .split("\n").slice(0, -1);
}

/** Runs a kq command that must succeed, and returns its standard error. */
async function run(line: string): Promise<string> {
  const { exitCode, stdout, stderr } = await runCommand([
    ...line.split(" "),
    "--timeout=60s",
  ]);
  equal(exitCode, 0, `kq ${line}: ${stdout}${stderr}`);
  return stderr;
}

class Team {
  readonly topics: readonly string[];
  readonly #flags: string;
  readonly #produced: string[] = [];
  readonly #consumed: string[] = [];
  process: ManagedProcess | undefined;

  constructor(readonly name: string) {
    this.topics = ["orders", "payments", "events"].map((each) =>
      `${name}.${each}`
    );
    this.#flags = `--from old=${kafka} --to new=${kq} --topics ${name}.*`;
  }

  startMirror(): void {
    const log = `${work}/${this.name}.log`;
    this.process = new KqProcess(`mirror start ${this.#flags}`.split(" "), {
      out: log,
      err: log,
    });
    processes.push(this.process);
  }

  mirror(line: string): Promise<string> {
    return run(`mirror ${line} ${this.#flags}`);
  }

  async caughtUp(): Promise<void> {
    await eventually(() => this.mirror("status --max-lag 1ms"), WAIT);
  }

  produce(address: string, topics = this.topics): void {
    for (const topic of topics) {
      const values = Array.from(
        { length: BATCH_SIZE },
        () => String(recordCount++),
      );
      const flags = topic.endsWith("payments")
        ? `-m 60 -X transactional.id=${topic}`
        : "-z lz4";
      kcat(
        address,
        `-P -t ${topic} -K : -H team=${this.name} ${flags}`,
        values.map((each) => `${each}:${each}\n`).join(""),
      );
      this.#produced.push(...values);
    }
  }

  /** The team's group reads to the end, and must then have read every record once. */
  consume(address: string): void {
    this.#consumed.push(
      ...kcat(
        address,
        `-e -X auto.offset.reset=earliest -G ${this.name} ${
          this.topics.join(" ")
        }`,
      ),
    );
    deepEqual(this.#consumed.toSorted(), this.#produced.toSorted());
  }

  /** The topics in which an offset, a timestamp, a key, a header or a value differs. */
  differentTopics(): string[] {
    return this.topics.filter((topic) => {
      const [old, moved] = [kafka, kq].map((address) =>
        kcat(address, `-C -e -t ${topic} -f %p,%o,%T,%k,%h,%s\\n`).sort()
      );
      ok(old.length >= BATCH_SIZE);
      return old.join() !== moved.join();
    });
  }

  async move(): Promise<void> {
    doesNotMatch(await this.mirror("promote --strict --yes"), /warning/);
    await this.mirror("check --strict");
    deepEqual(this.differentTopics(), []);
    this.produce(kq);
    this.consume(kq);
  }
}

const [red, blue] = [new Team("red"), new Team("blue")];

await runSteps(work, {
  "both teams work on Kafka while their mirrors run": async () => {
    processes.push(
      (await startKafka({
        work,
        port: ports[0],
        classPath: await requireKafkaClassPath(KAFKA_4),
        jvmFlags: SMALL_JVM,
        settings: SETTINGS,
      })).process,
    );
    processes.push(
      (await startKq({ work, port: ports[1], settings: SETTINGS })).process,
    );
    for (const team of [red, blue]) {
      await run(
        `topic create ${team.topics.join(" ")} --partitions 2 -b ${kafka}`,
      );
      team.produce(kafka);
      team.consume(kafka);
      team.startMirror();
      await team.caughtUp();
    }
    for (const team of [red, blue]) {
      team.produce(kafka);
      await team.caughtUp();
      deepEqual(team.differentTopics(), []);
    }
  },
  "the first team moves although its mirror was killed": async () => {
    await red.process!.end("SIGKILL");
    red.produce(kafka);
    red.consume(kafka);
    for (const team of [red, blue]) team.produce(kafka);
    await red.move();
  },
  "after the second team's rehearsal, only the topic that kq names differs":
    async () => {
      await blue.mirror("promote --strict --yes");
      blue.produce(kq, ["blue.orders"]);
      blue.consume(kq);
      match(
        await blue.mirror("return --yes"),
        /warning: blue.orders: .*new offsets/,
      );
      blue.produce(kafka);
      blue.consume(kafka);
      await blue.caughtUp();
      match(
        await blue.mirror("promote --dry-run"),
        /warning: blue.orders: offsets differ.*delete the mirror topic/,
      );
      deepEqual(blue.differentTopics(), ["blue.orders"]);
    },
  "with the remedy, the second team moves with identical offsets": async () => {
    await run(`topic delete blue.orders --yes -b ${kq}`);
    await blue.caughtUp();
    blue.produce(kafka);
    await blue.move();
    red.produce(kq);
    red.consume(kq);
    console.log(`     the groups read each of ${recordCount} records once`);
  },
}, async () => {
  await Promise.all(processes.map((each) => each.end("SIGKILL")));
});
