// The controller role of a node: a member of the coordinator ensemble, behind the node's
// controller listeners. It only stores the metadata. One of the brokers elects partition
// leaders, as in every kq cluster.
//
// Startup order: bind the listeners, find the voters, join the ensemble, wait for a
// leader, initialize a new quorum, load the ACLs. Brokers are admitted after that.

import { stackOf, WARN } from "../../platform/logging/logger.ts";
import { Serial } from "../../platform/base/serial.ts";
import { BUILD_VERSION } from "../../platform/base/version.ts";
import type { Access } from "../auth/authorizer.ts";
import { scramAccount } from "../auth/scram_credentials.ts";
import { lastingZnodes } from "../../client/zookeeper/lasting_znodes.ts";
import { connectZnodes } from "../../client/zookeeper/networked_znodes.ts";
import type { ZooKeeperOptions } from "../../client/zookeeper/zookeeper_client.ts";
import { superUsersOf } from "../../platform/config/broker/broker_checks.ts";
import {
  isSingleNode,
  type Voter,
} from "../../platform/config/broker/kraft_settings.ts";
import { ConfigError } from "../../platform/config/config_error.ts";
import type { ZnodeClient } from "../../platform/coordination/znode_client.ts";
import {
  type RunningCoordinator,
  startCoordinator,
} from "../../ensemble/coordinator_server.ts";
import type { QuorumConfig } from "../../ensemble/quorum/quorum_config.ts";
import { repeatEvery } from "../../ensemble/quorum/role.ts";
import {
  leaderRoleOf,
  roleOf,
  type ServerView,
} from "../../ensemble/server/server_view.ts";
import { sleep } from "../../platform/host/host.ts";
import { readMetaProperties } from "../../log/directories/meta_properties.ts";
import type { ConfigOverrides } from "../../replication/metadata/cluster_image.ts";
import { CLUSTER_ID } from "../../replication/metadata/znode_layout.ts";
import type { Program } from "../../platform/monitor/process_mbeans.ts";
import { AclStore } from "../../platform/security/acl/acl_store.ts";
import { isZkError } from "../../platform/wire/zookeeper/errors.ts";
import {
  bootstrapQuorum,
  clusterIdIn,
  isBootstrapped,
  originIn,
  type ScramUsers,
  userConfigIn,
} from "./bootstrap.ts";
import { Channel, ensembleOf, memberOf, votersOf } from "./channels.ts";
import type { ControllerState } from "./controller_api.ts";
import { ControllerListeners } from "./controller_listeners.ts";
import { EnsembleMember } from "./ensemble_member.ts";
import { ensembleConfig } from "./ensemble_config.ts";
import { type FormattedStorage, readBootstrapUsers } from "./format.ts";
import type { NodeContext } from "./node_context.ts";
import { type ControllerReport, holdsQuorum } from "./controller_report.ts";
import { type NodeUser, nodeUser } from "./node_user.ts";
import {
  learnFrom,
  reportedVoters,
  surveyControllers,
  waitReason,
} from "./quorum_watch.ts";
import type { QuorumNet } from "./quorum_net.ts";
import {
  hasBrokerData,
  hasEpoch,
  hasQuorumData,
  metadataDirectory,
  quorumDirectory,
  readVoters,
  writeInitialVoters,
  writeNodeIdentity,
} from "./storage.ts";
import { discoverVoters } from "./voter_discovery.ts";
import { Relay } from "./relay.ts";
import type { ServerLog } from "../../platform/monitor/server_log.ts";
import { WaitLog } from "./wait_log.ts";
import type { ListenerTls } from "../auth/listener_tls.ts";
import { rejoinAdvice } from "../../ensemble/storage/corrupt_store_error.ts";

const POLL_MS = 25;
/** How often a controller without a leader queries the others for their state. */
const SURVEY_INTERVAL_MS = 1000;
/** The same for a leader that some bootstrap server or voter does not follow. */
const LEADER_SURVEY_INTERVAL_MS = 10_000;
const SESSION_TIMEOUT_MS = 30_000;

