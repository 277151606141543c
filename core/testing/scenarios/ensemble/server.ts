// One server of a simulated ensemble, across all its restarts. It runs the real store,
// peer and client service; everything it logs, applies and exposes is checked.

import { ClientService } from "../../../ensemble/server/client_service.ts";
import { Epochs } from "../../../ensemble/quorum/epochs.ts";
import { Peer } from "../../../ensemble/quorum/peer.ts";
import type { QuorumConfig } from "../../../ensemble/quorum/quorum_config.ts";
import type { QuorumTiming } from "../../../ensemble/quorum/role.ts";
import type { Replica } from "../../../ensemble/server/replica.ts";
import { ZnodeStore } from "../../../ensemble/storage/znode_store.ts";
import type { Host } from "../../../platform/host/host.ts";
import type { SimHost } from "../../sim/host.ts";
import { check } from "../scenario.ts";
import { JudgedLog } from "./log.ts";
import { type EnsembleHistory, hex } from "./history.ts";

export const CLIENT_PORT = 2181;
const DIRECTORY = "/data/coordinator";

/** A deliberately injected bug, to show that a check finds it. */
export interface Plant {
  readonly host?: (host: Host) => Host;
  readonly store?: (store: ZnodeStore) => void;
  readonly epochs?: (epochs: Epochs) => Epochs;
  readonly clients?: (clients: ClientService, host: Host) => void;
  readonly serving?: (replica: Replica) => void;
  readonly isQuorum?: QuorumConfig["isQuorum"];
}

interface EnsembleServerOptions {
  readonly id: number;
  readonly sim: SimHost;
  readonly config: QuorumConfig;
  readonly timing: QuorumTiming;
  readonly sessionTimeoutMinMs: number;
  readonly snapshotTxnCount: number;
  readonly historyCount: number;
  readonly lastCounter: bigint;
  readonly history: EnsembleHistory;
  readonly plant: Plant;
  readonly logger: (line: string) => void;
  /** Called when the leader expires a session that was not closed. */
  readonly expiring: (sessionId: bigint) => void;
  /** Runs a check and records the first violation. */
  readonly judge: (run: () => void) => void;
}

interface Running {
  readonly store: ZnodeStore;
  readonly clients: ClientService;
  readonly peer: Peer;
}

/** One server of a simulated ensemble, across all its restarts. */
export class EnsembleServer {
  readonly id: number;
  readonly sim: SimHost;
  readonly #options: EnsembleServerOptions;
  #running: Running | null = null;
  #hasFailed = false;
  #isStopped = false;
  readonly #log: JudgedLog;

