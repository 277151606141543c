// The group coordinator of one broker: a shard for each partition of
// `__consumer_offsets` that it leads. A group belongs to the partition that its
// id hashes to, and so to the broker that leads that.
//
//   lead(log)        this broker leads a partition now: its groups are loaded
//   resign(n)        it does not any more: their members are redirected
//   shardOf(group)   where a request about a group is decided
//
// Source: Kafka documentation, "Consumer Offset Tracking".

import type { BrokerConfig } from "../../platform/config/broker/broker_config.ts";
import {
  compressionById,
  type CompressionName,
} from "../../platform/compress/codecs.ts";
import { expiryTimeMs, type Host } from "../../platform/host/host.ts";
import { JobTurn, stepsOf } from "../../platform/host/turns.ts";
import type { ShardLog } from "../shards/shard_log.ts";
import { Shards } from "../shards/shards.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import { classicTimeout, rebalanceClassic } from "./classic/take_step.ts";
import { ClassicGroup } from "./classic/classic_group.ts";
import { appendInParts } from "./append_in_parts.ts";
import {
  type GroupConfig,
  groupConfigOf,
} from "../../platform/config/group/group_config.ts";
import { ConsumerGroups } from "./consumer/consumer_groups.ts";
import type { TopicsView } from "./consumer/topics_view.ts";
import type { CoordinatorRecord } from "./coordinator_record.ts";
import { expireOffsets } from "./expire_offsets.ts";
import { groupContent, type GroupShard } from "./group_content.ts";
import { OffsetCleaner, type SaveOffsets } from "./offset_cleaner.ts";
import { ShareGroups } from "./share/share_groups.ts";
import type { ShareStateAdmin } from "./share/share_offsets.ts";
import type { ShardState } from "./shard_state.ts";
import { type ChangedTopics, TopicDeletions } from "./topic_deletions.ts";
import { StreamsGroups } from "./streams/streams_groups.ts";
import type { Logger } from "../../platform/logging/logger.ts";
import { logEvents } from "../../platform/logging/events.ts";
import { expiryEvents } from "./group_events.ts";

/** Groups whose offsets are checked for expiry in one step. */
const GROUPS_PER_STEP = 20;

/** The topic that stores groups. */
export const OFFSETS_TOPIC = "__consumer_offsets";

/** What the coordinator needs from its broker. */
export interface GroupCoordinatorOptions {
  readonly host: Host;
  /** The current configuration. */
  readonly config: () => BrokerConfig;
  /** The partition count of `__consumer_offsets`, or the count that it would get if it is missing. */
  readonly partitionCount: () => number;
  /** The cluster's current topics. */
  readonly topics: () => TopicsView;
  /** The settings that groups override now; none if omitted. */
  readonly groupOverrides?: () => Parameters<typeof groupConfigOf>[1];
  /** Whether a topic with this name exists now, even if nothing more is known of it. */
  readonly hasTopic: (name: string) => boolean;
  /** Saves the offsets of deleted topics before their tombstones are written. */
  readonly saveOffsets?: SaveOffsets;
  /** Names of the topics of which a shard may still lack offsets, or have some beyond a recovered log. */
  readonly unsettledIn?: (shard: GroupShard) => readonly string[];
  /** Reaches the share coordinators. */
  readonly shareState: ShareStateAdmin;
  readonly logger: Logger;
}

export class GroupCoordinator {
  readonly host: Host;
  readonly logger: Logger;
  /** The KIP-848 consumer groups. */
  readonly consumer: ConsumerGroups;
  readonly share: ShareGroups;
  readonly streams: StreamsGroups;
  readonly #options: GroupCoordinatorOptions;
  readonly #shards: Shards<ShardState, CoordinatorRecord>;
  readonly #deletions: TopicDeletions;
  readonly #cleaner: OffsetCleaner;
  #cancelExpiry: (() => void) | null = null;
  #isClosed = false;

