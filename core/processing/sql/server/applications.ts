// Runs persistent queries as stream applications. One that fails is restarted with
// increasing backoff.

import { removeInstanceStates } from "../../streams/state/instance_state.ts";
import { nextBackoffMs } from "../../../platform/base/backoff.ts";
import type { CommittedOffset } from "../../../client/group/group_offsets.ts";
import { decodeOffsetMetadata } from "../../streams/runtime/offset_metadata.ts";
import type { Admin } from "../../../client/admin.ts";
import {
  createStreams,
  type StreamsHost,
} from "../../streams/runtime/streams.ts";
import type { SqlCluster } from "../cluster/cluster.ts";
import type { QueryState } from "./query_state.ts";
import { RecentValues } from "./recent_values.ts";
import {
  expireWindows,
  outputRetentionMs,
  provideRowsTopic,
} from "./state_topics.ts";
import { applicationConfig } from "../plan/settings.ts";
import { buildTopology } from "../topology/build.ts";
import {
  groupOfQuery,
  type Job,
  type QueryFailure,
  type Runner,
} from "./world.ts";
import type {
  Application,
  PipelinePlan,
} from "../../streams/runtime/watermarks/pipeline.ts";
import { readBacklog } from "./backlog.ts";

const PAUSE_MS = { first: 500, max: 60_000 };
/** A query is running before it reads a record, so a bad record fails it only afterwards. */
const RECOVERED_MS = 5000;
const EXPIRY_INTERVAL_MS = 600_000;

interface ApplicationOptions {
  readonly host: StreamsHost;
  readonly admin: Admin;
  readonly cluster: SqlCluster;
  readonly config: ReadonlyMap<string, string>;
  readonly serviceId: string;
  readonly directory: string;
  note(line: string): void;
}

interface Life {
  isOver: boolean;
  /** Interrupts its current work. */
  interrupt(): void;
  failure: QueryFailure | null;
  ended?: Promise<void>;
}

export class Applications implements Runner {
  readonly hasStateTopics = true;
  readonly #options: ApplicationOptions;
  readonly #lives = new Map<string, Life>();
  readonly #retentions: RecentValues<number>;
  readonly #counts: RecentValues<ReadonlyMap<string, number>>;
  readonly #backlogs: RecentValues<number | null>;

