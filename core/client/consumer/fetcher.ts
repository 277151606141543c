// Prefetches records for a consumer: one fetch in flight per broker, and the next is
// sent before the previous records are consumed.
//
// One fetch covers all partitions of a broker. While any of them has enough buffered
// data, no fetch goes to that broker: a fetch for the others might be waiting on the
// broker just when that partition runs out.
//
// Source: Kafka protocol guide, "Fetch API"; KIP-227, KIP-392, KIP-516.

import { byTopic } from "../../platform/base/by_topic.ts";
import { backoffMs } from "../../platform/base/backoff.ts";
import { batchSize } from "../../platform/record/batch_header.ts";
import { exchange } from "../../platform/rpc/exchange.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import {
  fetchRequest,
  fetchResponse,
} from "../../platform/wire/kafka/messages/fetch.ts";
import type { Infer } from "../../platform/wire/kafka/schema.ts";
import { asError, errorOfCode, isTransient } from "../client_error.ts";
import type { Cluster } from "../cluster.ts";
import { readerAdvice, repairAdvice } from "../corruption_advice.ts";
import type { ConsumerSettings } from "./consumer_settings.ts";
import {
  type FetchPartition,
  FetchSession,
  type SessionError,
  type SessionRequest,
} from "./fetch_session.ts";
import { FetchedData, sizeOfCutBatch } from "./fetched_data.ts";
import { isolationCode } from "../list_offsets.ts";
import { type ClusterNode, NO_TOPIC_ID, partitionKey } from "../metadata.ts";
import type { PartitionPosition } from "./position.ts";
import type { TopicWatch } from "../topic_watch.ts";
import { nextFetchBytes } from "./fetch_size.ts";

const FETCH = exchange(fetchRequest, fetchResponse);
/** The last version that names topics rather than their ids. */
const NAMED_VERSION_MAX = 12;
/** Longer than a broker waits between two errors of its tiered storage. */
const UNREADABLE_MS = 5000;
/** A limited fetch has space for a batch that is this much larger than those so far. */
const BATCH_MARGIN = 1.25;

type FetchResponse = Infer<typeof fetchResponse>;
type PartitionResult = FetchResponse["responses"][number]["partitions"][number];

/** The fetcher's state for one broker. */
interface Source {
  readonly session: FetchSession;
  /** The fetch size of each partition. */
  partitionBytes: number;
  /** The largest batch that has begun a partition's response. */
  batchBytes: number;
  isBusy: boolean;
  failureCount: number;
  retryAtMs: number;
}

/** A partition's state at the time of the request. */
interface Asked {
  readonly position: PartitionPosition;
  readonly generation: number;
  readonly fetchOffset: number;
  readonly topicId: string;
}

export interface FetcherParts {
  readonly cluster: Cluster;
  readonly watch: TopicWatch;
  readonly settings: ConsumerSettings;
  /** Called when records or errors have arrived, and when a broker is free again. */
  readonly onChange: () => void;
}

export class Fetcher {
  readonly #parts: FetcherParts;
  readonly #sources = new Map<number, Source>();
  /** The reusable memory of responses whose records may still be in use. */
  readonly #frames = new Set<ArrayBufferLike>();

  constructor(parts: FetcherParts) {
    this.#parts = parts;
  }

  /**
   * Sends what can be sent for these partitions, all of which have positions.
   *
   * @returns When to check again, on the monotonic clock; `Infinity` if a change will
   * trigger that.
   */
  pump(positions: readonly PartitionPosition[]): number {
    const { watch, cluster } = this.#parts;
    const nowMs = cluster.host.clock.monotonicMs();
    const bySource = new Map<ClusterNode, PartitionPosition[]>();
    const full = new Set<ClusterNode>();
    let nextMs = Infinity;
    for (const position of positions) {
      if (position.retryAtMs > nowMs) {
        nextMs = Math.min(nextMs, position.retryAtMs);
        continue;
      }
      const node = this.#nodeFor(position, nowMs);
      if (node === undefined) {
        watch.requestRefresh();
        continue;
      }
      if (!position.hasSpace) full.add(node);
      const list = bySource.get(node);
      if (list === undefined) bySource.set(node, [position]);
      else list.push(position);
    }
    for (const [node, list] of bySource) {
      const source = this.#source(node.id);
      if (source.isBusy || full.has(node)) continue;
      // Responses for different partitions would otherwise pile up without a limit.
      if (bufferedBytes(list) > 1.5 * this.#parts.settings.fetchMaxBytes) {
        continue;
      }
      if (source.retryAtMs > nowMs) {
        nextMs = Math.min(nextMs, source.retryAtMs);
      } else {
        this.#fetch(node, source, list);
      }
    }
    return nextMs;
  }

