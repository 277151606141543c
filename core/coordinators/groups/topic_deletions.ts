// Marks the committed offsets of deleted topics as deleted, so that a new topic with the
// same name starts without offsets. That takes one record per topic and shard (see
// deleted_offsets.ts); `OffsetCleaner` does the rest in the background.
//
//   active shard    at once
//   loading shard   once it is loaded. No client can commit until then, so its offsets
//                   of a topic that was deleted or created meanwhile are old ones.
//   no leader       the same, if this broker is the next one to write to the partition
//   new leader      as a loading shard, and also for topics that no longer exist

import { ZERO_UUID } from "../../platform/wire/kafka/schema.ts";
import type { ShardLog } from "../shards/shard_log.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import { appendInParts } from "./append_in_parts.ts";
import { beginMarker } from "./deleted_offsets.ts";
import type { GroupShard } from "./group_content.ts";

/** Topic ids by name; `ZERO_UUID` for an unknown id. */
type TopicIds = ReadonlyMap<string, string>;

export interface ChangedTopics {
  /** Includes topics that were replaced by another with the same name. */
  readonly deleted: TopicIds;
  readonly created: ReadonlySet<string>;
  /** The partitions of `__consumer_offsets` that no other broker led before the change, with their leader epochs. */
  readonly leaderless?: ReadonlyMap<number, number>;
}

interface TopicDeletionsOptions {
  /** Whether a topic with this name exists now. */
  readonly hasTopic: (name: string) => boolean;
  /** Called when a shard has offsets to mark or to clean. */
  readonly onDeleted: (shard: GroupShard) => void;
}

export class TopicDeletions {
  readonly #options: TopicDeletionsOptions;
  /** By partition: topics without a marker yet, because the shard is not active or not writable. */
  readonly #unmarked = new Map<number, Map<string, string>>();
  /** For partitions in `#unmarked` without a shard: the leader epoch before the first change. */
  readonly #leaderlessEpochs = new Map<number, number>();

  constructor(options: TopicDeletionsOptions) {
    this.#options = options;
  }

  topicsChanged(shards: Iterable<GroupShard>, changed: ChangedTopics): void {
    const leaderless = new Map(changed.leaderless);
    for (const shard of shards) {
      leaderless.delete(shard.partition);
      this.#note(shard.partition, changed, shard.isActive);
      if (shard.isActive) this.#begin(shard);
    }
    for (const partition of this.#leaderlessEpochs.keys()) {
      if (!leaderless.has(partition)) this.reset(partition);
    }
    for (const [partition, leaderEpoch] of leaderless) {
      if (!this.#leaderlessEpochs.has(partition)) {
        this.#leaderlessEpochs.set(partition, leaderEpoch);
      }
      this.#note(partition, changed, false);
    }
  }

  /** This broker takes over a partition. Another leader's records may be about the new topics. */
  lead({ partition, log }: ShardLog): void {
    const epoch = this.#leaderlessEpochs.get(partition);
    const isUnchanged = epoch !== undefined &&
      log.endOffsetForEpoch(epoch).endOffset === log.logEndOffset;
    if (isUnchanged) this.#leaderlessEpochs.delete(partition);
    else this.reset(partition);
  }

  /** A shard has just become active. */
  loaded(shard: GroupShard): void {
    const { offsets, pending } = shard.state;
    for (const topic of [...offsets.topics(), ...pending.topics()]) {
      if (!this.#options.hasTopic(topic)) {
        this.#add(shard.partition, topic, ZERO_UUID);
      }
    }
    this.#begin(shard);
  }

  /** Another broker may lead a partition. */
  reset(partition: number): void {
    this.#unmarked.delete(partition);
    this.#leaderlessEpochs.delete(partition);
  }

  /** Deleted topics whose offsets are still in an active shard's state. */
  unmarkedIn(shard: GroupShard): TopicIds | undefined {
    return this.#unmarked.get(shard.partition);
  }

  /**
   * Appends the missing markers. Call it before every commit.
   *
   * @returns Why they could not be appended; `null` if none is missing now.
   */
  mark(shard: GroupShard): KafkaError | null {
    const topics = this.#unmarked.get(shard.partition);
    if (topics === undefined) return null;
    const { offsets, pending } = shard.state;
    const pendingTopics = pending.topics();
    for (const topic of topics.keys()) {
      if (offsets.hasTopic(topic) || pendingTopics.has(topic)) continue;
      topics.delete(topic);
    }
    const { logEndOffset } = shard.log.log;
    try {
      appendInParts(
        shard,
        [...topics].map(([topic, id]) => beginMarker(topic, id, logEndOffset)),
      );
    } catch (error) {
      if (error instanceof KafkaError) return error;
      throw error;
    }
    this.#unmarked.delete(shard.partition);
    return null;
  }

  #note(partition: number, changed: ChangedTopics, isActive: boolean): void {
    for (const [topic, id] of changed.deleted) this.#add(partition, topic, id);
    if (isActive) return;
    for (const topic of changed.created) this.#add(partition, topic, ZERO_UUID);
  }

  /** The first deletion counts: the shard has no offsets of later topics with the name. */
  #add(partition: number, topic: string, topicId: string): void {
    let topics = this.#unmarked.get(partition);
    if (topics === undefined) this.#unmarked.set(partition, topics = new Map());
    if (!topics.has(topic)) topics.set(topic, topicId);
  }

  #begin(shard: GroupShard): void {
    if (this.mark(shard) !== null || shard.state.deleted.size > 0) {
      this.#options.onDeleted(shard);
    }
  }
}
