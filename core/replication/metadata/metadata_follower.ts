// Watches the cluster's znodes and builds the cluster image from them.
//
// A watch only signals that something changed. The changed znode is marked and reread,
// together with all others marked meanwhile. Reading sets the watch again, so no change
// is missed in between.
//
//   watch fires → mark → [serial: read what was marked, with watches] → new image
//
// A control request may deliver a change before its watch fires: see `hear`.

import { Serial } from "../../platform/base/serial.ts";
import type { Clock } from "../../platform/host/host.ts";
import { CallBatches } from "../../platform/host/turns.ts";
import type {
  ZnodeClient,
  ZnodeWatcher,
} from "../../platform/coordination/znode_client.ts";
import { isZkError } from "../../platform/wire/zookeeper/errors.ts";
import type { BrokerImage, ClusterImage } from "./cluster_image.ts";
import { ConfigReader } from "./config_reader.ts";
import { PendingPartitionStates } from "./pending_partition_states.ts";
import {
  emptyImage,
  ImageDraft,
  partitionImage,
  topicImage,
  type VersionedState,
} from "./image_draft.ts";
import { isrEpochsOf } from "./broker_epoch.ts";
import {
  BROKER_IDS,
  brokerPath,
  CONTROLLER,
  CONTROLLER_EPOCH,
  LayoutError,
  parseBroker,
  parseController,
  parseEpoch,
  parseState,
  parseTakeover,
  parseTopic,
  statePath,
  type TopicAssignment,
  topicPath,
  TOPICS,
} from "./znode_layout.ts";

interface FollowerOptions {
  readonly clock: Clock;
  readonly znodes: ZnodeClient;
  readonly clusterId: string;
  readonly onImage: (image: ClusterImage, before: ClusterImage) => void;
  /** Called after that if the znodes themselves have changed. */
  readonly onStored: (image: ClusterImage, before: ClusterImage) => void;
  /**
   * Called when the marked znodes have been reread and any new image has been
   * published.
   */
  readonly onRefreshed: () => void;
  /** Called if the znodes can no longer be read. */
  readonly onFailure: (error: unknown) => void;
  /** Logs znodes with content that Kafka would not have written; their previous content stays in effect. */
  readonly logger: (line: string) => void;
}

/** What must be reread. */
interface Noted {
  controller: boolean;
  brokers: boolean;
  topicList: boolean;
  configs: boolean;
  readonly topics: Set<string>;
  readonly partitions: Map<string, Set<number>>;
}

interface KnownAssignment extends TopicAssignment {
  /** The czxid of the topic's znode: a different one means a different topic. */
  readonly czxid: bigint;
}

function nothingNoted(): Noted {
  return {
    controller: false,
    brokers: false,
    topicList: false,
    configs: false,
    topics: new Set(),
    partitions: new Map(),
  };
}

/** Keeps a broker's cluster image up to date with the znodes. */
export class MetadataFollower {
  readonly #options: FollowerOptions;
  readonly #znodes: ZnodeClient;
  readonly #configs: ConfigReader;
  readonly #serial = new Serial();
  /** Watchers by path: one function for a path is one watch, however often it is set. */
  readonly #watchers = new Map<string, ZnodeWatcher>();
  /** Topics that have a znode, including unreadable ones. */
  readonly #known = new Set<string>();
  readonly #assignments = new Map<string, KnownAssignment>();
  readonly #heard = new PendingPartitionStates();
  /** As the znodes were when they were read. */
  #stored: ClusterImage;
  #image: ClusterImage;
  #noted = nothingNoted();
  /** Paces the reads of topics and partitions in the current refresh. */
  #reads: CallBatches;
  #isScheduled = false;
  #isClosed = false;