  constructor(options: GroupCoordinatorOptions) {
    this.host = options.host;
    this.logger = options.logger;
    this.#options = options;
    const { host, config, partitionCount, topics, logger } = options;
    this.#deletions = new TopicDeletions({
      hasTopic: options.hasTopic,
      onDeleted: (shard) => this.#cleaner.add(shard),
    });
    this.#cleaner = new OffsetCleaner({
      clock: host.clock,
      deletions: this.#deletions,
      saveOffsets: options.saveOffsets,
      logger,
    });
    this.#shards = new Shards({
      host,
      content: groupContent(() => this.#compression()),
      partitionCount,
      loadBufferBytes: () => this.config["offsets.load.buffer.size"],
      onLoaded: (shard) => this.#begin(shard),
      logger,
    });
    this.consumer = new ConsumerGroups({
      host,
      config,
      groupConfig: (groupId) => this.groupConfig(groupId),
      view: topics,
      shardOf: (groupId) => this.shardOf(groupId),
      beginClassic: (shard, group, options) =>
        this.#beginClassic(shard, group, options),
      logger,
    });
    this.streams = new StreamsGroups({
      config,
      groupConfig: (groupId) => this.groupConfig(groupId),
      view: topics,
      shardOf: (groupId) => this.shardOf(groupId),
      logger,
    });
    this.share = new ShareGroups({
      clock: host.clock,
      config,
      groupConfig: (groupId) => this.groupConfig(groupId),
      view: topics,
      shardOf: (groupId) => this.shardOf(groupId),
      admin: options.shareState,
      logger,
    });
  }

  get config(): BrokerConfig {
    return this.#options.config();
  }

  /** The effective settings of a group. */
  groupConfig(groupId: string): GroupConfig {
    return groupConfigOf(
      this.config,
      this.#options.groupOverrides?.() ?? {},
      groupId,
    );
  }

  /** The shards of the partitions that this broker leads. */
  shards(): Iterable<GroupShard> {
    return this.#shards.all();
  }

  /** Visits the shards, and lets other requests run in between. */
  visitShards(visitor: (shard: GroupShard) => void): Promise<void> {
    return this.#shards.visit(visitor);
  }

  /** The partition of `__consumer_offsets` that owns a group. */
  partitionOf(groupId: string): number {
    return this.#shards.partitionOf(groupId);
  }

  /**
   * The shard of a group, ready to decide.
   *
   * @throws {KafkaError} NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS,
   * COORDINATOR_NOT_AVAILABLE.
   */
  shardOf(groupId: string): GroupShard {
    const shard = this.#shards.shardOf(groupId);
    this.#deletions.mark(shard);
    return shard;
  }

  /**
   * Checks that a shard has the right offsets of these topics, or of all for `null`.
   *
   * @throws {KafkaError} COORDINATOR_LOAD_IN_PROGRESS while the offsets of an undeleted
   * topic are restored, those of a recovered log are moved back, or those of a deleted topic cannot be marked.
   */
  checkOffsetsReadable(
    shard: GroupShard,
    topics: readonly { readonly name: string }[] | null,
  ): void {
    const unreadable = new Set([
      ...this.#deletions.unmarkedIn(shard)?.keys() ?? [],
      ...this.#options.unsettledIn?.(shard) ?? [],
    ]);
    if (unreadable.size === 0) return;
    if (topics === null || topics.some(({ name }) => unreadable.has(name))) {
      throw new KafkaError("COORDINATOR_LOAD_IN_PROGRESS");
    }
  }

  /** Whether a shard still has offsets of a deleted topic among its current ones. */
  hasUnmarkedDeletions(shard: GroupShard): boolean {
    return this.#deletions.unmarkedIn(shard) !== undefined;
  }

  /** Whether this broker coordinates a group, but has not loaded it yet. */
  isLoading(groupId: string): boolean {
    return this.findShard(this.partitionOf(groupId))?.isLoading === true;
  }

  /** Returns a partition's shard, if this broker has it, ready or not. */
  findShard(partition: number): GroupShard | undefined {
    return this.#shards.find(partition);
  }

  /** Takes over a partition; its groups are loaded from its log. */
  lead(log: ShardLog): Promise<void> {
    this.#scheduleExpiry();
    this.#deletions.lead(log);
    return this.#shards.lead(log);
  }

  /**
   * Gives up a partition. Requests that wait for its groups are redirected to the new
   * coordinator.
   */
  resign(partition: number): void {
    this.#shards.resign(partition);
    this.#deletions.reset(partition);
  }

  /** Topics were deleted or created. The offsets of deleted ones are hidden at once. */
  topicsChanged(changed: ChangedTopics): void {
    this.#deletions.topicsChanged(this.#shards.all(), changed);
  }

  /** Call it in the same step that appends the marker of a producer's transaction to a partition. */
  endTransaction(
    partition: number,
    producerId: number,
    isCommit: boolean,
  ): void {
    this.findShard(partition)?.endTransaction(producerId, isCommit);
  }

  /** Settles when the offsets of deleted topics are removed, or wait for a retry; `null` if idle. */
  get cleaning(): Promise<void> | null {
    return this.#cleaner.running;
  }

  /** Gives up all partitions. */
  close(): void {
    this.#isClosed = true;
    this.#cancelExpiry?.();
    this.#cleaner.close();
    this.#shards.close();
  }

  /**
   * The members in the log get one session timeout to come back. If there are more than
   * the current maximum, they rejoin, and the last ones are rejected.
   */
  #begin(shard: GroupShard): void {
    this.#deletions.loaded(shard);
    const sizeMax = this.config["group.max.size"];
    for (const group of [...shard.state.activeGroups.values()]) {
      if (!(group instanceof ClassicGroup)) continue;
      this.#beginClassic(shard, group, {
        mustRebalance: group.members.size > sizeMax,
      });
    }
    this.consumer.begin(shard);
    this.share.begin(shard);
    this.streams.begin(shard);
  }

  #beginClassic(
    shard: GroupShard,
    group: ClassicGroup,
    { mustRebalance }: { readonly mustRebalance: boolean },
  ): void {
    group.beginSessions(shard.now());
    if (mustRebalance) {
      rebalanceClassic(
        this,
        shard,
        group,
        group.members.size > this.config["group.max.size"]
          ? "the group has more members than group.max.size"
          : "the group returned to the classic protocol",
      );
    } else classicTimeout(this, shard, group.groupId);
  }

  #compression(): CompressionName {
    const id = this.config["offsets.topic.compression.codec"];
    return compressionById(id)?.name ?? "none";
  }

  #scheduleExpiry(): void {
    if (this.#cancelExpiry !== null || this.#isClosed) return;
    const { clock } = this.host;
    const intervalMs = this.config["offsets.retention.check.interval.ms"];
    this.#cancelExpiry = clock.after(intervalMs, async () => {
      await this.#expire();
      this.#cancelExpiry = null;
      this.#scheduleExpiry();
    });
  }

  async #expire(): Promise<void> {
    const retentionMinutes = this.config["offsets.retention.minutes"];
    const turn = new JobTurn(this.host.clock);
    for (const shard of [...this.#shards.all()]) {
      const { state } = shard;
      try {
        for (const groups of stepsOf(state.groups.values(), GROUPS_PER_STEP)) {
          if (!shard.isActive) break;
          const tombstones = expireOffsets(
            state,
            expiryTimeMs(this.#options.host.clock),
            retentionMinutes * 60_000,
            groups,
          );
          appendInParts(shard, tombstones);
          logEvents(this.logger, expiryEvents(tombstones, retentionMinutes));
          if (turn.isOver()) await turn.next();
        }
      } catch (error) {
        if (!(error instanceof KafkaError)) throw error;
        this.#options.logger(
          `Cannot expire offsets of ${OFFSETS_TOPIC}-${shard.partition}: ${error.message}`,
        );
      }
    }
  }
}