export class KraftController implements ControllerState {
  readonly context: NodeContext;
  readonly net: QuorumNet;
  readonly listeners: ControllerListeners;
  /** Resolves, never rejects, when the controller fails fatally; call `close` then. */
  readonly failed: Promise<Error>;
  /** During voter discovery: the controllers with which this one would form a quorum. */
  candidateIds: number[] | null = null;
  /** `null` if authorization is off, and until the ACLs are loaded. */
  access: Access | null = null;
  /** Whether it has completed its start. The quorum may have lost its leader since. */
  isReady = false;
  /** If it started as the only voter, the last zxid that it found on its disk; otherwise `null`. */
  soleVoterZxid: bigint | null = null;
  /** Whether the ensemble's directory was unused at the start. */
  readonly isNew: boolean;
  /** Ends the controller: `failed` resolves with the first error. */
  fail: (error: unknown) => void = () => {};
  /** Passes admin requests to a broker. */
  readonly relay: Relay;
  readonly #formatted: FormattedStorage | null;
  readonly #bootstrapUsers: ScramUsers;
  readonly #directory: string;
  readonly #member: EnsembleMember;
  readonly #nodeUser: NodeUser | null;
  readonly #identityWrites = new Serial();
  #failure: Error | null = null;
  #isClosed = false;
  #stopWatching = () => {};
  #initialVoters: QuorumConfig | null = null;
  #program: Program | undefined;
  #znodes: ZnodeClient | null = null;

