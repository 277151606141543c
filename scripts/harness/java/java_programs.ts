// Apache Kafka's own programs as processes beside brokers that are killed: tools that
// exit by themselves, and a producer and a consumer that report each record's outcome.

import { waitUntil } from "../../../core/testing/wait_until.ts";
import { ManagedProcess, type OutputFiles } from "../process.ts";
import { SMALL_JVM, toolArgs } from "./apache_kafka.ts";

/** Runs main classes of a class path. */
export class JavaPrograms {
  readonly #classPath: string;

  constructor(classPath: string) {
    this.#classPath = classPath;
  }

  /**
   * Starts a process whose output goes to files.
   *
   * @param heap For example `-Xmx384m`.
   */
  spawn(
    heap: string,
    mainClass: string,
    args: readonly string[],
    files: OutputFiles,
  ): ManagedProcess {
    return new ManagedProcess([
      "java",
      ...SMALL_JVM,
      // The last of these flags wins.
      ...toolArgs(this.#classPath, mainClass, args).map((arg) =>
        arg.startsWith("-Xmx") ? heap : arg
      ),
    ], files);
  }

  /** Runs a tool to completion, and returns its output. @throws {Error} If it fails. */
  async run(mainClass: string, args: readonly string[]): Promise<string> {
    const { stdout, stderr, success } = await new Deno.Command("java", {
      args: [...SMALL_JVM, ...toolArgs(this.#classPath, mainClass, args)],
      stdout: "piped",
      stderr: "piped",
    }).output();
    const out = new TextDecoder().decode(stdout);
    if (success) return out;
    const err = new TextDecoder().decode(stderr);
    throw new Error(`${mainClass}: ${err.trim() || out.trim()}`);
  }
}

interface ProgramOptions {
  readonly bootstrap: string;
  readonly topic: string;
  /** For its output. */
  readonly directory: string;
}

/** A producer that waits for all replicas and reports each record's outcome. */
export class VerifiedProducer {
  readonly #out: string;
  readonly #child: ManagedProcess;

  constructor(
    programs: JavaPrograms,
    { bootstrap, topic, directory, throughput, retries = false }:
      & ProgramOptions
      & {
        /** Records per second. */
        readonly throughput: number;
        /** Whether it retries failed sends, as producers do by default. */
        readonly retries?: boolean;
      },
  ) {
    this.#out = `${directory}/producer.out`;
    const config = `${directory}/producer.properties`;
    Deno.writeTextFileSync(config, retries ? "retries=2147483647\n" : "");
    this.#child = programs.spawn(
      "-Xmx256m",
      "org.apache.kafka.tools.VerifiableProducer",
      [
        ...["--bootstrap-server", bootstrap, "--topic", topic],
        ...["--throughput", `${throughput}`, "--acks", "-1"],
        ...["--producer.config", config],
      ],
      { out: this.#out, err: `${directory}/producer.err` },
    );
  }

  /** The values that the brokers have acknowledged. */
  acknowledged(): string[] {
    const text = Deno.readTextFileSync(this.#out);
    return [
      ...text.matchAll(/"producer_send_success".*?"value":"(\d+)"/g),
    ].map(([, value]) => value);
  }

  /** The longest time without an acknowledged record since a given time. */
  longestPauseMs(sinceMs: number): number {
    const text = Deno.readTextFileSync(this.#out);
    let last = sinceMs;
    let longest = 0;
    for (
      const [, time] of text.matchAll(
        /"timestamp":(\d+),"name":"producer_send_success"/g,
      )
    ) {
      if (Number(time) < sinceMs) continue;
      longest = Math.max(longest, Number(time) - last);
      last = Number(time);
    }
    return longest;
  }

  /** Values that the producer has given up on. */
  rejected(): string[] {
    const text = Deno.readTextFileSync(this.#out);
    return [
      ...text.matchAll(/"producer_send_error".*?"value":"(\d+)"/g),
    ].map(([, value]) => value);
  }

  async untilMore(what: string): Promise<void> {
    const startMs = performance.now();
    const before = this.acknowledged().length;
    await waitUntil(
      () => this.acknowledged().length > before + 100,
      `records after ${what}`,
    );
    console.log(
      `records are stored ${
        Math.round(performance.now() - startMs)
      } ms after ${what}`,
    );
  }

  async stop(): Promise<void> {
    await this.#child.end("SIGTERM");
  }
}

/** A record's position and value. */
export interface ReadRecord {
  readonly partition: number;
  readonly offset: number;
  readonly value: string;
}

/** A group member that reports what it reads. */
export class VerifiedConsumer {
  readonly #out: string;
  readonly #child: ManagedProcess;

  constructor(
    programs: JavaPrograms,
    { bootstrap, topic, directory, group }: ProgramOptions & {
      readonly group: string;
    },
  ) {
    this.#out = `${directory}/consumer.out`;
    this.#child = programs.spawn(
      "-Xmx256m",
      "org.apache.kafka.tools.VerifiableConsumer",
      [
        ...["--bootstrap-server", bootstrap, "--topic", topic],
        ...["--group-id", group, "--verbose", "--reset-policy", "earliest"],
      ],
      { out: this.#out, err: `${directory}/consumer.err` },
    );
  }

  /** In the order read; some appear more than once if a commit failed. */
  records(): ReadRecord[] {
    const lines = Deno.readTextFileSync(this.#out).split("\n").slice(0, -1);
    return lines.filter((line) => line.includes('"record_data"'))
      .map((line) => JSON.parse(line));
  }

  async stop(): Promise<void> {
    await this.#child.end("SIGTERM");
  }
}
