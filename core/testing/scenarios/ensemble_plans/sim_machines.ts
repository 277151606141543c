// Simulated machines `zkN` that run `kq coordinator start`, an operator's machine, and a client that keeps writing.

import { deepEqual, equal } from "node:assert/strict";
import { createHash } from "node:crypto";
import { dirname } from "node:path";
import { commands } from "../../../../commands/mod.ts";
import {
  connectZooKeeper,
  type ZooKeeperClient,
} from "../../../client/zookeeper/zookeeper_client.ts";
// A server would import these in real time.
import "../../../ensemble/quorum/peer.ts";
import "../../../ensemble/server/admin_server.ts";
import "../../../ensemble/server/four_letter_words.ts";
import { serverStatus } from "../../../ensemble/server_status.ts";
import { decodeUtf8, encodeUtf8 } from "../../../platform/base/bytes.ts";
import { sleep } from "../../../platform/host/host.ts";
import {
  readWhole,
  writeFileUnsynced,
} from "../../../platform/host/replace_file.ts";
import { isZkError } from "../../../platform/wire/zookeeper/errors.ts";
import { Secret } from "../../../platform/config/secret.ts";
import { run } from "../../../tools/cli/run.ts";
import { FakeProcess } from "../../fakes/fake_process.ts";
import {
  type CommandResult,
  runCommand,
} from "../../fixtures/command_world.ts";
import { type SimHost, simHost } from "../../sim/host.ts";
import type { Machines } from "./operator.ts";

/** The placeholder that a plan prints is the real password here. */
export const AUTH = "USER:PASSWORD";
export const RECONFIG_SETTINGS = [
  "reconfigEnabled=true",
  `DigestAuthenticationProvider.superDigest=USER:${
    createHash("sha1").update(AUTH).digest("base64")
  }`,
];

const IDS = [1, 2, 3, 4, 5, 6, 7, 8, 9];
const CONFIG = "/etc/kq/zoo.cfg";
const DATA = "/data";
const WRITE_INTERVAL_MS = 200;
const WRITE_LIMIT_MS = 5000;
const MODULE = "org.apache.zookeeper.server.auth.DigestLoginModule required";
const JAAS = `
  Server { ${MODULE} user_admin="pw"; };
  Client { ${MODULE} username="admin" password="pw"; };
  QuorumServer { ${MODULE} user_peer="pw"; };
  QuorumLearner { ${MODULE} username="peer" password="pw"; };`;

export class SimMachines implements Machines {
  readonly terminal: SimHost;
  readonly #machines: ReadonlyMap<number, SimHost>;
  readonly #isSecured: boolean;
  readonly #env: Record<string, string>;
  readonly #argv = new Map<number, readonly string[]>();
  readonly #running = new Map<
    number,
    { process: FakeProcess; ended: Promise<number> }
  >();
  readonly #acknowledged: string[] = [];
  #isWriting = false;

  /** @param isSecured Whether every machine has a JAAS file. */
  constructor(seed: number, isSecured: boolean) {
    this.terminal = simHost(seed, {
      name: "operator",
      network: { splitProbability: 0 },
    });
    const { loop, net } = this.terminal;
    this.#machines = new Map(
      IDS.map((
        id,
      ) => [id, simHost(100 * seed + id, { name: `zk${id}`, loop, net })]),
    );
    this.#isSecured = isSecured;
    this.#env = isSecured
      ? { JVMFLAGS: "-Djava.security.auth.login.config=/jaas.conf" }
      : {};
    for (const machine of [this.terminal, ...this.#machines.values()]) {
      write(machine, "/jaas.conf", JAAS);
    }
  }