  /** @throws {ConfigError} If a listener's SASL settings are invalid. */
  constructor(
    context: NodeContext,
    net: QuorumNet,
    formatted: FormattedStorage | null,
    readonly tls: ListenerTls,
    /** Filters the lines of `context.logger`. */
    readonly log: ServerLog,
  ) {
    this.relay = new Relay(context.host.clock, net);
    this.context = context;
    this.net = net;
    this.#formatted = formatted;
    this.#bootstrapUsers = readBootstrapUsers(
      context.host.disk,
      context.config,
    );
    this.#directory = quorumDirectory(context.host.disk, context.config);
    this.isNew = !hasQuorumData(context.host.disk, this.#directory);
    this.#member = new EnsembleMember(context, () => this.#startEnsemble());
    this.#nodeUser = nodeUser(context);
    net.originMs = () =>
      this.view === null ? 0 : originIn(this.view.store.tree);
    this.failed = new Promise((resolve) =>
      this.fail = (error) =>
        resolve(
          this.#failure ??= error instanceof Error
            ? error
            : new Error(String(error)),
        )
    );
    this.listeners = new ControllerListeners(this, {
      findAccount: (user, mechanism) =>
        Promise.try(() =>
          scramAccount(user, this.#userConfig(user), mechanism)
        ),
      onFatal: this.fail,
      tls,
    });
  }

  /** Whether the node's broker has a copy of the metadata. */
  get hasBrokerData(): boolean {
    return hasBrokerData(this.context.host.disk, this.context.config);
  }

  /** The ensemble member; `null` until the voters are known. */
  get view(): ServerView | null {
    return this.#member.view;
  }

  /** Resolves if the controller leaves the quorum because its disk is full. */
  get suspended(): Promise<void> {
    return this.#member.suspended;
  }

  /** `null` until they are known. */
  get voters(): Voter[] | null {
    const members = this.view?.members() ?? this.#initialVoters;
    return members && votersOf(members);
  }

  /** The controller's own session. Only for a controller that is ready. */
  get znodes(): ZnodeClient {
    return this.#znodes!;
  }

  /** Options for a session with the local ensemble member. */
  get localSession(): ZooKeeperOptions {
    const connect = () => Promise.resolve(this.net.connectLocally());
    return {
      host: { ...this.context.host, net: { connect } },
      connect: `localhost:${Channel.session}`,
      timeoutMs: SESSION_TIMEOUT_MS,
    };
  }

  /**
   * Resolves when the quorum has a leader and this controller admits brokers.
   *
   * @throws {HostError} If a listener cannot be bound, or the disk fails.
   * @throws {ConfigError} If the quorum holds another cluster than the storage names.
   */
  async start(program?: Program): Promise<void> {
    const { host, config, settings, adoption } = this.context;
    await this.listeners.bind();
    await adoption?.begin();
    const { nodeId, staticVoters } = settings;
    this.#program = program;
    this.net.self = staticVoters?.find(({ id }) => id === nodeId) ??
      await this.listeners.self();
    const members = this.#initialVoters = await this.#findVoters();
    const isForced = host.disk.stat(`${this.#directory}/initialize`) !== null;
    await this.#member.start(this.fail);
    if (this.voters!.every(({ id }) => id === nodeId)) {
      this.soleVoterZxid = this.view!.store.tree.lastZxid;
    }
    // The only voter needs no other controller, but may have been replaced by them.
    if (members.voterCount === 1 && !isSingleNode(config)) {
      learnFrom(this, await surveyControllers(this));
    }
    const znodes = this.#znodes = await this.#openSession();
    if (adoption) {
      const voterCount = isForced ? 1 : this.voters!.length;
      await this.#unlessStopped(adoption.join(znodes, voterCount));
    }
    await this.#unlessStopped(this.#bootstrap(!isForced && !adoption?.log));
    await this.#unlessStopped(this.#followClusterId());
    this.access = await this.#unlessStopped(this.#loadAcls());
    this.isReady = true;
    if (!settings.isBroker) this.listeners.followSettings();
    if (staticVoters === null) this.#watchOtherQuorums();
  }

  #startEnsemble(): Promise<RunningCoordinator> {
    const { host, config, settings, logger, adoption } = this.context;
    const isDynamic = settings.staticVoters === null;
    return startCoordinator({
      host: { ...host, net: this.net },
      config: ensembleConfig(config, { directory: this.#directory, isDynamic }),
      membership: {
        selfId: settings.nodeId,
        members: this.#initialVoters!,
        joiner: isDynamic ? memberOf(this.net.self!) : undefined,
      },
      release: BUILD_VERSION,
      // Kafka's metadata log is a history, of which a majority has everything.
      foundsWithAllVoters: !adoption?.log,
      reservesSpace: true,
      program: this.#program,
      logger,
    });
  }

  /**
   * Voters that returned from old snapshots may be a majority that has been replaced since.
   * A missing voter may have created a second cluster, and learns that from the survey.
   */
  #watchOtherQuorums(): void {
    const { host: { clock }, settings: { servers } } = this.context;
    this.#stopWatching = repeatEvery(clock, LEADER_SURVEY_INTERVAL_MS, () => {
      const role = leaderRoleOf(this.view!);
      const knownCount = Math.max(servers.length, this.voters!.length);
      if (role === null || [...role.links()].length + 1 >= knownCount) return;
      surveyControllers(this).then((reports) => {
        if (!this.#isClosed) learnFrom(this, reports);
      }).catch(this.fail);
    });
  }

  async close(): Promise<void> {
    this.isReady = false;
    this.#isClosed = true;
    this.#stopWatching();
    this.access?.store.close();
    await this.#znodes?.close();
    await this.listeners.close();
    await this.#member.close();
  }

