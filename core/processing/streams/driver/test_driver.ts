// Runs a topology without a broker: each record is fully processed as soon as it is
// sent. It uses the engine of the real runtime, with one task, one partition per topic,
// in-memory stores, and a clock that advances only on request.
//
// Each record is followed by a commit, so that caches hold nothing back between
// records.

import {
  configMap,
  type ConfigTexts,
} from "../../../client/client_settings.ts";
import { NO_HEADERS } from "../../../platform/record/record.ts";
import type { Message, RecordHeader } from "../message.ts";
import { settled } from "../operators/settled.ts";
import type { Serde } from "../serde.ts";
import type { StoreFactory } from "../stores/byte_table.ts";
import { memoryStores } from "../stores/memory_tables.ts";
import { createGlobalState } from "../task/global_state.ts";
import type { GlobalState, Task } from "../task/task_api.ts";
import type {
  BadRecordHook,
  InputRecord,
  TaskHost,
} from "../task/task_host.ts";
import { createTask } from "../task/task.ts";
import { prepareInputs, prepareSerdes } from "../topology/prepare_serdes.ts";
import { matchesWhole } from "../topology/topic_pattern.ts";
import type { Topology } from "../topology/topology.ts";

const CACHE_BYTES = 10 * 1024 * 1024;
const CACHE_KEY = "statestore.cache.max.bytes";
const PARTITION = 0;

/** The serdes of a topic's keys and values. */
export interface TopicSerdes<K, V> {
  readonly key: Serde<K>;
  readonly value: Serde<V>;
}

/** A topic that the topology reads. */
export interface InputTopic<K, V> {
  /**
   * Sends a record through the topology.
   *
   * @param timestampMs The driver's clock if omitted.
   */
  send(
    key: K | null,
    value: V | null,
    timestampMs?: number,
    headers?: readonly RecordHeader[],
  ): void;
}

/** A topic that the topology writes. */
export interface OutputTopic<K, V> {
  /** All records since the last call. */
  read(): Message<K, V | null>[];
}

/** A topology that runs in the test. */
export interface TestDriver {
  /** Awaits `prepare` of the topology's serdes, and of those given to `input` so far. Call it before `send` if they fetch schemas. */
  prepare(): Promise<void>;
  /** Waits for the calls of `mapValuesAsync`, and processes all that follows. */
  settle(): Promise<void>;
  /** Advances the clock and runs the timers that are due. */
  advance(wallMs: number): void;
  /** Returns a topic to which the test sends records. */
  input<K, V>(topic: string, serdes: TopicSerdes<K, V>): InputTopic<K, V>;
  /** Returns a topic from which the test reads results. */
  output<K, V>(topic: string, serdes: TopicSerdes<K, V>): OutputTopic<K, V>;
  /** A store, to be read by key and by range. */
  store<S>(name: string): S;
  /** Topics written so far, including internal topics. */
  readonly topics: readonly string[];
  /** Emits the results that wait for later records, such as those of open windows. */
  finish(): void;
  /** Closes the processors. */
  close(): void;
}

/** The test driver's hooks, as on a cluster. */
export interface TestDriverHooks {
  /**
   * Handles a record that cannot be read, processed or written. By default, each is a
   * failure.
   */
  readonly onBadRecord?: BadRecordHook;
  /** Where the state is stored, so that one driver can continue with another's state. */
  readonly stores?: StoreFactory;
}

/** A record on its way to a topic. */
interface Written extends InputRecord {
  readonly topic: string;
}

class Driver implements TestDriver {
  readonly #topology: Topology;
  readonly #task: Task | null;
  readonly #globals: GlobalState | null;
  readonly #offsets = new Map<string, number>();
  /** Records that are written but not yet delivered to their readers. */
  #written: Written[] = [];
  readonly #outputs = new Map<string, Written[]>();
  readonly #inputs = new Map<string, TopicSerdes<unknown, unknown>>();
  readonly #applicationId: string;
  #wallMs = 0;

