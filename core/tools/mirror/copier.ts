// Mirrors a set of topics from a reader to a sink, round by round, over its own
// connections. If a partition or a topic fails, only that partition or topic stops. Any other
// error ends the copier, and the next one recovers its position from the target: there is no
// second recovery path.

import { Serial } from "../../platform/base/serial.ts";
import { Sleeper } from "./sleeper.ts";
import type { FlowClients } from "./clients.ts";
import type { RateLimit } from "./rate_limit.ts";
import { SourceReader } from "./source/source_reader.ts";
import type {
  FetchedBatches,
  MirroredPartition,
  Sink,
  TopicMapping,
} from "./partition.ts";
import { isRetriable, stopsOnlyPartition } from "./topic_errors.ts";
import { refresh } from "../../client/topic_lookups.ts";

const VERIFY_MS = 5000;

interface CopierEvents {
  /** Whether a partition may stop alone, which only its field `stopped` shows. Otherwise its topic stops. */
  readonly stopsPartitions?: boolean;
  /** Called when a topic is no longer mirrored. */
  readonly onTopicError: (topic: string, error: Error) => void;
  /** Called when a source broker has responded (`null`) or has failed to. */
  readonly onLeader?: (id: number, failure: Error | null) => void;
  /** Called and awaited before mirroring continues without some records. */
  readonly onMissed: (topic: string, what: string) => void | Promise<void>;
}

export class Copier {
  readonly #clients: FlowClients;
  readonly #sink: Sink;
  readonly #reader: SourceReader;
  readonly #events: CopierEvents;
  readonly #sleeper: Sleeper;
  readonly #serial = new Serial();
  readonly #topics = new Map<string, MirroredPartition[]>();
  /** Topics whose metadata is still cached. */
  #dropped = new Set<string>();
  #verifiedMs: number;

  constructor(
    clients: FlowClients,
    sink: Sink,
    rateLimit: RateLimit,
    events: CopierEvents,
  ) {
    this.#clients = clients;
    this.#sink = sink;
    this.#events = events;
    this.#reader = new SourceReader(
      clients.source,
      rateLimit,
      sink.isCommittedOnly,
    );
    this.#sleeper = new Sleeper(clients.host.clock);
    this.#verifiedMs = clients.host.clock.monotonicMs();
  }

  /** Each topic's partitions, in order. */
  get topics(): ReadonlyMap<string, readonly MirroredPartition[]> {
    return this.#topics;
  }

  get isClosed(): boolean {
    return this.#clients.isClosed;
  }

  async add(mappings: readonly TopicMapping[]): Promise<void> {
    const { source, target, flow: { names } } = this.#clients;
    const dropped = this.#dropped;
    this.#dropped = new Set();
    await refresh(source, mappings.map(({ topic }) => topic), dropped);
    await refresh(
      target,
      mappings.map(({ copy }) => copy),
      new Set(dropped.values().map((topic) => names.copyOf(topic))),
    );
    const opened = await this.#serially(() => this.#sink.open(mappings));
    for (const [index, partitions] of opened.entries()) {
      const { topic } = mappings[index];
      if (partitions instanceof Error) {
        this.#events.onTopicError(topic, partitions);
      } else if (!this.isClosed) {
        this.#topics.set(
          topic,
          this.#withUnwritable(mappings[index], partitions),
        );
        for (const partition of partitions) this.#reader.add(partition);
      }
    }
    this.#reader.sendFetches();
  }

  #withUnwritable(
    mapping: TopicMapping,
    opened: readonly MirroredPartition[],
  ): MirroredPartition[] {
    const { topic, partitionCount, unwritable } = mapping;
    const atMs = this.#clients.host.clock.monotonicMs();
    const stopped = [...unwritable ?? []]
      .filter(([partition]) => partition < partitionCount)
      .map(([partition, error]): MirroredPartition => ({
        topic,
        partition,
        mapping,
        lastBatch: null,
        position: 0,
        sourceEnd: -1,
        stopped: { error, atMs },
        translate: () => null,
      }));
    return [...opened, ...stopped].sort((a, b) => a.partition - b.partition);
  }

  drop(topic: string): void {
    for (const partition of this.#topics.get(topic) ?? []) {
      this.#reader.drop(partition);
    }
    if (this.#topics.delete(topic)) this.#dropped.add(topic);
  }

  /** Mirrors the source's next records, or waits a while for some. */
  async round(): Promise<void> {
    const { clock } = this.#clients.host;
    const { fetches, errors, leaders } = await this.#reader.poll();
    const beganMs = clock.monotonicMs();
    const isBehind = fetches.some(({ partition, next }) =>
      next < partition.sourceEnd
    );
    this.#handleErrors(errors);
    for (const [id, failure] of leaders) this.#events.onLeader?.(id, failure);
    await this.#serially(async () => {
      await this.#write(
        fetches.filter(({ partition }) => this.#reader.has(partition)),
      );
      if (this.isClosed || beganMs - this.#verifiedMs < VERIFY_MS) return;
      this.#verifiedMs = beganMs;
      this.#handleErrors(await this.#sink.verify(this.#reader.partitions));
    });
    for (const { batches: [first] } of fetches) {
      if (first !== undefined) this.#clients.memory.fetched.give(first);
    }
    const lingerMs = beganMs + this.#sink.lingerMs - clock.monotonicMs();
    if (fetches.length > 0 && !isBehind && lingerMs > 0 && !this.isClosed) {
      await this.#sleeper.sleep(lingerMs);
    }
  }

  /** Stops once the in-flight writes are safe, or after a timeout. */
  async finish(timeoutMs: number): Promise<void> {
    const { clock } = this.#clients.host;
    const cancel = clock.after(timeoutMs, () => this.close());
    void this.#serial.run(() => this.close());
    while (!this.isClosed) await this.#sleeper.sleep(timeoutMs);
    cancel();
  }

  close(): void {
    for (const topic of this.#topics.keys()) this.drop(topic);
    this.#clients.close();
    this.#reader.wakeUp();
    this.#sleeper.wakeUp();
  }

  #serially<R>(work: () => Promise<R>): Promise<R> {
    return this.#serial.run(() =>
      work().catch((error) => {
        this.close();
        throw error;
      })
    );
  }

  async #write(fetches: readonly FetchedBatches[]): Promise<void> {
    for (const { partition: mirrored, from, next, batches } of fetches) {
      const { topic, partition, mapping } = mirrored;
      if (batches.length > 0 || (mapping.isNew && from === 0)) continue;
      await this.#events.onMissed(
        topic,
        `offsets ${from} to ${next - 1} of partition ${partition} were ` +
          "deleted at the source before they were mirrored",
      );
    }
    if (fetches.length > 0) this.#handleErrors(await this.#sink.write(fetches));
  }

  #handleErrors(errors: Map<MirroredPartition, Error>): void {
    const { clock } = this.#clients.host;
    for (const [partition, error] of errors) {
      const partitions = this.#topics.get(partition.topic);
      if (!partitions?.includes(partition)) continue;
      this.#reader.drop(partition);
      partition.stopped = { error, atMs: clock.monotonicMs() };
      const continues = this.#events.stopsPartitions &&
        stopsOnlyPartition(error, partition.mapping.topicId) &&
        (isRetriable(error) || partitions.some(({ stopped }) => !stopped));
      if (continues) continue;
      this.drop(partition.topic);
      this.#events.onTopicError(partition.topic, error);
    }
  }
}
