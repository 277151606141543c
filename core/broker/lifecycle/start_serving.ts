// The last step of a broker's startup: it starts the services and opens the listeners to requests.

import { logMemoryLimit } from "../../platform/config/broker/memory_budgets.ts";
import { serveRelays } from "../handlers/controller/relayed_requests.ts";
import { SaslListeners } from "../auth/sasl_listeners.ts";
import { makeBroker } from "../api/broker.ts";
import { watchOwnLosses } from "./lossy_voter.ts";
import { BrokerServices } from "./broker_services.ts";
import { MetadataCatchUp } from "../dispatch/catch_up.ts";
import { dispatcher } from "../dispatch/dispatch.ts";
import { FetchSessions } from "../common/fetch_sessions.ts";
import type { BrokerInstance, Serving } from "./broker_instance.ts";
import { readFencedBrokers } from "../common/fenced_brokers.ts";
import { requestTraces } from "../monitor/request_traces.ts";
import type { Connected, Registered } from "./join_cluster.ts";
import type { FeatureSet } from "./feature_set.ts";
import type { Access } from "../auth/authorizer.ts";
import type { Served } from "../api/feature.ts";
import type { ServedApi } from "../api/context.ts";
import { nodePrincipals, nodeUsers } from "../auth/node_users.ts";
import { releaseMemoryAfterBursts } from "./memory_release.ts";

/** What the earlier phases of the startup have returned. */
interface Prepared extends Connected, Registered {
  readonly features: FeatureSet;
  readonly logins: SaslListeners;
  readonly access: Access | null;
}

export function startServing(
  instance: BrokerInstance,
  prepared: Prepared,
): Serving & { readonly apis: readonly ServedApi[] } {
  const { host, config, logger } = instance.options;
  const { listeners: bound, logins, links, znodes } = prepared;
  const { cluster, logDirs, keeper, features, access } = prepared;
  const loggerOf = instance.loggerOf.bind(instance);
  const services = new BrokerServices(instance.configuration, {
    host,
    clock: instance.clock,
    cluster,
    logger,
    logDirs,
    metrics: instance.metrics,
    znodes,
    keeper,
    links,
    access,
    remoteLogs: () => features.remoteLogs,
    listenerTls: instance.listenerTls,
    loggerOf,
  });
  instance.onClose(() => services.close());
  const nodeSettings = () => ({
    config,
    texts: instance.configuration.texts,
    jaas: instance.options.jaas ?? new Map(),
  });
  const broker = makeBroker(instance.configuration, {
    ...services.parts,
    host,
    brokerId: cluster.brokerId,
    clusterId: cluster.clusterId,
    cluster,
    quorum: instance.options.quorum ?? null,
    fencedBrokers: () => readFencedBrokers(znodes, cluster.image),
    access,
    nodeUsers: () => nodeUsers(nodeSettings()),
    nodePrincipals: () => nodePrincipals(nodeSettings(), instance.listenerTls),
    quotas: instance.quotas,
    listenerTls: instance.listenerTls,
    logDirs,
    fetchSessions: new FetchSessions({
      slotCount: config["max.incremental.fetch.session.cache.slots"],
      onEvicted: () => instance.metrics.sessionEvictions.count++,
      randomBytes: (count) => host.randomBytes(count),
    }),
    responseBudgetBytes: () => instance.rpcServer.responseBudgetBytes,
    metrics: instance.metrics,
    monitoring: instance.monitoring,
    features,
    log: instance.log,
    logger,
  });
  const serving = instance.serving = {
    broker,
    services,
    znodes,
    keeper,
    features,
  };
  services.start(bound, instance.ownName);
  instance.onClose(watchOwnLosses(broker));
  const served: Served = {
    broker,
    peers: services.peers,
    deleted: services.deleted,
    links,
    keeper,
    logins,
    session: znodes,
    apis: features.apis,
    endpoints: bound,
    texts: instance.options.overrides,
    loggerOf,
  };
  instance.onClose(() => features.stop());
  // Outside the features' wrappers, so that the audit log has current old values.
  const catchUp = new MetadataCatchUp(broker, znodes);
  const apis = features.start(served).map((api) => catchUp.wrap(api));
  instance.onClose(() => instance.monitoring.close());
  instance.monitoring.start(broker);
  const memory = instance.options.program?.vitals.memory;
  if (memory) logMemoryLimit(broker.logger, broker.config, memory, bound);
  startMemoryRelease(instance);
  const { sendSpan } = instance.options;
  if (sendSpan) instance.monitoring.onRequest = requestTraces(broker, sendSpan);
  for (const { listener } of bound) instance.metrics.listener(listener);
  const handler = dispatcher({
    broker,
    apis,
    logins,
    certificates: instance.listenerTls,
    pool: () => instance.rpcServer.memory.responses,
  });
  instance.http.serve(served);
  instance.serveWith(handler);
  instance.onClose(serveRelays(broker, apis, znodes));
  return { ...serving, apis };
}

function startMemoryRelease(instance: BrokerInstance): void {
  const { clock, rpcServer, options: { program } } = instance;
  if (!program) return;
  instance.onClose(releaseMemoryAfterBursts({
    clock,
    vitals: program.vitals,
    limitBytes: instance.configuration.budgets.limitBytes,
    connectionCount: () => rpcServer.connectionCount,
    release: () => {
      rpcServer.memory.clear();
      program.vitals.memory.release();
    },
  }));
}
