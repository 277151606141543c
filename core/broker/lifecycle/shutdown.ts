// The shutdown of a broker: hand over leaderships, accept no new work, finish in-flight
// requests, close the logs and mark them clean, end the session.

import { stackOf } from "../../platform/base/trace.ts";
import type { BrokerInstance } from "./broker_instance.ts";
import { controlledShutdown } from "./controlled_shutdown.ts";
import type { ClusterMembership } from "../../replication/controller/cluster.ts";

/** How long the broker waits for the coordinator to confirm a last write. */
const COORDINATOR_WAIT_MS = 3000;

/** How long requests in progress may take when the broker stops. */
const STOP_GRACE_MS = 400;

/**
 * Stops a broker that serves; a second call waits for the first.
 *
 * @returns False if the next start will have to recover.
 */
export function shutDown(instance: BrokerInstance): Promise<boolean> {
  return instance.stopped ??= stop(instance);
}

/** Closes what a failed startup has opened. */
export async function undoStartup(instance: BrokerInstance): Promise<void> {
  if (instance.stopped !== null) return;
  instance.http.close();
  instance.listenerTls.close();
  await instance.rpcServer.close(0);
  closeParts(instance);
  instance.logDirs?.abandon();
  await instance.cluster?.close().catch(() => {});
  await instance.znodes?.close().catch(() => {});
}

async function stop(instance: BrokerInstance): Promise<boolean> {
  instance.monitoring.isStopping = true;
  instance.http.phase = "stopping";
  if (!instance.hasFailed && !instance.isRestarting) {
    await quietly(instance, "save the trash", () => saveTrash(instance));
    await leaveLeaders(instance);
  }
  instance.rpcServer.stopAccepting();
  instance.broker?.purgatory.expireAll();
  instance.broker?.transactions.close();
  instance.broker?.groups.close();
  instance.listenerTls.close();
  await instance.rpcServer.close(instance.hasFailed ? 0 : STOP_GRACE_MS);
  if (!instance.hasFailed) await instance.keeper?.save();
  // Apache Kafka and earlier releases would delete an undeleted topic's logs in the trash.
  while (!instance.hasFailed && instance.broker?.partitions.creation) {
    await instance.broker.partitions.creation;
  }
  closeParts(instance);
  const cluster = instance.cluster!;
  const logDirs = instance.logDirs!;
  if (instance.hasFailed) logDirs.abandon();
  const isClean = !instance.hasFailed &&
    await logDirs.close({ brokerEpoch: cluster.brokerEpoch });
  await quietly(instance, "leave the cluster", () => leave(instance, cluster));
  await quietly(instance, "end the session", () => instance.znodes!.close());
  instance.http.close();
  return isClean;
}

function closeParts(instance: BrokerInstance): void {
  instance.access?.store.close();
  instance.stopQuotas();
  instance.keeper?.close();
  instance.services?.close();
  instance.monitoring.close();
  instance.schemas.close();
  instance.jmx?.close();
}

async function leaveLeaders(instance: BrokerInstance): Promise<void> {
  const { config } = instance.configuration;
  await controlledShutdown({
    clock: instance.options.host.clock,
    cluster: instance.cluster!,
    partitions: instance.broker!.partitions,
    peers: instance.services!.peers,
    config,
    trace: instance.options.trace,
  });
  instance.services!.replication.stopFetchers();
}

/**
 * Deregisters. If the coordinator is unreachable, the session's expiry has the same
 * effect.
 */
function leave(
  instance: BrokerInstance,
  cluster: ClusterMembership,
): Promise<void> {
  return withinLimit(instance, cluster.close());
}

/** Finishes recent topic deletions, in case Apache Kafka or an earlier release leads next. */
async function saveTrash(instance: BrokerInstance): Promise<void> {
  const { groups, trash } = instance.broker!;
  if (groups.cleaning !== null) await withinLimit(instance, groups.cleaning);
  if (trash.hasUnsaved) await withinLimit(instance, trash.save());
}

function withinLimit(
  instance: BrokerInstance,
  work: Promise<void>,
): Promise<void> {
  return new Promise((done, reject) => {
    const stop = instance.options.host.clock.after(COORDINATOR_WAIT_MS, done);
    work.then(done, reject).finally(stop);
  });
}

async function quietly(
  instance: BrokerInstance,
  action: string,
  run: () => Promise<void>,
): Promise<void> {
  try {
    await run();
  } catch (error) {
    instance.options.trace(`Could not ${action}: ${stackOf(error)}`);
  }
}
