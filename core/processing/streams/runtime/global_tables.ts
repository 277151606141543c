// Global tables, which every instance holds in full. They are loaded before any task
// starts and kept up to date afterwards. They share one file, so that a restart reads
// only new records.

import {
  type Consumer,
  createConsumer,
  positionOf,
} from "../../../client/consumer.ts";
import { partitionCounts } from "../../../client/group/group_join.ts";
import { partitionKey } from "../../../client/metadata.ts";
import type { ClientHost } from "../../../platform/host/host.ts";
import type { InstanceState } from "../state/instance_state.ts";
import { STATE_COMMIT_MS, type TaskState } from "../state/task_state.ts";
import { MemoryTables } from "../stores/memory_tables.ts";
import { createGlobalState } from "../task/global_state.ts";
import type { GlobalState } from "../task/task_api.ts";
import type { TaskHost } from "../task/task_host.ts";
import type { TopologyPlan } from "../topology/plan.ts";
import {
  type DecodePreparer,
  decodePreparer,
} from "../topology/prepare_serdes.ts";
import type { ErasureWatch } from "./erasure_watch.ts";
import { GlobalTopicRecreated } from "./failures.ts";
import { topicIds } from "./internal_topics.ts";
import type { StreamsSettings } from "./settings.ts";
import { type Place, TopicsError } from "./work_plan.ts";

const POLL_MS = 500;

export interface GlobalTablesParts {
  readonly host: ClientHost;
  readonly settings: StreamsSettings;
  readonly plan: TopologyPlan;
  readonly instance: InstanceState;
  readonly erasures: ErasureWatch;
  readonly taskHost: Omit<TaskHost, "stores">;
  readonly onFailure: (error: Error) => void;
}

/** A partition that a table is read from. */
interface Feed extends Place {
  /** The name under which the file stores its offset; `null` for an in-memory table. */
  readonly name: string | null;
  readonly topicId: string;
  /** The end offset at startup. */
  readonly endOffset: number;
}

export class GlobalTables {
  /** `null` until they are loaded. */
  state: GlobalState | null = null;
  /** See `ErasureWatch`. */
  erasureCount = 0;
  readonly #parts: GlobalTablesParts;
  readonly #consumer: Consumer;
  readonly #prepareDecode: DecodePreparer;
  #feeds: readonly Feed[] = [];
  #file: TaskState | null = null;
  #keepAtMs = 0;
  #recreatedTopic: string | null = null;
  #isClosed = false;

  constructor(parts: GlobalTablesParts) {
    this.#parts = parts;
    this.#prepareDecode = decodePreparer(
      parts.plan,
      parts.settings.applicationId,
    );
    this.#consumer = createConsumer(parts.host, parts.settings.globalConsumer);
  }

  /** Reads up to the current end, then keeps reading in the background. */
  async load(): Promise<void> {
    const { plan, taskHost, erasures, onFailure } = this.#parts;
    const consumer = this.#consumer;
    const feeds = this.#feeds = await this.#findFeeds();
    await erasures.refresh([]);
    this.erasureCount = erasures.globalCount;
    if (this.#isClosed) return;
    const file = this.#file = this.#openFile();
    const memory = new MemoryTables();
    const state = createGlobalState(plan, {
      ...taskHost,
      stores: { tables: (isPersistent) => isPersistent ? file : memory },
    })!;
    consumer.assign(feeds);
    for (const feed of feeds) {
      const known = feed.name === null ? null : file.progress(feed.name);
      if (known === null) consumer.seekToBeginning([feed]);
      else consumer.seek(feed, known.offset);
      positionOf(consumer, feed).observer = {
        onRecreated: () => void (this.#recreatedTopic = feed.topic),
        onJump: () => {},
      };
    }
    const isBehind = (feed: Feed) =>
      (consumer.currentPosition(feed) ?? 0) < feed.endOffset;
    while (!this.#isClosed && feeds.some(isBehind)) await this.#read(state);
    this.#keep();
    this.state = state;
    this.#follow(state).catch((error) => {
      if (!this.#isClosed) onFailure(error);
    });
  }

  close(): void {
    this.#isClosed = true;
    this.#consumer.close();
    this.#file?.close();
    this.#file = null;
  }

  async #findFeeds(): Promise<Feed[]> {
    const { cluster } = this.#consumer;
    const stores = new Map(
      this.#parts.plan.globalTables.map(({ topic, store }) => [topic, store]),
    );
    const counts = await partitionCounts(cluster, [...stores.keys()]);
    const places = [...counts].flatMap(([topic, length]) => {
      if (length > 0) {
        return Array.from({ length }, (_, partition) => ({ topic, partition }));
      }
      throw new TopicsError(
        `Topic ${topic} of a global table does not exist: create it first`,
        [topic],
      );
    });
    const ends = await this.#consumer.endOffsets(places);
    const ids = await topicIds(cluster, places);
    return ends.map(({ topic, partition, value, error }) => {
      if (error !== null) throw error;
      const { name, isPersistent } = stores.get(topic)!;
      return {
        topic,
        partition,
        name: isPersistent ? partitionKey({ topic: name, partition }) : null,
        topicId: `${topic}/${ids.get(topic)}`,
        endOffset: value!.offset,
      };
    });
  }

  /** Starts with an empty file if a topic has been recreated, or records were erased. */
  #openFile(): TaskState {
    const { instance, plan } = this.#parts;
    const stores = plan.globalTables.map(({ store }) => store);
    const file = instance.openFor("global", stores);
    const fits = this.#feeds.every(({ name, topicId, endOffset }) => {
      const known = name === null ? null : file.progress(name);
      return known === null ||
        known.topicId === topicId && known.offset <= endOffset;
    });
    if (fits && file.erasureCount === this.erasureCount) return file;
    file.close();
    instance.remove("global");
    if (this.erasureCount > 0) {
      instance.dropErased("global", this.erasureCount, []);
    }
    return instance.openFor("global", stores);
  }

  async #follow(state: GlobalState): Promise<void> {
    while (!this.#isClosed) await this.#read(state);
  }

  async #read(state: GlobalState): Promise<void> {
    const chunks = await this.#consumer.poll(POLL_MS);
    if (this.#isClosed) return;
    if (this.#recreatedTopic !== null) {
      throw new GlobalTopicRecreated(this.#recreatedTopic);
    }
    if (chunks.length === 0) return;
    for (const { topic, partition, records } of chunks) {
      await this.#prepareDecode(topic, records);
      if (this.#isClosed) return;
      for (const record of records) state.update(topic, partition, record);
    }
    if (this.#parts.host.clock.monotonicMs() >= this.#keepAtMs) this.#keep();
  }

  #keep(): void {
    this.#keepAtMs = this.#parts.host.clock.monotonicMs() + STATE_COMMIT_MS;
    this.#file?.commit(
      new Map(this.#feeds.flatMap((feed) => {
        const { name, topicId } = feed;
        const offset = this.#consumer.currentPosition(feed);
        return name === null || offset === null
          ? []
          : [[name, { offset, topicId }]];
      })),
    );
  }
}
