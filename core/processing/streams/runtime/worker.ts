// One run of an instance: from joining the group until it stops, fails, or loses its
// membership. A new run then starts from the state on disk.
//
// Everything happens in one loop: records are fetched, tasks process them in turn, and
// everything is committed periodically. Tasks are assigned and revoked within `poll`.
//
// Source: KIP-429, KIP-441, KIP-447; docs/internals/architecture.md, "Streams".

import type { GroupConsumer } from "../../../client/group_consumer.ts";
import { readProducerSettings } from "../../../client/producer/producer_settings.ts";
import { giveWay } from "../../../platform/host/host.ts";
import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import type { InstanceMeters } from "../metrics/instance_meters.ts";
import { plainRecord } from "../task/input_fields.ts";
import type { GlobalState } from "../task/task_api.ts";
import type { BadRecordHook, TaskHost } from "../task/task_host.ts";
import type { Serde } from "../serde.ts";
import {
  type DecodePreparer,
  decodePreparer,
  prepareSerdes,
} from "../topology/prepare_serdes.ts";
import { Clients, type ClientsParts } from "./clients.ts";
import { BACKLOG_RECORDS, CommitTimes } from "./commit_times.ts";
import { Committer } from "./committer.ts";
import { DropWarnings } from "./drop_warnings.ts";
import { ErasureWatch } from "./erasure_watch.ts";
import { initTransactions } from "./exactly_once.ts";
import { GlobalRecordsErased, LostPlace } from "./failures.ts";
import { GlobalTables } from "./global_tables.ts";
import type { HostPartitions } from "./assignment/group_messages.ts";
import type { Hooks } from "./hooks.ts";
import { LocalTasks } from "./local_tasks.ts";
import { Outbox } from "./outbox.ts";
import { Purge } from "./purge.ts";
import { type RestoreHook, Restorer } from "./restorer.ts";
import { StreamsAssignor } from "./assignment/streams_assignor.ts";
import { topicsToRead, topicsToWrite } from "./assignment/subscription.ts";
import { TaskTurns } from "./task_turns.ts";
import { WATERMARK_INTERVAL_MS, Watermarks } from "./watermarks/watermarks.ts";
import type { Place } from "./work_plan.ts";
import type { PipelinePlan } from "./watermarks/pipeline.ts";
import { TableLoads } from "./watermarks/table_loads.ts";

/** The longest wait for records: timers may be due. */
const POLL_MAX_MS = 100;
/** The time that all members of a group have for their last join. */
const STOP_ALL_MS = 60_000;

export interface WorkerParts extends ClientsParts {
  readonly plan: PipelinePlan;
  readonly meters: InstanceMeters;
  readonly onWarning: (message: string) => void;
  readonly onBadRecord?: BadRecordHook;
  readonly beforeRecords: Hooks["beforeRecords"];
  readonly onRestore: RestoreHook;
  /** Whether the other instances should take over at once if this one has failed. */
  readonly leavesAfter: (error: Error) => boolean;
  /** Notified of what this instance does: it waits for tasks, or runs those that it has. */
  readonly onState: (state: "REBALANCING" | "RUNNING") => void;
}

/** A commit that is rejected during a rebalance is retried the next time. */
async function inPassing(commit: Promise<void>): Promise<void> {
  try {
    await commit;
  } catch (error) {
    const mayWait = error instanceof KafkaError &&
      error.errorName === "REBALANCE_IN_PROGRESS";
    if (!mayWait) throw error;
  }
}

export class Worker {
  /** True once the group has accepted an offset commit of this run. */
  hasCommitted = false;
  readonly #parts: WorkerParts;
  readonly #consumer: GroupConsumer;
  readonly #clients: Clients;
  readonly #assignor: StreamsAssignor;
  readonly #outbox: Outbox;
  readonly #committer: Committer;
  readonly #turns: TaskTurns;
  readonly #tasks: LocalTasks;
  readonly #globals: GlobalTables | null;
  readonly #purge: Purge;
  readonly #erasures: ErasureWatch;
  readonly #watermarks: Watermarks;
  readonly #tableLoads: TableLoads;
  readonly #drops: DropWarnings;
  #upstreamDueMs = 0;
  /** Each resolves a request for an early commit. */
  readonly #commitRequests: (() => void)[] = [];
  readonly #prepareDecode: DecodePreparer;
  #preparedSerdes: readonly Serde<unknown>[] = [];
  readonly #commitTimes: CommitTimes;
  #hosts: readonly HostPartitions[] = [];
  #nextRebalanceMs: number | null = null;
  #isStopping = false;
  #failure: Error | null = null;

