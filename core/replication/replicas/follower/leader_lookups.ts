// A follower's requests for the offsets and checksums of its leader's log.

import { isUnsupported } from "../../../client/client_error.ts";
import type {
  ChecksumRange,
  LogChecksums,
} from "../../../log/batch_checksums.ts";
import type { DeleteRetention } from "../../../log/manifest/delete_retentions.ts";
import type { PartitionLog } from "../../../log/partition_log.ts";
import { exchange } from "../../../platform/rpc/exchange.ts";
import { ErrorCode, KafkaError } from "../../../platform/wire/kafka/errors.ts";
import {
  listOffsetsRequest,
  listOffsetsResponse,
} from "../../../platform/wire/kafka/messages/list_offsets.ts";
import { type Divergence, findDivergence } from "../compare/find_divergence.ts";
import { type BrokerCalls, remoteChecksums } from "../compare/requests.ts";
import type { Partition } from "../partition.ts";

const LIST_OFFSETS = exchange(listOffsetsRequest, listOffsetsResponse);

export const LATEST = -1;
export const EARLIEST = -2;

const NO_RANGE: ChecksumRange = {
  startOffset: 0,
  endOffset: 0,
  verifiesRecords: false,
};

export class LeaderLookups {
  readonly #brokers: BrokerCalls;
  readonly #leaderId: number;
  readonly #brokerId: number;

  constructor(brokers: BrokerCalls, leaderId: number, brokerId: number) {
    this.#brokers = brokers;
    this.#leaderId = leaderId;
    this.#brokerId = brokerId;
  }

  /** @throws {KafkaError} The leader's error. */
  async offsetAt(partition: Partition, timestamp: number): Promise<number> {
    const { topic, partition: partitionIndex, leadership } = partition;
    const { topics } = await this.#brokers.ask(
      this.#leaderId,
      LIST_OFFSETS,
      {
        replicaId: this.#brokerId,
        isolationLevel: 0,
        topics: [{
          name: topic,
          partitions: [{
            partitionIndex,
            currentLeaderEpoch: leadership.leaderEpoch,
            timestamp,
          }],
        }],
      },
    );
    const response = topics[0]?.partitions[0];
    if (response === undefined || response.errorCode !== ErrorCode.NONE) {
      throw KafkaError.ofCode(
        response?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR,
      );
    }
    return response.offset;
  }

  async findDivergence(
    partition: Partition,
    log: PartitionLog,
  ): Promise<Divergence | null> {
    try {
      return await findDivergence(log, {
        epoch: partition.leadership.leaderEpoch,
        checksums: this.#checksums(partition),
      });
    } catch (error) {
      // With Apache Kafka or an older kq as leader, only the leader epochs decide.
      if (isUnsupported(error)) return null;
      throw error;
    }
  }

  /** The values of `delete.retention.ms` with which the leader has compacted the log; none if it cannot report them. */
  async deleteRetentions(
    partition: Partition,
  ): Promise<readonly DeleteRetention[]> {
    try {
      return (await this.#checksums(partition)(NO_RANGE)).deleteRetentions ??
        [];
    } catch (error) {
      if (isUnsupported(error)) return [];
      throw error;
    }
  }

  /** The leader sends batches without verifying their checksums. The next fetch repeats a lost report. */
  reportInvalidFetch(partition: Partition, startOffset: number): void {
    this.#checksums(partition)({
      ...NO_RANGE,
      startOffset,
      isFetchInvalid: true,
    }).catch(() => {});
  }

  /** Returns a function that reads the leader's checksums in the current leader epoch. */
  #checksums(
    { topic, partition: partitionIndex, leadership }: Partition,
  ): (
    range: ChecksumRange & { isFetchInvalid?: boolean },
  ) => Promise<LogChecksums> {
    const compared = {
      topic,
      partitionIndex,
      currentLeaderEpoch: leadership.leaderEpoch,
    };
    return (range) =>
      remoteChecksums(this.#brokers, this.#leaderId, {
        ...compared,
        ...range,
      });
  }
}