  constructor(options: FollowerOptions) {
    this.#options = options;
    this.#znodes = options.znodes;
    this.#reads = new CallBatches(options.clock);
    this.#image = this.#stored = emptyImage(options.clusterId);
    this.#configs = new ConfigReader(
      options.znodes,
      () => this.#note((noted) => noted.configs = true),
    );
  }

  get image(): ClusterImage {
    return this.#image;
  }

  /** The image of the znodes only, from which the controller decides. */
  get stored(): ClusterImage {
    return this.#stored;
  }

  /** Applies an update from the controller; equal or newer state in the znodes wins. */
  hear(tell: (heard: PendingPartitionStates) => void): void {
    if (this.#isClosed) return;
    tell(this.#heard);
    this.#show();
    this.#options.onRefreshed();
  }

  /** Rereads the controller znode and some topics, including new ones. */
  async look(names: Iterable<string>): Promise<void> {
    if (this.#isClosed) return;
    this.#noted.controller = this.#noted.topicList = true;
    for (const name of names) {
      if (this.#known.has(name)) this.#noted.topics.add(name);
    }
    await this.#serial.run(() => this.#refresh());
  }

  /** Resolves when the image shows the changes whose watches have fired so far. */
  refreshed(): Promise<void> {
    return this.#serial.idle();
  }

  /** Whether a topic has a znode, readable or not. */
  hasTopic(name: string): boolean {
    return this.#known.has(name);
  }

  /** Number of the last configuration change that the image shows; -1 before the first. */
  get configChangeSeen(): number {
    return this.#configs.changeSeen;
  }

  /**
   * Reads everything once; the image then follows the watches. Call it again in each new
   * session, which has no watches.
   */
  async start(): Promise<void> {
    await this.#configs.begin();
    const noted = this.#noted;
    noted.controller =
      noted.brokers =
      noted.topicList =
      noted.configs =
        true;
    for (const name of this.#known) noted.topics.add(name);
    this.#heard.clear();
    this.#isScheduled = true;
    await this.#serial.run(() => this.#refresh());
  }

  close(): void {
    this.#isClosed = true;
  }

  #note(change: (noted: Noted) => void): void {
    if (this.#isClosed) return;
    change(this.#noted);
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#serial.run(() => this.#refresh()).catch((error) => {
      if (!this.#isClosed) this.#options.onFailure(error);
    });
  }

  async #refresh(): Promise<void> {
    this.#isScheduled = false;
    const noted = this.#noted;
    this.#noted = nothingNoted();
    if (this.#isClosed) return;
    const draft = new ImageDraft(this.#stored);
    this.#reads = new CallBatches(this.#options.clock);
    await Promise.all([
      noted.controller && this.#readController(draft),
      noted.brokers && this.#readBrokers(draft),
      this.#readTopics(draft, noted),
    ]);
    // After the topics: a topic read just now may have older overrides.
    if (noted.configs) await this.#configs.readChanges(draft);
    const before = this.#stored;
    this.#stored = draft.build();
    if (this.#stored !== before) {
      this.#show();
      if (!this.#isClosed) this.#options.onStored(this.#stored, before);
    }
    this.#options.onRefreshed();
  }

  /** Builds the image from the znodes and the controller's updates. */
  #show(): void {
    const before = this.#image;
    this.#image = this.#heard.over(this.#stored);
    if (this.#image !== before && !this.#isClosed) {
      this.#options.onImage(this.#image, before);
    }
  }

  async #readController(draft: ImageDraft): Promise<void> {
    const watch = this.#watcher(CONTROLLER, (noted) => noted.controller = true);
    const [found, epoch] = await Promise.all([
      this.#getOrWatch(CONTROLLER, watch),
      this.#znodes.get(CONTROLLER_EPOCH),
    ]);
    const id = found === null ? -1 : parseController(CONTROLLER, found.data);
    const takeover = found === null
      ? undefined
      : parseTakeover(CONTROLLER, found.data);
    draft.setController(id, parseEpoch(epoch.data), takeover);
  }

  async #readBrokers(draft: ImageDraft): Promise<void> {
    const watch = this.#watcher(BROKER_IDS, (noted) => noted.brokers = true);
    const { names } = await this.#znodes.children(BROKER_IDS, watch);
    const ids = names.map(Number).sort((a, b) => a - b);
    const brokers = new Map<number, BrokerImage>();
    const found = await Promise.all(ids.map((id) => this.#readBroker(id)));
    for (const broker of found) {
      if (broker !== null) brokers.set(broker.id, broker);
    }
    draft.setBrokers(brokers);
  }

  async #readBroker(id: number): Promise<BrokerImage | null> {
    const path = brokerPath(id);
    const watch = this.#watcher(path, (noted) => noted.brokers = true);
    const found = await this.#getOrNull(path, watch);
    // Kafka creates the registration empty and fills it in the same multi.
    if (found === null || found.data.length === 0) return null;
    const registration = this.#parse(() => parseBroker(path, found.data));
    if (registration === null) return null;
    return { id, epoch: Number(found.stat.czxid), ...registration };
  }

  async #readTopics(draft: ImageDraft, noted: Noted): Promise<void> {
    if (noted.topicList) {
      const watch = this.#watcher(TOPICS, (next) => next.topicList = true);
      const { names } = await this.#znodes.children(TOPICS, watch);
      this.#compareNames(draft, names, noted);
    }
    await Promise.all(
      [...noted.topics].map((name) => this.#readTopic(draft, name)),
    );
    for (const [name, indexes] of noted.partitions) {
      if (!noted.topics.has(name)) {
        await this.#readPartitions(draft, name, [...indexes]);
      }
    }
  }

  /** Drops topics that no longer exist, and marks new ones. */
  #compareNames(
    draft: ImageDraft,
    names: readonly string[],
    noted: Noted,
  ): void {
    const known = this.#known;
    const added = names.filter((name) => !known.has(name));
    if (known.size + added.length > names.length) {
      const present = new Set(names);
      for (const name of known) {
        if (present.has(name)) continue;
        known.delete(name);
        this.#forgetTopic(draft, name);
      }
    }
    for (const name of added) {
      known.add(name);
      noted.topics.add(name);
    }
  }

  async #readTopic(draft: ImageDraft, name: string): Promise<void> {
    const path = topicPath(name);
    const watch = this.#watcher(path, (noted) => noted.topics.add(name));
    const found = await this.#reads.run(() => this.#getOrNull(path, watch));
    if (found === null) return this.#forgetTopic(draft, name);
    const parsed = this.#parse(() => parseTopic(path, found.data));
    // A broker that drops a topic deletes its data, so an unreadable topic stays as it
    // was.
    if (parsed === null) return;
    const { czxid } = found.stat;
    const known = this.#assignments.get(name);
    const isIdLost = parsed.topicId === null && known?.czxid === czxid &&
      known.topicId !== null;
    const assignment = {
      ...parsed,
      czxid,
      topicId: isIdLost ? known.topicId : parsed.topicId,
    };
    const count = Math.max(-1, ...assignment.replicas.keys()) + 1;
    const [states, config] = await Promise.all([
      Promise.all(
        Array.from(
          { length: count },
          (_, index) => this.#readState(name, index),
        ),
      ),
      this.#reads.run(() => this.#configs.read({ kind: "topics", name })),
    ]);
    this.#assignments.set(name, assignment);
    const topic = topicImage(name, assignment, states, config);
    draft.setTopic({
      ...topic,
      ...isIdLost && { isIdLost },
      ...parsed.isOneReplicaChosen && { isOneReplicaChosen: true },
    });
  }

  async #readPartitions(
    draft: ImageDraft,
    name: string,
    indexes: readonly number[],
  ): Promise<void> {
    const states = await Promise.all(
      indexes.map((index) => this.#readState(name, index)),
    );
    const assignment = this.#assignments.get(name);
    if (assignment === undefined) return;
    // A watch left by a deleted topic may fire for a partition that is not assigned yet.
    const count = draft.topic(name)?.partitions.length ?? 0;
    const partitions = indexes.map((index, place) =>
      partitionImage(index, assignment, states[place])
    ).filter(({ index }) => index < count);
    draft.setPartitions(name, partitions);
  }

  async #readState(
    name: string,
    index: number,
  ): Promise<VersionedState | null> {
    const path = statePath(name, index);
    const watch = this.#watcher(path, (noted) => {
      const indexes = noted.partitions.get(name);
      if (indexes === undefined) noted.partitions.set(name, new Set([index]));
      else indexes.add(index);
    });
    const found = await this.#reads.run(() => this.#getOrWatch(path, watch));
    if (found === null) return null;
    const state = this.#parse(() => parseState(path, found.data));
    return state && {
      ...state,
      isrEpochs: isrEpochsOf(state, found.stat),
      partitionEpoch: found.stat.version,
    };
  }

  #forgetTopic(draft: ImageDraft, name: string): void {
    draft.removeTopic(name);
    const count = this.#assignments.get(name)?.replicas.size ?? 0;
    this.#assignments.delete(name);
    this.#watchers.delete(topicPath(name));
    for (let index = 0; index < count; index++) {
      this.#watchers.delete(statePath(name, index));
    }
  }

  #parse<T>(parse: () => T): T | null {
    try {
      return parse();
    } catch (error) {
      if (!(error instanceof LayoutError)) throw error;
      this.#options.logger(error.message);
      return null;
    }
  }

  /** A znode's content; null if it does not exist, and no watch is set. */
  async #getOrNull(path: string, watch: ZnodeWatcher) {
    try {
      return await this.#znodes.get(path, watch);
    } catch (error) {
      if (isZkError(error, "NO_NODE")) return null;
      throw error;
    }
  }

  /** A znode's content; null if it does not exist, and the watch waits for its creation. */
  async #getOrWatch(path: string, watch: ZnodeWatcher) {
    for (;;) {
      const found = await this.#getOrNull(path, watch);
      if (found !== null) return found;
      if (await this.#znodes.exists(path, watch) === null) return null;
    }
  }

  #watcher(path: string, change: (noted: Noted) => void): ZnodeWatcher {
    let watcher = this.#watchers.get(path);
    if (watcher === undefined) {
      watcher = () => this.#note(change);
      this.#watchers.set(path, watcher);
    }
    return watcher;
  }
}
