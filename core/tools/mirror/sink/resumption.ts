// Where a mirror topic with its own offsets resumes: at the position in the state store, at the
// start if it is empty, or where MirrorMaker 2 stopped.
//
// MirrorMaker 2 stores its position once a minute. From there on, the source is
// searched for the mirror topic's last record, so that nothing is duplicated if
// MirrorMaker 2 was killed.

import { decodeUtf8Lossy } from "../../../platform/base/bytes.ts";
import type { RecordChunk } from "../../../client/consumer/fetched_data.ts";
import { partitionKey, type TopicPartition } from "../../../client/metadata.ts";
import {
  recordsFrom,
  recordsOfTopic,
} from "../../../client/batches/fetch_batches.ts";
import type { StateStore } from "../state_store.ts";
import type { FlowClients } from "../clients.ts";
import { mapIn, OffsetMap, type Point } from "../offsets/offset_map.ts";
import { differenceOf } from "../../transfer/same_record.ts";
import { type TopicMapping, writablePartitions } from "../partition.ts";
import {
  DivergedError,
  Promoted,
  StaleState,
  TopicStoppedError,
} from "../topic_errors.ts";
import {
  knownTopic,
  refresh,
  type Span,
  spansOf,
} from "../../../client/topic_lookups.ts";
import { mayBeSameTopic } from "../../transfer/topic_identity.ts";

/** This many of a mirror topic's last records must be consecutive on the source. */
const TAIL_COUNT = 16;

export class Resumption {
  readonly #clients: FlowClients;
  readonly #store: StateStore;
  #mm2Offsets: Promise<Map<string, number> | null> | undefined;

  constructor(clients: FlowClients, store: StateStore) {
    this.#clients = clients;
    this.#store = store;
  }

