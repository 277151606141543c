// Five machines for an ensemble, as processes. Each has its own loopback address and the same ports,
// and responds to four-letter commands as it would to another machine.

import { equal, match } from "node:assert/strict";
import { existsSync } from "node:fs";
import {
  type CommandResult,
  runCommand,
} from "../../../core/testing/fixtures/command_world.ts";
import { freePorts } from "../../../core/testing/free_ports.ts";
import {
  followPlan,
  type Machines,
} from "../../../core/testing/scenarios/ensemble_plans/operator.ts";
import { pollUntil } from "../../../core/testing/wait_until.ts";
import {
  zookeeperClassPath,
  zookeeperCommand,
} from "../../harness/ensemble/ensemble_process.ts";
import { kqCommand } from "../../harness/kq_process.ts";
import { ManagedProcess } from "../../harness/process.ts";

export interface EnsembleOptions {
  readonly directory: string;
  /** More lines of the first servers' `zoo.cfg`. */
  readonly settings?: readonly string[];
  /** The machines that run Apache ZooKeeper. */
  readonly zookeeperIds?: readonly number[];
  /** The client file for `--zk-tls-config-file`. With it, the client port has TLS. */
  readonly tlsFile?: string;
}

export const ALL_IDS = [1, 2, 3, 4, 5];
export const FIRST_IDS = [1, 2, 3];

export function hostOf(id: number): string {
  return `127.0.0.1${id}`;
}

export class EnsembleMachines implements Machines, AsyncDisposable {
  /** The flags that a command needs to connect. */
  readonly flags: readonly string[];
  readonly #options: EnsembleOptions;
  readonly #port = freePorts(3);
  readonly #running = new Map<number, ManagedProcess>();

  constructor(options: EnsembleOptions) {
    const { tlsFile, settings = [] } = options;
    this.#options = options;
    this.flags = tlsFile === undefined ? [] : ["--zk-tls-config-file", tlsFile];
    for (const id of ALL_IDS) {
      Deno.mkdirSync(this.#path(id, "data"), { recursive: true });
    }
    for (const id of FIRST_IDS) {
      this.writeDataFile(id, "myid", `${id}`);
      this.writeConfig(id, [
        `${
          tlsFile === undefined ? "clientPort" : "secureClientPort"
        }=${this.#port}`,
        ...["tickTime=2000", "initLimit=10", "syncLimit=5"],
        ...["admin.enableServer=false", "4lw.commands.whitelist=srvr"],
        ...settings,
        ...FIRST_IDS.map((each) => `server.${this.#line(each)}`),
      ]);
    }
  }

  connect(ids: readonly number[] = [...this.#running.keys()]): string {
    return ids.map((id) => `${hostOf(id)}:${this.#port}`).join();
  }

  /** Starts these servers, and waits until all running ones serve. */
  async startServing(ids: readonly number[]): Promise<void> {
    for (const id of ids) await this.start(id);
    await this.#succeed("wait", "coordinator", this.connect());
  }

  /** Follows the plan from three servers to five. */
  async grow(): Promise<void> {
    await this.#follow(
      "grow",
      "--config",
      this.#path(1, "zoo.cfg"),
      "--server",
      this.#line(4),
      "--server",
      this.#line(5),
    );
    await this.#expectStatus(/^quorum of 5 of 5 voters.* 2 more may fail$/m);
  }

  /** Follows the plan from five servers to three. */
  async shrink(): Promise<void> {
    await this.#follow(
      "shrink",
      this.connect(),
      "--remove",
      "4",
      "--remove",
      "5",
    );
    await this.#expectStatus(/^quorum of 3 of 3 voters.* 1 more may fail$/m);
  }

  /** Follows the plan of a rolling restart. */
  restartAll(): Promise<void> {
    return this.#follow("restart-order", this.connect());
  }

  configuredIds(): number[] {
    return ALL_IDS.filter((id) => existsSync(this.#path(id, "zoo.cfg")));
  }

  readConfig(id: number): string[] {
    return Deno.readTextFileSync(this.#path(id, "zoo.cfg")).split("\n");
  }

  /** The directory and the address are the machine's own. */
  writeConfig(id: number, lines: readonly string[]): void {
    Deno.writeTextFileSync(
      this.#path(id, "zoo.cfg"),
      [
        ...lines.filter((line) => !/^(dataDir|clientPortAddress)=/.test(line)),
        `dataDir=${this.#path(id, "data")}`,
        `clientPortAddress=${hostOf(id)}`,
      ].join("\n"),
    );
  }

  writeDataFile(id: number, name: string, text: string): void {
    Deno.writeTextFileSync(this.#path(id, `data/${name}`), text);
  }

  async start(
    id: number,
    argv: readonly string[] = ["coordinator", "start", "zoo.cfg"],
  ): Promise<void> {
    const [file, log] = [this.#path(id, "zoo.cfg"), this.#path(id, "log")];
    let command = [
      ...kqCommand(),
      ...argv.map((word) => word.endsWith("zoo.cfg") ? file : word),
    ];
    if (this.#options.zookeeperIds?.includes(id)) {
      this.writeDataFile(id, "myid", `${id}`);
      command = zookeeperCommand(await zookeeperClassPath(), file);
    }
    this.#running.set(id, new ManagedProcess(command, { out: log, err: log }));
  }

  async stop(id: number): Promise<void> {
    await this.#running.get(id)?.end("SIGTERM");
    this.#running.delete(id);
  }

  async isLeader(id: number): Promise<boolean> {
    const { stdout } = await this.#succeed(
      "coordinator",
      "status",
      this.connect(),
      "-o",
      "json",
    );
    return JSON.parse(stdout).leader === this.connect([id]);
  }

  kq(argv: readonly string[]): Promise<CommandResult> {
    return runCommand(argv);
  }

  acceptsWrites(): Promise<boolean> {
    const create = [
      "zk",
      "create",
      "/probe-",
      "-s",
      "-z",
      this.connect(),
      ...this.flags,
    ];
    return pollUntil(async () => (await this.kq(create)).exitCode === 0, {
      timeoutMs: 30_000,
      intervalMs: 200,
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const process of this.#running.values()) await process.end("SIGKILL");
  }

  async #follow(...words: string[]): Promise<void> {
    const { stdout } = await this.#succeed(
      "coordinator",
      ...words,
      "-o",
      "json",
    );
    equal(await followPlan(this, JSON.parse(stdout)), 0, "announced outages");
  }

  async #expectStatus(summary: RegExp): Promise<void> {
    await this.#succeed("wait", "coordinator", this.connect());
    match(
      (await this.#succeed("coordinator", "status", this.connect())).stderr,
      summary,
    );
  }

  async #succeed(...argv: string[]): Promise<CommandResult> {
    const result = await this.kq([...argv, ...this.flags]);
    equal(result.exitCode, 0, result.stderr);
    return result;
  }

  #line(id: number): string {
    return `${id}=${hostOf(id)}:${this.#port + 1}:${this.#port + 2}`;
  }

  #path(id: number, name: string): string {
    return `${this.#options.directory}/zk${id}/${name}`;
  }
}
