// Writes mirror topics with their own offsets, on any Kafka cluster. Each round is one
// transaction: the records, and a state store entry with their source and target offsets.

import { repairAdvice } from "../../../client/corruption_advice.ts";
import { asError } from "../../../client/client_error.ts";
import type { CompressionName } from "../../../platform/compress/codecs.ts";
import type { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import { BatchWriter, Delivery } from "./batch_writer.ts";
import { committedOf } from "../../../client/batches/batch_views.ts";
import { type Entry, recordOf, type StateStore } from "../state_store.ts";
import { type FlowClients, mapAtOnce } from "../clients.ts";
import type { OffsetSync } from "../offsets/mm2_records.ts";
import { type OffsetMap, subjectOf } from "../offsets/offset_map.ts";
import type { RateLimit } from "../rate_limit.ts";
import { batchesOf } from "./producing.ts";
import { type Pack, repack } from "../../../client/batches/repack.ts";
import { Resumption } from "./resumption.ts";
import type {
  FetchedBatches,
  MirroredPartition,
  Sink,
  TopicMapping,
} from "../partition.ts";
import { Promoted, StaleState, TopicStoppedError } from "../topic_errors.ts";
import { refresh } from "../../../client/topic_lookups.ts";
import { sum } from "../../../platform/base/sum.ts";
import { becomeWriter, transactionalIdOf } from "./writers.ts";

interface MappedPartition extends MirroredPartition {
  readonly map: OffsetMap;
}

interface Load {
  readonly fetched: FetchedBatches<MappedPartition>;
  readonly packs: readonly Pack[];
  readonly delivery: Delivery;
}

interface SinkContext {
  readonly clients: FlowClients;
  readonly store: StateStore;
  readonly rateLimit: RateLimit;
  /** Names a writer that works beside the process to which the shard is assigned. */
  readonly guest?: string;
  /** Called with the last record of each batch that is safely written. */
  readonly onSync?: (sync: OffsetSync) => void;
  readonly onNoTransactions?: () => void;
}

export class TranslatingSink implements Sink<MappedPartition> {
  readonly isCommittedOnly = true;
  readonly lingerMs = 100;
  readonly #context: SinkContext;
  readonly #transactionalId: string;
  readonly #writer: BatchWriter;
  #hasBegun = false;

  constructor(context: SinkContext) {
    const { clients, store, guest } = this.#context = context;
    this.#transactionalId = transactionalIdOf(clients.flow, store, guest);
    this.#writer = new BatchWriter(clients.target, this.#transactionalId);
  }

  async open(
    mappings: readonly TopicMapping[],
  ): Promise<(MappedPartition[] | Error)[]> {
    const { clients, store, onNoTransactions } = this.#context;
    if (!this.#hasBegun) {
      await refresh(clients.target, [store.place.topic]);
      if (!await this.#writer.initTransactions()) onNoTransactions?.();
      this.#hasBegun = true;
    }
    const deletions = await becomeWriter(
      clients,
      store,
      mappings.map(({ topic }) => topic),
      this.#transactionalId,
    );
    const resumption = new Resumption(clients, store);
    const openTopic = async (mapping: TopicMapping) =>
      mappedPartitions(mapping, await resumption.mapsOf(mapping));
    const opened = await mapAtOnce(
      mappings,
      (each) => openTopic(each).catch(asError),
    );
    // Recorded before the first record, so that the leftovers of an aborted round are not
    // mistaken for another writer's.
    const partitions = opened.flatMap((each) =>
      each instanceof Error ? [] : each
    );
    if (partitions.length > 0) {
      await this.#writer.include([new Delivery(store.place, [])]);
      await this.#commit(partitions, deletions);
    }
    return opened;
  }

  async write(
    fetches: readonly FetchedBatches<MappedPartition>[],
  ): Promise<Map<MappedPartition, Error>> {
    const { store, rateLimit, onSync } = this.#context;
    const errors = new Map<MappedPartition, Error>();
    const loads = fetches.flatMap((fetched) => {
      try {
        return [this.#loadOf(fetched)];
      } catch (error) {
        const { partition } = fetched.partition, { message } = asError(error);
        const why = `partition ${partition}: ${message}`;
        errors.set(fetched.partition, new TopicStoppedError(why));
        return [];
      }
    });
    const deliveries = loads.map(({ delivery }) => delivery).filter((
      { batches },
    ) => batches.length > 0);
    const sent = deliveries.flatMap(({ batches }) => batches);
    await rateLimit.throttle(sum(sent.map(({ length }) => length)));
    await this.#writer.include([...deliveries, new Delivery(store.place, [])]);
    await this.#writer.send(deliveries);
    const syncs = loads.flatMap(noteWritten);
    await this.#commit(loads.map(({ fetched }) => fetched.partition));
    for (const sync of syncs) onSync?.(sync);
    for (const load of loads) {
      const { rejection } = load.delivery;
      if (rejection !== null) {
        errors.set(load.fetched.partition, rejected(load, rejection));
      }
    }
    return errors;
  }

  async verify(
    partitions: readonly MappedPartition[],
  ): Promise<Map<MappedPartition, Error>> {
    const { store } = this.#context;
    await store.read();
    const promoted = partitions.filter(({ topic }) =>
      store.promotedOffsets(topic) !== null
    );
    return new Map(promoted.map((partition) => [partition, new Promoted()]));
  }

  #loadOf(fetched: FetchedBatches<MappedPartition>): Load {
    const { partition: { mapping, partition }, batches, aborted, from } =
      fetched;
    const packs = repack(committedOf(batches, aborted), {
      from,
      maxBytes: mapping.maxBatchBytes,
      compression: this.#context.clients.flow.config
        .compression as CompressionName,
      repairAdvice: () =>
        repairAdvice(this.#context.clients.source.cluster, fetched.partition),
    });
    return {
      fetched,
      packs,
      delivery: new Delivery(
        { topic: mapping.copy, partition },
        packs.map(({ batch }) => batch),
      ),
    };
  }

  async #commit(
    partitions: readonly MappedPartition[],
    entries: readonly Entry[] = [],
  ): Promise<void> {
    const { clients, store } = this.#context;
    const records = partitions.flatMap((partition) =>
      partition.map.takeChanges(subjectOf(partition))
    ).concat(entries).map(recordOf);
    const notes = new Delivery(
      store.place,
      batchesOf(records, clients.host.clock.wallMs()),
    );
    await this.#writer.send([notes]);
    if (notes.rejection !== null) throw notes.rejection;
    await this.#writer.commit();
    for (const each of partitions) each.position = each.map.position;
  }
}

function mappedPartitions(
  mapping: TopicMapping,
  maps: ReadonlyMap<number, OffsetMap>,
): MappedPartition[] {
  return [...maps].map(([partition, map]) => ({
    topic: mapping.topic,
    partition,
    mapping,
    map,
    position: map.position,
    lastBatch: map.lastBatch,
    sourceEnd: -1,
    translate(offset) {
      return map.inCopy(Math.min(offset, this.position))?.offset ?? null;
    },
  }));
}

/** Adds the written records to the offset map. */
function noteWritten({ fetched, packs, delivery }: Load): OffsetSync[] {
  const { topic, partition, map } = fetched.partition;
  const syncs = delivery.offsets.map((offset, index) => {
    if (offset < map.copyEnd) {
      throw new StaleState(
        `${delivery.topic} has lost records, or was recreated`,
      );
    }
    for (const [first, count] of packs[index].runs) {
      map.add([first, offset], count);
      offset += count;
    }
    return {
      topic,
      partition,
      upstream: map.position - 1,
      downstream: offset - 1,
    };
  });
  if (delivery.rejection === null) map.moveTo(fetched.next, fetched.lastBatch);
  return syncs;
}

function rejected({ packs, delivery }: Load, error: KafkaError): Error {
  if (error.errorName === "NOT_ENOUGH_REPLICAS") return error;
  const { batch, runs: [[offset]] } = packs[delivery.offsets.length];
  const why = error.errorName === "MESSAGE_TOO_LARGE"
    ? `raise max.message.bytes of ${delivery.topic} there to ${batch.length} or more`
    : error.message;
  return new TopicStoppedError(
    `the target rejects offset ${offset} of partition ${delivery.partition}: ` +
      `${why}`,
  );
}
