// A stream application as programs run it.
//
//   createStreams(host, topology, config, hooks) → start() → … → close()
//
// Its states are those of Kafka Streams. What an instance loses to others, it gets over
// by itself: it begins anew, with the state that it has on the disk.
//
// Source: Kafka Streams developer guide, "Running Streams Applications", "Interactive
// Queries"; KIP-671 (uncaught exceptions).

import type { ConfigTexts } from "../../client/client_settings.ts";
import { FatalTransactionError } from "../../client/transaction_errors.ts";
import type { Databases } from "../../host/database.ts";
import { type ClientHost, sleep } from "../../host/host.ts";
import { KafkaError } from "../../wire/kafka/errors.ts";
import { MemoryDatabases } from "../state/memory_databases.ts";
import { InstanceState } from "../state/instance_state.ts";
import type { BadRecordHook } from "../task/task_host.ts";
import type { TopologyPlan } from "../topology/plan.ts";
import { type StoreOwner, StoreQueries } from "./store_queries.ts";
import type { RestoreHook } from "./restorer.ts";
import { readStreamsSettings, type StreamsSettings } from "./settings.ts";
import { RefusedWork } from "./leader_answers.ts";
import { LostPlace, Worker } from "./worker.ts";

/** What an application needs of the world. */
export interface StreamsHost extends ClientHost {
  /** `null` where there are none: states are then read anew at each start. */
  readonly databases: Databases | null;
}

export type StreamsState =
  | "CREATED"
  | "REBALANCING"
  | "RUNNING"
  | "PENDING_SHUTDOWN"
  | "NOT_RUNNING"
  | "PENDING_ERROR"
  | "ERROR";

/** What an application may want to hear of, and decide. */
export interface Hooks {
  onState?(now: StreamsState, before: StreamsState): void;
  /** Told of a store's way to the end of its changelog. */
  onRestore?(...progress: Parameters<RestoreHook>): void;
  /** Decides on a record that cannot be read, processed or written; without it all fail. */
  readonly onBadRecord?: BadRecordHook;
  /** Decides what follows on a failure; without it this instance stops. */
  onError?(error: Error): Decision;
}

/** A topology that is ready to run. */
export interface Runnable {
  readonly plan: TopologyPlan;
}

/** What follows on a failure. */
export type Decision = "restart" | "stop" | "stopAll";

const RESTART_PAUSE_MS = 200;

/**
 * Makes an instance of an application.
 *
 * @param config Kafka's own keys: `application.id` and `bootstrap.servers` at least.
 * @throws {ConfigError} Where the configuration is wrong.
 */
export function createStreams(
  host: StreamsHost,
  topology: Runnable,
  config: ConfigTexts,
  hooks: Hooks = {},
): Streams {
  return new Streams(host, topology.plan, readStreamsSettings(config), hooks);
}

export class Streams {
  readonly #host: StreamsHost;
  readonly #plan: TopologyPlan;
  readonly #settings: StreamsSettings;
  readonly #hooks: Hooks;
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
  }

  get state(): StreamsState {
    return this.#state;
  }

  /** Why it has stopped by itself; `null` where it has not. */
  get failure(): Error | null {
    return this.#failure;
  }

  /** Resolves when it has stopped, whatever the reason. */
  get ended(): Promise<void> {
    return this.#ended ?? Promise.resolve();
  }

  /**
   * Begins to work, and resolves when all tasks of this instance run.
   *
   * @throws What keeps it from that.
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
    await Promise.race([running, this.#ended]);
    if (this.#failure !== null) throw this.#failure;
  }

  /** Commits what is done, and stops. */
  async close(): Promise<void> {
    if (this.#state === "CREATED") return this.#set("NOT_RUNNING");
    if (this.#state === "REBALANCING" || this.#state === "RUNNING") {
      this.#set("PENDING_SHUTDOWN");
      this.#worker?.stop();
    }
    await this.#ended;
  }

  /**
   * A store, as far as this instance has it.
   *
   * @throws {KafkaError} Where none of its tasks runs here at the moment.
   */
  store<S>(name: string): S {
    return this.#queries().store<S>(name);
  }

  /** Which instance has a key, where they say so (`application.server`). */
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
    const memory = new MemoryDatabases();
    let instance: InstanceState | null = null;
    try {
      instance = new InstanceState({
        databases: this.#host.databases ?? memory,
        directory: `${config["state.dir"]}/${applicationId}`,
        randomBytes: (count) => this.#host.randomBytes(count),
      });
      while (await this.#work(instance)) {
        await sleep(this.#host.clock, RESTART_PAUSE_MS);
      }
      this.#set(this.#failure === null ? "NOT_RUNNING" : "ERROR");
    } catch (error) {
      this.#failure = error as Error;
      this.#set("ERROR");
    } finally {
      this.#worker = null;
      instance?.close();
    }
  }

  /** One life. @returns Whether another one follows. */
  async #work(instance: InstanceState): Promise<boolean> {
    if (this.#state === "PENDING_SHUTDOWN") return false;
    const after = { decision: "stop" as Decision };
    const worker = this.#newWorker(instance, (error) => {
      after.decision = this.#decide(error);
      // Others would only fail with the same record where all are to stop.
      return after.decision === "stop";
    });
    this.#worker = worker;
    try {
      await worker.run();
      return false;
    } catch (error) {
      // Another life ends at once where the application is being closed.
      if (after.decision === "restart") return true;
      this.#failure = error as Error;
      this.#set("PENDING_ERROR");
      if (after.decision === "stopAll") {
        await this.#newWorker(instance, () => true).stopAll().catch(() => {
          // The others hear nothing where the cluster cannot be reached.
        });
      }
      return false;
    }
  }

  #decide(error: Error): Decision {
    if (isLossOfPlace(error)) return "restart";
    if (error instanceof RefusedWork && error.isShutdown) return "stop";
    return this.#hooks.onError?.(error) ?? "stop";
  }

  #newWorker(
    instance: InstanceState,
    leavesAfter: (error: Error) => boolean,
  ): Worker {
    return new Worker({
      host: this.#host,
      settings: this.#settings,
      plan: this.#plan,
      instance,
      leavesAfter,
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
    this.#hooks.onState?.(state, before);
    if (state === "RUNNING") this.#onRunning?.();
  }
}

/** Errors of one that others have taken the place of: it begins anew. */
const OF_LOST_PLACE: ReadonlySet<string> = new Set([
  "UNKNOWN_MEMBER_ID",
  "ILLEGAL_GENERATION",
  "REBALANCE_IN_PROGRESS",
]);

function isLossOfPlace(error: Error): boolean {
  return error instanceof LostPlace || error instanceof FatalTransactionError ||
    error instanceof KafkaError && OF_LOST_PLACE.has(error.errorName);
}
