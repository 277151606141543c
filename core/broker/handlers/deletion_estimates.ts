// kq's extension of ListOffsets: what a purge or another retention would delete and free in this
// broker's replicas.

import type { PartitionLog } from "../../log/partition_log.ts";
import {
  type DeletionPlan,
  estimateDeletions,
} from "../../log/retention/deletion_estimate.ts";
import { expiryTimeMs } from "../../platform/host/host.ts";
import { JobTurn } from "../../platform/host/turns.ts";
import { ErrorCode, KafkaError } from "../../platform/wire/kafka/errors.ts";
import type {
  ListOffsetsRequest,
  listOffsetsResponse,
} from "../../platform/wire/kafka/messages/list_offsets.ts";
import type { InferInput } from "../../platform/wire/kafka/schema.ts";
import type { BrokerView } from "../api/broker.ts";

type PartitionRequest =
  ListOffsetsRequest["topics"][number]["partitions"][number];
type PartitionResponse = InferInput<
  typeof listOffsetsResponse
>["topics"][number]["partitions"][number];

/** The `purgeOffset` that means the high watermark. */
const HIGH_WATERMARK = Number.MAX_SAFE_INTEGER;

/**
 * Adds `purge` to the responses without an error, whose lookups have passed authorization.
 *
 * @param responses In the order of the request.
 */
export async function addDeletionEstimates(
  { topics }: ListOffsetsRequest,
  responses: readonly { readonly partitions: PartitionResponse[] }[],
  broker: BrokerView<"partitions">,
): Promise<void> {
  const { clock } = broker.host;
  const turn = new JobTurn(clock);
  const planned: { log: PartitionLog; plan: DeletionPlan; purge: object }[] =
    [];
  for (const [topicAt, { name, partitions }] of topics.entries()) {
    const found = responses[topicAt].partitions;
    for (const [at, wanted] of partitions.entries()) {
      if (wanted.purgeOffset < 0 || found[at].errorCode !== ErrorCode.NONE) {
        continue;
      }
      const log = broker.partitions.find(name, wanted.partitionIndex)?.log;
      if (!log) {
        found[at] = {
          partitionIndex: wanted.partitionIndex,
          errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER,
        };
        continue;
      }
      const purge = {
        logEndOffset: log.logEndOffset,
        isDiskFull: log.freeSpace?.isLow,
        isNearlyFull: log.freeSpace?.wasNearlyFull,
      };
      found[at] = { ...found[at], purge };
      const plan = await planOf(
        log,
        wanted,
        log.retentionTimeMs(expiryTimeMs(clock)),
      );
      if (plan !== null) planned.push({ log, plan, purge });
      if (turn.isOver()) await turn.next();
    }
  }
  for (
    const onDisk of Map.groupBy(planned, ({ log }) => log.freeSpace).values()
  ) {
    const estimates = estimateDeletions(onDisk.map(({ plan }) => plan));
    onDisk.forEach(({ purge }, index) =>
      Object.assign(purge, estimates[index])
    );
  }
}

/** `null` if the log cannot be read. That is no error, because a purge may be the remedy. */
async function planOf(
  log: PartitionLog,
  { purgeOffset, retention }: PartitionRequest,
  nowMs: number,
): Promise<DeletionPlan | null> {
  const { isApplied, isCompacted, retentionMs, retentionBytes } = retention;
  try {
    if (isApplied && retentionMs >= 0) {
      await log.lookups.prefetchSearch(
        Math.max(0, Math.floor(nowMs - retentionMs)),
      );
    }
    return log.trimmer.plan({
      beforeOffset: purgeOffset === HIGH_WATERMARK
        ? log.highWatermark
        : purgeOffset,
      retention: !isApplied ? undefined : {
        "cleanup.policy": isCompacted ? ["compact", "delete"] : ["delete"],
        "retention.ms": retentionMs,
        "retention.bytes": retentionBytes,
      },
    }, nowMs);
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error;
    return null;
  }
}
