// Sends requests about share partitions to their share coordinators: directly if that is
// this broker, otherwise batched per event loop tick. It retries while a coordinator is
// unavailable or moves.
//
// Source: KIP-932.

import { backOffUntil, retry } from "../../platform/host/retry.ts";
import { type Backoff, backoffMs } from "../../platform/base/backoff.ts";
import type { ClusterMembership } from "../../replication/controller/cluster.ts";
import { type Clock, HostError } from "../../platform/host/host.ts";
import {
  NO_LEADER,
  partitionOf,
} from "../../replication/metadata/cluster_image.ts";
import type { PeerBrokers } from "../../replication/replicas/peer_brokers.ts";
import { type Exchange, exchange } from "../../platform/rpc/exchange.ts";
import {
  SHARE_STATE_TOPIC,
  type ShareCoordinator,
} from "../../coordinators/share/coordinator/share_coordinator.ts";
import type {
  Initialization,
  ReadState,
  StateSummary,
  StateWrite,
} from "../../coordinators/share/coordinator/state_decisions.ts";
import {
  coordinatorKeyOf,
  type SharePartitionKey,
} from "../../coordinators/share/state_batch.ts";
import { ErrorCode, KafkaError } from "../../platform/wire/kafka/errors.ts";
import {
  deleteShareGroupStateRequest,
  deleteShareGroupStateResponse,
} from "../../platform/wire/kafka/messages/delete_share_group_state.ts";
import {
  initializeShareGroupStateRequest,
  initializeShareGroupStateResponse,
} from "../../platform/wire/kafka/messages/initialize_share_group_state.ts";
import {
  readShareGroupStateRequest,
  readShareGroupStateResponse,
} from "../../platform/wire/kafka/messages/read_share_group_state.ts";
import {
  readShareGroupStateSummaryRequest,
  readShareGroupStateSummaryResponse,
} from "../../platform/wire/kafka/messages/read_share_group_state_summary.ts";
import {
  writeShareGroupStateRequest,
  type WriteShareGroupStateResponse,
  writeShareGroupStateResponse,
} from "../../platform/wire/kafka/messages/write_share_group_state.ts";
import type { InternalTopic } from "../common/internal_topic.ts";
import { RequestBatcher } from "../transactions/request_batcher.ts";

const INITIALIZE = exchange(
  initializeShareGroupStateRequest,
  initializeShareGroupStateResponse,
);
const READ = exchange(readShareGroupStateRequest, readShareGroupStateResponse);
const WRITE = exchange(
  writeShareGroupStateRequest,
  writeShareGroupStateResponse,
);
const DELETE = exchange(
  deleteShareGroupStateRequest,
  deleteShareGroupStateResponse,
);
const SUMMARIZE = exchange(
  readShareGroupStateSummaryRequest,
  readShareGroupStateSummaryResponse,
);

const BACKOFF: Backoff = { firstMs: 5, maxMs: 250 };
/** Longer than a failover by session timeout, and shorter than a client's request timeout. */
const RETRY_MAX_MS = 25_000;
const RETRIED: ReadonlySet<number> = new Set([
  ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
  ErrorCode.NOT_COORDINATOR,
  // The coordinator may not know a new topic yet.
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
]);

interface StatePersisterOptions {
  readonly clock: Clock;
  readonly cluster: ClusterMembership;
  readonly peers: Pick<PeerBrokers, "ask">;
  readonly coordinator: ShareCoordinator;
  readonly stateTopic: InternalTopic;
}

/** One partition of a request. All five APIs have the same shape around these fields. */
interface Call<T> {
  readonly api: Exchange;
  readonly key: SharePartitionKey;
  readonly fields: object;
  readonly local: (coordinator: ShareCoordinator) => T | Promise<T>;
}

interface RemoteCall extends Omit<Call<unknown>, "local"> {
  readonly resolve: (result: unknown) => void;
  readonly reject: (error: unknown) => void;
}

/** Requests fail with the coordinator's `KafkaError`, or with COORDINATOR_NOT_AVAILABLE. */
export class StatePersister {
  readonly #options: StatePersisterOptions;
  readonly #batcher: RequestBatcher<RemoteCall>;
  #isClosed = false;

