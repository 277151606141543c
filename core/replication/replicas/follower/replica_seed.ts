// Requests what a follower needs to start its log where the leader's local log starts.

import { NO_BYTES } from "../../../platform/base/bytes.ts";
import { decodeProducerSnapshot } from "../../../log/producers/producer_snapshot.ts";
import type { ReplicaSeed } from "../../../log/remote/remote_part.ts";
import { exchange } from "../../../platform/rpc/exchange.ts";
import { ErrorCode, KafkaError } from "../../../platform/wire/kafka/errors.ts";
import {
  describeTieredLogRequest,
  describeTieredLogResponse,
} from "../../../platform/wire/kafka/messages/describe_tiered_log.ts";
import type { Partition } from "../partition.ts";
import type { PeerBrokers } from "../peer_brokers.ts";

const DESCRIBE = exchange(describeTieredLogRequest, describeTieredLogResponse);

/** @throws {KafkaError} The leader's error. */
export async function requestSeed(
  peers: Pick<PeerBrokers, "ask">,
  { topicId, partition, leadership }: Partition,
): Promise<ReplicaSeed> {
  const response = await peers.ask(leadership.leaderId, DESCRIBE, {
    topicId,
    partition,
    currentLeaderEpoch: leadership.leaderEpoch,
  });
  const { errorCode, startOffset, localStartOffset, epochs } = response;
  if (errorCode !== ErrorCode.NONE) throw KafkaError.ofCode(errorCode);
  return {
    startOffset,
    localStartOffset,
    epochs: epochs.map(({ epoch, startOffset }) => ({ epoch, startOffset })),
    producers: decodeProducerSnapshot(
      "the leader's producer snapshot",
      response.producerSnapshot ?? NO_BYTES,
    ),
  };
}
