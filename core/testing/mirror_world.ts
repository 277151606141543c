// Two simulated sites, `a` and `b`, mirrors between them, and a user at a terminal.

import { equal, ok } from "node:assert/strict";
import { commands } from "../../commands/mod.ts";
import { run } from "../cli/run.ts";
import { createProducer, type Producer } from "../client/producer.ts";
import { sleep } from "../host/host.ts";
import { TestBroker } from "./broker_fixture.ts";
import type { CommandResult } from "./command_world.ts";
import { FakeProcess } from "./fake_process.ts";
import { loadLazyModules } from "./lazy_modules.ts";
import { type SimHost, simHost } from "./sim_host.ts";
import { startZnodeServer } from "./znode_server.ts";

type Overrides = { readonly [key: string]: string | number };

export interface WorldOptions {
  readonly seed?: number;
  /** Of each site. */
  readonly brokerCount?: number;
  /** `KEY=VALUE` of the mirror's file. */
  readonly keys?: readonly string[];
  readonly a?: Overrides;
  readonly b?: Overrides;
}

/** `name0`, `name1`… */
export function values(name: string, count: number): string[] {
  return Array.from({ length: count }, (_, index) => `${name}${index}`);
}

function runLine(
  { host }: SimHost,
  line: string,
  process: FakeProcess,
): Promise<number> {
  return run(line.trim().split(/ +/), { host, process, table: commands });
}

export class SimSite {
  readonly machines: SimHost[];
  readonly brokers: TestBroker[] = [];
  readonly #world: MirrorWorld;
  #life = 0;

  constructor(world: MirrorWorld, readonly name: "a" | "b") {
    this.#world = world;
    this.machines = values(name, world.options.brokerCount ?? 1).map((each) =>
      world.machine(each)
    );
  }

  get bootstrap(): string {
    return this.machines.map(({ name }) => `${name}:9092`).join(",");
  }

  async start(indexes = [...this.machines.keys()]): Promise<void> {
    await Promise.all(indexes.map(async (index) => {
      const machine = this.machines[index];
      if (machine.isCrashed) machine.restart();
      this.brokers[index] = await TestBroker.start(machine.host, {
        "broker.id": index + 1,
        "listeners": `PLAINTEXT://${machine.name}:9092`,
        "log.dirs": `/data/logs${this.#life}`,
        "zookeeper.connect": `zk:2181/${this.name}${this.#life}`,
        "zookeeper.session.timeout.ms": 4000,
        "default.replication.factor": this.machines.length,
        "offsets.topic.num.partitions": 1,
        "transaction.state.log.num.partitions": 1,
        "transaction.state.log.min.isr": 1,
        "group.initial.rebalance.delay.ms": 0,
        ...this.#world.options[this.name],
      });
    }));
  }

  kill(): void {
    for (const machine of this.machines) machine.crash("kill");
  }

  /** What starts next is a new cluster at the same addresses. */
  burn(): void {
    this.kill();
    this.#life++;
  }

  attempt(line: string, stdin?: string): Promise<CommandResult> {
    return this.#world.kq(`${line} -b ${this.bootstrap}`, stdin);
  }

  /** The lines of a command that has to succeed. */
  async kq(line: string, stdin?: string): Promise<string[]> {
    const { exitCode, stdout, stderr } = await this.attempt(line, stdin);
    equal(exitCode, 0, `${line}: ${stderr}`);
    return stdout.split("\n").slice(0, -1);
  }

  async write(
    topic: string,
    lines: readonly string[],
    flags = "",
  ): Promise<void> {
    await this.kq(`produce ${topic} ${flags}`, lines.join("\n") + "\n");
  }

  read(topic: string, flags = ""): Promise<string[]> {
    return this.kq(
      `consume ${topic} --from-beginning --until-end --isolation-level read_committed ${flags}`,
    );
  }

  /** A producer whose transaction has these records, and is open. */
  async begin(
    id: string,
    topic: string,
    lines: readonly string[],
  ): Promise<Producer> {
    const producer = createProducer(this.#world.user.host, {
      "bootstrap.servers": this.bootstrap,
      "transactional.id": id,
    });
    await producer.initTransactions();
    producer.beginTransaction();
    await Promise.all(
      lines.map((value) => producer.send({ topic, partition: 0, value })),
    );
    return producer;
  }
}

export interface SimMirror {
  readonly machine: SimHost;
  readonly process: FakeProcess;
  says(pattern: RegExp): Promise<void>;
  stop(): Promise<void>;
}

