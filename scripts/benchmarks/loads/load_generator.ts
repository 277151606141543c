// Builds and runs the load generator in programs/load, and encodes the batches that it sends.

import { fileURLToPath } from "node:url";
import { encodeUtf8 } from "../../../core/platform/base/bytes.ts";
import type { CompressionName } from "../../../core/platform/compress/codecs.ts";
import { encodeBatch } from "../../../core/platform/record/record_batch.ts";
import { timed } from "../../harness/probe.ts";

const SOURCES = fileURLToPath(new URL("../programs/load/", import.meta.url));
const STATES = ["created", "paid", "shipped", "returned"];
const REGIONS = ["europe", "america", "asia"];
const CHANNELS = ["mobile", "desktop", "partner"];

/** A server under load. */
export interface Target {
  readonly name: "kq" | "kafka" | "floor";
  /** What the tables call it. */
  readonly label: string;
  /** TLS is on the next port. */
  readonly port: number;
  /** The processes whose CPU time counts. */
  readonly pids: readonly number[];
  readonly dataDirectory: string;
}

/** The options documented at the top of programs/load/main.c. */
export type LoadOptions = Readonly<Record<string, string | number>>;

export interface LoadResult {
  readonly seconds: number;
  readonly requests: number;
  /** On the wire. */
  readonly bytes: number;
  readonly cpuSeconds: number;
  /** CPU time of the first server's main thread. */
  readonly mainCpuSeconds: number;
  /** CPU time of the generator. */
  readonly ownCpuSeconds: number;
  readonly p50Ms?: number;
  readonly p99Ms?: number;
}

export interface BatchShape {
  readonly records: number;
  readonly valueBytes: number;
  readonly codec?: CompressionName;
}

export class LoadGenerator {
  readonly program: string;
  readonly #directory: string;
  readonly #batchFiles = new Set<string>();
  readonly #rowTopics = new Map<Target, string>();
  #topicCount = 0;

  private constructor(directory: string) {
    this.#directory = directory;
    this.program = `${directory}/load`;
  }

  /** Compiles the generator. Needs a C compiler and OpenSSL's headers. */
  static async build(directory: string): Promise<LoadGenerator> {
    const generator = new LoadGenerator(directory);
    const sources = [...Deno.readDirSync(SOURCES)]
      .filter(({ name }) => name.endsWith(".c")).map(({ name }) =>
        SOURCES + name
      );
    await timed("cc", [
      "-std=gnu23",
      "-O2",
      "-o",
      generator.program,
      ...sources,
      "-lssl",
      "-lcrypto",
      "-lpthread",
    ]);
    return generator;
  }

  /** @throws {Error} If a request fails. */
  async run(
    target: Target,
    mode: string,
    topic: string,
    options: LoadOptions = {},
  ): Promise<LoadResult> {
    const port = target.port + (options.tls ? 1 : 0);
    const metadata = Number(target.name !== "floor");
    const words = Object.entries({ ...options, metadata, pids: target.pids })
      .map(([name, value]) => `${name}=${value}`);
    const { stdout } = await timed(this.program, [
      mode,
      `${port}`,
      topic,
      ...words,
    ]);
    return JSON.parse(stdout);
  }

  newTopicName(): string {
    return `bench-${++this.#topicCount}`;
  }

  /** Runs `use` with a new topic, and deletes the topic. */
  async withTopic<T>(
    target: Target,
    options: LoadOptions,
    use: (topic: string) => Promise<T>,
  ): Promise<T> {
    const topic = await this.#createTopic(target, options);
    const result = await use(topic);
    await this.run(target, "delete", topic);
    return result;
  }

  /**
   * The topic that all turns of a row share on a target. The first call creates it.
   *
   * @param fill The options of a produce load that runs once.
   */
  async rowTopic(
    target: Target,
    options: LoadOptions,
    fill?: LoadOptions,
  ): Promise<string> {
    let topic = this.#rowTopics.get(target);
    if (topic !== undefined) return topic;
    topic = await this.#createTopic(target, options);
    this.#rowTopics.set(target, topic);
    if (fill !== undefined) {
      await this.run(target, "produce", topic, {
        ...options,
        ...fill,
        seconds: 60,
      });
    }
    return topic;
  }

  async deleteRowTopics(): Promise<void> {
    const topics = [...this.#rowTopics];
    this.#rowTopics.clear();
    for (const [target, topic] of topics) {
      await this.run(target, "delete", topic);
    }
  }

  async #createTopic(target: Target, options: LoadOptions): Promise<string> {
    const topic = this.newTopicName();
    await this.run(target, "create", topic, options);
    return topic;
  }

  /** The path of a file with one batch of JSON events. */
  batch({ records, valueBytes, codec = "none" }: BatchShape): string {
    const path = `${this.#directory}/batch-${records}-${valueBytes}-${codec}`;
    if (this.#batchFiles.has(path)) return path;
    this.#batchFiles.add(path);
    const timestampMs = Date.now();
    Deno.writeFileSync(
      path,
      encodeBatch({
        compression: codec,
        records: Array.from({ length: records }, (_, offset) => (
          {
            offset,
            timestampMs,
            key: null,
            value: events(valueBytes),
            headers: [],
          }
        )),
      }),
    );
    return path;
  }
}

/** zstd compresses these to about a quarter. */
function events(sizeBytes: number): Uint8Array {
  const below = (bound: number) => Math.floor(Math.random() * bound);
  const oneOf = (words: readonly string[]) => words[below(words.length)];
  let text = "";
  while (text.length < sizeBytes) {
    text += JSON.stringify({
      order: below(1e7),
      user: `u${below(1e5)}`,
      state: oneOf(STATES),
      region: oneOf(REGIONS),
      channel: oneOf(CHANNELS),
      amount: below(50_000) / 100,
    });
  }
  return encodeUtf8(text.slice(0, sizeBytes));
}
