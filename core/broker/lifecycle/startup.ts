// The startup of a broker: bind the listeners (a port in use fails before any data is
// touched), read the cluster image, open and recover the logs, join the cluster, follow its
// image, serve. A client that connects meanwhile waits for its first response.

import type { Access } from "../auth/authorizer.ts";
import { linkSecurity } from "../auth/inter_broker_security.ts";
import { SaslListeners } from "../auth/sasl_listeners.ts";
import { ScramCredentials } from "../auth/scram_credentials.ts";
import { bindListeners } from "../bound_listeners.ts";
import { keptOverrides } from "../config/listener_overrides.ts";
import { knownIdentity, rejectKraftData } from "../config/start_settings.ts";
import type { BrokerInstance } from "./broker_instance.ts";
import type { RunningBroker } from "./broker_options.ts";
import { keepRegistration } from "./fenced_brokers.ts";
import { joinCluster } from "./join_cluster.ts";
import { shutDown } from "./shutdown.ts";
import { startServing } from "./start_serving.ts";
import { timedZnodes } from "../monitor/timed_znodes.ts";
import { followQuotas } from "../quotas/quota_follower.ts";
import { ERROR } from "../../platform/base/trace.ts";
import { superUsersOf } from "../../platform/config/broker/broker_checks.ts";
import { httpListeners } from "../../platform/config/broker/http_listeners.ts";
import { hasEmbeddedCoordinator } from "../../platform/config/broker/kraft_settings.ts";
import { listenerPrefix } from "../../platform/config/broker/listener_keys.ts";
import {
  type BrokerListener,
  brokerListeners,
} from "../../platform/config/broker/listeners.ts";
import { ConfigError } from "../../platform/config/config_error.ts";
import type { ZnodeClient } from "../../platform/coordination/znode_client.ts";
import type { Listener } from "../../platform/host/host.ts";
import type { TlsThreading } from "../../platform/host/tls/tls.ts";
import {
  type ObjectStore,
  ObjectStoreError,
} from "../../platform/objects/object_store.ts";
import { openObjectStore } from "../../platform/objects/open_store.ts";
import { AclStore } from "../../platform/security/acl/acl_store.ts";

