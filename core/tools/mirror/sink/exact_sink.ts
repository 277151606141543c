// Writes offset-preserving mirror topics on a kq cluster. No position is stored: the
// source is read from the mirror's log end offset.

import { asError } from "../../../client/client_error.ts";
import { repairAdvice, withAdvice } from "../../../client/corruption_advice.ts";
import {
  compressionByName,
  type CompressionName,
} from "../../../platform/compress/codecs.ts";
import {
  batchCompressionId,
  batchLastOffset,
} from "../../../platform/record/record_batch.ts";
import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import {
  joinBatches,
  splitBatches,
} from "../../../client/batches/batch_views.ts";
import {
  type BatchChecksum,
  checksumOf,
  paddingBatch,
} from "../../transfer/last_batch.ts";
import {
  callLeaders,
  isStateMismatch,
  type LogEnds,
  type MirrorCall,
} from "./mirror_calls.ts";
import { fetchAt } from "../../../client/batches/fetch_batches.ts";
import { type FlowClients, mapAtOnce } from "../clients.ts";
import type { RateLimit } from "../rate_limit.ts";
import {
  type FetchedBatches,
  type MirroredPartition,
  type Sink,
  type TopicMapping,
  writablePartitions,
} from "../partition.ts";
import { explained, StaleState, TopicStoppedError } from "../topic_errors.ts";
import { spansOf } from "../../../client/topic_lookups.ts";
import { sum } from "../../../platform/base/sum.ts";
import { valuesOf } from "../../../client/results.ts";

interface ExactPartition extends MirroredPartition {
  ends: LogEnds;
}

export class ExactSink implements Sink<ExactPartition> {
  readonly isCommittedOnly = false;
  readonly lingerMs = 25;
  readonly #clients: FlowClients;
  readonly #rateLimit: RateLimit;

  constructor(clients: FlowClients, rateLimit: RateLimit) {
    this.#clients = clients;
    this.#rateLimit = rateLimit;
  }

  open(
    mappings: readonly TopicMapping[],
  ): Promise<(ExactPartition[] | Error)[]> {
    return mapAtOnce(
      mappings,
      (mapping) =>
        this.#open(mapping).catch((error) => errorOf(asError(error))),
    );
  }

  async #open(mapping: TopicMapping): Promise<ExactPartition[]> {
    const { source, target, flow } = this.#clients;
    const partitions = writablePartitions(mapping);
    const calls = partitions.map((each) => callOf({ ...each, mapping }));
    const allEnds = valuesOf(await callLeaders(target, "describe", calls));
    const late = flow.startsAtEnd && mapping.isNew
      ? await spansOf(source, partitions, "read_committed")
      : [];
    return await mapAtOnce(partitions, async ({ topic, partition }, index) => {
      let ends = allEnds[index];
      if (late[index]?.end > 0 && ends.endOffset === 0) {
        const padding = emptyUpTo(late[index].end);
        const call = { ...calls[index], offset: 0, ...padding };
        [ends] = valuesOf(await callLeaders(target, "append", [call]));
      }
      return {
        topic,
        partition,
        mapping,
        ends,
        position: ends.endOffset,
        lastBatch: await this.#lastBatch(calls[index], ends),
        sourceEnd: -1,
        translate(this: ExactPartition, offset: number) {
          return Math.min(offset, this.ends.endOffset);
        },
      };
    });
  }

  async #lastBatch(
    call: MirrorCall,
    ends: LogEnds,
  ): Promise<BatchChecksum | null> {
    if (ends.startOffset === ends.endOffset) return null;
    const offset = ends.endOffset - 1;
    const { cluster } = this.#clients.target;
    const { bytes } = await fetchAt(cluster, { ...call, offset });
    const [last] = splitBatches(bytes);
    return last !== undefined && batchLastOffset(last) === offset
      ? checksumOf(last)
      : null;
  }

  async write(
    fetches: readonly FetchedBatches<ExactPartition>[],
  ): Promise<Map<ExactPartition, Error>> {
    const errors = new Map<ExactPartition, Error>();
    const sent = fetches.flatMap((fetched) => {
      const { partition, batches, next } = fetched;
      const { endOffset, openTransactions } = partition.ends;
      const call = { ...callOf(partition), offset: endOffset, fetched };
      if (batches.length > 0) return [{ ...call, ...this.#packed(fetched) }];
      if (openTransactions > 0) errors.set(partition, undecided(partition));
      else if (next === partition.sourceEnd) {
        return [{ ...call, ...emptyUpTo(next) }];
      } else partition.position = next;
      return [];
    });
    await this.#rateLimit.throttle(
      sum(sent.map(({ records }) => records.length)),
    );
    const results = await callLeaders(this.#clients.target, "append", sent);
    for (const [index, { error, value }] of results.entries()) {
      const { partition, next } = sent[index].fetched;
      if (error !== null) {
        const repair = repairAdvice(this.#clients.source.cluster, partition);
        errors.set(partition, errorOf(error, repair));
      } else {
        partition.ends = { ...value!, endOffset: next };
        partition.position = next;
      }
    }
    return errors;
  }

  #packed({ batches: all, from }: FetchedBatches<ExactPartition>) {
    const batches = all.filter((batch) => batchLastOffset(batch) >= from);
    const plain = { startOffset: from, records: joinBatches(batches) };
    const codec = compressionByName(
      this.#clients.flow.config.compression as CompressionName,
    );
    if (
      codec.id === 0 ||
      batches.every((batch) => batchCompressionId(batch) !== 0)
    ) return plain;
    const records = codec.compress(plain.records);
    return records.length < plain.records.length
      ? { ...plain, records, compression: codec.id }
      : plain;
  }

  async verify(
    partitions: readonly ExactPartition[],
  ): Promise<Map<ExactPartition, Error>> {
    const holdsHistory = this.#clients.flow.names.choosesRetention;
    const results = await callLeaders(
      this.#clients.target,
      "describe",
      partitions.map((partition) => ({
        ...callOf(partition),
        startOffset: holdsHistory ? partition.sourceStart : -1,
      })),
    );
    const changed = partitions.filter(({ ends }, index) =>
      results[index].value?.endOffset !== ends.endOffset
    );
    const error = new StaleState("its mirror topic has changed");
    return new Map(changed.map((partition) => [partition, error]));
  }
}

function callOf(
  { mapping, partition }: Pick<MirroredPartition, "mapping" | "partition">,
): MirrorCall {
  return {
    topic: mapping.copy,
    partition,
    mirrorState: { state: "copy", source: mapping.mirrorSource! },
  };
}

/** Makes a mirror topic end at an offset, with an empty batch that followers replicate. An empty topic also starts there. */
function emptyUpTo(offset: number) {
  return { startOffset: offset, records: paddingBatch(offset) };
}

/** @param repair The advice for a corrupt batch of the source. */
function errorOf(error: Error, repair: string | null = null): Error {
  const name = error instanceof KafkaError ? error.errorName : null;
  if (name === "CORRUPT_MESSAGE") {
    return new TopicStoppedError(
      withAdvice(`a batch is corrupt: ${error.message}`, repair),
    );
  }
  return isStateMismatch(error) || name === "OFFSET_OUT_OF_RANGE"
    ? new StaleState(error.message)
    : explained(
      error,
      "cannot read, write and alter its mirror topic at the target",
    );
}

function undecided(
  { partition, mapping }: MirroredPartition,
): TopicStoppedError {
  return new TopicStoppedError(
    "the source has deleted the marker of a transaction in partition " +
      `${partition}; to mirror the topic again, delete ${mapping.copy} at the ` +
      "target",
  );
}
