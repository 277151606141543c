// One flow in one process, which `kq mirror start` runs. The records take this path:
//
//   RunningFlow ─► Shard ─► Copier: SourceReader ─► ExactSink or TranslatingSink
//
// The flow's processes form a group on the target, whose partitions are the shards. Each process
// mirrors the topics of its shards, and periodic tasks copy their groups, settings and ACLs.
// The group only spreads the work: two processes that both claim a shard are fenced on the
// target, by the mirror topic's log end offset or by the transactional id. `membership.ts`
// covers processes that select different topics, and `failover/promotion.ts` the failover.

import type { Logger } from "../../platform/logging/logger.ts";
import type { Admin } from "../../client/admin.ts";
import { isUnsupported } from "../../client/client_error.ts";
import {
  createGroupConsumer,
  type GroupConsumer,
} from "../../client/group_consumer.ts";
import type { TopicPartition } from "../../client/metadata.ts";
import { Sleeper } from "./sleeper.ts";
import { copySettings } from "./topic_sync.ts";
import { type FlowConfig, intervalMs } from "./flow_config.ts";
import { GroupFollower, unlistedGroups } from "./offsets/groups.ts";
import { ensureStateTopic, SHARD_COUNT, shardOf } from "./state_store.ts";
import type { FlowClients, Role } from "./clients.ts";
import { HEARTBEATS } from "./names.ts";
import { OffsetSyncs } from "./offsets/offset_syncs.ts";
import type { RateLimit } from "./rate_limit.ts";
import { Shard } from "./shard.ts";
import { keepsOffsets, type MirroredPartition } from "./partition.ts";
import { explained, isRetriable } from "./topic_errors.ts";
import { FlowLog } from "./flow_log.ts";
import { knownNames, refresh } from "../../client/topic_lookups.ts";
import { Heartbeats } from "./heartbeats.ts";
import { copyGroupSettings } from "./group_settings.ts";
import { forwardOf } from "./direction.ts";
import { copyAccess } from "./access.ts";
import {
  guestShards,
  type Member,
  memberClientId,
  readMembers,
} from "./membership.ts";
import { SCHEMAS_TOPIC } from "../../processing/schemas/registry/registry.ts";
import { checkMirroredSchemas } from "./schema_check.ts";
import { notCheckedLine } from "../cli/check_result.ts";
import { StartOffsetFollower } from "./start_offsets.ts";

const POLL_MS = 2000;
const RETRY_MS = 500;
const LEAVE_MS = 2000;
const START_OFFSETS_MS = 10_000;
/** How often the schemas of a topic are compared again. */
const SCHEMA_CHECK_MS = 600_000;
/** How long users have to recreate a promoted topic that they deleted, before it is mirrored again. */
const RECREATE_MS = 30_000;

export class RunningFlow {
  readonly #clients: FlowClients;
  readonly #rateLimit: RateLimit;
  readonly #log: FlowLog;
  readonly #sleeper: Sleeper;
  readonly #syncs: OffsetSyncs;
  readonly #heartbeats: Heartbeats;
  readonly #member: GroupConsumer;
  readonly #shards = new Map<number, Shard>();
  readonly #reached = new Set<Admin>();
  #wanted: Map<number, string[]> | null = null;
  /** When the target last had each topic, for `RECREATE_MS`. */
  readonly #targetTopicsMs = new Map<string, number>();
  /** When the schemas of each topic were compared, for `SCHEMA_CHECK_MS`. */
  readonly #schemaChecksMs = new Map<string, number>();
  #members: readonly Member[] = [];
  #lastSeenMs = 0;
  #isStopped = false;

