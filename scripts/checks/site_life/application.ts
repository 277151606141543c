// A team's application, which uses librdkafka and knows only its password and the CA.

import { fileURLToPath } from "node:url";
import { equal } from "node:assert/strict";
import { ManagedProcess } from "../../harness/process.ts";
import { type GuideSite, TIMEOUT_MS } from "./site.ts";

const PROGRAM = fileURLToPath(new URL("team.py", import.meta.url));

export class Application implements AsyncDisposable {
  #process: ManagedProcess | null = null;

  constructor(
    private readonly site: GuideSite,
    private readonly python: string,
    readonly team: "shop" | "billing",
  ) {}

  /** The partition, offset and value of each order that it has written or read, in all its runs. */
  get orders(): string[] {
    return this.site.read(`${this.team}.out`).split("\n").slice(0, -1);
  }

  /** Starts or restarts it with the credentials in a folder. */
  async start(folder = "site"): Promise<void> {
    await this.stop();
    const { python, team, site: { work, servers } } = this;
    this.#process = new ManagedProcess([
      python,
      PROGRAM,
      team,
      servers.join(),
      `${work}/${folder}`,
    ], {
      out: `${work}/${team}.out`,
      err: `${work}/${team}.log`,
    });
  }

  async stop(): Promise<void> {
    const code = await this.#process?.end("SIGTERM") ?? 0;
    equal(code, 0, `${this.team} failed: see ${this.team}.log`);
    this.#process = null;
  }

  async untilMore(count: number): Promise<void> {
    const wanted = this.orders.length + count;
    await this.#until(() => this.orders.length >= wanted);
  }

  async untilCompleted(wanted: readonly string[]): Promise<void> {
    await this.#until(() => new Set(wanted).isSubsetOf(new Set(this.orders)));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#process?.end("SIGKILL");
  }

  #until(condition: () => boolean): Promise<void> {
    return this.#process!.waitUntilReady(this.team, condition, {
      timeoutMs: TIMEOUT_MS,
      intervalMs: 200,
    });
  }
}
