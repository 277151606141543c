// A stream application as programs run it.
//
//   createStreams(host, topology, config, hooks) → start() → … → close()
//
// Its states are those of Kafka Streams. An instance that loses its tasks to others
// recovers by itself: it restarts with the state that it has on disk.
//
// Source: Kafka Streams developer guide, "Running Streams Applications", "Interactive
// Queries"; KIP-671 (uncaught exceptions).

import { createAdmin } from "../../../client/admin.ts";
import type { ConfigTexts } from "../../../client/client_settings.ts";
import { race } from "../../../platform/base/race.ts";
import type { Databases } from "../../../platform/host/database.ts";
import { type Backoff, backoffMs } from "../../../platform/base/backoff.ts";
import type { LibraryHost } from "../../../platform/host/library_host.ts";
import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import { InstanceMeters } from "../metrics/instance_meters.ts";
import type { StreamsMetric } from "../metrics/meters.ts";
import { InstanceState } from "../state/instance_state.ts";
import type { TopologyPlan } from "../topology/plan.ts";
import {
  GlobalRecordsErased,
  GlobalTopicRecreated,
  isLossOfPlace,
  isOutage,
} from "./failures.ts";
import type { Decision, Hooks, StreamsState } from "./hooks.ts";
import { claimName } from "./assignment/member_name.ts";
import { storeView } from "./store_view.ts";
import { type StoreOwner, StoreQueries } from "./store_queries.ts";
import { readStreamsSettings, type StreamsSettings } from "./settings.ts";
import { AssignmentRejectedError } from "./assignment/leader_assignment.ts";
import { Worker } from "./worker.ts";

export type { Decision, Hooks, StreamsState };

/** What an application needs from its host. */
export interface StreamsHost extends LibraryHost {
  readonly databases: Databases;
}

/** A topology that is ready to run. */
export interface Runnable {
  readonly plan: TopologyPlan;
}

/** After a failure that `onError` retries. It stays below the default session timeout. */
const RESTART_BACKOFF: Backoff = { firstMs: 200, maxMs: 30_000 };
/** After a rebalance or an outage, when the instance's tasks wait for it. */
const RECOVERY_BACKOFF: Backoff = { firstMs: 200, maxMs: 2000 };
/** A run that lasts this long resets the backoff. */
const STABLE_MS = 60_000;

/**
 * Creates an instance of an application.
 *
 * @param config Kafka settings: `application.id` and `bootstrap.servers` at least.
 * @throws {ConfigError} If the configuration is wrong.
 */
export function createStreams(
  host: StreamsHost,
  topology: Runnable,
  config: ConfigTexts,
  hooks: Hooks = {},
): Streams {
  const { plan } = topology;
  return new Streams(host, plan, readStreamsSettings(config, plan), hooks);
}

export class Streams {
  readonly #host: StreamsHost;
  readonly #plan: TopologyPlan;
  readonly #settings: StreamsSettings;
  readonly #hooks: Hooks;
  readonly #meters: InstanceMeters;
  /** `undefined` until the brokers have been queried. */
  #memberName: string | null | undefined;
  /** Ends what the instance waits for between two workers. */
  #interrupt = () => {};
  #backoff = RECOVERY_BACKOFF;
  #hasStarted = false;
  /** Whether the program waits for the end, or polls `state` or `failure` after the start. */
  #isWatched = false;
  #isFailureRead = false;
  #restoreExitCode: (() => void) | undefined;
  #waitUntilMs = -Infinity;
  #state: StreamsState = "CREATED";
  #worker: Worker | null = null;
  #ended: Promise<void> | null = null;
  #failure: Error | null = null;
  #onRunning: (() => void) | null = null;

  constructor(
    host: StreamsHost,
    plan: TopologyPlan,
    settings: StreamsSettings,
    hooks: Hooks,
  ) {
    this.#host = host;
    this.#plan = plan;
    this.#settings = settings;
    this.#hooks = hooks;
    this.#meters = new InstanceMeters(settings.clientId, host.clock.wallMs());
  }

  /** The current state of this instance. */
  get state(): StreamsState {
    this.#isWatched ||= this.#hasStarted;
    return this.#state;
  }