export class MirrorWorld {
  readonly user: SimHost;
  readonly a: SimSite;
  readonly b: SimSite;
  readonly mirrors: SimMirror[] = [];
  #machineCount = 0;

  constructor(readonly options: WorldOptions) {
    this.user = simHost(options.seed ?? 1, {
      name: "user",
      network: { splitProbability: 0, latencyMs: [1, 1] },
    });
    this.a = new SimSite(this, "a");
    this.b = new SimSite(this, "b");
  }

  machine(name: string): SimHost {
    const { loop, net } = this.user;
    return simHost(1000 * (this.options.seed ?? 1) + ++this.#machineCount, {
      name,
      loop,
      net,
    });
  }

  get flags(): string {
    const keys = (this.options.keys ?? []).map((each) => `--set ${each}`);
    return `--from a=${this.a.bootstrap} --to b=${this.b.bootstrap} ${
      keys.join(" ")
    }`;
  }

  async kq(line: string, stdin?: string): Promise<CommandResult> {
    const process = new FakeProcess({ stdin });
    const exitCode = await runLine(this.user, line, process);
    return { exitCode, stdout: process.stdout, stderr: process.stderr };
  }

  /** Runs `kq mirror …`, which has to end with a code; with any for `null`. */
  async mirror(line: string, exitCode: number | null = 0) {
    const result = await this.kq(`mirror ${line} ${this.flags} -o json`);
    equal(
      result.exitCode,
      exitCode ?? result.exitCode,
      `${line}: ${result.stderr}`,
    );
    const rows: Record<string, unknown>[] = JSON.parse(result.stdout || "[]");
    return { ...result, rows };
  }

  /** Runs `kq mirror …`, and kills it after a while. @returns Whether it was done by then. */
  async interrupt(line: string, afterMs: number): Promise<boolean> {
    const machine = this.machine(`u${this.#machineCount}`);
    const ended = runLine(
      machine,
      `mirror ${line} ${this.flags}`,
      new FakeProcess(),
    );
    const exitCode = await Promise.race([ended, this.sleep(afterMs)]);
    machine.crash("kill");
    return exitCode === 0;
  }

  start(more = "", flags = this.flags): SimMirror {
    const machine = this.machine(`m${this.mirrors.length}`),
      process = new FakeProcess();
    const ended = runLine(machine, `mirror start ${flags} ${more}`, process);
    const mirror = {
      machine,
      process,
      says: (pattern: RegExp) => this.until(() => pattern.test(process.stderr)),
      stop: async () => {
        process.signal("SIGTERM");
        equal(await ended, 0, process.stderr);
      },
    };
    this.mirrors.push(mirror);
    return mirror;
  }

  sleep(ms: number): Promise<void> {
    return sleep(this.user.host.clock, ms);
  }

  async until(condition: () => boolean | Promise<boolean>): Promise<void> {
    for (let looks = 0; !await condition(); looks++) {
      ok(
        looks < 90,
        `waited in vain; mirrors said:\n${
          this.mirrors.map(({ process }) => process.stderr).join("\n")
        }`,
      );
      await this.sleep(1000);
    }
  }

  /** Waits until nothing is behind, and groups had their turn. */
  async caughtUp(flags = ""): Promise<void> {
    await this.sleep(1000);
    await this.until(async () => {
      const { rows } = await this.mirror(`status ${flags}`, null);
      return rows.length > 0 &&
        rows.every((row) => row.state === "copying" && row.recordsBehind === 0);
    });
    await this.sleep(1500);
  }
}

export async function withSites(
  options: WorldOptions,
  test: (world: MirrorWorld) => Promise<void>,
): Promise<void> {
  await loadLazyModules();
  const world = new MirrorWorld(options);
  await world.user.run(async () => {
    await startZnodeServer(world.machine("zk").host, {
      name: "zk",
      port: 2181,
      directory: "/zk",
      tickMs: 2000,
    });
    await Promise.all([world.a.start(), world.b.start()]);
    await test(world);
  }, { limitMs: 3 * 3_600_000 });
}

/** One test for copies that keep their offsets, and one for those that do not. */
export function testBothWays(
  name: string,
  options: WorldOptions,
  test: (world: MirrorWorld, keepsOffsets: boolean) => Promise<void>,
): void {
  for (const keeps of [true, false]) {
    const keys = [
      `keep.offsets=${keeps}`,
      "emit.heartbeats.enabled=false",
      ...options.keys ?? [],
    ];
    Deno.test(`${name} (offsets ${keeps ? "kept" : "translated"})`, () =>
      withSites({ ...options, keys }, (world) => test(world, keeps)));
  }
}