  constructor(options: ApplicationOptions) {
    this.#options = options;
    this.#retentions = new RecentValues(options.host.clock, Infinity);
    this.#counts = new RecentValues<ReadonlyMap<string, number>>(
      options.host.clock,
      new Map(),
    );
    this.#backlogs = new RecentValues<number | null>(options.host.clock, null);
  }

  start(job: Job): Promise<void> {
    const life: Life = { isOver: false, interrupt() {}, failure: null };
    life.ended = this.#live(job, life);
    this.#lives.set(job.id, life);
    return Promise.resolve();
  }

  async #live(job: Job, life: Life): Promise<void> {
    const { host: { clock }, note } = this.#options;
    for (
      let pauseMs = PAUSE_MS.first;
      !life.isOver;
      pauseMs = nextBackoffMs(pauseMs, PAUSE_MS.max)
    ) {
      const beganMs = clock.monotonicMs();
      try {
        await this.#run(job, life);
      } catch (error) {
        if (life.isOver) return;
        if (clock.monotonicMs() - beganMs > PAUSE_MS.max) {
          pauseMs = PAUSE_MS.first;
        }
        life.failure = {
          message: (error as Error).message,
          atMs: clock.wallMs(),
        };
        note(`${job.id} restarts in ${pauseMs} ms: ${life.failure.message}`);
        const pause = Promise.withResolvers<void>();
        life.interrupt = pause.resolve;
        await pause.promise.then(clock.after(pauseMs, pause.resolve));
      }
    }
  }

  async #run(job: Job, life: Life): Promise<void> {
    const { host, cluster, config, directory } = this.#options;
    const { state } = job;
    const topology = buildTopology(
      { ...await job.prepare(), state },
      job.scope,
    );
    if (state?.kind === "rows") await provideRowsTopic(cluster, state);
    await this.#commitStarts(job);
    if (life.isOver) return;
    const plan: PipelinePlan = { ...topology.plan, pipeline: job.pipeline };
    const streams = createStreams(
      host,
      { plan },
      new Map([
        // Until the query notices added partitions, its table silently lacks their records.
        ["main.consumer.metadata.max.age.ms", "10000"],
        ...config,
        ...applicationConfig(job.settings),
        ["auto.offset.reset", "earliest"],
        // Another server may have dropped the sink and deleted its topic.
        ["producer.allow.auto.create.topics", "false"],
        ["state.dir", directory],
        ["application.id", this.#groupOf(job.id)],
      ]),
      {
        beforeRecords: job.beforeRecords,
        onWarning: (line) => this.#options.note(`${job.id}: ${line}`),
      },
    );
    life.interrupt = () => void streams.close();
    await streams.start();
    const cancelRecovery = host.clock.after(
      RECOVERED_MS,
      () => life.failure = null,
    );
    const stopExpiry = this.#keepExpiring(job);
    await streams.ended;
    cancelRecovery();
    stopExpiry();
    if (streams.failure !== null) throw streams.failure;
  }

  /** @returns A function that stops it. */
  #keepExpiring({ id, state }: Job): () => void {
    if (state === null || state.retentionMs === null) return () => {};
    const { admin, cluster, host: { clock }, note } = this.#options;
    let isStopped = false, wasDenied = false;
    const expire = (): void => {
      cancel = clock.after(EXPIRY_INTERVAL_MS, expire);
      this.#readRetentionMs(state)
        .then((retentionMs) =>
          expireWindows(admin, cluster, state, retentionMs)
        )
        .catch(({ message, errorName }) => {
          const isDenied = errorName === "TOPIC_AUTHORIZATION_FAILED";
          if (isStopped || isDenied && wasDenied) return;
          wasDenied = isDenied;
          note(
            `${id}: cannot delete expired windows from ${state.topic}: ` +
              (isDenied
                ? "results are unaffected; to free their space, grant the server Delete on that topic"
                : message),
          );
        });
    };
    let cancel = clock.after(0, expire);
    return () => {
      isStopped = true;
      cancel();
    };
  }

  /** This fails once if another server's instance has joined meanwhile: that one has committed them. */
  async #commitStarts({ id, starts }: Job): Promise<void> {
    for (const [topic, offsets] of Object.entries(starts)) {
      const known = await this.committed(id, topic);
      const missing = offsets.flatMap((offset, partition) =>
        offset === 0 || partition in known ? [] : [{ topic, partition, offset }]
      );
      if (missing.length === 0) continue;
      for (
        const { error } of await this.#options.admin.alterGroupOffsets(
          this.#groupOf(id),
          missing,
        )
      ) {
        if (error !== null) throw error;
      }
    }
  }

  retentionMs(state: QueryState): Promise<number> {
    return this.#retentions.get(
      state.query.id,
      () => this.#readRetentionMs(state),
    );
  }

  async #readRetentionMs(state: QueryState): Promise<number> {
    const { admin, cluster } = this.#options;
    const { retentionMs, inheritsRetention } = state;
    if (retentionMs === null) return Infinity;
    return inheritsRetention
      ? Math.max(retentionMs, await outputRetentionMs(admin, cluster, state))
      : retentionMs;
  }

  backlog(application: Application, commitMs: number): Promise<number | null> {
    const { admin, cluster, host: { clock } } = this.#options;
    return this.#backlogs.get(
      application.applicationId,
      () => readBacklog(admin, cluster, clock, application, commitMs),
    );
  }

  counts(id: string): Promise<ReadonlyMap<string, number>> {
    return this.#counts.get(id, async () => {
      // A task commits its count with each of its inputs.
      const byTask = new Map<string, number>();
      for (const { metadata } of await this.#offsetsOf(id)) {
        for (const [key, count] of decodeOffsetMetadata(metadata).emitted) {
          byTask.set(key, Math.max(count, byTask.get(key) ?? 0));
        }
      }
      const sums = new Map<string, number>();
      for (const [key, count] of byTask) {
        const name = /^(.*:)\d+_\d+$/.exec(key)?.[1];
        if (name) sums.set(name, (sums.get(name) ?? 0) + count);
      }
      return sums;
    });
  }

  async #offsetsOf(id: string): Promise<CommittedOffset[]> {
    const [{ value, error }] = await this.#options.admin.listGroupOffsets([{
      group: this.#groupOf(id),
      partitions: null,
    }]);
    if (error !== null) throw error;
    return value!;
  }

  async committed(id: string, topic: string): Promise<number[]> {
    const offsets: number[] = [];
    for (const own of await this.#offsetsOf(id)) {
      if (own.topic === topic && own.offset >= 0) {
        offsets[own.partition] = own.offset;
      }
    }
    return offsets;
  }

  async stop(id: string): Promise<void> {
    const life = this.#lives.get(id);
    if (life === undefined) return;
    life.isOver = true;
    life.interrupt();
    await life.ended;
    this.#lives.delete(id);
    this.#retentions.delete(id);
    this.#counts.delete(id);
    this.#backlogs.delete(this.#groupOf(id));
  }

  async clean(id: string): Promise<void> {
    const { admin, host, directory, note } = this.#options;
    const group = this.#groupOf(id);
    try {
      removeInstanceStates(host.databases, directory, group);
      const [{ error }] = await admin.deleteGroups([group]);
      // The last server that stops it does the rest.
      if (
        error !== null && "errorName" in error &&
        error.errorName === "NON_EMPTY_GROUP"
      ) return;
      const topics = (await admin.listTopics()).map(({ name }) => name).filter((
        name,
      ) => name.startsWith(`${group}-`));
      if (topics.length > 0) await admin.deleteTopics(topics);
    } catch (error) {
      note(
        `topics or state of ${group} are left over: ${
          (error as Error).message
        }`,
      );
    }
  }

  failureOf(id: string): QueryFailure | null {
    return this.#lives.get(id)?.failure ?? null;
  }

  #groupOf(id: string): string {
    return groupOfQuery(this.#options.serviceId, id);
  }
}