  /**
   * @returns The maps of the writable partitions, by partition.
   * @throws {TopicStoppedError} If the mirror topic's records differ from its source's.
   */
  async mapsOf(mapping: TopicMapping): Promise<Map<number, OffsetMap>> {
    if (this.#store.promotedOffsets(mapping.topic) !== null) {
      throw new Promoted();
    }
    const partitions = writablePartitions(mapping);
    const spans = await spansOf(
      this.#clients.target,
      partitions.map((each) => ({ ...each, topic: mapping.copy })),
    );
    const maps = new Map<number, OffsetMap>();
    for (const [index, { partition }] of partitions.entries()) {
      maps.set(partition, await this.#mapOf(mapping, partition, spans[index]));
    }
    return maps;
  }

  async #mapOf(
    mapping: TopicMapping,
    partition: number,
    copy: Span,
  ): Promise<OffsetMap> {
    const { source, flow } = this.#clients;
    const place = { topic: mapping.topic, partition };
    const former = mapIn(this.#store, place);
    const ids = {
      clusterId: source.cluster.metadata.clusterId,
      sourceId: mapping.topicId,
      copyId: mapping.copyId,
    };
    const begin = (position: number, since: Point = [position, copy.end]) =>
      OffsetMap.begin({ ...ids, since }, [position, copy.end], former);
    const isKnown = former !== null &&
      mayBeSameTopic(former.origin.copyId, mapping.copyId);
    if (mapping.startAt !== undefined) {
      const start = mapping.startAt[partition] ?? 0;
      return isKnown && former.origin.sourceId === mapping.topicId &&
          former.origin.since[0] === start
        ? former
        : begin(start);
    }
    if (isKnown && (copy.end > 0 || (former.copyEnd === 0 && !mapping.isNew))) {
      return checked(former, mapping, copy);
    }
    if (copy.end > 0) {
      return begin(await this.#afterMirrorMaker(mapping, place, copy), [0, 0]);
    }
    if (!flow.startsAtEnd || !mapping.isNew) return begin(0);
    return begin((await spansOf(source, [place], "read_committed"))[0].end);
  }

  async #afterMirrorMaker(
    mapping: TopicMapping,
    place: TopicPartition,
    copy: Span,
  ): Promise<number> {
    const stored = await (this.#mm2Offsets ??= this.#readMm2Offsets());
    if (stored === null) throw foreign(mapping);
    const lastStored = stored.get(partitionKey(place));
    const tail = await this.#tailOf({ ...place, topic: mapping.copy }, copy);
    const { source } = this.#clients;
    const [span] = await spansOf(source, [place], "read_committed");
    const found = tail && await this.#find(tail, place, span, lastStored ?? 0);
    if (found !== null) return found;
    // Retention or compaction may have removed the records that would prove it.
    const isGone = lastStored !== undefined && lastStored < span.end &&
      (tail === null || lastStored < span.start ||
        !await this.#has(place, lastStored));
    if (isGone) return lastStored + 1;
    throw foreign(mapping);
  }

  async #has(place: TopicPartition, offset: number): Promise<boolean> {
    const { cluster } = this.#clients.source, from = { ...place, offset };
    return !(await recordsFrom(cluster, from, offset + 1).next()).done;
  }

  /** The offset after the first match of these last records on the source, from `least` on. */
  async #find(
    tail: RecordChunk,
    place: TopicPartition,
    span: Span,
    least: number,
  ): Promise<number | null> {
    const hasOwnTime = tail.timestampType === "LogAppendTime";
    const wanted = tail.records.slice(-TAIL_COUNT).reverse();
    const recent: typeof wanted = [];
    const from = { ...place, offset: Math.max(span.start, least) };
    const { cluster } = this.#clients.source;
    for await (const { records } of recordsFrom(cluster, from, span.end)) {
      for (const record of records) {
        if (recent.unshift(record) > wanted.length) recent.pop();
        if (
          recent.every((each, at) =>
            differenceOf(each, wanted[at], hasOwnTime) === null
          )
        ) return record.offset + 1;
      }
    }
    return null;
  }

  /** The last committed records of a mirror topic. */
  async #tailOf(
    place: TopicPartition,
    { start, end }: Span,
  ): Promise<RecordChunk | null> {
    const { target } = this.#clients;
    const [stable] = await spansOf(target, [place], "read_committed");
    if (stable.end !== end) {
      throw new StaleState(`another program still writes to ${place.topic}`);
    }
    for (let back = TAIL_COUNT, offset = end; offset > start; back *= 8) {
      offset = Math.max(start, end - back);
      let last = null;
      for await (
        const chunk of recordsFrom(target.cluster, { ...place, offset }, end)
      ) last = chunk;
      if (last !== null) return last;
    }
    return null;
  }

  /** The last offsets that MirrorMaker 2 stored; `null` if it never ran. */
  async #readMm2Offsets(): Promise<Map<string, number> | null> {
    const { target, flow } = this.#clients;
    const name = flow.names.mirrorMakerOffsets;
    await refresh(target, [name]);
    if (knownTopic(target, name) === null) return null;
    const stored = new Map<string, number>();
    for await (const { key, value } of recordsOfTopic(target, name)) {
      const place = parsed(key)?.[1], offset = parsed(value)?.offset;
      if (place?.cluster !== flow.source.alias) continue;
      if (typeof offset === "number") stored.set(partitionKey(place), offset);
      else stored.delete(partitionKey(place));
    }
    return stored;
  }
}

/** Parses Kafka Connect's JSON; other connectors may share the topic. */
function parsed(bytes: Uint8Array | null) {
  try {
    return bytes && JSON.parse(decodeUtf8Lossy(bytes));
  } catch {
    return null;
  }
}

function checked(map: OffsetMap, mapping: TopicMapping, copy: Span): OffsetMap {
  if (!mayBeSameTopic(map.origin.sourceId, mapping.topicId)) {
    throw new DivergedError("it was recreated at the source", mapping.copy);
  }
  if (copy.end >= map.copyEnd) return map;
  throw new TopicStoppedError(
    `${mapping.copy} has lost records at the target; to mirror it again, delete ` +
      "it there",
  );
}

function foreign({ copy }: TopicMapping): TopicStoppedError {
  return new TopicStoppedError(
    `${copy} is at the target already, with other records; delete it there, or leave the topic out`,
  );
}