  /** Reuses the memory of the responses from which all records have been taken. */
  recycle(positions: Iterable<PartitionPosition>): void {
    this.#parts.settings.unpackMemory?.reset();
    if (this.#frames.size === 0) return;
    const unused = new Set(this.#frames);
    for (const { fetched } of positions) {
      for (const { bytes } of fetched) unused.delete(bytes.buffer);
    }
    for (const frame of unused) {
      this.#frames.delete(frame);
      this.#parts.settings.client.memory?.fetched?.give(new Uint8Array(frame));
    }
  }

  #source(nodeId: number): Source {
    let source = this.#sources.get(nodeId);
    if (source === undefined) {
      source = {
        session: new FetchSession(),
        partitionBytes: this.#parts.settings.partitionFetchMaxBytes,
        batchBytes: 0,
        isBusy: false,
        failureCount: 0,
        retryAtMs: 0,
      };
      this.#sources.set(nodeId, source);
    }
    return source;
  }

  /** The preferred read replica, until it expires; otherwise the leader. */
  #nodeFor(
    position: PartitionPosition,
    nowMs: number,
  ): ClusterNode | undefined {
    const { cluster, watch } = this.#parts;
    if (position.preferredReplica >= 0 && position.preferredUntilMs > nowMs) {
      const node = cluster.metadata.nodes.get(position.preferredReplica);
      if (node !== undefined) return node;
    }
    return watch.leader(position);
  }