  constructor(parts: WorkerParts) {
    const { host, settings, plan, instance } = parts;
    const { config, isExactlyOnce } = settings;
    this.#parts = parts;
    this.#prepareDecode = decodePreparer(plan, settings.applicationId);
    this.#assignor = new StreamsAssignor({
      plan,
      settings,
      processId: instance.id,
      admin: () => this.#clients.admin,
      onWarning: parts.onWarning,
      wallMs: () => host.clock.wallMs(),
      offsetSums: () => this.#tasks.offsetSums(),
      onWork: (work) => {
        this.#hosts = work.hosts;
        this.#nextRebalanceMs = work.nextRebalanceMs;
        this.#tasks.assign(work);
      },
      onProblem: (error) => {
        this.#tasks.assign(null);
        this.#fail(error);
      },
    });
    this.#clients = new Clients(parts, this.#assignor);
    const { consumer, producer, restoreConsumer, admin } = this.#clients;
    const outbox = this.#outbox = new Outbox(producer);
    this.#consumer = consumer;
    this.#commitTimes = new CommitTimes(settings);
    this.#committer = new Committer({
      consumer,
      producer,
      outbox,
      isExactlyOnce,
    });
    this.#purge = new Purge(admin, plan, settings);
    this.#drops = new DropWarnings(parts.onWarning);
    const following = { ...parts, clock: host.clock, admin, consumer };
    this.#watermarks = new Watermarks(following);
    this.#tableLoads = new TableLoads(following);
    this.#turns = new TaskTurns({
      clock: host.clock,
      meters: parts.meters,
      idleMs: config["max.task.idle.ms"],
      lagOf: (topic, partition) => consumer.lag({ topic, partition }),
    });
    const onFailure = (error: Error) => this.#fail(error);
    const erasures = this.#erasures = new ErasureWatch(
      admin.cluster,
      plan,
      settings.applicationId,
    );
    const shared = {
      ...parts,
      taskHost: this.#taskHost(),
      erasures,
      onFailure,
    };
    this.#globals = plan.globalTables.length === 0
      ? null
      : new GlobalTables(shared);
    this.#tasks = new LocalTasks({
      ...shared,
      roleOf: (subtopology) => this.#watermarks.roleOf(subtopology),
      globals: () => this.globals,
      consumer,
      admin,
      restorer: new Restorer({
        consumer: restoreConsumer,
        onProgress: parts.onRestore,
        onCaughtUp: () => consumer.requestRejoin(),
        onFailure,
        acceptableLag: config["acceptable.recovery.lag"],
      }),
      cleanupMs: config["state.cleanup.delay.ms"],
      nowMs: () => host.clock.monotonicMs(),
    });
  }

  /** The hosts at which the state of partitions can be queried. */
  get hosts(): readonly HostPartitions[] {
    return this.#hosts;
  }

  get tasks(): LocalTasks {
    return this.#tasks;
  }

  get globals(): GlobalState | null {
    return this.#globals?.state ?? null;
  }

  /** How many partitions a topic has; 0 if that is not known here. */
  partitionCount(topic: string): number {
    const { metadata } = this.#consumer.cluster;
    return metadata.topics.get(topic)?.partitions.length ?? 0;
  }

  /**
   * Works until it is stopped.
   *
   * @throws The error that stops it.
   */
  async run(): Promise<void> {
    const { plan, settings, onState } = this.#parts;
    try {
      onState("REBALANCING");
      plan.pipeline?.onCommitRequest(() =>
        new Promise((resolve) => {
          this.#commitRequests.push(resolve);
          this.#consumer.wakeup();
        })
      );
      const isExactlyOnce = settings.isExactlyOnce;
      this.#preparedSerdes = await prepareSerdes(plan, settings.applicationId);
      await Promise.all([
        this.#globals?.load(),
        isExactlyOnce
          ? initTransactions(
            this.#clients.producer,
            settings.applicationId,
            settings.producer,
          )
          : null,
      ]);
      this.#consumer.subscribe(topicsToRead(plan, settings.applicationId), {
        onAssigned: async () => {
          await this.#giveUp(this.#tasks.outdatedInputs());
          await this.#watermarks.refresh();
          if (this.#failure === null) await this.#assignor.createOwnTopics();
          this.#tasks.take();
          void this.#clients.lookUp(
            topicsToWrite(plan, settings.applicationId),
          );
        },
        onRevoked: (partitions) => this.#giveUp(partitions),
        onLost: () => this.#fail(new LostPlace()),
      });
      while (!this.#isStopping) await this.#round();
      await this.#commit();
      await this.#watermarks.finish(
        this.#tasks.running,
        () => this.#committer.begin(),
      );
      await this.#commit();
      this.#tasks.keep();
      await this.#clients.leave();
    } catch (error) {
      if (this.#parts.leavesAfter(error as Error)) await this.#clients.leave();
      throw error;
    } finally {
      plan.pipeline?.onCommitRequest(null);
      await this.#end();
    }
  }

  /** Makes it commit and stop. */
  stop(): void {
    this.#isStopping = true;
    this.#consumer.wakeup();
  }

  /** Joins once more, in place of `run`, to stop all instances of the application. */
  async stopAll(): Promise<void> {
    const { plan, settings, host } = this.#parts;
    const untilMs = host.clock.monotonicMs() + STOP_ALL_MS;
    this.#assignor.requestShutdown();
    let isKnown = false;
    this.#consumer.subscribe(topicsToRead(plan, settings.applicationId), {
      // A rejoining static member needs another rebalance before the others see its
      // metadata.
      onAssigned: () => {
        if (!isKnown) this.#consumer.requestRejoin();
        isKnown = true;
      },
    });
    try {
      while (this.#failure === null && host.clock.monotonicMs() < untilMs) {
        await this.#consumer.poll(POLL_MAX_MS);
      }
      await this.#clients.leave();
    } finally {
      await this.#end();
    }
  }

  async #round(): Promise<void> {
    const { clock } = this.#parts.host;
    const isBusy = this.#process();
    const pause = this.#outbox.takePause();
    if (pause !== null) await pause;
    if (isBusy) await giveWay(clock);
    const nowMs = clock.monotonicMs();
    const requests = this.#commitRequests.splice(0);
    this.#commitTimes.hasBacklog = this.#tasks.backlog() > BACKLOG_RECORDS;
    if (this.#commitTimes.leftMs(nowMs) === 0) {
      await inPassing(this.#commit());
    } else if (nowMs >= this.#upstreamDueMs || requests.length > 0) {
      this.#upstreamDueMs = nowMs + WATERMARK_INTERVAL_MS;
      await inPassing(this.#commitUpstream());
    }
    for (const resolve of requests) resolve();
    this.#drops.run(nowMs);
    this.#purge.run(nowMs);
    this.#erasures.run(
      nowMs,
      () =>
        this.#tasks.running.flatMap(({ inputs }) =>
          inputs!.map(({ topic }) => topic)
        ),
    );
    if (this.#erasures.hasNews) await inPassing(this.#dropErased());
    this.#rejoinWhenDue();
    await this.#poll(isBusy);
  }

  /** It commits first: a rollback would repeat the other keys' records under at_least_once. */
  async #dropErased(): Promise<void> {
    await this.#commit();
    this.#erasures.markHandled();
    this.#tasks.dropErased();
    if ((this.#globals?.erasureCount ?? 0) < this.#erasures.globalCount) {
      this.#tasks.keep();
      throw new GlobalRecordsErased();
    }
  }

  async #poll(isBusy: boolean): Promise<void> {
    const { host: { clock }, meters } = this.#parts;
    const startMs = clock.monotonicMs();
    const leftMs = Math.max(this.#commitTimes.leftMs(startMs), 1);
    const chunks = await this.#consumer.poll(
      isBusy ? 0 : Math.min(POLL_MAX_MS, leftMs),
    );
    if (this.#failure !== null) throw this.#failure;
    for (const serde of this.#preparedSerdes) await serde.refresh!();
    for (const chunk of chunks) {
      await this.#parts.beforeRecords?.(
        chunk.topic,
        chunk.records.map(plainRecord),
      );
      const fetching = this.#prepareDecode(chunk.topic, chunk.records);
      if (fetching !== null) await fetching;
      this.#tasks.add(chunk);
    }
    meters.polls.record(clock.monotonicMs() - startMs);
    const wallMs = clock.wallMs();
    meters.age(wallMs);
    for (const { engine } of this.#tasks.all) engine.meters.age(wallMs);
  }

  /** @returns Whether there is more to do. */
  #process(): boolean {
    const { host, settings, onState } = this.#parts;
    this.#committer.begin();
    this.#tasks.tend();
    const { running, areReady } = this.#tasks;
    onState(areReady ? "RUNNING" : "REBALANCING");
    this.#tableLoads.run(running);
    const isBusy = this.#turns.run(
      running,
      () => !this.#commitTimes.isAsked && this.#outbox.hasSpace,
    );
    this.#watermarks.run(this.#tasks.all);
    if (this.#outbox.failure !== null) throw this.#outbox.failure;
    if (running.some((task) => task.hasChanged)) {
      this.#commitTimes.changed(host.clock.monotonicMs());
    }
    this.#tasks.balanceBuffers(
      settings.config["buffered.records.per.partition"],
    );
    return isBusy;
  }

  async #giveUp(partitions: readonly Place[]): Promise<void> {
    if (this.#tasks.isAnyOf(partitions)) await this.#commit();
    this.#tasks.giveUp(partitions);
  }

  /** Watermarks wait for these tasks, so they commit early where that changes no output. */
  async #commitUpstream(): Promise<void> {
    const tasks = this.#tasks.running.filter(({ role }) => role.isUpstream);
    for (const task of tasks) task.hasChanged ||= task.hasMoved(this.#consumer);
    // A transaction covers all tasks.
    if (this.#parts.settings.isExactlyOnce) return;
    // Waiting for the calls of `mapValuesAsync` would stall all tasks.
    const ready = tasks.filter(({ engine, cachesResults, subtopology }) =>
      !engine.hasPending && !cachesResults &&
      this.#watermarks.isAwaited(subtopology)
    );
    this.#purge.note(await this.#committer.commit(ready));
  }

  async #commit(): Promise<void> {
    const { host: { clock }, meters } = this.#parts;
    const startMs = clock.monotonicMs();
    this.#commitTimes.committed();
    const offsets = await this.#committer.commit(this.#tasks.running);
    this.#purge.note(offsets);
    this.hasCommitted ||= offsets.length > 0;
    meters.commits.record(clock.monotonicMs() - startMs);
  }

  #taskHost(): Omit<TaskHost, "stores"> {
    const { host, settings, onBadRecord } = this.#parts;
    const outbox = this.#outbox;
    return {
      applicationId: settings.applicationId,
      cacheBytesMax: settings.config["statestore.cache.max.bytes"],
      recordBytesMax:
        readProducerSettings(settings.producer).sender.requestMaxBytes,
      emitIntervalMs: 1000,
      mayReplay: true,
      wallMs: () => host.clock.wallMs(),
      after: (ms, run) => host.clock.after(ms, run),
      wake: () => this.#consumer.wakeup(),
      emit: outbox.emit.bind(outbox),
      withPartitionCount: outbox.withPartitionCount.bind(outbox),
      requestCommit: () => void (this.#commitTimes.isAsked = true),
      onBadRecord,
      onDrop: (cause, node, record) => this.#drops.add(cause, node, record),
    };
  }

  #rejoinWhenDue(): void {
    const nextMs = this.#nextRebalanceMs;
    if (nextMs === null || this.#parts.host.clock.wallMs() < nextMs) return;
    this.#nextRebalanceMs = null;
    this.#consumer.requestRejoin();
  }

  #fail(error: Error): void {
    this.#failure ??= error;
    this.#consumer.wakeup();
  }

  /** Rolls back uncommitted work, and closes all connections. */
  async #end(): Promise<void> {
    try {
      this.#tasks.close();
      this.#drops.run(Infinity);
    } finally {
      this.#globals?.close();
      await this.#clients.close();
    }
  }
}