  /** The voters are stored before the ensemble's data, also those of a static quorum. */
  async #findVoters(): Promise<QuorumConfig> {
    const { host: { disk }, settings: { staticVoters } } = this.context;
    const stored = readVoters(disk, this.#directory);
    // Before the first election nothing can be lost, so a typing error may be corrected.
    const hasRun = stored !== null && hasEpoch(disk, this.#directory);
    if (hasRun && staticVoters === null) return stored;
    const members = staticVoters === null
      ? await this.#firstVoters(stored)
      : ensembleOf(staticVoters);
    if (hasRun) checkSameVoters(stored, members, this.#directory);
    if (!stored?.hasSameMembers(members)) {
      await writeInitialVoters(disk, this.#directory, members);
    }
    return members;
  }

  /** An existing quorum takes precedence over what the storage was formatted with. */
  async #firstVoters(stored: QuorumConfig | null): Promise<QuorumConfig> {
    const formatted = this.#formatted?.voters;
    const own = stored ?? (formatted && ensembleOf(formatted));
    if (!own) return ensembleOf(await this.#discoverVoters());
    if (isSingleNode(this.context.config) || this.context.adoption?.log) {
      return own;
    }
    const existing = (await surveyControllers(this)).find(holdsQuorum);
    return existing === undefined ? own : reportedVoters(existing);
  }

  /** Initializes a new quorum, once it is known whether a voter's broker has a cluster's data. */
  async #bootstrap(needsAllVoters: boolean): Promise<void> {
    const { host: { clock }, settings: { nodeId } } = this.context;
    const log = new WaitLog(this.context, "Waiting to initialize the quorum");
    while (!isBootstrapped(this.view!.store.tree) && !this.#isClosed) {
      const isAlone = this.voters!.every(({ id }) => id === nodeId);
      const reports = isAlone && isSingleNode(this.context.config)
        ? []
        : await surveyControllers(this);
      const missing = this.voters!.find(({ id }) =>
        id !== nodeId && !reports.some((report) => report.nodeId === id)
      );
      if (missing === undefined || !needsAllVoters) {
        const awaitsRecovery = this.hasBrokerData ||
          reports.some(({ status }) => status.hasBrokerData);
        return await bootstrapQuorum(
          this.znodes,
          this.net.clusterId,
          // A recovery restores the users, with their current passwords.
          new Map([
            ...awaitsRecovery ? [] : this.#bootstrapUsers,
            ...this.#initialUsers(),
          ]),
          awaitsRecovery,
        );
      }
      log.stillWaiting(() =>
        `controller ${missing.id} must run, because it may hold a cluster's data`
      );
      await sleep(clock, SURVEY_INTERVAL_MS);
    }
  }

  async #discoverVoters(): Promise<readonly Voter[]> {
    const { config, settings: { nodeId, servers } } = this.context;
    // The data of an embedded coordinator, whose node never connected to this address.
    if (!this.isNew && isSingleNode(config)) {
      return [{ ...servers[0], id: nodeId }];
    }
    return await discoverVoters(this.context, {
      net: this.net,
      mayFormQuorum: this.#formatted === null,
      onCandidates: (ids) => this.candidateIds = ids,
    });
  }

  async #openSession(): Promise<ZnodeClient> {
    const { host, signal } = this.context;
    const log = new WaitLog(this.context, "Waiting for the quorum's leader");
    let reports: readonly ControllerReport[] = [];
    let surveyMs = host.clock.monotonicMs() + SURVEY_INTERVAL_MS;
    const survey = async () => {
      surveyMs = Infinity;
      reports = await surveyControllers(this);
      if (!this.#isClosed) learnFrom(this, reports);
      surveyMs = host.clock.monotonicMs() + SURVEY_INTERVAL_MS;
    };
    for (;;) {
      while (roleOf(this.view!) === null) {
        signal.throwIfAborted();
        if (this.#failure !== null) throw this.#failure;
        if (this.#isClosed) throw new Error("The controller has stopped");
        if (host.clock.monotonicMs() >= surveyMs) survey().catch(this.fail);
        log.stillWaiting(() => waitReason(this, reports));
        await sleep(host.clock, POLL_MS);
      }
      const session = await lastingZnodes({
        clock: host.clock,
        open: () => connectZnodes(this.localSession),
        // The ensemble member logs the loss of its leader.
        logger: () => {},
      }).catch(() => null);
      if (session !== null) return session;
    }
  }

  /** Work on a session waits for as long as the quorum has no leader. */
  #unlessStopped<T>(work: Promise<T>): Promise<T> {
    const { signal } = this.context;
    return new Promise((resolve, reject) => {
      const abort = () => reject(signal.reason);
      if (signal.aborted) abort();
      signal.addEventListener("abort", abort);
      this.failed.then(reject);
      work.then(resolve, reject)
        .finally(() => signal.removeEventListener("abort", abort));
    });
  }

  /** Checks the quorum's cluster id and records it, now or when a broker creates it. */
  async #followClusterId(): Promise<void> {
    const { host, config, settings } = this.context;
    const again = () =>
      this.#followClusterId().catch((error) => {
        if (!isZkError(error, "SESSION_EXPIRED")) this.fail(error);
      });
    await this.znodes.exists(CLUSTER_ID, again);
    const clusterId = clusterIdIn(this.view!.store.tree);
    if (clusterId === null) return;
    if ((this.net.clusterId ??= clusterId) !== clusterId) {
      throw new ConfigError(
        `The quorum holds cluster ${clusterId}, but this node belongs to cluster ` +
          `${this.net.clusterId}; correct cluster.id, log.dirs or the controllers' addresses, or meta.properties if that is corrupt`,
        { key: "cluster.id" },
      );
    }
    // A broker writes the file in its own directories.
    if (settings.isBroker && !config["metadata.log.dir"]) return;
    const directory = metadataDirectory(config);
    const { nodeId } = settings;
    // The watch can fire while this call still writes.
    await this.#identityWrites.run(async () => {
      if (readMetaProperties(host.disk, directory) !== null) return;
      await writeNodeIdentity(host, directory, { nodeId, clusterId });
    });
  }

  async #loadAcls(): Promise<Access | null> {
    const { host, config, logger } = this.context;
    if (config["authorizer.class.name"].trim() === "") return null;
    return {
      store: await AclStore.open({
        znodes: this.znodes,
        clock: host.clock,
        logger,
        onFailure: (error) => {
          logger(`Cannot follow the ACLs: ${stackOf(error)}`, WARN);
          this.fail(error);
        },
      }),
      settings: {
        superUsers: superUsersOf(config["super.users"]),
        allowsWhereNoRule: config["allow.everyone.if.no.acl.found"],
      },
    };
  }

  /** The formatted users count only until the quorum has its own. */
  #userConfig(name: string): ConfigOverrides {
    const tree = this.view?.store.tree;
    if (tree !== undefined && isBootstrapped(tree)) {
      const stored = userConfigIn(tree, name);
      // Without a leader, the local copy may be older than the nodes' user.
      const mayBeStale = roleOf(this.view!) === null &&
        name === this.#nodeUser?.name;
      return stored.size === 0 && mayBeStale
        ? this.#nodeUser!.config()
        : stored;
    }
    if (tree === undefined && !this.isNew) {
      throw new Error("the controller is still loading its metadata");
    }
    return this.#initialUsers().get(name) ?? new Map();
  }

  /** A controller with a new disk can recognize the others only by its own credentials. */
  #initialUsers(): ScramUsers {
    const formatted = this.#formatted?.users ?? new Map();
    const own = this.#nodeUser;
    if (own === null || formatted.has(own.name)) return formatted;
    return new Map([...formatted, [own.name, own.config()]]);
  }
}

/**
 * New voters with empty storage could outvote those that hold the metadata.
 *
 * @throws {ConfigError} If the ids differ. The addresses may.
 */
export function checkSameVoters(
  stored: QuorumConfig,
  configured: QuorumConfig,
  directory: string,
): void {
  const [before, now] = [stored, configured].map(({ members }) =>
    [...members.keys()].join(", ")
  );
  if (before === now) return;
  const key = "controller.quorum.voters";
  throw new ConfigError(
    `${key}: expected the voters of the quorum in "${directory}" (${before}), got ${now}; ` +
      "to change the voters, use controller.quorum.bootstrap.servers on every node, and " +
      "kafka-metadata-quorum add-controller or remove-controller. " +
      `If the stored voters are corrupt, ${rejoinAdvice([directory])}`,
    { key },
  );
}
