// One shard of a flow's topics while this process owns it. Twice a second, it opens the topics
// that are not being mirrored and hands them to a copier; a topic that is stopped gets a backoff.

import { ERROR, INFO, WARN } from "../../platform/logging/logger.ts";
import { Sleeper } from "./sleeper.ts";
import { Copier } from "./copier.ts";
import { DeletedTopicEntries } from "./deleted_topics.ts";
import { ExactSink } from "./sink/exact_sink.ts";
import { StateStore } from "./state_store.ts";
import type { FlowClients } from "./clients.ts";
import type { OffsetSync } from "./offsets/mm2_records.ts";
import { HEARTBEATS } from "./names.ts";
import type { RateLimit } from "./rate_limit.ts";
import { TopicMapper } from "./topic_mapper.ts";
import {
  keepsOffsets,
  type MirroredPartition,
  type Sink,
  type TopicMapping,
} from "./partition.ts";
import { TranslatingSink } from "./sink/translating_sink.ts";
import { FailedPartitions } from "./failed_partitions.ts";
import { DivergedError, isRetriable, Promoted } from "./topic_errors.ts";
import type { FlowLog } from "./flow_log.ts";
import { OffsetAt } from "../../client/list_offsets.ts";
import { knownTopic, listOffsetsAt } from "../../client/topic_lookups.ts";
import { type Member, selectionOf } from "./membership.ts";

const TICK_MS = 500;
/** The minimum delay before a stopped topic is retried. */
const BACKOFF_MS = 3000;
/** Retries of stopped topics take at most this fraction of the time. */
const RETRY_FRACTION = 0.1;
const SEEN_MS = 2000;
const FINISH_MS = 2000;
const TOPICS_AT_ONCE = 50;

interface ShardContext {
  readonly clients: FlowClients;
  readonly rateLimit: RateLimit;
  readonly log: FlowLog;
  /** The topics of a shard, as the source last reported; `null` while a cluster is unreachable. */
  readonly wanted: (shard: number) => readonly string[] | null;
  readonly members: () => readonly Member[];
  /** Whether the target had a topic so recently that its users may be recreating it. */
  readonly existedRecently: (name: string) => boolean;
  /** When the source last responded, by the wall clock. */
  readonly lastSeenMs: () => number;
  readonly onSync: (sync: OffsetSync) => void;
}

export class Shard {
  readonly #index: number;
  readonly #selection: string;
  readonly #context: ShardContext;
  readonly store: StateStore;
  readonly #mapper: TopicMapper;
  readonly #deletedEntries: DeletedTopicEntries;
  readonly #sleeper: Sleeper;
  /** Keyed by whether their mirror topics preserve offsets. */
  readonly #copiers = new Map<boolean, Copier>();
  /** Topic errors that have not been logged and recorded yet. */
  readonly #topicErrors = new Map<string, Error>();
  readonly #backoffs = new Map<
    string,
    { readonly untilMs: number; readonly why: string }
  >();
  /** The starting positions of topics, kept until they make progress. */
  readonly #onTrial = new Map<string, readonly number[]>();
  readonly #failed: FailedPartitions;
  #openingMs = 0;
  #seenMs = -Infinity;
  #isClosed = false;

  /** @param isGuest The group has assigned the shard to a process with another selection. */
  constructor(index: number, readonly isGuest: boolean, context: ShardContext) {
    const { clients, log, existedRecently } = this.#context = context;
    const { host: { clock }, flow, target } = clients;
    this.#index = index;
    this.#selection = selectionOf(flow);
    this.store = new StateStore(target, flow.names.stateTopic, index);
    this.#mapper = new TopicMapper(clients, this.store, log, existedRecently);
    this.#deletedEntries = new DeletedTopicEntries(clients, this.store);
    this.#failed = new FailedPartitions(clock, this.store, log);
    this.#sleeper = new Sleeper(clock);
    void this.#run();
  }

  /** The topics that are currently being mirrored. */
  get topics(): Map<string, readonly MirroredPartition[]> {
    return new Map(
      [...this.#copiers.values()].flatMap(({ topics }) => [...topics]),
    );
  }

  wakeUp(): void {
    this.#sleeper.wakeUp();
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.wakeUp();
    await Promise.all(
      [...this.#copiers.values()].map((copier) => copier.finish(FINISH_MS)),
    );
  }

  /** Log lines call a shard a share, and scripts may match them. */
  get #subject(): string {
    return `share ${this.#index}`;
  }

  #logFailure(error: unknown): void {
    if (!this.#isClosed) this.#context.log.failed(this.#subject, error);
  }

  #nowMs(): number {
    return this.#context.clients.host.clock.monotonicMs();
  }

