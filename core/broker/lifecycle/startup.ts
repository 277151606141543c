// The startup of a broker: bind the listeners (a port in use fails before any data is
// touched), read the cluster image, open and recover the logs, join the cluster, follow its
// image, serve. A client that connects meanwhile waits for its first response.

import type { Access } from "../auth/authorizer.ts";
import { linkSecurity } from "../auth/inter_broker_security.ts";
import { SaslListeners } from "../auth/sasl_listeners.ts";
import { ScramCredentials } from "../auth/scram_credentials.ts";
import { bindListeners } from "../config/bound_listeners.ts";
import { keptOverrides } from "../config/listener_overrides.ts";
import { knownIdentity, rejectKraftData } from "../config/start_settings.ts";
import type { BrokerInstance } from "./broker_instance.ts";
import type { RunningBroker } from "./broker_options.ts";
import { keepRegistration } from "../common/fenced_brokers.ts";
import { type Connected, joinCluster } from "./join_cluster.ts";
import { shutDown } from "./shutdown.ts";
import { startServing } from "./start_serving.ts";
import { timedZnodes } from "../monitor/timed_znodes.ts";
import { followClientEntities } from "../quotas/quota_follower.ts";
import { ERROR } from "../../platform/logging/logger.ts";
import { superUsersOf } from "../../platform/config/broker/broker_checks.ts";
import { httpListeners } from "../../platform/config/broker/http_listeners.ts";
import { hasEmbeddedCoordinator } from "../../platform/config/broker/kraft_settings.ts";
import { listenerPrefix } from "../../platform/config/broker/listener_keys.ts";
import {
  type BrokerListener,
  brokerListeners,
} from "../../platform/config/broker/listeners.ts";
import type { ZnodeClient } from "../../platform/coordination/znode_client.ts";
import type { Listener } from "../../platform/host/host.ts";
import { spareCoreCount } from "../../platform/host/threads.ts";
import type { TlsThreading } from "../../platform/host/tls/tls.ts";
import { AclStore } from "../../platform/security/acl/acl_store.ts";
import { FeatureSet } from "./feature_set.ts";
import { builtInFeatures } from "../features/mod.ts";
import { disconnectDeletedUsers } from "./deleted_users.ts";
import { brokersOnSameHost } from "./same_host.ts";

/** The kernel, the writer thread and the garbage collector use one spare core. A TLS thread that shares it lowers the throughput. */
const TLS_SPARE_CORES_MIN = 2;

/** Resolves when the broker serves. After a rejection, call `undoStartup`. */
export async function startUp(
  instance: BrokerInstance,
): Promise<RunningBroker> {
  const { logger, quorum } = instance.options;
  const features = await openFeatures(instance);
  const accounts = new ScramCredentials(
    instance.clock,
    (user) => instance.serving!.broker.cluster.clientEntity({ user }),
  );
  const connected = await connect(instance, accounts);
  const { listeners, znodes } = connected;
  const registered = await joinCluster(instance, connected);
  if (quorum?.kind === "controllers") {
    await keepRegistration(znodes, registered.cluster.brokerId);
  }
  const access = await openAccess(instance, znodes);
  instance.onClose(() => access?.store.close());
  instance.onClose(
    await followClientEntities(znodes, async (entities) => {
      instance.quotas.set(entities);
      accounts.update(entities);
      connected.logins.usersVersion++;
      if (instance.serving) {
        await disconnectDeletedUsers(instance.serving.broker, entities);
      }
    }, logger),
  );
  const serving = startServing(instance, {
    ...connected,
    ...registered,
    features,
    access,
  });
  const { broker } = serving;
  if (instance.options.beforeReady !== undefined) {
    instance.http.phase = "applying";
    try {
      await instance.options.beforeReady(
        broker,
        listeners[0].listener,
        serving.apis,
      );
    } catch (error) {
      await shutDown(instance, serving);
      throw error;
    }
    instance.http.phase = "serving";
  }
  return {
    broker,
    addresses: listeners,
    httpAddresses: instance.http.addresses,
    getLocally: (path, query) => instance.http.getLocally(path, query),
    failed: instance.failed,
    shutdown: () => shutDown(instance, serving),
  };
}

/** Binds the HTTP ports first, so that they can report the progress of the startup. */
async function openFeatures(instance: BrokerInstance): Promise<FeatureSet> {
  const { host, config, logger, features = [] } = instance.options;
  const open = (listener: BrokerListener) =>
    instance.listenerTls.open(listener);
  await instance.http.listen(httpListeners(config), { open });
  rejectKraftData(host, config);
  return await FeatureSet.open([
    ...builtInFeatures(instance.options),
    ...features,
  ], {
    host,
    config,
    logger,
    openTls: open,
    budgets: instance.configuration.budgets,
    onClose: (close) => instance.onClose(close),
  });
}