  get runningIds(): number[] {
    return [...this.#running.keys()].sort();
  }

  /** The last log lines of the running servers. */
  get logs(): string {
    return [...this.#running].map(([id, { process }]) =>
      `zk${id}:\n${process.stderr.split("\n").slice(-8).join("\n")}`
    ).join("");
  }

  /** Starts an ensemble of these members; without any, a standalone server. */
  async create(
    members: readonly number[],
    settings: readonly string[],
  ): Promise<void> {
    const lines = members.map((id) => `server.${id}=zk${id}:2888:3888`);
    for (const id of members) this.writeDataFile(id, "myid", `${id}`);
    for (const id of members.length > 0 ? members : [1]) {
      this.writeConfig(id, [
        `dataDir=${DATA}`,
        "clientPort=2181",
        ...settings,
        ...lines,
      ]);
      await this.start(id);
    }
    await this.untilServing();
  }

  async untilServing(): Promise<void> {
    const { exitCode, stderr } = await this.kq([
      "wait",
      "coordinator",
      connectString(this.runningIds),
      "--only",
      "--for",
      "30s",
    ]);
    equal(exitCode, 0, stderr);
  }

  /** Runs a command on a server's machine. */
  kqOn(id: number, argv: readonly string[]): Promise<CommandResult> {
    return runCommand(argv, {
      host: this.#machines.get(id)!.host,
      env: this.#env,
    });
  }

  configuredIds(): number[] {
    return IDS.filter((id) =>
      this.#machines.get(id)!.host.disk.stat(CONFIG) !== null
    );
  }

  readConfig(id: number): string[] {
    return decodeUtf8(readWhole(this.#machines.get(id)!.host.disk, CONFIG)!)
      .split("\n");
  }

  writeConfig(id: number, lines: readonly string[]): void {
    write(this.#machines.get(id)!, CONFIG, lines.join("\n"));
  }

  writeDataFile(id: number, name: string, text: string): void {
    write(this.#machines.get(id)!, `${DATA}/${name}`, text);
  }

  start(
    id: number,
    argv: readonly string[] = this.#argv.get(id) ??
      ["coordinator", "start", CONFIG],
  ): Promise<void> {
    this.#argv.set(id, argv);
    const words = argv.map((word) =>
      word === "zoo.cfg" ? CONFIG : word === "DIR" ? DATA : word
    );
    const process = new FakeProcess({ env: this.#env });
    const ended = run(words, {
      host: this.#machines.get(id)!.host,
      process,
      table: commands,
    });
    this.#running.set(id, { process, ended });
    return Promise.resolve();
  }

  async stop(id: number): Promise<void> {
    const server = this.#running.get(id);
    if (server === undefined) return;
    this.#running.delete(id);
    server.process.signal("SIGTERM");
    equal(await server.ended, 0, server.process.stderr);
  }

  async isLeader(id: number): Promise<boolean> {
    const { mode } = await serverStatus(this.terminal.host, {
      host: `zk${id}`,
      port: 2181,
    }, 1000);
    return mode === "leader";
  }

  kq(
    argv: readonly string[],
    env: Record<string, string> = this.#env,
  ): Promise<CommandResult> {
    return runCommand(argv, { host: this.terminal.host, env });
  }

  async acceptsWrites(): Promise<boolean> {
    const { clock } = this.terminal.host;
    // The first write may have been committed already.
    const wanted = this.#acknowledged.length + 2;
    const deadlineMs = clock.monotonicMs() + WRITE_LIMIT_MS;
    while (
      this.#acknowledged.length < wanted && clock.monotonicMs() < deadlineMs
    ) await sleep(clock, 50);
    return this.#acknowledged.length >= wanted;
  }

  /** Runs `work` beside a client that writes, and then looks for every acknowledged write on every running server. */
  async whileWriting(work: () => Promise<void>): Promise<void> {
    this.#isWriting = true;
    const client = await this.#connect(IDS);
    await Promise.all([
      this.#write(client),
      work().finally(() => this.#isWriting = false),
    ]);
    await client.close();
    for (const id of this.runningIds) {
      const reader = await this.#connect([id]);
      await reader.sync("/");
      const { names } = await reader.children("/");
      deepEqual(
        this.#acknowledged.filter((name) => !names.includes(name)),
        [],
        `lost on server ${id}`,
      );
      await reader.close();
    }
  }

  /** @throws If the session expires. */
  async #write(client: ZooKeeperClient): Promise<void> {
    for (let count = 0; this.#isWriting; count++) {
      try {
        await client.create({
          path: `/${count}`,
          data: null,
          mode: "persistent",
        });
        this.#acknowledged.push(`${count}`);
      } catch (error) {
        if (!isZkError(error, "CONNECTION_LOSS")) throw error;
      }
      await sleep(this.terminal.host.clock, WRITE_INTERVAL_MS);
    }
  }

  #connect(ids: readonly number[]): Promise<ZooKeeperClient> {
    return connectZooKeeper({
      host: this.terminal.host,
      connect: connectString(ids),
      timeoutMs: 18_000,
      login: this.#isSecured
        ? { user: "admin", password: new Secret("pw") }
        : null,
    });
  }
}

export function connectString(ids: readonly number[]): string {
  return ids.map((id) => `zk${id}:2181`).join();
}

function write({ host: { disk } }: SimHost, path: string, text: string): void {
  disk.makeDirectory(dirname(path));
  if (disk.stat(path) !== null) disk.remove(path);
  writeFileUnsynced(disk, path, encodeUtf8(text));
}
