// The shutdown of a broker: drain the features, hand over leaderships, accept no new work, finish
// in-flight requests, deregister, close the logs and mark them clean, end the session.

import { stackOf } from "../../platform/logging/logger.ts";
import type { BrokerInstance, Serving } from "./broker_instance.ts";
import {
  controlledShutdown,
  handOverController,
} from "./controlled_shutdown.ts";
import type { ClusterMembership } from "../../replication/controller/cluster.ts";
import { saveTails } from "../../replication/replicas/uncommitted_tails.ts";
import { withDeadline } from "../../platform/host/deadline.ts";
import { recordStop } from "../../replication/metadata/broker_stop.ts";

/** How long the broker waits for the coordinator to confirm a last write. */
const COORDINATOR_WAIT_MS = 3000;

/** How long requests in progress may take when the broker stops. */
const STOP_GRACE_MS = 400;

/**
 * Stops a broker that serves; a second call waits for the first.
 *
 * @returns False if the next start will have to recover.
 */
export function shutDown(
  instance: BrokerInstance,
  serving: Serving,
): Promise<boolean> {
  return instance.stopped ??= stop(instance, serving);
}

/** Closes what a failed startup has opened. */
export async function undoStartup(instance: BrokerInstance): Promise<void> {
  if (instance.stopped !== null) return;
  instance.http.close();
  instance.listenerTls.close();
  await instance.rpcServer.close(0);
  instance.closeParts();
  await instance.undo();
}

async function stop(
  instance: BrokerInstance,
  serving: Serving,
): Promise<boolean> {
  const { broker, keeper, znodes } = serving;
  const { cluster, logDirs } = broker;
  instance.monitoring.isStopping = true;
  instance.http.phase = "stopping";
  if (!instance.hasFailed && !instance.isRestarting) {
    await serving.features.drain();
    const recorded = cluster.image.brokers.size < 2
      ? null
      : recordStop(znodes, {
        id: cluster.brokerId,
        epoch: cluster.brokerEpoch,
      });
    await quietly(
      instance,
      "save the trash",
      () => saveTrash(instance, serving),
    );
    await runControlledShutdown(instance, serving);
    if (recorded !== null) {
      await withDeadline(broker.host.clock, STOP_GRACE_MS, recorded, () => {});
    }
  }
  instance.rpcServer.stopAccepting();
  broker.purgatory.expireAll();
  broker.transactions.close();
  broker.groups.close();
  instance.listenerTls.close();
  await instance.rpcServer.close(instance.hasFailed ? 0 : STOP_GRACE_MS);
  if (!instance.hasFailed) await keeper.save();
  // Apache Kafka and earlier releases would delete an undeleted topic's logs in the trash.
  while (!instance.hasFailed && broker.partitions.creation) {
    await broker.partitions.creation;
  }
  instance.closeParts();
  if (instance.hasFailed) logDirs.abandon();
  else if (!instance.isRestarting) {
    saveTails(broker.host.disk, broker.partitions);
  }
  // Clients are sent to a broker while it is registered, and flushing its logs can take seconds.
  const deregistered = quietly(
    instance,
    "leave the cluster",
    () => deregister(instance, cluster),
  );
  await withDeadline(broker.host.clock, STOP_GRACE_MS, deregistered, () => {});
  const isClean = !instance.hasFailed &&
    await logDirs.close({ brokerEpoch: cluster.brokerEpoch });
  await deregistered;
  await quietly(instance, "end the session", () => znodes.close());
  instance.http.close();
  return isClean;
}

async function runControlledShutdown(
  instance: BrokerInstance,
  { broker, services }: Serving,
): Promise<void> {
  const { config } = instance.configuration;
  await controlledShutdown({
    clock: instance.options.host.clock,
    cluster: broker.cluster,
    partitions: broker.partitions,
    handover: broker.handover,
    peers: services.peers,
    config,
    logger: instance.options.logger,
  });
  services.replication.stopFetchers();
  // Only a KRaft-style broker forwards the requests that still reach it.
  if (
    config["controlled.shutdown.enable"] &&
    broker.quorum?.kind === "controllers"
  ) {
    await handOverController({
      clock: instance.options.host.clock,
      cluster: broker.cluster,
      peers: services.peers,
    });
  }
}

/**
 * Deregisters. If the coordinator is unreachable, the session's expiry has the same
 * effect.
 */
function deregister(
  instance: BrokerInstance,
  cluster: ClusterMembership,
): Promise<void> {
  return awaitCoordinator(instance, cluster.close());
}

/** Finishes recent topic deletions, in case Apache Kafka or an earlier release leads next. */
async function saveTrash(
  instance: BrokerInstance,
  { broker, services }: Serving,
): Promise<void> {
  const { groups } = broker;
  const { deleted } = services;
  if (groups.cleaning !== null) {
    await awaitCoordinator(instance, groups.cleaning);
  }
  if (deleted.hasUnsaved) await awaitCoordinator(instance, deleted.save());
}

function awaitCoordinator(
  instance: BrokerInstance,
  work: Promise<void>,
): Promise<void> {
  return withDeadline(
    instance.options.host.clock,
    COORDINATOR_WAIT_MS,
    work,
    () => {},
  );
}

async function quietly(
  instance: BrokerInstance,
  action: string,
  run: () => Promise<void>,
): Promise<void> {
  try {
    await run();
  } catch (error) {
    instance.options.logger(`Could not ${action}: ${stackOf(error)}`);
  }
}