/** Binds the listeners, and opens the session with the coordinator. */
async function connect(
  instance: BrokerInstance,
  accounts: ScramCredentials,
): Promise<Connected & { logins: SaslListeners }> {
  const { host, config } = instance.options;
  const wanted = brokerListeners(config);
  const earlySession = await foreseeKeys(instance, wanted);
  const logins = loginsAt(instance, accounts, wanted);
  const links = linkSecurity({
    host,
    config,
    texts: instance.configuration.texts,
    tls: instance.listenerTls,
    listeners: wanted,
    jaas: instance.options.jaas ?? new Map(),
  });
  const listeners = await bindListeners(
    instance.rpcServer,
    wanted,
    instance.ownName,
    instance.listenerTls,
    (name) => tlsThreading(instance, name),
  );
  const jmx = await startJmx(instance);
  instance.onClose(() => jmx?.close());
  const znodes = earlySession ?? await openSession(instance);
  if (instance.isAborted) throw new Error("The start was aborted");
  return { listeners, logins, links, znodes, jmxPort: jmx?.address.port };
}

/**
 * Stores and passwords may have been changed since the file was written.
 *
 * @returns The session, if one had to be opened for that.
 */
async function foreseeKeys(
  instance: BrokerInstance,
  listeners: readonly BrokerListener[],
): Promise<ZnodeClient | null> {
  const { host, config } = instance.options;
  const hasKeys = config["password.encoder.secret"] !== null ||
    listeners.some(({ securityProtocol }) => securityProtocol.endsWith("SSL"));
  if (!hasKeys) return null;
  const { brokerId, clusterId } = knownIdentity(host, config);
  if (
    brokerId < 0 || (clusterId === null && hasEmbeddedCoordinator(config))
  ) {
    return null;
  }
  const znodes = await openSession(instance);
  instance.configuration.foresee(
    await keptOverrides(znodes, brokerId, instance.options),
  );
  return znodes;
}

function loginsAt(
  instance: BrokerInstance,
  accounts: ScramCredentials,
  listeners: readonly BrokerListener[],
): SaslListeners {
  const { host, jaas = new Map(), logger } = instance.options;
  return new SaslListeners({
    host,
    config: () => instance.configuration.config,
    texts: instance.configuration.texts,
    listeners,
    jaas,
    logger,
    metrics: instance.metrics,
    findToken: (id, mechanism) =>
      instance.serving!.broker.delegationTokens.account(id, mechanism),
    findAccount: (user, mechanism) => accounts.find(user, mechanism),
  });
}

function tlsThreading(instance: BrokerInstance, name: string): TlsThreading {
  const key = "num.network.threads";
  const { configuration } = instance;
  return {
    countMax: () => {
      const own = configuration.texts.get(listenerPrefix(name) + key);
      if (own !== undefined) return Number(own);
      const { config } = configuration;
      const broker = instance.serving?.broker;
      const brokerCount = Math.max(
        config["brokers.per.machine"],
        broker
          ? brokersOnSameHost(broker.cluster.image.brokers, broker.brokerId)
          : 1,
      );
      const hasSpareCores =
        spareCoreCount(instance.options.host.threads, brokerCount) >=
          TLS_SPARE_CORES_MIN;
      return hasSpareCores || configuration.isSet(key) ? config[key] : 0;
    },
    onFailure: (line) =>
      instance.loggerOf("network")(`Listener ${name}: ${line}`, ERROR),
  };
}

async function startJmx(instance: BrokerInstance): Promise<Listener | null> {
  const { host, config, jmxPort, logger } = instance.options;
  if ((config["jmx.port"] ?? jmxPort) === undefined) return null;
  const { startBrokerJmx } = await import("../monitor/broker_jmx.ts");
  return await startBrokerJmx(
    { host, config, inheritedPort: jmxPort, logger },
    () => instance.serving?.broker ?? null,
    (listener) => instance.listenerTls.open(listener),
  );
}

async function openSession(instance: BrokerInstance): Promise<ZnodeClient> {
  const { host, connectZnodes } = instance.options;
  const znodes = timedZnodes(
    await connectZnodes(instance.loggerOf("session")),
    host.clock,
    instance.metrics.session,
    instance.loggerOf("session"),
  );
  instance.ownSession(znodes);
  return znodes;
}

/** No client is served before the ACLs are loaded. */
async function openAccess(
  instance: BrokerInstance,
  znodes: ZnodeClient,
): Promise<Access | null> {
  const { host, config, logger } = instance.options;
  if (config["authorizer.class.name"].trim() === "") return null;
  return {
    store: await AclStore.open({
      znodes,
      clock: host.clock,
      logger,
      onFailure: (error) => instance.fail("the loss of the ACLs", error),
    }),
    settings: {
      superUsers: superUsersOf(config["super.users"]),
      allowsWhereNoRule: config["allow.everyone.if.no.acl.found"],
    },
  };
}
