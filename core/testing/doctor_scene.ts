// Brokers in this process, on machines that a test can spoil, and kq doctor beside them.

import { strictEqual } from "node:assert/strict";
import { commands } from "../../commands/mod.ts";
import { run } from "../cli/run.ts";
import { denoHost } from "../host/deno_host.ts";
import { type Host, sleep } from "../host/host.ts";
import { runCommand } from "./command_world.ts";
import { FakeProcess } from "./fake_process.ts";
import { freePorts } from "./free_ports.ts";

export class DoctorScene {
  readonly directory = Deno.makeTempDirSync();
  /** Of the first broker. */
  readonly address = `127.0.0.1:${freePorts()}`;
  readonly #stops: (() => Promise<number>)[] = [];

  /** @returns How to stop it before the scene ends. */
  broker(keys: string[] = [], host = denoHost(), address = this.address) {
    const all = [
      `listeners=PLAINTEXT://${address}`,
      `log.dirs=${this.directory}/${this.#stops.length}`,
      "offsets.topic.num.partitions=1",
      ...keys,
    ];
    const flags = all.map((key) => `--override=${key}`);
    return this.#start(["broker", "start", ...flags], host);
  }

  /** @returns The key by which brokers join it. */
  async coordinator(...keys: string[]): Promise<string> {
    const port = freePorts();
    const flags = [`-p${port}`, `--data=${this.directory}/${port}`, ...keys];
    await this.#start(["coordinator", "start", ...flags], denoHost());
    return `zookeeper.connect=127.0.0.1:${port}`;
  }

  /** @returns Its path. */
  file(name: string, ...lines: string[]): string {
    Deno.writeTextFileSync(`${this.directory}/${name}`, lines.join("\n"));
    return `${this.directory}/${name}`;
  }

  run(words: string[], options: { stdin?: string; host?: Host } = {}) {
    const env = { KQ_BOOTSTRAP_SERVER: this.address };
    return runCommand(words, { env, ...options });
  }

  /** Runs a command that has to succeed. */
  async kq(line: string | string[], stdin = ""): Promise<string> {
    const words = typeof line === "string" ? line.split(" ") : line;
    const { exitCode, stdout, stderr } = await this.run(words, { stdin });
    strictEqual(exitCode, 0, stderr);
    return stdout;
  }

  /** What one check finds, a line each; it has to be able to look. */
  async found(check: string, words: string[] = [], host?: Host) {
    const { exitCode, stdout, stderr } = await this.run(
      ["doctor", "--only", check, "-o", "json", "--timeout=1m", ...words],
      { host },
    );
    const rows = (JSON.parse(stdout || "[{}]") as Record<string, string>[])
      .filter(({ status }) => status !== "ok");
    for (const row of rows) strictEqual(row.status, "found", stdout + stderr);
    strictEqual(exitCode, rows.length === 0 ? 0 : 1);
    return rows.map(({ what, mend }) => `${what} => ${mend}`).join("\n");
  }

  async [Symbol.asyncDispose]() {
    for (const stop of this.#stops.reverse()) await stop();
    await Deno.remove(this.directory, { recursive: true });
  }

  async #start(words: string[], host: Host) {
    const process = new FakeProcess();
    const running = run(words, { host, process, table: commands });
    const stop = () => (process.signal("SIGTERM"), running);
    this.#stops.push(stop);
    while (!process.stderr.includes("ready on")) {
      const code = await Promise.race([running, sleep(host.clock, 5)]);
      strictEqual(code, undefined, process.stderr);
    }
    return stop;
  }
}
