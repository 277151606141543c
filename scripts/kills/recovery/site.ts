// The processes and files of one cluster in a temporary folder, and the data that must
// survive every procedure: records, a topic setting, a committed offset and a user.

import { match, strictEqual } from "node:assert/strict";
import { freePorts } from "../../../core/testing/free_ports.ts";
import { eventually } from "../../../core/testing/wait_until.ts";
import { kafkaScripts } from "../../../commands/kafka_scripts/mod.ts";
import { commands } from "../../../commands/mod.ts";
import { denoHost } from "../../../core/platform/host/deno_host.ts";
import { FakeProcess } from "../../../core/testing/fakes/fake_process.ts";
import { run } from "../../../core/tools/cli/run.ts";
import { runScript } from "../../../core/tools/cli/run_script.ts";
import { KqProcess } from "../../harness/kq_process.ts";

export const RECORDS = "one\ntwo\nthree\n";
export const THREE: readonly number[] = [1, 2, 3];

/** What differs between combined nodes and brokers with an ensemble. */
export interface Layout {
  startFirst(): Promise<void>;
  /** Starts node 2 and 3 beside node 1. */
  grow(): Promise<void>;
  start(id: number): void;
  /** The data directory of one server that stores the metadata. */
  readonly metadataDirectory: string;
  /** Stops every server that stores the metadata, changes its data directory, and starts it. */
  replaceMetadata(change: (directory: string) => unknown): Promise<void>;
  /** Whether an empty coordinator needs `kq cluster recover`. */
  readonly needsRecoverCommand: boolean;
  /** Deletes znodes by hand, and restarts the brokers without them. */
  deleteZnodes(paths: readonly string[]): Promise<void>;
  /** Runs the procedures that only this layout has. */
  runOwnProcedures(): Promise<void>;
}

export class RecoverySite {
  readonly root = Deno.makeTempDirSync({ prefix: "kq-recovery-" });
  /** The brokers' listener ports, by node id minus 1. */
  readonly ports = [1, 2, 3, 4, 5].map(() => freePorts());
  /** The topics whose records are verified. */
  readonly topics = ["orders"];
  /** Added to every command that connects to a broker. */
  clientFlags = "";
  readonly #running = new Map<string, KqProcess>();

  constructor(readonly name: string) {}

  data(id: number): string {
    return `${this.root}/b${id}`;
  }

  file(id: number): string {
    return `${this.root}/b${id}.properties`;
  }

  start(name: string, args: string[]): void {
    const files = {
      out: `${this.root}/${name}.out`,
      err: `${this.root}/${name}.log`,
    };
    this.#running.set(name, new KqProcess(args, files));
  }

  async stop(name: string, signal: Deno.Signal = "SIGTERM"): Promise<void> {
    await this.#running.get(name)!.end(signal);
    this.#running.delete(name);
  }

  async stopNodes(ids: readonly number[], signal?: Deno.Signal): Promise<void> {
    await Promise.all(ids.map((id) => this.stop(`b${id}`, signal)));
  }

  async killAll(): Promise<void> {
    for (const name of [...this.#running.keys()]) {
      await this.stop(name, "SIGKILL");
    }
  }

  /** Runs a command in this process, which saves its startup; returns its output. */
  async run(line: string, stdin = ""): Promise<string> {
    const words = line.trim().split(/ +/);
    const process = new FakeProcess({ stdin });
    const world = { host: denoHost(), process, table: commands };
    const exitCode = words[0].endsWith(".sh")
      ? await runScript(words, world, kafkaScripts)
      : await run(words, world);
    if (exitCode === 0) return process.stdout;
    throw new Error(`kq ${line}: ${process.stdout}${process.stderr}`);
  }

  /** Runs a command against the cluster. */
  kq(line: string, input = ""): Promise<string> {
    const servers = THREE.map((id) => `127.0.0.1:${this.ports[id - 1]}`);
    return this.run(`${line} -b ${servers.join()} ${this.clientFlags}`, input);
  }

  async createTopic(name: string, factor: number): Promise<void> {
    await this.kq(
      `topic create ${name} --partitions 1 --replication-factor ${factor} -c retention.ms=-1`,
    );
    await this.kq(`produce ${name}`, RECORDS);
  }

  async untilHealthy(brokerCount = 3): Promise<void> {
    await this.kq(`wait cluster --healthy --brokers ${brokerCount} --for 180s`);
  }

  /** Unlike `untilHealthy`, this passes in spite of lost records and data that is set aside. */
  async untilServing(): Promise<void> {
    await this.kq("wait cluster --brokers 3 --for 180s");
    await eventually(() => this.kq("cluster restart-order --yes"));
  }

  async verify(procedure: string, brokerCount = 3): Promise<void> {
    await this.untilHealthy(brokerCount);
    for (const topic of this.topics) {
      strictEqual(await this.kq(`consume ${topic} --until-end`), RECORDS);
      match(await this.kq(`config get topic ${topic} retention.ms`), /-1/);
    }
    strictEqual(
      await this.kq(
        "consume orders --from-offset stored --group g --until-end",
      ),
      "",
    );
    match(await this.kq("user list"), /alice/);
    await this.kq("cluster health");
    console.log(`ok: ${this.name}: ${procedure}`);
  }
}
