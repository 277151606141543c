// Loads a coordinator with ZooKeeper's own client. The program ../programs/ZnodeLoad.java
// runs in its own process, receives one load after another, and keeps its sessions in
// between.

import type { BenchmarkEnsemble } from "../../harness/ensemble/benchmark_ensemble.ts";
import { signalUnlessExited } from "../../harness/process.ts";

export interface ZnodeLoadPlan {
  readonly sessionCount: number;
  /** The percentage of operations that set a znode's data; the others read it. */
  readonly writePercent: number;
  readonly warmUpMs: number;
  readonly measuredMs: number;
}

export interface ZnodeLoadFigures {
  readonly operationsPerSecond: number;
  /** CPU time of all servers per operation, in microseconds. */
  readonly cpuMicroseconds: number;
}

/** The limits on in-flight operations: per session, and in total. */
const OUTSTANDING_EACH = 100;
const OUTSTANDING_ALL = 2000;

/**
 * Runs ZooKeeper's Java client in its own process as a load generator for a
 * coordinator.
 */
export class ZnodeLoad {
  readonly #ensemble: BenchmarkEnsemble;
  readonly #process: Deno.ChildProcess;
  readonly #input: WritableStreamDefaultWriter<Uint8Array>;
  readonly #output: ReadableStreamDefaultReader<string>;
  #text = "";

  /** @param classPath Contains the program, followed by ZooKeeper's client. */
  constructor(classPath: string, ensemble: BenchmarkEnsemble) {
    this.#ensemble = ensemble;
    this.#process = new Deno.Command("java", {
      args: [
        "-Xmx512m",
        "-Dorg.slf4j.simpleLogger.defaultLogLevel=error",
        "-cp",
        classPath,
        "ZnodeLoad",
        ensemble.connect,
      ],
      stdin: "piped",
      stdout: "piped",
      stderr: "inherit",
    }).spawn();
    this.#input = this.#process.stdin.getWriter();
    this.#output = this.#process.stdout.pipeThrough(new TextDecoderStream())
      .getReader();
  }

  /** @throws {Error} If an operation has failed. */
  async run(plan: ZnodeLoadPlan): Promise<ZnodeLoadFigures> {
    const { sessionCount, writePercent, warmUpMs, measuredMs } = plan;
    const outstanding = Math.min(
      OUTSTANDING_EACH,
      Math.ceil(OUTSTANDING_ALL / sessionCount),
    );
    const words = [
      sessionCount,
      outstanding,
      writePercent,
      warmUpMs,
      measuredMs,
    ];
    await this.#input.write(new TextEncoder().encode(`${words.join(" ")}\n`));
    await this.#line("begin");
    const before = this.#ensemble.cpuSeconds();
    const line = await this.#line("end");
    const usedSeconds = this.#ensemble.cpuSeconds() - before;
    const [operations, ns, failed] = line.split(" ").slice(1).map(Number);
    if (failed > 0) {
      throw new Error(`${failed} operations failed on ${this.#ensemble.name}`);
    }
    return {
      operationsPerSecond: operations / ns * 1e9,
      cpuMicroseconds: usedSeconds / operations * 1e6,
    };
  }

  async stop(): Promise<void> {
    signalUnlessExited(this.#process, "SIGKILL");
    await this.#process.status;
    this.#input.releaseLock();
    await this.#output.cancel();
  }

  async #line(first: string): Promise<string> {
    while (!this.#text.includes("\n")) {
      const { value, done } = await this.#output.read();
      if (done) throw new Error("the program of the load has ended early");
      this.#text += value;
    }
    const end = this.#text.indexOf("\n");
    const line = this.#text.slice(0, end);
    this.#text = this.#text.slice(end + 1);
    if (!line.startsWith(first)) {
      throw new Error(`the program of the load says "${line}", not "${first}"`);
    }
    return line;
  }
}
