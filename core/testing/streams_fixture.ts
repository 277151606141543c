// Instances of a word count on simulated machines, with a broker: what tests of the
// streams' runtime begin with.

import { deepStrictEqual, strictEqual } from "node:assert/strict";
import { decodeUtf8 } from "../base/bytes.ts";
import { createConsumer } from "../client/consumer.ts";
import { createProducer, type ProducerRecord } from "../client/producer.ts";
import { sleep } from "../host/host.ts";
import { type BrokerWorld, withBrokers } from "./broker_world.ts";
import { type SimHost, simHost } from "./sim_host.ts";
import { serdes, streamsBuilder } from "../streams/mod.ts";
import { MemoryDatabases } from "../streams/state/memory_databases.ts";
import {
  createStreams,
  type Hooks,
  type Runnable,
  type Streams,
} from "../streams/runtime/streams.ts";

export const PARTITIONS = 3;

function wordCount(input: string) {
  const text = { key: serdes.string, value: serdes.string };
  const builder = streamsBuilder(text);
  builder.stream(input)
    .flatMapValues((line) => line.split(" "))
    .groupBy((word) => word, { name: "words" })
    .count({ store: "counts", cache: false })
    .toStream()
    .mapValues((count) => String(count))
    .to("counts");
  return builder.build();
}

/** A machine with an instance of the application, which may be killed. */
export class StreamsInstance {
  readonly #world: BrokerWorld;
  readonly #machine: SimHost;
  readonly databases = new MemoryDatabases();
  readonly states: string[] = [];
  readonly warnings: string[] = [];
  streams: Streams | null = null;

  constructor(world: BrokerWorld, name: string, seed: number) {
    const { loop, net } = world.zk;
    this.#world = world;
    this.#machine = simHost(seed, { name, loop, net });
  }

  /** Makes the application, without starting it. */
  create(
    config: Record<string, string> = {},
    hooks: Hooks = {},
    input: string | Runnable = "lines",
  ): Streams {
    const { host } = this.#machine;
    const { databases } = this;
    const topology = typeof input === "string" ? wordCount(input) : input;
    const streams = createStreams({ ...host, databases }, topology, {
      "application.id": "app",
      "bootstrap.servers": this.#world.bootstrap,
      "processing.guarantee": "exactly_once_v2",
      "session.timeout.ms": "6000",
      "heartbeat.interval.ms": "1000",
      ...config,
    }, {
      onState: (now) => void this.states.push(now),
      onWarning: (line) => void this.warnings.push(line),
      ...hooks,
    });
    this.streams = streams;
    return streams;
  }

  start(config: Record<string, string> = {}, hooks: Hooks = {}): Streams {
    const streams = this.create(config, hooks);
    streams.start().catch(() => {
      // It may be killed before.
    });
    return streams;
  }

  /** Runs another topology, and resolves when it does. */
  async run(
    topology: Runnable,
    config: Record<string, string> = {},
    hooks: Hooks = {},
  ): Promise<Streams> {
    const streams = this.create(config, hooks, topology);
    await streams.start();
    return streams;
  }

  kill(): void {
    this.#machine.crash("kill");
    this.#machine.restart();
    this.databases.crash();
  }
}

/** Feeds numbered lines, and reads what is committed. */
export class WordScene {
  readonly #world: BrokerWorld;
  readonly #wanted = new Map<string, number>();
  #lines = 0;

  constructor(world: BrokerWorld) {
    this.#world = world;
  }

  get #config() {
    return { "bootstrap.servers": this.#world.bootstrap };
  }

  /** @param everyMs The time between two lines. */
  async feed(count: number, everyMs = 0): Promise<void> {
    const producer = createProducer(this.#world.zk.host, this.#config);
    for (let i = 0; i < count; i++) {
      const number = this.#lines++;
      const words = [`a${number % 3}`, `b${number % 7}`, "all"];
      for (const word of words) {
        this.#wanted.set(word, (this.#wanted.get(word) ?? 0) + 1);
      }
      producer.sendNoWait({
        topic: "lines",
        partition: number % PARTITIONS,
        value: words.join(" "),
      });
      if (everyMs > 0) await sleep(this.#world.zk.host.clock, everyMs);
    }
    await producer.close();
  }

  async send(...records: ProducerRecord[]): Promise<void> {
    const producer = createProducer(this.#world.zk.host, this.#config);
    await Promise.all(records.map((record) => producer.send(record)));
    await producer.close();
  }

  /** What is committed to `counts`, once there is so much, as sorted `PARTITION VALUE`. */
  async output(count: number): Promise<string[]> {
    const consumer = this.#reader();
    const lines: string[] = [];
    while (lines.length < count) {
      for (const { partition, records } of await consumer.poll(1000)) {
        lines.push(
          ...records.map(({ value }) => `${partition} ${decodeUtf8(value!)}`),
        );
      }
    }
    consumer.close();
    return lines.sort();
  }

  #reader() {
    const consumer = createConsumer(this.#world.zk.host, {
      ...this.#config,
      "isolation.level": "read_committed",
      "auto.offset.reset": "earliest",
    });
    consumer.assign(Array.from({ length: PARTITIONS }, (_, partition) => ({
      topic: "counts",
      partition,
    })));
    return consumer;
  }

  /** Waits until all words are counted, each count once and in its order. */
  async expectCounted(): Promise<void> {
    const consumer = this.#reader();
    const counts = new Map<string, number>();
    const total = [...this.#wanted.values()].reduce((a, b) => a + b, 0);
    for (let got = 0; got < total;) {
      for (const { records } of await consumer.poll(1000)) {
        for (const { key, value } of records) {
          const word = decodeUtf8(key!);
          const next = (counts.get(word) ?? 0) + 1;
          strictEqual(decodeUtf8(value!), String(next), word);
          counts.set(word, next);
          got++;
        }
      }
    }
    await sleep(this.#world.zk.host.clock, 1000);
    deepStrictEqual(await consumer.poll(1000), []);
    consumer.close();
    deepStrictEqual(
      [...counts].sort(),
      [...this.#wanted].sort(),
    );
  }
}

export async function withWords(
  job: (scene: WordScene, world: BrokerWorld) => Promise<void>,
  seed = 5,
): Promise<void> {
  await withBrokers(1, async (world) => {
    for (const name of ["lines", "counts"]) {
      await world.createTopic(name, Array(PARTITIONS).fill(1));
    }
    await job(new WordScene(world), world);
  }, {
    seed,
    overridesOf: () => ({ "group.initial.rebalance.delay.ms": 0 }),
  });
}

/** The sum of a metric over all its tags. */
export function metricOf(
  streams: Streams,
  group: string,
  name: string,
): number {
  return streams.metrics().filter((each) =>
    each.group === `stream-${group}-metrics` && each.name === name
  ).reduce((sum, { value }) => sum + value, 0);
}
