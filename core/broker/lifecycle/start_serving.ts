// The last step of a broker's startup: it starts the services and opens the listeners to requests.

import { assert } from "../../platform/base/assert.ts";
import { servedApis } from "../apis.ts";
import { SaslListeners } from "../auth/sasl_listeners.ts";
import type { BoundListener } from "../bound_listeners.ts";
import { type Broker, makeBroker } from "../broker.ts";
import { BrokerServices } from "../broker_services.ts";
import { dispatcher } from "../dispatch.ts";
import { FetchSessions } from "../fetch/fetch_sessions.ts";
import type { BrokerInstance } from "./broker_instance.ts";
import { readFencedBrokers } from "./fenced_brokers.ts";
import { requestTraces } from "../monitor/request_traces.ts";
import type { ClusterMembership } from "../../replication/controller/cluster.ts";

/** Returns what the request handlers see. */
export function startServing(
  instance: BrokerInstance,
  cluster: ClusterMembership,
  bound: readonly BoundListener[],
  logins: SaslListeners,
): Broker {
  const { host, config, trace } = instance.options;
  assert(instance.logDirs !== null, "Logs are opened before they are served");
  const services = instance.services = new BrokerServices(
    instance.configuration,
    {
      host,
      cluster,
      trace,
      logDirs: instance.logDirs,
      metrics: instance.metrics,
      znodes: instance.znodes!,
      keeper: instance.keeper!,
      links: instance.links,
      objectStore: instance.objectStore,
      listenerTls: instance.listenerTls,
      traceOf: (part) => instance.traceOf(part),
    },
  );
  services.start(bound, instance.ownName);
  const broker = makeBroker(instance.configuration, {
    ...services.parts,
    host,
    brokerId: cluster.brokerId,
    clusterId: cluster.clusterId,
    cluster,
    quorum: instance.options.quorum ?? null,
    fencedBrokers: () => readFencedBrokers(instance.znodes!, cluster.image),
    access: instance.access,
    quotas: instance.quotas,
    listenerTls: instance.listenerTls,
    logDirs: instance.logDirs,
    fetchSessions: new FetchSessions({
      slotCount: config["max.incremental.fetch.session.cache.slots"],
      onEvicted: () => instance.metrics.sessionEvictions.count++,
      randomBytes: (count) => host.randomBytes(count),
    }),
    answerRoomBytes: () => instance.rpcServer.answerRoomBytes,
    metrics: instance.metrics,
    monitoring: instance.monitoring,
    schemas: instance.schemas,
    log: instance.log,
    trace,
  });
  instance.broker = broker;
  instance.monitoring.start(broker);
  const { sendSpan } = instance.options;
  if (sendSpan) instance.monitoring.onRequest = requestTraces(broker, sendSpan);
  for (const { listener } of bound) instance.metrics.listener(listener);
  const handler = dispatcher({
    broker,
    apis: instance.options.wrapApis?.(servedApis) ?? servedApis,
    logins,
    certificates: instance.listenerTls,
    pool: () => instance.rpcServer.pool,
  });
  const { overrides: texts, forConsole } = instance.options;
  const served = {
    broker,
    peers: services.peers,
    logins,
    session: instance.znodes!,
    endpoints: bound,
    texts,
    forConsole,
  };
  instance.http.serve(served);
  instance.schemas.serve(served, instance.links);
  instance.serveWith(handler);
  return broker;
}