  #fetch(
    node: ClusterNode,
    source: Source,
    positions: readonly PartitionPosition[],
  ): void {
    source.isBusy = true;
    for (const position of positions) position.askedAtMs = this.#nowMs();
    this.#exchange(node, source, positions)
      .then(() => {
        source.failureCount = 0;
      })
      .catch((error) => this.#failed(source, positions, error))
      .finally(() => {
        source.isBusy = false;
        for (const position of positions) position.askedAtMs = null;
        this.#parts.onChange();
      });
  }

  async #exchange(
    node: ClusterNode,
    source: Source,
    positions: readonly PartitionPosition[],
  ): Promise<void> {
    const { cluster, settings } = this.#parts;
    const deadlineMs = cluster.deadline(
      settings.client.requestTimeoutMs + settings.fetchMaxWaitMs,
    );
    const lane = "fetch";
    const connection = await cluster.connectionTo(node.id, {
      deadlineMs,
      lane,
    });
    const asked = new Map<string, Asked>();
    const wanted: FetchPartition[] = [];
    for (const position of positions) {
      // A seek or a leader change may have happened while connecting.
      if (position.needsReset || position.isPaused) continue;
      if (this.#nodeFor(position, this.#nowMs())?.id !== node.id) continue;
      const partition = this.#partition(position, source);
      wanted.push(partition);
      asked.set(partitionKey(position), {
        position,
        generation: position.generation,
        fetchOffset: position.fetchOffset,
        topicId: partition.topicId,
      });
    }
    if (wanted.length === 0) return;
    const versionMax = wanted.every(({ topicId }) => topicId !== NO_TOPIC_ID)
      ? undefined
      : NAMED_VERSION_MAX;
    const version = connection.versionOf(fetchRequest, versionMax);
    const session = source.session.next(wanted, version > NAMED_VERSION_MAX);
    const sentAtMs = this.#nowMs();
    const response = await connection.send(FETCH, this.#request(session), {
      versionMax,
      timeoutMs: settings.client.requestTimeoutMs + settings.fetchMaxWaitMs,
    });
    this.#onResponse(source, asked, response);
    if (!settings.growsFetches) return;
    const largestBytes = response.responses.flatMap(({ partitions }) =>
      partitions
    )
      .reduce((most, { records }) => Math.max(most, records?.length ?? 0), 0);
    source.partitionBytes = nextFetchBytes(source.partitionBytes, {
      largestBytes,
      tookMs: this.#nowMs() - sentAtMs,
    }, settings);
  }

  #partition(position: PartitionPosition, source: Source): FetchPartition {
    const { watch } = this.#parts;
    const { topic, partition, fetchOffset } = position;
    // Only the first partition of a response gets a batch that exceeds its size.
    const limitBytes = Math.max(
      position.fetchLimitBytes,
      Math.ceil(BATCH_MARGIN * source.batchBytes),
    );
    return {
      topic,
      partition,
      topicId: watch.topic(topic)?.topicId ?? NO_TOPIC_ID,
      fetchOffset,
      leaderEpoch: watch.partition(position)?.leaderEpoch ?? -1,
      maxBytes: Math.max(
        Math.min(source.partitionBytes, limitBytes),
        position.neededBytes,
      ),
    };
  }

  #request(session: SessionRequest) {
    const { settings } = this.#parts;
    return {
      maxWaitMs: settings.fetchMaxWaitMs,
      minBytes: settings.fetchMinBytes,
      maxBytes: settings.fetchMaxBytes,
      isolationLevel: isolationCode(settings.isolationLevel),
      sessionId: session.sessionId,
      sessionEpoch: session.epoch,
      topics: [...byTopic(session.partitions)].map(([topic, partitions]) => ({
        topic,
        topicId: partitions[0].topicId,
        partitions: partitions.map((partition) => ({
          partition: partition.partition,
          currentLeaderEpoch: partition.leaderEpoch,
          fetchOffset: partition.fetchOffset,
          partitionMaxBytes: partition.maxBytes,
        })),
      })),
      forgottenTopicsData: [...byTopic(session.forgotten)].map(
        ([topic, partitions]) => ({
          topic,
          topicId: partitions[0].topicId,
          partitions: partitions.map(({ partition }) => partition),
        }),
      ),
      rackId: settings.rack,
    };
  }

  #onResponse(
    source: Source,
    asked: ReadonlyMap<string, Asked>,
    response: FetchResponse,
  ): void {
    const error = errorOfCode(response.errorCode);
    if (error !== null && !isSessionError(error)) throw error;
    const sessionError = error === null ? null : error.errorName;
    if (!source.session.onResponse(response.sessionId, sessionError)) {
      // Topic ids may be out of date: the topic was recreated.
      if (sessionError !== "FETCH_SESSION_ID_NOT_FOUND") {
        this.#parts.watch.requestRefresh();
        this.#restSource(source);
        this.#hinder(asked.values(), error!);
      }
      return;
    }
    if (response.throttleTimeMs > 0) {
      source.retryAtMs = this.#nowMs() + response.throttleTimeMs;
    }
    const names = new Map<string, string>();
    const fine = new Set<PartitionPosition>();
    for (const { position, topicId } of asked.values()) {
      names.set(topicId, position.topic);
      fine.add(position);
    }
    for (const { topic, topicId, partitions } of response.responses) {
      const name = topic !== "" ? topic : names.get(topicId);
      for (const partition of partitions) {
        const before = asked.get(`${name}-${partition.partitionIndex}`);
        if (before === undefined) continue;
        // A seek or a new assignment happened meanwhile; or the new leader was also
        // fetched from, and responded first.
        const { position, generation, fetchOffset } = before;
        if (position.generation !== generation) continue;
        if (position.fetchOffset !== fetchOffset) continue;
        if (partition.errorCode !== 0) fine.delete(before.position);
        this.#take(source, before, partition);
      }
    }
    // A partition that the response omits is unchanged.
    for (const position of fine) position.unhinder();
    // Otherwise, other partitions or a quota may have left no space for records.
    const hadSpace = response.throttleTimeMs === 0 &&
      response.responses.every(({ partitions }) =>
        partitions.every(({ records }) => !records?.length)
      );
    if (!hadSpace) return;
    const isCommittedOnly =
      this.#parts.settings.isolationLevel === "read_committed";
    for (const { position, generation, fetchOffset } of asked.values()) {
      if (!fine.has(position) || position.generation !== generation) continue;
      const end = isCommittedOnly
        ? position.lastStableOffset
        : position.highWatermark;
      if (fetchOffset < end) this.#noteUnreadable(position);
      else position.unreadable = null;
    }
  }

  #noteUnreadable(position: PartitionPosition): void {
    const { unreadable } = position, nowMs = this.#nowMs();
    const isSame = unreadable !== null && nowMs <= unreadable.untilMs;
    position.unreadable = {
      sinceMs: isSame ? unreadable.sinceMs : nowMs,
      untilMs: nowMs + this.#parts.settings.fetchMaxWaitMs + UNREADABLE_MS,
    };
  }

  #take(source: Source, asked: Asked, response: PartitionResult): void {
    const { position } = asked;
    const error = errorOfCode(response.errorCode);
    if (error !== null) return this.#rejected(asked, error);
    position.highWatermark = response.highWatermark;
    position.lastStableOffset = response.lastStableOffset;
    position.logStartOffset = response.logStartOffset;
    if (response.preferredReadReplica >= 0) {
      position.preferredReplica = response.preferredReadReplica;
      position.preferredUntilMs = this.#nowMs() +
        this.#parts.settings.client.metadataMaxAgeMs;
    }
    const { isolationLevel, checksCrcs, readRecord } = this.#parts.settings;
    const isHeld = isolationLevel === "read_committed" &&
      response.lastStableOffset === asked.fetchOffset &&
      response.highWatermark > asked.fetchOffset;
    position.heldSinceMs = isHeld
      ? position.heldSinceMs ?? this.#nowMs()
      : null;
    if (response.records === null || response.records.length === 0) return;
    const neededBytes = sizeOfCutBatch(response.records);
    if (neededBytes !== null) return this.#enlarge(asked, neededBytes);
    position.neededBytes = 0;
    source.batchBytes = Math.max(
      source.batchBytes,
      batchSize(response.records),
    );
    if (this.#parts.settings.isBulk) this.#frames.add(response.records.buffer);
    position.add(
      new FetchedData(position, response.records, {
        fetchOffset: asked.fetchOffset,
        aborted: isolationLevel === "read_committed"
          ? response.abortedTransactions ?? []
          : null,
        checksCrcs,
        readRecord,
        unpack: this.#parts.settings.unpackMemory?.unpack,
        onTransactional: position.onTransactional,
        repairAdvice: () => repairAdvice(this.#parts.cluster, position),
      }),
    );
  }

  /** Requests the whole batch next time, unless it exceeds the limit. */
  #enlarge({ position, fetchOffset }: Asked, neededBytes: number): void {
    const { fetchMaxBytes } = this.#parts.settings;
    const isAsked = neededBytes <= position.neededBytes;
    if (neededBytes <= fetchMaxBytes && !isAsked) {
      position.neededBytes = neededBytes;
      return;
    }
    position.error = new KafkaError(
      "RECORD_LIST_TOO_LARGE",
      `Cannot fetch ${partitionKey(position)} at offset ${fetchOffset}: the ` +
        `batch there has ${neededBytes} bytes, ` +
        (isAsked
          ? "and the broker gives only a part of it"
          : `and fetch.max.bytes is ${fetchMaxBytes}`),
    );
  }

  #rejected({ position, fetchOffset }: Asked, error: KafkaError): void {
    const { watch, cluster, settings } = this.#parts;
    position.retryAtMs = this.#nowMs() +
      cluster.settings.retryBackoff.firstMs;
    const wasFollower = position.preferredReplica >= 0;
    position.preferredReplica = -1;
    if (error.errorName === "OFFSET_OUT_OF_RANGE") {
      // A follower may lag, so only the leader's verdict on the offset counts.
      if (wasFollower) return;
      if (settings.offsetReset === "none") {
        position.error = new KafkaError(
          error.errorName,
          `Offset ${fetchOffset} of ${partitionKey(position)} is out of ` +
            `range, and auto.offset.reset=none`,
        );
      } else if (position.fetched.length === 0) {
        position.requestReset(null);
      }
      return;
    }
    const isCorrupt = error.errorName === "CORRUPT_MESSAGE";
    if (isCorrupt || !isTransient(error)) {
      position.error = new KafkaError(
        error.errorName,
        `Cannot fetch ${partitionKey(position)} at offset ${fetchOffset}: ` +
          error.message + (isCorrupt
            ? ` ${readerAdvice(repairAdvice(cluster, position))}`
            : ""),
      );
      return;
    }
    position.hinder(error, this.#nowMs());
    if (error.errorName === "KAFKA_STORAGE_ERROR") {
      this.#noteUnreadable(position);
    } else position.unreadable = null;
    if (error.errorName !== "OFFSET_NOT_AVAILABLE") watch.requestRefresh();
  }

  /** The broker could not be reached, or its response does not decode. */
  #failed(
    source: Source,
    positions: readonly PartitionPosition[],
    error: unknown,
  ): void {
    source.session.failed();
    this.#restSource(source);
    this.#parts.watch.requestRefresh();
    const reason = asError(error);
    for (const position of positions) {
      position.preferredReplica = -1;
      if (reason instanceof KafkaError && !isTransient(reason)) {
        position.error = reason;
      } else {
        position.hinder(reason, this.#nowMs());
      }
    }
  }

  #hinder(asked: Iterable<Asked>, reason: Error): void {
    for (const { position } of asked) position.hinder(reason, this.#nowMs());
  }

  #restSource(source: Source): void {
    const { retryBackoff } = this.#parts.cluster.settings;
    source.failureCount++;
    source.retryAtMs = this.#nowMs() +
      backoffMs(retryBackoff, source.failureCount);
  }

  #nowMs(): number {
    return this.#parts.cluster.host.clock.monotonicMs();
  }
}

function isSessionError(
  error: KafkaError,
): error is KafkaError & { readonly errorName: SessionError } {
  switch (error.errorName) {
    case "FETCH_SESSION_ID_NOT_FOUND":
    case "INVALID_FETCH_SESSION_EPOCH":
    case "FETCH_SESSION_TOPIC_ID_ERROR":
    case "UNKNOWN_TOPIC_ID":
    case "INCONSISTENT_TOPIC_ID":
      return true;
    default:
      return false;
  }
}

function bufferedBytes(positions: readonly PartitionPosition[]): number {
  let sum = 0;
  for (const { fetched } of positions) {
    for (const { bytes } of fetched) sum += bytes.length;
  }
  return sum;
}