/** Resolves when the broker serves. After a rejection, call `undoStartup`. */
export async function startUp(
  instance: BrokerInstance,
): Promise<RunningBroker> {
  const { host, config, trace } = instance.options;
  await instance.http.listen(httpListeners(config), {
    open: (listener) => openTls(instance, listener),
  });
  await instance.schemas.listen(
    config,
    (each) => openTls(instance, each),
    trace,
  );
  rejectKraftData(host, config);
  instance.objectStore = await openStore(instance);
  const wanted = brokerListeners(config);
  await foreseeKeys(instance, wanted);
  const logins = loginsAt(instance, wanted);
  instance.links = linkSecurity({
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
    { open: (listener) => openTls(instance, listener) },
    (name) => tlsThreading(instance, name),
  );
  instance.jmx = await startJmx(instance);
  const znodes = await session(instance);
  if (instance.isAborted) throw new Error("The start was aborted");
  const cluster = await joinCluster(instance, znodes, listeners);
  if (instance.options.quorum?.kind === "controllers") {
    await keepRegistration(znodes, cluster.brokerId);
  }
  instance.access = await openAccess(instance, znodes);
  instance.stopQuotas = await followQuotas(znodes, instance.quotas, trace);
  const broker = startServing(instance, cluster, listeners, logins);
  if (instance.options.beforeReady !== undefined) {
    instance.http.phase = "applying";
    try {
      await instance.options.beforeReady(broker, listeners[0].listener);
    } catch (error) {
      await shutDown(instance);
      throw error;
    }
    instance.http.phase = "serving";
  }
  return {
    broker,
    addresses: listeners,
    httpAddresses: instance.http.addresses,
    failed: instance.failed,
    shutdown: () => shutDown(instance),
  };
}

/** Sends no request: a broker also starts while the store is down. */
async function openStore(
  instance: BrokerInstance,
): Promise<ObjectStore | null> {
  const { host, config, openStore } = instance.options;
  const key = "remote.log.storage.url";
  const url = config[key];
  if (!url) return null;
  try {
    return await (openStore?.(url) ??
      openObjectStore(url, { host, env: () => undefined }));
  } catch (error) {
    if (!(error instanceof ObjectStoreError)) throw error;
    throw new ConfigError(`${key}: ${error.message}`, { key });
  }
}

/** Stores and passwords may have been changed since the file was written. */
async function foreseeKeys(
  instance: BrokerInstance,
  listeners: readonly BrokerListener[],
): Promise<void> {
  const { host, config } = instance.options;
  const hasKeys = config["password.encoder.secret"] !== null ||
    listeners.some(({ securityProtocol }) => securityProtocol.endsWith("SSL"));
  if (!hasKeys) return;
  const { brokerId, clusterId } = knownIdentity(host, config);
  if (
    brokerId < 0 || (clusterId === null && hasEmbeddedCoordinator(config))
  ) {
    return;
  }
  instance.configuration.foresee(
    await keptOverrides(await session(instance), brokerId, instance.options),
  );
}

function loginsAt(
  instance: BrokerInstance,
  listeners: readonly BrokerListener[],
): SaslListeners {
  const { host, jaas = new Map(), trace } = instance.options;
  let accounts: ScramCredentials | null = null;
  return new SaslListeners({
    host,
    config: () => instance.configuration.config,
    texts: instance.configuration.texts,
    listeners,
    jaas,
    trace,
    metrics: instance.metrics,
    findToken: (id, mechanism) =>
      instance.broker!.delegationTokens.account(id, mechanism),
    findAccount: (user, mechanism) => {
      accounts ??= new ScramCredentials(instance.cluster!);
      return accounts.find(user, mechanism);
    },
  });
}

async function openTls(instance: BrokerInstance, listener: BrokerListener) {
  const keys = await instance.listenerTls.open(listener);
  if (keys !== null) {
    instance.monitoring.certificates.set(
      listener.name,
      () => keys().identity.chain,
    );
  }
  return keys;
}

function tlsThreading(instance: BrokerInstance, name: string): TlsThreading {
  const key = "num.network.threads";
  const { configuration } = instance;
  return {
    countMax: () =>
      Number(
        configuration.texts.get(listenerPrefix(name) + key) ??
          configuration.config[key],
      ),
    onFailure: (line) =>
      instance.traceOf("network")(`Listener ${name}: ${line}`, ERROR),
  };
}

async function startJmx(instance: BrokerInstance): Promise<Listener | null> {
  const { host, config, jmxPort, trace } = instance.options;
  if ((config["jmx.port"] ?? jmxPort) === undefined) return null;
  const { startBrokerJmx } = await import("../monitor/broker_jmx.ts");
  return await startBrokerJmx(
    { host, config, inheritedPort: jmxPort, trace },
    () => instance.broker,
    (listener) => openTls(instance, listener),
  );
}

async function session(instance: BrokerInstance): Promise<ZnodeClient> {
  const { host, connectZnodes } = instance.options;
  return instance.znodes ??= timedZnodes(
    await connectZnodes(instance.traceOf("session")),
    host.clock,
    instance.metrics.session,
  );
}

/** No client is served before the ACLs are loaded. */
async function openAccess(
  instance: BrokerInstance,
  znodes: ZnodeClient,
): Promise<Access | null> {
  const { host, config, trace } = instance.options;
  if (config["authorizer.class.name"].trim() === "") return null;
  return {
    store: await AclStore.open({
      znodes,
      clock: host.clock,
      trace,
      onFailure: (error) => instance.fail("the loss of the ACLs", error),
    }),
    settings: {
      superUsers: superUsersOf(config["super.users"]),
      allowsWhereNoRule: config["allow.everyone.if.no.acl.found"],
    },
  };
}
