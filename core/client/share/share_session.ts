// The share session with one partition leader. Its requests are numbered, so only one is
// in flight. When the session or its connection ends, the broker releases all records
// that it acquired.
//
// Source: KIP-932, "Share sessions", "ShareFetch", "ShareAcknowledge"; KIP-1206, KIP-1222.

import { withUnknownOutcome } from "../../platform/base/change_outcome.ts";
import { isUncertain } from "../change_attempts.ts";
import { backoffMs } from "../../platform/base/backoff.ts";
import { exchange } from "../../platform/rpc/exchange.ts";
import { tooOld } from "../../platform/rpc/too_old.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import {
  shareAcknowledgeRequest,
  shareAcknowledgeResponse,
} from "../../platform/wire/kafka/messages/share_acknowledge.ts";
import {
  shareFetchRequest,
  type ShareFetchResponse,
  shareFetchResponse,
} from "../../platform/wire/kafka/messages/share_fetch.ts";
import { asError, errorOfCode, isTransient } from "../client_error.ts";
import type { Cluster } from "../cluster.ts";
import { repairAdvice } from "../corruption_advice.ts";
import { partitionKey } from "../metadata.ts";
import {
  ACKNOWLEDGE_CODES,
  AcknowledgementBatch,
  type SharePartition,
  sharePartitionKey,
} from "./acknowledgements.ts";
import { decodeAcquired, type ShareRecord } from "./acquired_records.ts";
import type { ShareSettings } from "./share_settings.ts";

const FETCH = exchange(shareFetchRequest, shareFetchResponse);
const ACKNOWLEDGE = exchange(shareAcknowledgeRequest, shareAcknowledgeResponse);

const OPENING_EPOCH = 0;
const CLOSING_EPOCH = -1;
const EPOCH_MAX = 2 ** 31 - 1;
const RENEW_VERSION_MIN = 2;

/** The lock on records of one partition that were acquired, or renewed, together. */
export interface Lease {
  readonly session: ShareSession;
  /** The lease is void once the session has another generation. */
  readonly generation: number;
  readonly place: SharePartition;
  readonly acquiredAtMs: number;
  readonly lockedAtMs: number;
  readonly durationMs: number;
  /** Whether the broker refunds the attempt of a record that is released unseen. */
  readonly refundsUnseen: boolean;
}

export interface SessionListener {
  readonly onRecords: (records: readonly ShareRecord[], lease: Lease) => void;
  /** An error that no retry will fix. */
  readonly onFailure: (error: Error) => void;
  readonly onStaleMetadata: () => void;
  /** The session can send its next request. */
  readonly onIdle: () => void;
}

export interface SessionOptions {
  readonly cluster: Cluster;
  readonly settings: ShareSettings;
  readonly memberId: string;
  readonly listener: SessionListener;
}

export class ShareSession {
  readonly nodeId: number;
  generation = 0;
  isBusy = false;
  /** The record limit of the fetch in flight; 0 without one. */
  requestedCount = 0;
  /** Whether the last fetch acquired records. */
  hadRecords = true;
  lastFetchMs = -Infinity;
  retryAtMs = 0;
  readonly #options: SessionOptions;
  #epoch = OPENING_EPOCH;
  #failureCount = 0;
  /** The partitions that the broker has in the session. */
  #partitions = new Map<string, SharePartition>();
  /** Unsent acknowledgements by partition; a request takes the first batch of each. */
  readonly #queues = new Map<string, AcknowledgementBatch[]>();

  constructor(nodeId: number, options: SessionOptions) {
    this.nodeId = nodeId;
    this.#options = options;
  }

  get hasAcknowledgements(): boolean {
    return this.#queues.size > 0;
  }

  /** Queues an acknowledgement, and returns the batch that will carry it. */
  acknowledge(
    lease: Lease,
    offset: number,
    code: number,
  ): AcknowledgementBatch {
    const isRenewal = code === ACKNOWLEDGE_CODES.renew;
    if (lease.generation !== this.generation) {
      const failed = new AcknowledgementBatch(lease.place, isRenewal);
      failed.settle(
        new KafkaError(
          "SHARE_SESSION_NOT_FOUND",
          `The share session with broker ${this.nodeId} has ended`,
        ),
      );
      return failed;
    }
    const key = sharePartitionKey(lease.place);
    let queue = this.#queues.get(key);
    if (queue === undefined) this.#queues.set(key, queue = []);
    let batch = queue.at(-1);
    if (!batch?.isOpen || batch.isRenewal !== isRenewal) {
      queue.push(batch = new AcknowledgementBatch(lease.place, isRenewal));
    }
    batch.add(offset, code, lease.lockedAtMs);
    return batch;
  }

