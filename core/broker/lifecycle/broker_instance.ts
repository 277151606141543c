// One run of a broker: the parts that exist before its startup, and its state. Each phase of
// the startup returns its own parts, and registers here how to close them.

import {
  ERROR,
  type LineFacts,
  stackOf,
} from "../../platform/logging/logger.ts";
import { ListenerTls } from "../auth/listener_tls.ts";
import { type OwnName, ownNameOf } from "../config/bound_listeners.ts";
import type { Broker, Logger } from "../api/broker.ts";
import type { BrokerServices } from "./broker_services.ts";
import type { FeatureSet } from "./feature_set.ts";
import { Configuration } from "../config/configuration.ts";
import { BrokerLimits, RESERVED_CONNECTIONS } from "../config/limits.ts";
import { windowsOf } from "../config/start_settings.ts";
import type { BrokerOptions } from "./broker_options.ts";
import { MonitorServer } from "../monitor/monitor_server.ts";
import { Monitoring } from "../common/monitoring.ts";
import { RestartForRecovery } from "./join_coordinator.ts";
import type { MetadataKeeper } from "../metadata_copy/metadata_keeper.ts";
import { BrokerLogger, logLevels } from "../../platform/config/log_levels.ts";
import type { ZnodeClient } from "../../platform/coordination/znode_client.ts";
import type { FilePool } from "../../log/segment/file_pool.ts";
import { segmentFiles } from "../../log/segment/open_files.ts";
import { BrokerMetrics } from "../../platform/metrics/broker_metrics.ts";
import { ServerLog } from "../../platform/monitor/server_log.ts";
import { RpcServer } from "../network/server.ts";
import { PendingReply } from "../network/reply.ts";
import type { FrameHandler } from "../network/server_connection.ts";
import { ClientQuotas } from "../quota_rates/client_quotas.ts";
import { ClusterClock } from "../../replication/replicas/cluster_clock.ts";
import { ClientStrain } from "../common/client_strain.ts";
import { EventHistory } from "../../platform/monitor/event_history.ts";

/** The parts of a broker whose startup is complete. */
export interface Serving {
  readonly broker: Broker;
  readonly services: BrokerServices;
  readonly znodes: ZnodeClient;
  readonly keeper: MetadataKeeper;
  readonly features: FeatureSet;
}

export class BrokerInstance {
  readonly options: BrokerOptions;
  /** The clock of `options.host`. */
  readonly clock: ClusterClock;
  readonly configuration: Configuration;
  readonly metrics = new BrokerMetrics();
  readonly log: ServerLog;
  readonly monitoring: Monitoring;
  readonly rpcServer: RpcServer;
  readonly http: MonitorServer;
  readonly files: FilePool;
  readonly ownName: OwnName;
  readonly listenerTls: ListenerTls;
  readonly quotas: ClientQuotas;
  /** Resolves when the broker has failed or must restart. */
  readonly failed: Promise<Error>;

  /** The result of the startup, for callbacks that may also run before it is complete. */
  serving: Serving | null = null;
  /** The shutdown, once it has begun. */
  stopped: Promise<boolean> | null = null;

  readonly #closers: (() => void)[] = [];
  readonly #undoers: (() => Promise<void> | void)[] = [];
  #endSession: () => void = () => {};
  #resolveFailed: (error: Error) => void = () => {};
  #handler: FrameHandler | null = null;
  #resolveServing: () => void = () => {};
  readonly #serving = new Promise<void>((done) => this.#resolveServing = done);
  #hasFailed = false;
  #isRestarting = false;
  #isAborted = false;

