// Checks each ISR expansion of a simulated cluster, and delays ISR proposals.

import type { BrokerView } from "../../../broker/api/broker.ts";
import { sleep } from "../../../platform/host/host.ts";
import { ErrorCode } from "../../../platform/wire/kafka/errors.ts";
import type { PartitionImage } from "../../../replication/metadata/cluster_image.ts";
import type { Partition } from "../../../replication/replicas/partition.ts";
import type { SimRandom } from "../../sim/random.ts";
import { SimFailure } from "../scenario.ts";

type Node = BrokerView<"partitions">;

const DELAY_MAX_MS = 100;

/** From now on, a replica that joins an ISR of this leader must have reached the high watermark. */
export function checkIsrExpansions(
  leader: Node,
  runningBroker: (id: number) => Node | undefined,
  onFailure: (failure: SimFailure) => void,
): void {
  leader.cluster.onChange((image, before) => {
    for (const partition of leader.partitions) {
      if (partition.leaderState === null) continue;
      const [state, previous] = [image, before].map(({ topicsById }) =>
        topicsById.get(partition.topicId)?.partitions[partition.partition]
      );
      if (state === undefined || previous === undefined) continue;
      for (const id of state.isr.filter((id) => !previous.isr.includes(id))) {
        const follower = runningBroker(id);
        const problem = follower && joinProblem(partition, state, follower);
        if (problem) onFailure(new SimFailure(problem));
      }
    }
  });
}

function joinProblem(
  { topic, topicId, partition, log, leadership }: Partition,
  { isr, isrEpochs, leaderEpoch }: PartitionImage,
  { brokerId, cluster, partitions }: Node,
): string | null {
  const replica = partitions.findById(topicId, partition);
  // A member with an earlier broker epoch cannot be elected, and a newer state replaces this one.
  const isCurrent =
    isrEpochs?.[isr.indexOf(brokerId)] === cluster.brokerEpoch &&
    leadership.isr.includes(brokerId) &&
    (replica?.leadership.leaderEpoch ?? -1) <= leaderEpoch;
  if (!isCurrent || !replica?.log || log === null) return null;
  const { logEndOffset } = replica.log;
  return logEndOffset >= log.highWatermark
    ? null
    : `Broker ${brokerId} joins the ISR of ${topic}-${partition} at offset ${logEndOffset}, below the high watermark ${log.highWatermark}`;
}

/**
 * Makes a broker slow with ISR changes while it is the controller, so that further proposals
 * wait at their leaders. Most requests fail before or after they took effect, and are retried.
 */
export function delayIsrProposals(
  { cluster, host: { clock } }: Node,
  random: SimRandom,
  durationMs: number,
): void {
  const endMs = clock.monotonicMs() + durationMs;
  const changeIsrs = cluster.changeIsrs.bind(cluster);
  cluster.changeIsrs = async (proposals, leaderId) => {
    if (clock.monotonicMs() >= endMs) return changeIsrs(proposals, leaderId);
    await sleep(clock, random.between(0, DELAY_MAX_MS));
    if (random.chance(0.15)) return changeIsrs(proposals, leaderId);
    if (random.chance(0.05)) await changeIsrs(proposals, leaderId);
    return proposals.map(() => ({
      errorCode: ErrorCode.NOT_CONTROLLER,
      stored: null,
    }));
  };
}
