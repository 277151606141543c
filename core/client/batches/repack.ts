// Converts source batches into batches that a leader accepts from a producer.
//
// Most are sent unchanged. Batches with offset gaps, with broker timestamps, or too
// large for the target topic are rebuilt with their original compression. Small
// uncompressed ones are merged, since each batch costs a request.

import { withAdvice } from "../corruption_advice.ts";
import { KIB } from "../../platform/base/units.ts";
import {
  type CompressionName,
  compressions,
} from "../../platform/compress/codecs.ts";
import {
  batchCrcIsValid,
  type BatchHeader,
  decodeBatch,
  encodeBatch,
  readBatchHeader,
  type Record,
} from "../../platform/record/record_batch.ts";

const SMALL_BYTES = 2 * KIB;
const GATHERED_BYTES = 256 * KIB;

export interface Pack {
  readonly batch: Uint8Array;
  /** The offsets that its records have at the source. */
  readonly runs: readonly (readonly [first: number, count: number])[];
}

export interface PackOptions {
  /** Records before it are left out. */
  readonly from: number;
  readonly maxBytes: number;
  /** The compression for uncompressed batches. */
  readonly compression: CompressionName;
  /** Called for the error about a corrupt batch. */
  readonly repairAdvice?: () => string | null;
}

/**
 * A single record above `maxBytes` is left for the leader to reject.
 *
 * @throws {Error} If a batch is corrupt.
 */
export function repack(
  batches: readonly Uint8Array[],
  options: PackOptions,
): Pack[] {
  const packs: Pack[] = [];
  let plain: Uint8Array[] = [], plainBytes = 0;
  const rewrite = (
    some: readonly Uint8Array[],
    compression: CompressionName,
  ) => {
    const records = some.flatMap((batch) =>
      decodeBatch(batch, 0, { checkCrc: false })
    )
      .filter(({ offset }) => offset >= options.from);
    packs.push(...packsOf(records, compression, options.maxBytes));
  };
  const flush = () => {
    if (plain.length > 0) rewrite(plain, options.compression);
    plain = [], plainBytes = 0;
  };
  for (const batch of batches) {
    const header = readBatchHeader(batch);
    if (header.lastOffset < options.from) continue;
    if (!batchCrcIsValid(batch)) {
      throw new Error(
        withAdvice(
          `the batch at offset ${header.baseOffset} is corrupt at the source`,
          options.repairAdvice?.() ?? null,
        ),
      );
    }
    if (
      header.compressionId === 0 &&
      (batch.length < SMALL_BYTES || options.compression !== "none")
    ) {
      plain.push(batch);
      if ((plainBytes += batch.length) >= GATHERED_BYTES) flush();
      continue;
    }
    flush();
    if (goesAsItIs(header, options)) {
      packs.push({ batch, runs: [[header.baseOffset, header.recordCount]] });
    } else rewrite([batch], compressions[header.compressionId].name);
  }
  flush();
  return packs;
}

function goesAsItIs(
  header: BatchHeader,
  { from, maxBytes }: PackOptions,
): boolean {
  return header.baseOffset >= from && header.sizeBytes <= maxBytes &&
    header.recordCount === header.lastOffsetDelta + 1 &&
    header.timestampType === "CreateTime" && header.deleteHorizonMs === null;
}

/** Encodes records as batches of at most `maxBytes`. */
export function packsOf(
  records: readonly Record[],
  compression: CompressionName,
  maxBytes: number,
): Pack[] {
  if (records.length === 0) return [];
  const batch = encodeBatch({
    records: records.map((record, offset) => ({ ...record, offset })),
    compression,
  });
  if (batch.length <= maxBytes || records.length === 1) {
    return [{ batch, runs: runsOf(records) }];
  }
  const half = records.length >> 1;
  return [records.slice(0, half), records.slice(half)].flatMap((part) =>
    packsOf(part, compression, maxBytes)
  );
}

function runsOf(records: readonly Record[]): Pack["runs"] {
  const runs: [number, number][] = [];
  for (const { offset } of records) {
    const last = runs.at(-1);
    if (last !== undefined && last[0] + last[1] === offset) last[1]++;
    else runs.push([offset, 1]);
  }
  return runs;
}