  constructor(options: StatePersisterOptions) {
    this.#options = options;
    this.#batcher = new RequestBatcher<RemoteCall>({
      clock: options.clock,
      keyOf: ({ key }) => coordinatorKeyOf(key),
      send: (brokerId, calls) => {
        for (
          const each of Map.groupBy(
            calls,
            ({ api, key }) => `${api.key}:${key.groupId}`,
          ).values()
        ) {
          void this.#send(brokerId, each);
        }
      },
    });
  }

  async initialize(
    key: SharePartitionKey,
    fields: Initialization,
  ): Promise<void> {
    await this.#options.stateTopic.ensure();
    await this.#call({
      api: INITIALIZE,
      key,
      fields,
      local: (each) => each.initialize(key, fields),
    });
  }

  async read(key: SharePartitionKey, leaderEpoch: number): Promise<ReadState> {
    return await this.#call({
      api: READ,
      key,
      fields: { leaderEpoch },
      local: (each) => each.read(key, leaderEpoch),
    });
  }

  /** Returns `null` if the write is durable already. */
  write(key: SharePartitionKey, fields: StateWrite): Promise<unknown> | null {
    return this.#call({
      api: WRITE,
      key,
      fields,
      local: (each) => each.write(key, fields),
    });
  }

  async delete(key: SharePartitionKey): Promise<void> {
    await this.#options.stateTopic.ensure();
    await this.#call({
      api: DELETE,
      key,
      fields: {},
      local: (each) => each.delete(key),
    });
  }

  async summarize(key: SharePartitionKey): Promise<StateSummary> {
    await this.#options.stateTopic.ensure();
    return await this.#call({
      api: SUMMARIZE,
      key,
      fields: { leaderEpoch: -1 },
      local: (each) => each.summarize(key),
    });
  }

  /** Ends all retries. */
  close(): void {
    this.#isClosed = true;
  }

  /** Never throws: a failure is a rejected promise. */
  #call<T>(call: Call<T>): T | Promise<T> {
    try {
      const result = this.#attempt(call);
      return result instanceof Promise
        ? result.catch((error) => this.#retry(call, error))
        : result;
    } catch (error) {
      return this.#retry(call, error);
    }
  }

  async #retry<T>(call: Call<T>, firstError: unknown): Promise<T> {
    const { clock } = this.#options;
    const deadlineMs = clock.monotonicMs() + RETRY_MAX_MS;
    const isRetried = (error: unknown): error is KafkaError =>
      error instanceof KafkaError && RETRIED.has(error.code);
    try {
      return await retry(
        (number) =>
          number === 1 ? Promise.reject(firstError) : this.#attempt(call),
        {
          isRetriable: (error) => isRetried(error) && !this.#isClosed,
          wait: backOffUntil(
            clock,
            deadlineMs,
            (count) => backoffMs(BACKOFF, count),
          ),
        },
      );
    } catch (error) {
      throw isRetried(error) ? unavailable(error) : error;
    }
  }

  #attempt<T>(call: Call<T>): T | Promise<T> {
    const { cluster, coordinator } = this.#options;
    const index = coordinator.partitionOf(coordinatorKeyOf(call.key));
    const brokerId =
      partitionOf(cluster.image, SHARE_STATE_TOPIC, index)?.leader ?? NO_LEADER;
    if (brokerId === cluster.brokerId) return call.local(coordinator);
    if (brokerId === NO_LEADER) {
      throw new KafkaError(
        "COORDINATOR_NOT_AVAILABLE",
        `${SHARE_STATE_TOPIC}-${index} has no leader.`,
      );
    }
    return new Promise((resolve, reject) =>
      this.#batcher.add(brokerId, {
        ...call,
        resolve: resolve as RemoteCall["resolve"],
        reject,
      })
    );
  }

  /** @param calls All for one API and one group. */
  async #send(brokerId: number, calls: readonly RemoteCall[]): Promise<void> {
    const topics = Array.from(
      Map.groupBy(calls, ({ key }) => key.topicId),
      ([topicId, each]) => ({
        topicId,
        partitions: each.map(({ key, fields }) => ({
          ...fields,
          partition: key.partition,
        })),
      }),
    );
    const { api, key: { groupId } } = calls[0];
    try {
      const response: unknown = await this.#options.peers.ask(
        brokerId,
        api,
        { groupId, topics } as never,
      );
      const results = new Map(
        (response as WriteShareGroupStateResponse).results.flatMap((
          { topicId, partitions },
        ) =>
          partitions.map((result) =>
            [`${topicId}:${result.partition}`, result] as const
          )
        ),
      );
      for (const { key, resolve, reject } of calls) {
        const result = results.get(`${key.topicId}:${key.partition}`);
        if (result?.errorCode === ErrorCode.NONE) resolve(result);
        else {reject(
            KafkaError.ofCode(
              result?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR,
              result?.errorMessage,
            ),
          );}
      }
    } catch (error) {
      const isNetwork = error instanceof KafkaError ||
        error instanceof HostError;
      for (const { reject } of calls) {
        reject(
          isNetwork
            ? new KafkaError("COORDINATOR_NOT_AVAILABLE", error.message)
            : error,
        );
      }
    }
  }
}

function unavailable(cause: KafkaError): KafkaError {
  return new KafkaError(
    "COORDINATOR_NOT_AVAILABLE",
    `The share coordinator is not available: ${cause.message}`,
  );
}
