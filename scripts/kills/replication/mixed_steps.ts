// The steps of the runs in which kq and Apache Kafka share a cluster.

import { decodeUtf8 } from "../../../core/platform/base/bytes.ts";
import {
  BROKER_IDS,
  CONTROLLER,
  encodeController,
  statePath,
} from "../../../core/replication/metadata/znode_layout.ts";
import { waitUntil } from "../../../core/testing/wait_until.ts";
import type {
  BrokerCluster,
  PartitionState,
} from "../../harness/brokers/broker_cluster.ts";
import { RequestFailure } from "../../harness/ensemble/znode_session.ts";

const UNUSED_BROKER_ID = 999;

/** Waits until `count` brokers are registered, and there is a controller. */
export async function untilRegistered(
  cluster: BrokerCluster,
  count: number,
): Promise<void> {
  await waitUntil(
    async () =>
      (await cluster.children(BROKER_IDS)).length === count &&
      await cluster.controller() !== null,
    `${count} brokers and a controller`,
  );
}

/** Runs work while no broker is controller; afterwards an Apache Kafka broker becomes controller. */
export async function withoutController(
  cluster: BrokerCluster,
  work: () => Promise<void>,
): Promise<void> {
  const { session, brokers } = cluster;
  const path = cluster.chroot + CONTROLLER;
  const data = decodeUtf8(encodeController(UNUSED_BROKER_ID, Date.now()));
  await waitUntil(async () => {
    try {
      // Sent together, so that no broker comes in between.
      await Promise.all([session.delete(path), session.create(path, data)]);
      return true;
    } catch (error) {
      if (error instanceof RequestFailure) return false;
      throw error;
    }
  }, "end of the controller");
  await work();
  const paused = brokers.filter(({ kind }) => kind === "kq");
  for (const broker of paused) broker.signal("SIGSTOP");
  await session.delete(path);
  await untilRegistered(cluster, brokers.length);
  for (const broker of paused) broker.signal("SIGCONT");
}

/** The states of all partitions of a topic that have one. */
export async function existingStates(
  cluster: BrokerCluster,
  topic: string,
): Promise<PartitionState[]> {
  const indexes = await cluster.children(`/brokers/topics/${topic}/partitions`);
  const found = await Promise.all(
    indexes.map(Number).sort((a, b) => a - b).map((index) =>
      cluster.read(statePath(topic, index))
    ),
  );
  return found.filter((data) => data !== null).map((data) => JSON.parse(data));
}

/** Waits until all partitions of a topic have a leader and an ISR of the given size. */
export async function untilIsr(
  cluster: BrokerCluster,
  topic: string,
  partitionCount: number,
  isrSize: number = cluster.brokers.length,
): Promise<void> {
  await waitUntil(async () => {
    const states = await existingStates(cluster, topic);
    return states.length === partitionCount &&
      states.every(({ leader, isr }) => leader > 0 && isr.length === isrSize);
  }, `${isrSize} replicas in sync of ${topic}`);
}

/** Elects the preferred leaders until every broker leads a partition of the topic. */
export async function spreadLeaders(
  cluster: BrokerCluster,
  topic: string,
): Promise<void> {
  await waitUntil(async () => {
    await cluster.electPreferred();
    const states = await existingStates(cluster, topic);
    return new Set(states.map(({ leader }) => leader)).size ===
      cluster.brokers.length;
  }, "leader on every broker");
}

/** How many partitions of a topic each kind leads, as `4 kq, 2 kafka`. */
export async function leadersOf(
  cluster: BrokerCluster,
  topic: string,
): Promise<string> {
  const led = Map.groupBy(
    await existingStates(cluster, topic),
    ({ leader }) => leader < 0 ? "offline" : cluster.broker(leader).kind,
  );
  return Array.from(led, ([kind, { length }]) => `${length} ${kind}`).join(
    ", ",
  );
}
