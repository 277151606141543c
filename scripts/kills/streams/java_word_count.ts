// The processes of ExactWordCount.java: its instances, and the checker of their counts.

import { waitUntil } from "../../../core/testing/wait_until.ts";
import {
  KAFKA_4,
  requireKafkaClassPath,
  SMALL_JVM,
  toolArgs,
} from "../../harness/java/apache_kafka.ts";
import { compileProgram } from "../../harness/java/compile.ts";
import { kqCommand } from "../../harness/kq_process.ts";
import { timed } from "../../harness/probe.ts";
import { ManagedProcess } from "../../harness/process.ts";

export const PARTITION_COUNT = 6;
const WAIT = { timeoutMs: 300_000, intervalMs: 1000 };
const CHECKER = "checker";

export class JavaWordCount implements AsyncDisposable {
  /** The processes that must be running, by name. */
  readonly #running = new Map<string, ManagedProcess>();

  private constructor(
    readonly work: string,
    readonly clientFile: string,
    readonly classPath: string,
  ) {}

  /** Creates the topics, and starts to write lines. @param clientFile The clients' properties. */
  static async start(work: string, clientFile: string): Promise<JavaWordCount> {
    const classPath = await compileProgram(
      await requireKafkaClassPath(KAFKA_4),
      new URL("ExactWordCount.java", import.meta.url),
    );
    const count = new JavaWordCount(work, clientFile, classPath);
    await count.kq(`topic create lines --partitions ${PARTITION_COUNT}`);
    await count.kq("topic create counts --partitions 1");
    await count.kq("config set group words streams.num.standby.replicas=1");
    count.#spawn(CHECKER, ["check", clientFile, `${work}/stop`]);
    return count;
  }

  /** Runs a command against the cluster, and returns its output. */
  async kq(line: string): Promise<string> {
    const [program, ...args] = [
      ...kqCommand(),
      ...line.split(" "),
      "--timeout",
      "2m",
      "--command-config",
      this.clientFile,
    ];
    return (await timed(program, args)).stdout;
  }

  /** Nothing listens on an instance's endpoint; it only tells the instances apart. */
  startInstance(
    id: number,
    protocol: "streams" | "classic" = "streams",
  ): ManagedProcess {
    return this.#spawn(`instance-${id}`, [
      "count",
      this.clientFile,
      `${this.work}/state-${id}`,
      protocol,
      `${7000 + id}`,
    ]);
  }

  async stopInstance(id: number, signal: Deno.Signal): Promise<void> {
    const process = this.#running.get(`instance-${id}`)!;
    this.#running.delete(`instance-${id}`);
    await process.end(signal, WAIT.timeoutMs);
  }

  /** Waits until as many words are counted as are written a few seconds from now. */
  async catchUp(step: string): Promise<void> {
    const wanted = this.#progress.written + 500;
    await this.#until(
      () => this.#progress.counted >= wanted,
      `the counts after: ${step}`,
    );
    console.log(`ok   ${step}: ${this.#progress.counted} words counted`);
  }

  /** Waits until an instance knows an endpoint for every active and standby task. */
  awaitStandbys(id: number): Promise<void> {
    const expected = `${
      2 * PARTITION_COUNT
    } active, ${PARTITION_COUNT} standby`;
    return this.#until(
      () => this.#lastLine(`instance-${id}`) === expected,
      expected,
    );
  }

  /** Stops writing, and waits until every count is exact. Returns the number of words. */
  async finish(): Promise<number> {
    const checker = this.#running.get(CHECKER)!;
    Deno.writeTextFileSync(`${this.work}/stop`, "");
    await waitUntil(() => checker.hasEnded, "the last counts", WAIT);
    if (await checker.finished !== 0) throw this.#failure(CHECKER);
    return this.#progress.counted;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(
      this.#running.values().map((each) => each.end("SIGKILL")),
    );
  }

  get #progress(): { counted: number; written: number } {
    const [counted, written = 0] = this.#lastLine(CHECKER).split(" ").map(
      Number,
    );
    return { counted, written };
  }

  #lastLine(name: string): string {
    return Deno.readTextFileSync(`${this.work}/${name}.out`).split("\n").at(
      -2,
    ) ?? "";
  }

  #until(condition: () => boolean, what: string): Promise<void> {
    return waitUntil(
      () => {
        for (const [name, { hasEnded }] of this.#running) {
          if (hasEnded) throw this.#failure(name);
        }
        return condition();
      },
      what,
      WAIT,
    );
  }

  #failure(name: string): Error {
    return new Error(`${name} has failed: see ${this.work}/${name}.log`);
  }

  #spawn(name: string, args: readonly string[]): ManagedProcess {
    const files = {
      out: `${this.work}/${name}.out`,
      err: `${this.work}/${name}.log`,
    };
    Deno.writeTextFileSync(files.out, "");
    // A killed JVM leaves RocksDB's library in its temporary directory.
    const process = new ManagedProcess([
      "java",
      ...SMALL_JVM,
      `-Djava.io.tmpdir=${this.work}`,
      ...toolArgs(this.classPath, "ExactWordCount", args),
    ], files);
    this.#running.set(name, process);
    return process;
  }
}
