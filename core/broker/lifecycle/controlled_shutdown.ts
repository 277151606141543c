// Controlled shutdown: a stopping broker asks the controller to move its leaderships to
// other brokers, and waits for confirmation.
//
// Source: Kafka documentation, "Graceful shutdown".

import type { BrokerConfig } from "../../platform/config/broker/broker_config.ts";
import type { ClusterMembership } from "../../replication/controller/cluster.ts";
import { type Clock, sleep } from "../../platform/host/host.ts";
import { exchange } from "../../platform/rpc/exchange.ts";
import { ErrorCode, KafkaError } from "../../platform/wire/kafka/errors.ts";
import {
  controlledShutdownRequest,
  controlledShutdownResponse,
} from "../../platform/wire/kafka/messages/controlled_shutdown.ts";
import type { Partition } from "../../replication/replicas/partition.ts";
import type { Partitions } from "../../replication/replicas/partitions.ts";
import type { PeerBrokers } from "../../replication/replicas/peer_brokers.ts";
import { RETRY_BACKOFF_MS } from "../../platform/base/backoff.ts";
import type { LeaderHandover } from "../../replication/replicas/leader/leader_handover.ts";
import { withDeadline } from "../../platform/host/deadline.ts";
import { backOffUntil, retry } from "../../platform/host/retry.ts";

const CONTROLLED_SHUTDOWN = exchange(
  controlledShutdownRequest,
  controlledShutdownResponse,
);

/** How long the metadata update with the new leaders may take to arrive here. */
const METADATA_UPDATE_TIMEOUT_MS = 1000;
/** How long the broker keeps redirecting clients to the new leaders, so that they continue without a backoff. */
const REDIRECT_MS = 200;
const POLL_MS = 5;
/** How long a controller may take; without a coordinator it can decide nothing. */
const CONTROLLER_TIMEOUT_MS = 5000;

interface ControlledShutdownOptions {
  readonly clock: Clock;
  readonly cluster: ClusterMembership;
  readonly partitions: Partitions;
  readonly handover: LeaderHandover;
  readonly peers: Pick<PeerBrokers, "ask">;
  readonly config: BrokerConfig;
  readonly logger: (line: string) => void;
}

/** Resolves when other brokers lead every partition that they can, or the retries are exhausted. */
export async function controlledShutdown(
  { clock, cluster, partitions, handover, peers, config, logger }:
    ControlledShutdownOptions,
): Promise<void> {
  const led = [...partitions].filter(isReplicatedLeader);
  if (!config["controlled.shutdown.enable"]) return;
  // Runs even if the broker leads nothing, because it may not know of a new leadership
  // yet.
  if (cluster.image.brokers.size < 2) return;
  await handover.prepareShutdown();
  const attemptsMax = config["controlled.shutdown.max.retries"];
  const untilMs = clock.monotonicMs() + CONTROLLER_TIMEOUT_MS;
  const backOff = backOffUntil(
    clock,
    untilMs,
    (count) =>
      Math.min(
        config["controlled.shutdown.retry.backoff.ms"],
        RETRY_BACKOFF_MS * count,
      ),
  );
  const attempt = (): Promise<number> =>
    withDeadline(
      clock,
      untilMs - clock.monotonicMs(),
      requestShutdown(cluster, peers),
      () => {
        throw new KafkaError("REQUEST_TIMED_OUT");
      },
    );
  try {
    const remainingCount = await retry(attempt, {
      isRetriable: () => true,
      wait: async (count, error) =>
        count < attemptsMax && await backOff(count, error),
    });
    await awaitLeaderChanges(clock, led.length - remainingCount);
    if (led.length > remainingCount) await sleep(clock, REDIRECT_MS);
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    logger(`Controlled shutdown may not have moved all leaderships: ${why}`);
  }

  async function awaitLeaderChanges(
    clock: Clock,
    count: number,
  ): Promise<void> {
    const endMs = clock.monotonicMs() + METADATA_UPDATE_TIMEOUT_MS;
    const haveMoved = () =>
      led.filter((partition) => !partition.isLeader).length >= count;
    while (!haveMoved() && clock.monotonicMs() < endMs) {
      await sleep(clock, POLL_MS);
    }
  }
}

/**
 * Lets another broker become the controller while this one still accepts connections. Some admin
 * clients keep connecting to the controller of their first Metadata response until they time out.
 */
export async function handOverController(
  { clock, cluster, peers }: Pick<
    ControlledShutdownOptions,
    "clock" | "cluster" | "peers"
  >,
): Promise<void> {
  const isAlone = () => cluster.image.brokers.size < 2;
  if (isAlone()) return;
  const wasController = cluster.isController;
  const endMs = clock.monotonicMs() + METADATA_UPDATE_TIMEOUT_MS;
  const briefly = (work: Promise<unknown>) =>
    withDeadline(clock, METADATA_UPDATE_TIMEOUT_MS, work, () => {});
  // Any other stopping broker must not become the controller either.
  await briefly(cluster.resignAsController());
  if (!wasController) return;
  while ([-1, cluster.brokerId].includes(cluster.image.controllerId)) {
    if (isAlone() || clock.monotonicMs() >= endMs) return;
    await sleep(clock, POLL_MS);
  }
  await Promise.all([
    // The successor would otherwise give this broker new leaderships. If it fails, they fail over.
    briefly(requestShutdown(cluster, peers).catch(() => {})),
    sleep(clock, REDIRECT_MS),
  ]);
}

/** @returns The number of partitions that no other broker can lead. */
async function requestShutdown(
  cluster: ClusterMembership,
  peers: Pick<PeerBrokers, "ask">,
): Promise<number> {
  const { brokerId, brokerEpoch, image } = cluster;
  if (cluster.isController) {
    return (await cluster.controlledShutdown(brokerId, brokerEpoch)).length;
  }
  const response = await peers.ask(image.controllerId, CONTROLLED_SHUTDOWN, {
    brokerId,
    brokerEpoch,
  });
  if (response.errorCode !== ErrorCode.NONE) {
    throw KafkaError.ofCode(response.errorCode);
  }
  return response.remainingPartitions.length;
}

function isReplicatedLeader({ isLeader, leadership }: Partition): boolean {
  return isLeader && leadership.replicas.length > 1;
}