  constructor(options: EnsembleServerOptions) {
    this.#options = options;
    this.id = options.id;
    this.sim = options.sim;
    const { id, history, judge, expiring } = options;
    this.#log = new JudgedLog({
      id,
      history,
      judge,
      logger: (line) => this.#logger(line),
      expiring: (sessionId) => {
        if (this.isLeading) expiring(sessionId);
      },
    });
  }

  get name(): string {
    return this.sim.name;
  }

  /** The disk has failed, or the process has detected a violated invariant. */
  get hasFailed(): boolean {
    return this.#hasFailed;
  }

  /** It has shut down cleanly, or is about to. */
  get isStopped(): boolean {
    return this.#isStopped;
  }

  get isServing(): boolean {
    return this.#running?.clients.replica() != null;
  }

  get isLeading(): boolean {
    return this.#running?.clients.replica()?.role === "leader";
  }

  get tree(): ZnodeStore["tree"] | null {
    return this.#running?.store.tree ?? null;
  }

  /** Starts the server. @throws Any error from opening the directory. */
  async start(): Promise<void> {
    const { sim, plant, config, timing } = this.#options;
    const isAlive = sim.lifeTeller;
    const host = plant.host?.(sim.host) ?? sim.host;
    const { snapshotTxnCount, historyCount } = this.#options;
    this.#hasFailed = this.#isStopped = false;
    const store = await ZnodeStore.open(host, DIRECTORY, {
      snapshotTxnCount,
      historyCount,
    });
    if (!isAlive()) return;
    plant.store?.(store);
    this.#log.opened(store.tree.lastZxid);
    this.#log.watchStore(store, isAlive);
    const epochs = Epochs.open(host.disk, store.files, store.tree.lastZxid);
    this.#log.checkEpochs(epochs);
    const watched = plant.epochs?.(epochs) ?? epochs;
    this.#log.watchEpochs(watched, isAlive);
    const clients = this.#clientService(host, isAlive);
    plant.clients?.(clients, host);
    this.#watchClients(clients, store, () => watched.current, isAlive);
    await clients.listen({ host: "", port: CLIENT_PORT });
    const peer = new Peer({
      host,
      selfId: this.id,
      config: () => config,
      timing,
      store,
      epochs: watched,
      listensOnAll: false,
      containerCheckMs: 60_000,
      lastCounter: this.#options.lastCounter,
      logger: (line) => this.#hear(line),
      clients,
      onFailure: (error) => this.#fail(error, isAlive),
    });
    await peer.start();
    if (isAlive()) this.#running = { store, clients, peer };
  }

  /** Crashes the server. */
  crash(cause: "kill" | "power"): void {
    this.#logger(cause);
    this.#running = null;
    this.sim.crash(this.#hasFailed ? "power" : cause);
    this.sim.disk.clearFaults();
  }

  /** Leaves the ensemble cleanly, and stops. */
  async stop(): Promise<void> {
    const running = this.#running;
    this.#isStopped = true;
    this.#logger("stops");
    running?.clients.close();
    await running?.peer.stop();
    await running?.store.close();
    if (this.#running === running) this.#running = null;
  }

  #logger(line: string): void {
    const { logger, sim } = this.#options;
    logger(`${Math.round(sim.loop.nowMs)} ${sim.name}: ${line}`);
  }

  /** A connection must not be closed because of a bug in the server. */
  #hear(line: string): void {
    this.#logger(line);
    const isMistake =
      /undefined|not a function|null|gap between|has diverged|Two (reads|writes)/
        .test(line);
    this.#options.judge(() => check(!isMistake, `${this.name}: ${line}`));
  }

  #fail(error: unknown, isAlive: () => boolean): void {
    if (!isAlive()) return;
    this.#hasFailed = true;
    this.#logger(`fails: ${String(error)}`);
    const isDisk = error instanceof Error && error.name === "HostError";
    if (!isDisk) {
      this.#options.judge(() => {
        throw error;
      });
    }
  }

  #clientService(host: Host, isAlive: () => boolean): ClientService {
    return new ClientService({
      host,
      limits: {
        sessionTimeoutMinMs: this.#options.sessionTimeoutMinMs,
        sessionTimeoutMaxMs: this.#options.timing.tickMs * 20,
        frameMaxBytes: 0xfffff,
        connectionsPerHostMax: 0,
        connectionsMax: 0,
        inFlightMax: 1000,
      },
      superDigest: null,
      runFourLetterWord: () => null,
      logger: () => {},
      onFatal: (error) => this.#fail(error, isAlive),
    });
  }

  #watchClients(
    clients: ClientService,
    store: ZnodeStore,
    epoch: () => bigint,
    isAlive: () => boolean,
  ): void {
    const { judge, plant, history } = this.#options;
    const { applied, serve } = clients;
    clients.applied = (context, txn, result) => {
      if (isAlive()) judge(() => this.#shows(store, context.zxid));
      applied.call(clients, context, txn, result);
    };
    clients.serve = (replica) => {
      if (replica !== null && isAlive()) {
        plant.serving?.(replica);
        this.#log.entered(epoch());
        judge(() => {
          const { lastZxid } = store.tree;
          if (replica.role === "leader") {
            history.led(this.id, lastZxid >> 32n, this.#log.applied);
          }
          this.#shows(store, this.#log.applied);
        });
      }
      serve.call(clients, replica);
    };
  }

  /** Called when clients can see the tree as of an entry. */
  #shows(store: ZnodeStore, zxid: bigint): void {
    const { history } = this.#options;
    history.committed(this.id, zxid);
    check(
      store.tree.digest === history.digestAt(zxid),
      `Server ${this.id} has another tree at ${hex(zxid)} than others`,
    );
  }
}