  /** Whether a fetch of these partitions can carry all queued acknowledgements. */
  canFetch(wanted: ReadonlyMap<string, SharePartition>): boolean {
    return !this.isBusy &&
      [...this.#queues].every(([key, queue]) =>
        queue.length === 1 && !queue[0].isRenewal && wanted.has(key)
      );
  }

  fetch(
    wanted: ReadonlyMap<string, SharePartition>,
    maxRecords: number,
    maxWaitMs: number,
    isRecordLimit: boolean,
  ): void {
    this.requestedCount = maxRecords;
    this.lastFetchMs = this.#nowMs();
    this.#run(async (batches) => {
      const { cluster, settings, memberId } = this.#options;
      const listed = [...wanted].filter(([key]) =>
        !this.#partitions.has(key) || batches.has(key)
      );
      const forgotten = [...this.#partitions].filter(([key]) =>
        !wanted.has(key)
      );
      const timeoutMs = cluster.settings.requestTimeoutMs + maxWaitMs;
      const response = await cluster.callNode(this.nodeId, FETCH, {
        groupId: settings.groupId,
        memberId,
        shareSessionEpoch: this.#epoch,
        maxWaitMs,
        minBytes: settings.fetchMinBytes,
        maxBytes: settings.fetchMaxBytes,
        maxRecords,
        batchSize: maxRecords,
        shareAcquireMode: isRecordLimit ? 1 : 0,
        wantsRefunds: true,
        topics: topicsOf(listed.map(([, place]) => place), batches),
        forgottenTopicsData: topicsOf(
          forgotten.map(([, place]) => place),
          new Map(),
        ).map(({ topicId, partitions }) => ({
          topicId,
          partitions: partitions.map(({ partitionIndex }) => partitionIndex),
        })),
      }, { deadlineMs: cluster.deadline(timeoutMs), timeoutMs, lane: "fetch" });
      this.#advance(response);
      this.#partitions = new Map(wanted);
      this.hadRecords = false;
      let hasErrors = false;
      for (const { topicId, partitions } of response.responses) {
        for (const result of partitions) {
          const key = sharePartitionKey({
            topicId,
            partition: result.partitionIndex,
          });
          this.#settle(
            batches,
            key,
            result.acknowledgeErrorCode,
            result.acknowledgeErrorMessage,
          );
          const place = wanted.get(key);
          if (place === undefined) continue;
          const error = errorOfCode(result.errorCode, result.errorMessage);
          if (error !== null) {
            hasErrors = true;
            cluster.noteLeader(place, result.currentLeader);
            this.#report(
              new KafkaError(
                error.errorName,
                `Cannot fetch ${partitionKey(place)}: ${error.message}`,
              ),
            );
          } else if (result.acquiredRecords.length > 0) {
            const acquired = decodeAcquired(
              place,
              result.records ?? new Uint8Array(),
              result.acquiredRecords,
              settings.checksCrcs,
              {
                readRecord: settings.readRecord,
                repairAdvice: () => repairAdvice(cluster, place),
              },
            );
            this.#deliver(place, acquired, response);
          }
        }
      }
      if (hasErrors && !this.hadRecords) this.#backOff(1);
    });
  }

  sendAcknowledgements(): void {
    this.#run(async (batches) => {
      const { cluster } = this.#options;
      const response = await this.#callAcknowledge(
        this.#epoch,
        batches,
        cluster.deadline(cluster.settings.requestTimeoutMs),
      );
      this.#advance(response);
      for (const { topicId, partitions } of response.responses) {
        for (
          const { partitionIndex: partition, errorCode, errorMessage }
            of partitions
        ) {
          this.#settle(
            batches,
            sharePartitionKey({ topicId, partition }),
            errorCode,
            errorMessage,
          );
        }
      }
    });
  }

  /** Ends the session, which releases its records. If this fails, closing the connection does. */
  async close(deadlineMs: number): Promise<void> {
    const isOpen = this.#epoch !== OPENING_EPOCH && !this.isBusy;
    this.#reset(
      new KafkaError(
        "REQUEST_TIMED_OUT",
        "The consumer was closed before the acknowledgement was sent",
      ),
    );
    if (isOpen) {
      await this.#callAcknowledge(CLOSING_EPOCH, new Map(), deadlineMs).catch(
        () => {},
      );
    }
  }

  #callAcknowledge(
    shareSessionEpoch: number,
    batches: Batches,
    deadlineMs: number,
  ) {
    const { cluster, settings: { groupId }, memberId } = this.#options;
    return cluster.callNode(this.nodeId, ACKNOWLEDGE, (version, broker) => {
      for (const [key, batch] of batches) {
        if (!batch.isRenewal || version >= RENEW_VERSION_MIN) continue;
        batch.settle(
          tooOld(broker, shareAcknowledgeRequest, {
            versionMin: RENEW_VERSION_MIN,
            purpose: "renew acquisition locks",
          }),
        );
        batches.delete(key);
      }
      const sent = [...batches.values()];
      return {
        groupId,
        memberId,
        shareSessionEpoch,
        isRenewAck: sent.some(({ isRenewal }) => isRenewal),
        topics: topicsOf(sent.map(({ place }) => place), batches),
      };
    }, { deadlineMs, lane: "fetch" });
  }

  /** Sends one request with the next acknowledgements. `send` removes those that it settles. */
  async #run(send: (batches: Batches) => Promise<void>): Promise<void> {
    const batches: Batches = new Map();
    for (const [key, queue] of this.#queues) {
      const batch = queue.shift()!;
      batch.isOpen = false;
      batches.set(key, batch);
      if (queue.length === 0) this.#queues.delete(key);
    }
    this.isBusy = true;
    let failure: Error | null = null;
    try {
      await send(batches);
    } catch (error) {
      failure = asError(error);
      this.#reset(failure);
      this.#backOff(++this.#failureCount);
      this.#report(failure);
      failure = withOutcome(failure);
    }
    for (const batch of batches.values()) {
      batch.settle(
        failure ??
          new KafkaError(
            "INVALID_RECORD_STATE",
            `${partitionKey(batch.place)} is missing from the response`,
          ),
      );
    }
    this.isBusy = false;
    this.requestedCount = 0;
    this.#options.listener.onIdle();
  }

  /** @throws {KafkaError} The response's own error. */
  #advance(
    response: {
      readonly errorCode: number;
      readonly errorMessage: string | null;
    },
  ): void {
    const error = errorOfCode(response.errorCode, response.errorMessage);
    if (error !== null) throw error;
    this.#epoch = this.#epoch === EPOCH_MAX ? 1 : this.#epoch + 1;
    this.#failureCount = 0;
  }

  #settle(
    batches: Batches,
    key: string,
    code: number,
    message: string | null,
  ): void {
    const batch = batches.get(key);
    if (batch === undefined) return;
    batches.delete(key);
    const error = errorOfCode(code, message);
    const parts = error?.errorName === "INVALID_RECORD_STATE"
      ? batch.split()
      : [];
    if (parts.length === 0) batch.settle(error && withOutcome(error));
    else this.#queues.set(key, [...parts, ...this.#queues.get(key) ?? []]);
  }

  #deliver(
    place: SharePartition,
    acquired: ReturnType<typeof decodeAcquired>,
    response: Pick<
      ShareFetchResponse,
      "acquisitionLockTimeoutMs" | "refundsUnseen"
    >,
  ): void {
    const { listener } = this.#options;
    const nowMs = this.#nowMs();
    const lease = {
      session: this,
      generation: this.generation,
      place,
      acquiredAtMs: nowMs,
      lockedAtMs: nowMs,
      durationMs: response.acquisitionLockTimeoutMs,
      refundsUnseen: response.refundsUnseen,
    };
    this.hadRecords = true;
    for (const offset of acquired.gaps) {
      this.acknowledge(lease, offset, ACKNOWLEDGE_CODES.gap);
    }
    for (const offset of acquired.unread) {
      this.acknowledge(lease, offset, ACKNOWLEDGE_CODES.release);
    }
    listener.onRecords(acquired.records, lease);
    if (acquired.error !== null) listener.onFailure(acquired.error);
  }

  #report(error: Error): void {
    const { listener } = this.#options;
    if (isTransient(error)) listener.onStaleMetadata();
    else listener.onFailure(error);
  }

  /** The next fetch opens a new session. */
  #reset(reason: Error): void {
    this.generation++;
    this.#epoch = OPENING_EPOCH;
    this.#partitions = new Map();
    this.hadRecords = false;
    for (const queue of this.#queues.values()) {
      for (const batch of queue) batch.settle(reason);
    }
    this.#queues.clear();
  }

  #backOff(failureCount: number): void {
    const { settings, host } = this.#options.cluster;
    this.retryAtMs = this.#nowMs() +
      backoffMs(settings.retryBackoff, failureCount, host.random);
  }

  #nowMs(): number {
    return this.#options.cluster.host.clock.monotonicMs();
  }
}

/** By `sharePartitionKey`. */
type Batches = Map<string, AcknowledgementBatch>;

function topicsOf(places: readonly SharePartition[], batches: Batches) {
  return [...Map.groupBy(places, ({ topicId }) => topicId)].map((
    [topicId, partitions],
  ) => ({
    topicId,
    partitions: partitions.map((place) => ({
      partitionIndex: place.partition,
      acknowledgementBatches: batches.get(sharePartitionKey(place))?.runs() ??
        [],
    })),
  }));
}

/** The error of acknowledgements that were sent. */
function withOutcome(error: Error): Error {
  return isUncertain(error)
    ? withUnknownOutcome(
      error,
      "the records are delivered again unless the acknowledgement arrived; it cannot be repeated",
    )
    : error;
}