  constructor(
    topology: Topology,
    config: ReadonlyMap<string, string>,
    hooks: TestDriverHooks,
  ) {
    const { plan } = topology;
    const host: TaskHost = {
      applicationId: config.get("application.id") ?? "test",
      stores: hooks.stores ?? memoryStores(),
      cacheBytesMax: Number(config.get(CACHE_KEY) ?? CACHE_BYTES),
      emitIntervalMs: 0,
      wallMs: () => this.#wallMs,
      recordBytesMax: Infinity,
      withPartitionCount: (_topic, use) => use(1),
      requestCommit() {},
      after: () => () => {},
      wake() {},
      onBadRecord: hooks.onBadRecord,
      emit: (topic, _partition, key, value, timestampMs, headers) => {
        this.#written
          .push({ topic, key, value, timestampMs, headers, offset: -1 });
      },
    };
    this.#topology = topology;
    this.#applicationId = host.applicationId;
    this.#globals = createGlobalState(plan, host);
    const id = { subtopology: null, partition: PARTITION };
    this.#task = plan.subtopologies.length === 0
      ? null
      : createTask(plan, id, host, this.#globals);
    this.#task?.start();
  }

  get topics(): readonly string[] {
    return [...this.#outputs.keys()].sort();
  }

  async prepare(): Promise<void> {
    await prepareSerdes(this.#topology.plan, this.#applicationId);
    await prepareInputs(this.#topology.plan, this.#inputs);
  }

  async settle(): Promise<void> {
    while (this.#task?.hasPending) {
      await this.#task.drain();
      this.#task.punctuate();
      this.#task.flush();
      this.#run();
    }
  }

  advance(wallMs: number): void {
    this.#wallMs += wallMs;
    this.#task?.punctuate();
    this.#task?.flush();
    this.#run();
  }

  input<K, V>(topic: string, serdes: TopicSerdes<K, V>): InputTopic<K, V> {
    if (!this.#isRead(topic)) {
      throw new Error(`the topology does not read ${topic}`);
    }
    this.#inputs.set(topic, serdes);
    return {
      send: (key, value, timestampMs = this.#wallMs, headers = NO_HEADERS) => {
        this.#deliver({
          topic,
          key: key === null ? null : settled(serdes.key.encode(key, topic)),
          value: value === null
            ? null
            : settled(serdes.value.encode(value, topic)),
          timestampMs,
          headers,
          offset: -1,
        });
        this.#run();
      },
    };
  }

  output<K, V>(topic: string, serdes: TopicSerdes<K, V>): OutputTopic<K, V> {
    const decode = <T>(serde: Serde<T>, bytes: Uint8Array | null) =>
      bytes === null ? null : settled(serde.decode(bytes, topic));
    return {
      read: () => {
        this.#expectSettled();
        const records = this.#outputs.get(topic)?.splice(0) ?? [];
        return records.map(({ key, value, timestampMs, headers }) => ({
          key: decode(serdes.key, key) as K,
          value: decode(serdes.value, value),
          timestampMs,
          headers,
        }));
      },
    };
  }

  store<S>(name: string): S {
    this.#expectSettled();
    const store = this.#task?.store<S>(name) ?? this.#globals?.store<S>(name);
    if (store === undefined) {
      throw new Error(`the topology has no store ${name}`);
    }
    return store;
  }

  finish(): void {
    this.#expectSettled();
    for (const end of this.#task?.endings() ?? []) {
      end();
      this.#task!.flush();
      this.#run();
    }
  }

  close(): void {
    this.#task?.close();
  }

  #expectSettled(): void {
    if (!this.#task?.hasPending) return;
    throw new Error(
      "calls of mapValuesAsync are in flight: await driver.settle() first",
    );
  }

  /** Processes all pending records, and all records that result from them. */
  #run(): void {
    this.#passOn();
    while (this.#task !== null && this.#task.process() !== null) {
      this.#task.punctuate();
      this.#task.flush();
      this.#passOn();
    }
  }

  /** Delivers records to the test, and back to the topology if it reads them. */
  #passOn(): void {
    const written = this.#written;
    this.#written = [];
    for (const record of written) {
      const { topic } = record;
      if (!this.#outputs.has(topic)) this.#outputs.set(topic, []);
      this.#outputs.get(topic)!.push(record);
      this.#deliver(record);
    }
  }

  #deliver(record: Written): void {
    const { topic } = record;
    const isInput = this.#isTaskInput(topic);
    const isGlobal = this.#globals?.topics.includes(topic) ?? false;
    if (!isInput && !isGlobal) return;
    const offset = this.#offsets.get(topic) ?? 0;
    this.#offsets.set(topic, offset + 1);
    if (isInput) this.#task!.add(topic, [{ ...record, offset }]);
    if (isGlobal) {
      this.#globals!.update(topic, PARTITION, { ...record, offset });
    }
  }

  #isRead(topic: string): boolean {
    return this.#isTaskInput(topic) ||
      (this.#globals?.topics.includes(topic) ?? false);
  }

  #isTaskInput(topic: string): boolean {
    if (this.#task === null) return false;
    return this.#task.topics.includes(topic) ||
      this.#topology.plan.subtopologies.some(({ nodes }) =>
        nodes.some((node) =>
          node.kind === "source" && node.topics instanceof RegExp &&
          matchesWhole(node.topics, topic)
        )
      );
  }
}

/**
 * Runs a topology in memory.
 *
 * ```ts
 * import { deepStrictEqual } from "node:assert/strict";
 * import { streamsBuilder } from "../builder/streams_builder.ts";
 * import { serdes } from "../serdes.ts";
 * import { testDriver } from "./test_driver.ts";
 *
 * const text = { key: serdes.string, value: serdes.string };
 * const builder = streamsBuilder(text);
 * builder.stream("lines").mapValues((line) => line.toUpperCase()).to("loud");
 * const driver = testDriver(builder.build());
 * driver.input("lines", text).send("a", "hello", 5);
 * const [{ key, value, timestampMs }] = driver.output("loud", text).read();
 * deepStrictEqual([key, value, timestampMs], ["a", "HELLO", 5]);
 * ```
 *
 * @param config Kafka Streams' own keys: `application.id`, and
 * `statestore.cache.max.bytes`, which is 0 for no caches.
 */
export function testDriver(
  topology: Topology,
  config: ConfigTexts = {},
  hooks: TestDriverHooks = {},
): TestDriver {
  return new Driver(topology, configMap(config), hooks);
}