  async #run(): Promise<void> {
    while (!this.#isClosed) {
      try {
        const topics = this.#context.wanted(this.#index);
        if (topics !== null) await this.#reconcile(await this.#claim(topics));
      } catch (error) {
        this.#logFailure(error);
      }
      if (!this.#isClosed) await this.#sleeper.sleep(TICK_MS);
    }
  }

  /** Claims and returns the topics that no process with another selection mirrors. */
  async #claim(topics: readonly string[]): Promise<string[]> {
    const { members, log, clients } = this.#context;
    const others = new Set<string | null>(
      members().map(({ selection }) => selection).filter((each) =>
        each !== this.#selection
      ),
    );
    if (
      topics.some((topic) =>
        others.size > 0 || this.store.owner(topic) !== this.#selection
      )
    ) await this.store.read();
    const { own = [], taken = [] } = Object.groupBy(
      topics,
      (topic) => others.has(this.store.owner(topic)) ? "taken" : "own",
    );
    for (const topic of taken) {
      for (const copier of this.#copiers.values()) copier.drop(topic);
      if (clients.flow.names.isOwnTopic(topic)) continue;
      log.noteOnce(
        `${topic} is mirrored by a process with other --topics or --groups, whose settings apply until it stops`,
      );
    }
    // Records do not wait for a claim, because the target fences a second writer.
    await this.store.setOwner(own, this.#selection)
      .catch((error) => this.#logFailure(error));
    return own;
  }

  async #reconcile(wanted: readonly string[]): Promise<void> {
    // Retries do not wait for the state store.
    await this.#failed.report(this.topics, (topic) => this.#onTrial.has(topic))
      .catch((error) => this.#logFailure(error));
    this.#dropChanged();
    const running = this.topics, beganMs = this.#nowMs();
    const due = wanted.filter((topic) =>
      !running.has(topic) && !this.#topicErrors.has(topic) &&
      (this.#backoffs.get(topic)?.untilMs ?? beganMs) <= beganMs
    );
    for (let at = 0; at < due.length; at += TOPICS_AT_ONCE) {
      await this.#open(due.slice(at, at + TOPICS_AT_ONCE));
    }
    if (due.length > 0) this.#openingMs = this.#nowMs() - beganMs;
    if (this.#isClosed) return;
    for (const [topic, error] of this.#topicErrors) {
      await this.#backOff(topic, error);
      this.#topicErrors.delete(topic);
    }
    await this.#endTrials();
    await this.#noteSeen();
    await this.#forgetDeleted();
  }

  async #forgetDeleted(): Promise<void> {
    const { clients: { source }, log } = this.#context;
    const isDeleted = (topic: string) => knownTopic(source, topic) === null;
    for (const topic of this.#backoffs.keys().filter(isDeleted)) {
      this.#backoffs.delete(topic);
    }
    for (
      const topic of this.store.ownedBy(this.#selection).filter(isDeleted)
    ) {
      log.forget(topic);
    }
    await this.#deletedEntries.remove(this.#selection);
  }

  /** Topics that were expanded, deleted or recreated start over. So do those that retry a partition. */
  #dropChanged(): void {
    const { source, target } = this.#context.clients;
    for (const copier of this.#copiers.values()) {
      for (const [topic, partitions] of copier.topics) {
        const [{ mapping }] = partitions;
        const original = knownTopic(source, topic);
        const copy = knownTopic(target, mapping.copy);
        const isSame = original?.topicId === mapping.topicId &&
          original.partitions.length === mapping.partitionCount &&
          copy?.topicId === mapping.copyId &&
          // A transaction with such a partition could not end.
          copy.partitions.every(({ partition, leader }) =>
            leader >= 0 || mapping.unwritable?.has(partition)
          );
        if (!isSame || this.#failed.isDueForRetry(topic, partitions)) {
          copier.drop(topic);
        }
      }
    }
  }

  async #open(topics: readonly string[]): Promise<void> {
    const mappings: TopicMapping[] = [];
    const results = await this.#mapper.mapTopics(topics);
    for (const [index, result] of results.entries()) {
      if (result instanceof Error) this.#topicErrors.set(topics[index], result);
      else mappings.push(result);
    }
    for (const [isExact, own] of Map.groupBy(mappings, keepsOffsets)) {
      if (this.#isClosed) return;
      const copier = this.#copier(isExact);
      await copier.add(own);
      for (const { topic } of own) {
        const partitions = copier.topics.get(topic);
        if (partitions === undefined) continue;
        this.#mapper.begun(topic);
        this.#onTrial.set(topic, partitions.map(({ position }) => position));
      }
    }
  }

  #copier(isExact: boolean): Copier {
    const known = this.#copiers.get(isExact);
    if (known !== undefined && !known.isClosed) return known;
    const { clients: { flow }, rateLimit, log, onSync } = this.#context;
    const clients = this.#context.clients.clone(), store = this.store;
    const sink: Sink = isExact
      ? new ExactSink(clients, rateLimit)
      : new TranslatingSink({
        clients,
        store,
        rateLimit,
        guest: this.isGuest ? this.#selection : undefined,
        onSync,
        onNoTransactions: () =>
          log.noteOnce(
            `${flow.target.alias} has no transactions (requires Kafka 0.11 ` +
              "or later): after a failure, records may be duplicated",
          ),
      });
    const copier = new Copier(clients, sink, rateLimit, {
      stopsPartitions: true,
      onTopicError: (topic, error) => this.#topicErrors.set(topic, error),
      onLeader: (id, failure) => {
        const subject = `broker ${id} of ${flow.source.alias}`;
        if (failure === null) log.worked(subject);
        else if (!clients.isClosed) log.failed(subject, failure);
      },
      onMissed: async (topic, missed) => {
        if (store.note(topic).missed !== missed) {
          log.note(`${topic}: ${missed}`, WARN);
        }
        await store.changeNote(topic, { missed });
      },
    });
    this.#copiers.set(isExact, copier);
    void this.#copy(copier);
    return copier;
  }

  async #copy(copier: Copier): Promise<void> {
    try {
      while (!copier.isClosed) await copier.round();
    } catch (error) {
      copier.close();
      this.#logFailure(error);
    }
  }

  async #backOff(topic: string, error: Error): Promise<void> {
    const { log, clients: { target, flow } } = this.#context;
    this.#onTrial.delete(topic);
    if (isRetriable(error)) return log.failed(topic, error);
    if (
      error instanceof DivergedError && topic === HEARTBEATS &&
      flow.names.isOwnTopic(topic)
    ) {
      // The source was rebuilt, so its old heartbeats are useless.
      const [deleted] = await target.deleteTopics([flow.names.copyOf(topic)]);
      if (deleted.error === null) return;
    }
    const why = error.message, isPromoted = error instanceof Promoted;
    if (this.#backoffs.get(topic)?.why !== why) {
      log.note(
        `${topic} ${isPromoted ? "rests" : "is stopped"}: ${why}`,
        isPromoted ? INFO : ERROR,
      );
    }
    const backoffMs = Math.min(
      Math.max(BACKOFF_MS, this.#openingMs / RETRY_FRACTION),
      20 * BACKOFF_MS,
    );
    this.#backoffs.set(topic, { untilMs: this.#nowMs() + backoffMs, why });
    await this.store.changeNote(topic, {
      stopped: isPromoted ? undefined : why,
    });
  }

  async #endTrials(): Promise<void> {
    const { log } = this.#context;
    const running = this.topics;
    for (const [topic, began] of this.#onTrial) {
      const goesOn = running.get(topic)?.every((
        { position, sourceEnd, partition, stopped },
      ) =>
        !stopped && sourceEnd >= 0 &&
        (position >= sourceEnd || position > began[partition])
      );
      if (goesOn !== true) continue;
      await this.store.changeNote(topic, {
        stopped: this.#failed.reasonOf(topic),
      });
      this.#onTrial.delete(topic);
      log.worked(topic);
      if (this.#backoffs.delete(topic)) log.note(`${topic} resumes`);
    }
    for (const topic of this.#onTrial.keys()) {
      if (!running.has(topic)) this.#onTrial.delete(topic);
    }
    if (running.size > 0 && this.#onTrial.size === 0) {
      log.worked(this.#subject);
    }
  }

  /** Records the source's state, so that a failover without the source can report what is lost. */
  async #noteSeen(): Promise<void> {
    if (this.#nowMs() - this.#seenMs < SEEN_MS) return;
    const running = [...this.topics];
    if (running.length === 0) return;
    this.#seenMs = this.#nowMs();
    // No fetch returns the end of a stopped partition. Without that end, the earlier note stays.
    const stopped = running.flatMap(([, partitions]) => partitions)
      .filter(({ stopped }) => stopped);
    const stoppedEnds = stopped.length === 0 ? [] : await listOffsetsAt(
      this.#context.clients.source,
      stopped,
      OffsetAt.latest,
    ).catch(() => null);
    if (stoppedEnds === null) return;
    const listedEnds = new Map(
      stopped.map((partition, index) => [partition, stoppedEnds[index]]),
    );
    const endOf = (partition: MirroredPartition): number =>
      listedEnds.get(partition) ?? partition.sourceEnd;
    const ends = running
      .filter(([, partitions]) =>
        partitions.some((partition) => partition.position < endOf(partition))
      )
      .map(([topic, partitions]) => [topic, partitions.map(endOf)] as const);
    await this.store.setSeen({
      timeMs: this.#context.lastSeenMs(),
      ends,
      selection: this.#selection,
    }, this.isGuest);
  }
}
