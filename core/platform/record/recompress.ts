// Recompresses a batch, if the topic requires a different codec or if not all clients
// can read the producer's compressed stream.
//
// Source: observed of Apache Kafka 3.9; KIP-390 (levels).

import { subtractInt64 } from "../base/int64.ts";
import {
  compressionByName,
  type CompressionName,
  compressions,
} from "../compress/codecs.ts";
import { isPortableLz4 } from "../compress/lz4.ts";
import type { BatchHeader } from "./batch_header.ts";
import { rebaseRecords } from "./rebase_records.ts";
import { encodeBatchAround } from "./record_batch.ts";
import type { ValidateOptions } from "./validate_options.ts";
import type { BatchTimes } from "./validate_checks.ts";

/** The codec to recompress a magic 2 batch with; `null` if it can stay as it is. */
export function targetOfBatch(
  header: BatchHeader,
  inside: Uint8Array,
  options: ValidateOptions,
): CompressionName | null {
  // Uncompressed markers stay uncompressed, as in Kafka.
  if (header.isControl && header.compressionId === 0) return null;
  const target = targetCompression(options, header.compressionId);
  if (target !== null) return target;
  const { name } = compressions[header.compressionId];
  return name === "lz4" && !isPortableLz4(inside) ? name : null;
}

/** The codec that the topic requires instead; `null` to keep the current one. */
export function targetCompression(
  options: ValidateOptions,
  sourceId: number,
): CompressionName | null {
  const wanted = options.compressionType;
  if (wanted === "producer") return null;
  const name = wanted === "uncompressed" ? "none" : wanted;
  return compressionByName(name).id === sourceId ? null : name;
}

/** A batch that has passed all checks. */
interface CheckedBatch {
  readonly header: BatchHeader;
  /** Its records, inflated. */
  readonly content: Uint8Array;
  readonly times: BatchTimes;
}

/** The same batch with its records recompressed. */
export function recompress(
  { header, content, times }: CheckedBatch,
  compression: CompressionName,
  options: ValidateOptions,
): Uint8Array {
  const { recordCount } = header;
  const { appendTimeMs, firstDelta, firstTimestampMs } = times;
  // As in every new batch, times count from the first record's.
  const plain = appendTimeMs !== null
    ? rebaseRecords(content, recordCount, () => 0)
    : firstDelta !== 0
    ? rebaseRecords(
      content,
      recordCount,
      (delta) => subtractInt64(delta, firstDelta),
    )
    : content;
  return encodeBatchAround(plain, {
    recordCount,
    baseTimestampMs: appendTimeMs ?? firstTimestampMs,
    maxTimestampMs: times.maxTimestampMs,
    compression,
    compressionLevel: options.compressionLevel,
    baseOffset: options.baseOffset,
    partitionLeaderEpoch: options.leaderEpoch,
    logAppendTimeMs: logAppendTime(options),
    producerId: header.producerId,
    producerEpoch: header.producerEpoch,
    baseSequence: header.baseSequence,
    isTransactional: header.isTransactional,
    isControl: header.isControl,
  });
}

/** The time that all records get; `undefined` if they keep their own. */
export function logAppendTime(options: ValidateOptions): number | undefined {
  return options.timestampType === "LogAppendTime" ? options.nowMs : undefined;
}