  constructor(given: BrokerOptions) {
    const clock = this.clock = new ClusterClock(given.host.clock);
    const levels = logLevels(given.config["log.level"], BrokerLogger);
    this.log = new ServerLog(clock.machine, levels, given.logger);
    const events = new EventHistory(clock.machine);
    this.log.onEvent = (event) => events.add(event);
    const strain = new ClientStrain({
      clock,
      config: () => this.configuration.config,
      connections: () => this.rpcServer.connections,
      handshakes: () => this.rpcServer.handshakes,
      logger: this.loggerOf("server"),
    });
    this.monitoring = new Monitoring({
      program: given.program ?? null,
      connections: () => this.rpcServer.connections,
      memory: () => this.rpcServer.memory,
      strain,
      events,
    });
    const logger = this.loggerOf("server");
    const options = this.options = {
      ...given,
      host: { ...given.host, clock },
      logger,
    };
    const memory = given.program?.vitals.memory;
    const { budgets, config } = this.configuration = new Configuration(
      options.overrides,
      options.config,
      memory?.limitBytes(),
    );
    // The main thread has TLS connections too.
    memory?.limitTlsBuffers(
      budgets.tlsBytes / (config["num.network.threads"] + 1),
    );
    this.quotas = new ClientQuotas({
      brokerCount: options.config["brokers.per.machine"],
      nowMs: () => options.host.clock.monotonicMs(),
      windows: () => windowsOf(this.configuration.config, "quota"),
      mutationWindows: () =>
        windowsOf(this.configuration.config, "controller.quota"),
    });
    this.http = new MonitorServer(options.host, logger, options.extendReply);
    this.ownName = ownNameOf(options.host.net, options.logger);
    this.listenerTls = new ListenerTls({
      host: options.host,
      config: () => this.configuration.config,
      texts: () => this.configuration.texts,
      provided: options.provided,
      ofNode: options.nodeTls,
      logger: options.logger,
    });
    this.failed = new Promise((fail) => this.#resolveFailed = fail);
    const { files, release } = segmentFiles(options.host);
    this.files = files;
    this.onClose(release);
    this.files.onSync = () => {
      const beganMs = clock.monotonicMs();
      return () => this.metrics.fsyncs.add(clock.monotonicMs() - beganMs);
    };
    this.rpcServer = new RpcServer({
      host: options.host,
      limits: new BrokerLimits(
        this.configuration,
        (host) => this.quotas.connect(host),
      ),
      counts: this.metrics,
      reserveCount: RESERVED_CONNECTIONS,
      onStrain: (resource, what) => strain.sample(resource, what),
      wasPaused: () => this.serving?.broker.heartbeats.wasPaused === true,
      handler: this.#serve,
      logger: this.loggerOf("network"),
      onFatal: (error) => this.fail("an internal error", error),
    });
  }

  get hasFailed(): boolean {
    return this.#hasFailed;
  }

  get isRestarting(): boolean {
    return this.#isRestarting;
  }

  get isAborted(): boolean {
    return this.#isAborted;
  }

  /** The log of one component. Lines that name no level are warnings. */
  loggerOf(part: keyof typeof BrokerLogger): Logger {
    return this.log.loggerFor(BrokerLogger[part], "warn");
  }

  /** Handles requests from now on, including those that have been waiting. */
  serveWith(handler: FrameHandler): void {
    this.#handler = handler;
    this.#resolveServing();
  }

  /** Registers a part to close before the logs, in a shutdown or after a failed startup. */
  onClose(close: () => void): void {
    this.#closers.push(close);
  }

  /** Registers a part to release after a failed startup; a shutdown does that in its own way. */
  onUndo(undo: () => Promise<void> | void): void {
    this.#undoers.push(undo);
  }

  /** Ends this session if the startup fails or is aborted. */
  ownSession(znodes: ZnodeClient): void {
    const end = () => znodes.close().catch(() => {});
    this.#endSession = end;
    this.onUndo(end);
  }

  /** Runs what `onClose` has registered, the newest first. */
  closeParts(): void {
    for (const close of this.#closers.splice(0).reverse()) close();
  }

  /** Runs what `onUndo` has registered, the newest first. */
  async undo(): Promise<void> {
    for (const undo of this.#undoers.splice(0).reverse()) await undo();
  }

  /** Ends a startup that still waits for the coordinator or for a recovery. */
  abort(): void {
    if (this.serving !== null) return;
    this.#isAborted = true;
    this.#endSession();
  }

  /** Asks the owner to replace this instance, for a metadata recovery. */
  restart(reason: string, facts?: LineFacts): void {
    if (this.#isRestarting || this.stopped !== null) return;
    this.#isRestarting = true;
    this.options.logger(
      `${reason}: the broker restarts to compare the metadata with its own copy`,
      facts,
    );
    this.#resolveFailed(new RestartForRecovery(reason));
    this.abort();
  }

  /** Handles a fatal failure: the broker stops serving now, and its owner shuts it down. */
  fail(reason: string, error: unknown): void {
    if (this.#hasFailed || this.#isAborted || this.stopped !== null) return;
    this.#hasFailed = true;
    this.monitoring.failure = reason;
    this.options.logger(
      `The broker stops after ${reason}: ${stackOf(error)}`,
      ERROR,
    );
    this.rpcServer.stopAccepting();
    this.#resolveFailed(asError(error));
  }

  readonly #serve: FrameHandler = (frame, connection, request) => {
    if (this.#handler !== null) {
      return this.#handler(frame, connection, request);
    }
    const reply = this.#serving.then(() => {
      const outcome = this.#handler!(frame, connection, request);
      return outcome instanceof PendingReply ? outcome.respond() : outcome;
    });
    return new PendingReply(reply, false);
  };
}

export function asError(error: unknown): Error {
  return error instanceof Error ? error : new Error(String(error));
}