  /** The error that stopped the instance; `null` if there is none. Unless it is read, the process exits with 1. */
  get failure(): Error | null {
    this.#isWatched ||= this.#hasStarted;
    this.#isFailureRead ||= this.#failure !== null;
    this.#restoreExitCode?.();
    return this.#failure;
  }

  /** Resolves when it has stopped, whatever the reason. */
  get ended(): Promise<void> {
    this.#isWatched = true;
    return this.#ended ?? Promise.resolve();
  }

  /**
   * Starts processing, and resolves when all tasks of this instance are running.
   *
   * @throws The error that prevents the start.
   */
  async start(): Promise<void> {
    if (this.#state !== "CREATED") {
      throw new Error(
        `This application was started before: it is ${this.#state}`,
      );
    }
    this.#set("REBALANCING");
    const running = new Promise<void>((done) => this.#onRunning = done);
    this.#ended = this.#live();
    await race([running, this.#ended]);
    if (this.#failure !== null) throw this.#failure;
    this.#hasStarted = true;
  }

  /** Commits the processed records and stops. */
  async close(): Promise<void> {
    if (this.#state === "CREATED") return this.#set("NOT_RUNNING");
    if (this.#state === "REBALANCING" || this.#state === "RUNNING") {
      this.#set("PENDING_SHUTDOWN");
      this.#interrupt();
      this.#worker?.stop();
    }
    await this.ended;
  }

  /**
   * The local part of a store.
   *
   * @throws {KafkaError} If none of its tasks runs here at the moment.
   */
  store<S>(name: string): S {
    return storeView(name, () => this.#queries().stores(name));
  }

  /** The instance's metrics, under their Kafka Streams names. */
  metrics(): StreamsMetric[] {
    const tasks = this.#worker?.tasks.all.map(({ engine }) => engine) ?? [];
    return this.#meters.readWith(this.#host.clock.wallMs(), tasks);
  }

  /** The instance that owns a key, if instances set `application.server`. */
  ownerOf(store: string, key: unknown): StoreOwner {
    return this.#queries().ownerOf(store, key);
  }

  #queries(): StoreQueries {
    if (this.#worker === null) {
      throw new KafkaError(
        "INVALID_REQUEST",
        `The application is ${this.#state}: its stores can be read while it runs`,
      );
    }
    return new StoreQueries(this.#plan, this.#settings, this.#worker);
  }

  async #live(): Promise<void> {
    const { applicationId, config } = this.#settings;
    let instance: InstanceState | null = null;
    try {
      instance = new InstanceState({
        databases: this.#host.databases,
        directory: config["state.dir"],
        applicationId,
        onWarning: (message) => this.#warn(message),
        randomBytes: (count) => this.#host.randomBytes(count),
      });
      const { clock } = this.#host;
      for (let failureCount = 1;; failureCount++) {
        const startMs = clock.monotonicMs();
        if (!await this.#work(instance)) break;
        if (clock.monotonicMs() - startMs >= STABLE_MS) failureCount = 1;
        await this.#backOff(failureCount);
      }
      this.#set(this.#failure === null ? "NOT_RUNNING" : "ERROR");
    } catch (error) {
      this.#failure = error as Error;
      this.#set("ERROR");
    } finally {
      this.#worker = null;
      instance?.close();
    }
    if (this.#failure !== null && this.#hasStarted) this.#report(this.#failure);
  }

  async #backOff(failureCount: number): Promise<void> {
    if (this.#state === "PENDING_SHUTDOWN") return;
    await new Promise<void>((resolve) => {
      const cancel = this.#host.clock.after(
        backoffMs(this.#backoff, failureCount),
        resolve,
      );
      this.#interrupt = () => {
        cancel();
        resolve();
      };
      this.#set("REBALANCING");
    });
  }

  /** A process must not live on, or exit with 0, without knowing that it has stopped processing. */
  #report(failure: Error): void {
    const { crash, failAtExit } = this.#host;
    if (crash === undefined || this.#isFailureRead) return;
    if (!this.#isWatched && this.#hooks.onState === undefined) {
      return crash(failure);
    }
    this.#warn(
      `Application ${this.#settings.applicationId} has stopped: ${failure.message}`,
    );
    this.#restoreExitCode = failAtExit?.();
  }

  /** One run. @returns Whether another one follows. */
  async #work(instance: InstanceState): Promise<boolean> {
    if (this.#state === "PENDING_SHUTDOWN") return false;
    let decision: Decision | undefined;
    const decide = (error: Error) => decision ??= this.#decide(error);
    try {
      if (this.#memberName === undefined) await this.#claimName(instance);
      if (this.#state as StreamsState === "PENDING_SHUTDOWN") return false;
      // If all instances are to stop, the others would only fail on the same record.
      this.#worker = this.#newWorker(
        instance,
        (error) => decide(error) === "stop",
      );
      await this.#worker.run();
      return false;
    } catch (error) {
      const failure = error as Error;
      // The next run ends at once if the application is being closed.
      if (decide(failure) === "restart") {
        this.#warn(`${failure.message}; resuming from the last commit`);
        return true;
      }
      this.#failure = failure;
      this.#set("PENDING_ERROR");
      if (decide(failure) === "stopAll") {
        await this.#newWorker(instance, () => true).stopAll().catch(() => {
          // The other instances are not notified if the cluster is unreachable.
        });
      }
      return false;
    }
  }

  async #claimName(instance: InstanceState): Promise<void> {
    const admin = createAdmin(this.#host, this.#settings.consumer);
    this.#interrupt = () => admin.close();
    try {
      this.#memberName = await claimName(
        admin,
        this.#settings,
        this.#plan,
        instance,
      );
    } catch (error) {
      if (this.#state !== "PENDING_SHUTDOWN") throw error;
    } finally {
      admin.close();
    }
  }

  #decide(error: Error): Decision {
    this.#backoff = RECOVERY_BACKOFF;
    if (
      error instanceof GlobalTopicRecreated ||
      error instanceof GlobalRecordsErased
    ) return "restart";
    if (isLossOfPlace(error) || isOutage(error) && this.#mayWait()) {
      return "restart";
    }
    if (error instanceof AssignmentRejectedError && error.isShutdown) {
      return "stop";
    }
    this.#meters.failureCount++;
    this.#backoff = RESTART_BACKOFF;
    if (this.#hooks.onError === undefined) return "stop";
    const decision = this.#hooks.onError(error) ?? "stop";
    this.#isFailureRead = decision !== "restart";
    return decision;
  }

  /** An application that has worked waits for its cluster, for `task.timeout.ms`. */
  #mayWait(): boolean {
    const nowMs = this.#host.clock.monotonicMs();
    if (this.#worker?.hasCommitted) {
      this.#waitUntilMs = nowMs + this.#settings.config["task.timeout.ms"];
    }
    return nowMs < this.#waitUntilMs && this.#state !== "PENDING_SHUTDOWN";
  }

  #warn(message: string): void {
    if (this.#hooks.onWarning) this.#hooks.onWarning(message);
    else this.#host.warn?.(message);
  }

  #newWorker(
    instance: InstanceState,
    leavesAfter: (error: Error) => boolean,
  ): Worker {
    const onWarning = (message: string): void => this.#warn(message);
    return new Worker({
      // The clients warn through the host, such as when they skip deleted input.
      host: { ...this.#host, warn: onWarning },
      settings: this.#settings,
      plan: this.#plan,
      instance,
      memberName: this.#memberName ?? null,
      meters: this.#meters,
      onWarning,
      leavesAfter,
      beforeRecords: this.#hooks.beforeRecords,
      onBadRecord: this.#hooks.onBadRecord,
      onRestore: (...progress) => this.#hooks.onRestore?.(...progress),
      onState: (state) => {
        const isEnding = this.#state.startsWith("PENDING");
        if (!isEnding) this.#set(state);
      },
    });
  }

  #set(state: StreamsState): void {
    const before = this.#state;
    if (state === before) return;
    this.#state = state;
    this.#meters.isAlive = state === "RUNNING" || state === "REBALANCING";
    this.#hooks.onState?.(state, before);
    if (state === "RUNNING") this.#onRunning?.();
  }
}