  constructor(clients: FlowClients, rateLimit: RateLimit, note: Logger) {
    const { host, flow } = this.#clients = clients;
    this.#rateLimit = rateLimit;
    this.#syncs = new OffsetSyncs(clients);
    this.#heartbeats = new Heartbeats(clients);
    this.#log = new FlowLog(
      host.clock,
      (line, facts) => note(`${flow.name}: ${line}`, facts),
    );
    this.#sleeper = new Sleeper(host.clock);
    const takeoverMs = flow.config["takeover.ms"];
    this.#member = createGroupConsumer(host, {
      ...Object.fromEntries(flow.target.client),
      "client.id": memberClientId(flow),
      "group.id": flow.names.group,
      "enable.auto.commit": "false",
      "allow.auto.create.topics": "false",
      "partition.assignment.strategy": "cooperative-sticky",
      "session.timeout.ms": String(takeoverMs),
      "heartbeat.interval.ms": String(Math.ceil(takeoverMs / 10)),
      "max.poll.interval.ms": String(3 * takeoverMs),
    });
  }

  /**
   * Runs until `stop`.
   *
   * @throws The non-retriable errors of the first contact with the clusters: failed
   *   authentication, a missing permission.
   */
  async run(): Promise<void> {
    try {
      await this.#prepare();
      this.#startTasks();
      await this.#runGroupMember();
    } finally {
      this.stop();
      await this.#release([...this.#shards.keys()]);
      const cancel = this.#clients.host.clock.after(
        LEAVE_MS,
        () => this.#disconnect(),
      );
      await Promise.allSettled([this.#syncs.emit(), this.#member.close()]);
      cancel();
      this.#disconnect();
    }
  }

  stop(): void {
    this.#isStopped = true;
    this.#sleeper.wakeUp();
    this.#member.wakeup();
    if (this.#shards.size === 0) this.#clients.close();
  }

  #disconnect(): void {
    this.#clients.close();
    this.#member.cluster.close();
  }

  async #prepare(): Promise<void> {
    const { source, flow } = this.#clients;
    while (!this.#isStopped) {
      let subject = `cluster ${flow.source.alias}`;
      try {
        await refresh(source, []);
        const limit = await unlistedGroups(this.#clients);
        if (limit !== null) this.#log.noteOnce(limit);
        subject = `cluster ${flow.target.alias}`;
        // The names of existing mirror topics are needed before any is created.
        await refresh(this.#clients.target, null);
        this.#members = await readMembers(this.#clients).catch(() => null) ??
          [];
        return await ensureStateTopic(this.#clients);
      } catch (error) {
        if (this.#isStopped) return;
        if (!isRetriable(error as Error)) {
          throw explained(error as Error, subject);
        }
        this.#log.failed(subject, error, true);
        await this.#sleeper.sleep(RETRY_MS);
      }
    }
  }

  async #runGroupMember(): Promise<void> {
    const { names } = this.#clients.flow;
    this.#member.subscribe([names.stateTopic], {
      onAssigned: (partitions) => this.#onAssigned(partitions),
      onRevoked: (partitions) =>
        this.#release(partitions.map(({ partition }) => partition)),
    });
    void this.#repeat(
      `members of ${names.group}`,
      POLL_MS,
      () => this.#updateGuests(),
    );
    let loggedCount = 0;
    await this.#repeat(`group ${names.group}`, 0, async () => {
      await this.#member.poll(RETRY_MS);
      if (this.#shards.size === loggedCount) return;
      loggedCount = this.#shards.size;
      this.#log.note(
        `this process has ${loggedCount} of ${SHARD_COUNT} shares of the topics`,
      );
    });
  }

  async #onAssigned(partitions: readonly TopicPartition[]): Promise<void> {
    this.#member.pause(partitions);
    const indexes = partitions.map(({ partition }) => partition);
    const closing = this.#release(
      indexes.filter((index) => this.#shards.get(index)?.isGuest),
    );
    for (const index of indexes) this.#open(index, false);
    await closing;
  }

  async #updateGuests(): Promise<void> {
    this.#members = await readMembers(this.#clients) ?? this.#members;
    const isRebalancing =
      this.#members.flatMap(({ shards }) => shards).length < SHARD_COUNT;
    if (isRebalancing) return;
    const indexes = guestShards(this.#members, this.#member.memberId);
    for (const index of indexes) this.#open(index, true);
    await this.#release(
      [...this.#shards].flatMap(([index, { isGuest }]) =>
        isGuest && !indexes.includes(index) ? index : []
      ),
    );
  }

  #open(index: number, isGuest: boolean): void {
    if (this.#shards.has(index) || this.#isStopped) return;
    this.#shards.set(
      index,
      new Shard(index, isGuest, {
        clients: this.#clients,
        rateLimit: this.#rateLimit,
        log: this.#log,
        wanted: (shard) =>
          this.#reached.size < 2 ? null : this.#wanted?.get(shard) ?? [],
        members: () => this.#members,
        existedRecently: (name) => this.#targetTopicsMs.has(name),
        lastSeenMs: () => this.#lastSeenMs,
        onSync: (sync) => this.#syncs.add(sync),
      }),
    );
  }

  #noteTargetTopics(): void {
    const nowMs = this.#clients.host.clock.monotonicMs();
    for (const name of knownNames(this.#clients.target)) {
      this.#targetTopicsMs.set(name, nowMs);
    }
    for (const [name, seenMs] of this.#targetTopicsMs) {
      if (nowMs - seenMs > RECREATE_MS) this.#targetTopicsMs.delete(name);
    }
  }

  async #release(indexes: readonly number[]): Promise<void> {
    const shards = indexes.map((index) => this.#shards.get(index));
    for (const index of indexes) this.#shards.delete(index);
    await Promise.all(shards.map((shard) => shard?.close()));
  }

  get #topics(): Map<string, readonly MirroredPartition[]> {
    return new Map(
      [...this.#shards.values()].flatMap(({ topics }) => [...topics]),
    );
  }

  #startTasks(): void {
    const clients = this.#clients;
    const { source, target, flow: { config, back, source: from, target: to } } =
      clients;
    this.#watch(source, from.alias, () => this.#choose());
    this.#watch(target, to.alias, () => {
      this.#noteTargetTopics();
      return ensureStateTopic(clients);
    });
    const offsets = new GroupFollower(clients),
      checkpoints = new GroupFollower(clients);
    this.#task(
      "offsets of groups",
      intervalMs(config, "sync.group.offsets"),
      () =>
        offsets.commit(
          this.#topics,
          (topic) => this.#shards.get(shardOf(topic))?.store,
          new Set(this.#members.map(({ id }) => id)),
        ),
    );
    this.#task(
      "checkpoints",
      intervalMs(config, "emit.checkpoints"),
      () => checkpoints.emitCheckpoints(this.#topics),
    );
    this.#task(
      "settings",
      intervalMs(config, "sync.topic.configs"),
      () => copySettings(clients, [...this.#topics.keys()]),
    );
    this.#task(
      "group settings",
      intervalMs(config, "sync.topic.configs"),
      () => this.#whileFollowing(() => copyGroupSettings(forwardOf(clients))),
    );
    this.#task(
      "ACLs, users and quotas",
      intervalMs(config, "sync.topic.acls"),
      () => this.#whileFollowing(() => this.#copyAccess()),
    );
    const { names } = clients.flow;
    if (!names.keepsNames || !names.choosesTopic(SCHEMAS_TOPIC)) {
      this.#task("comparison of schemas", POLL_MS, () => this.#checkSchemas());
    }
    const starts = new StartOffsetFollower(clients);
    this.#task(
      "start offsets",
      START_OFFSETS_MS,
      () => starts.follow([...this.#topics.values()].flat()),
    );
    this.#task("offset syncs", RETRY_MS, () => this.#syncs.emit());
    this.#emitHeartbeats("target", config);
    // Mirrored as `SOURCE.heartbeats`, these let clients on the target discover the
    // source.
    if (!back.config.enabled) {
      this.#emitHeartbeats("source", back.config);
    }
  }

  async #checkSchemas(): Promise<void> {
    const { host, flow: { names } } = this.#clients;
    const nowMs = host.clock.monotonicMs(), checks = this.#schemaChecksMs;
    for (const [topic, checkedMs] of checks) {
      if (nowMs - checkedMs > SCHEMA_CHECK_MS) checks.delete(topic);
    }
    const due = [...this.#topics.keys()].filter((topic) =>
      !checks.has(topic) && !names.isOwnTopic(topic)
    );
    if (due.length === 0) return;
    for (const topic of due) checks.set(topic, nowMs);
    const results = await checkMirroredSchemas(forwardOf(this.#clients), due, {
      looksForUnknownIds: false,
    });
    for (const [topic, result] of this.#isStopped ? [] : results) {
      if (result.status === "failed") {
        this.#log.noteOnce(`${topic}: ${result.problems.join("; ")}`);
      } else if (result.status === "not-checked") {
        this.#log.noteOnce(notCheckedLine(result));
      }
    }
  }

  /** Once its topics are promoted, the target's state is its own. */
  async #whileFollowing(work: () => Promise<void>): Promise<void> {
    const { names } = this.#clients.flow;
    if (this.#topics.keys().some((topic) => !names.isOwnTopic(topic))) {
      await work();
    }
  }

  #copyAccess(): Promise<void> {
    const topics = this.#topics;
    const isExact = topics.values().every(([{ mapping }]) =>
      keepsOffsets(mapping)
    );
    const stage = isExact ? "exact" : "translated";
    return copyAccess(forwardOf(this.#clients), topics, stage);
  }

  #watch(admin: Admin, alias: string, then: () => void | Promise<void>): void {
    const everyMs = Math.min(
      intervalMs(this.#clients.flow.config, "refresh.topics") ?? POLL_MS,
      POLL_MS,
    );
    void this.#repeat(`cluster ${alias}`, everyMs, async () => {
      try {
        await refresh(admin, null);
        await then();
      } catch (error) {
        this.#reached.delete(admin);
        throw error;
      }
      this.#reached.add(admin);
      for (const shard of this.#shards.values()) shard.wakeUp();
    }, true);
  }

  async #choose(): Promise<void> {
    const { source, host, flow: { names, config } } = this.#clients;
    this.#lastSeenMs = host.clock.wallMs();
    if (
      this.#wanted !== null && intervalMs(config, "refresh.topics") === null
    ) return;
    await this.#heartbeats.classify();
    const chosen = knownNames(source).filter((topic) =>
      names.choosesTopic(topic)
    );
    if (
      this.#wanted === null &&
      chosen.every((topic) => names.isOwnTopic(topic))
    ) {
      this.#log.note(`no topic matches ${config.topics.join(", ")} yet`);
    }
    if (this.#wanted === null && !config["mirror.all"]) {
      this.#log.note(
        "MirrorMaker 2's defaults apply, which leave out internal topics, Connect's groups and " +
          "inherited settings; kq mirror check lists them, and mirror.all=true includes them",
      );
    }
    this.#wanted = Map.groupBy(chosen, shardOf);
  }

  #emitHeartbeats(role: Role, config: FlowConfig): void {
    const admin = this.#clients[role], to = this.#clients.flow[role].alias;
    void this.#repeat(
      `heartbeats at ${to}`,
      intervalMs(config, "emit.heartbeats"),
      async () => {
        if (
          !this.#shards.has(shardOf(HEARTBEATS)) || !this.#reached.has(admin) ||
          this.#wanted === null
        ) return;
        if (await this.#heartbeats.emit(role)) return;
        this.#log.noteOnce(
          `no heartbeats are written to ${to}, because the topic ${HEARTBEATS} is an application's`,
        );
      },
    );
  }

  /** A periodic task for the mirrored topics, which runs once there are some. */
  #task(
    subject: string,
    everyMs: number | null,
    work: () => Promise<void>,
  ): void {
    void this.#repeat(subject, everyMs, async () => {
      while (
        !this.#isStopped && (this.#reached.size < 2 || this.#topics.size === 0)
      ) await this.#sleeper.sleep(RETRY_MS);
      if (!this.#isStopped) await work();
    });
  }

  async #repeat(
    subject: string,
    everyMs: number | null,
    work: () => Promise<void>,
    isCluster = false,
  ): Promise<void> {
    while (everyMs !== null && !this.#isStopped) {
      let delayMs = everyMs;
      try {
        await work();
        if (!this.#isStopped) this.#log.worked(subject);
      } catch (error) {
        if (!this.#isStopped) this.#log.failed(subject, error, isCluster);
        delayMs = isUnsupported(error)
          ? 30 * POLL_MS
          : Math.max(everyMs, RETRY_MS);
      }
      if (delayMs > 0 && !this.#isStopped) await this.#sleeper.sleep(delayMs);
    }
  }
}
