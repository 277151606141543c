// Compares all committed batches of a partition's in-sync replicas, and decides which
// replicas are wrong. The background check and `kq cluster verify` both use it.
// Compacted replicas whose batches differ are also compared by key (`compare_keys.ts`).

import type {
  ChecksumRange,
  LogChecksums,
} from "../../../log/batch_checksums.ts";
import { isUnsupported } from "../../../client/client_error.ts";
import {
  areIdentical,
  firstConflict,
  firstMissing,
  firstRecordConflict,
  firstUnerased,
} from "./batch_differences.ts";
import { compareKeys, type Disagreement } from "./compare_keys.ts";

export const FAULT_KINDS = ["corrupt", "incomplete", "different"] as const;

export interface ReplicaFault {
  readonly brokerId: number;
  /** The first offset that is wrong. */
  readonly offset: number;
  readonly kind: typeof FAULT_KINDS[number];
  /** Set if as many replicas agree with this one as with the winner, which may be the wrong one. */
  readonly isTie?: boolean;
}

export interface CheckResult {
  readonly faults: readonly ReplicaFault[];
  /** The replicas in which no fault was found. */
  readonly goodReplicas: readonly number[];
  /** Those on Apache Kafka or an older kq, which cannot be compared. */
  readonly skippedReplicas: readonly number[];
  /** By broker id, the first batch with records that another replica has erased. A rebuild could spread them, so it is no fault. */
  readonly unerased: ReadonlyMap<number, number>;
  /** Of all replicas together. */
  readonly readBytes: number;
}

export interface CheckOptions {
  /** The leader first: it wins if there is no majority. */
  readonly replicas: readonly number[];
  readonly read: (
    brokerId: number,
    range: ChecksumRange,
  ) => Promise<LogChecksums>;
  /** Called after each round of reads with the most that one replica has read. It may wait. */
  readonly pace: (readBytes: number) => Promise<void>;
  /** Compares only the batch at this offset. A replica that is known to be corrupt elsewhere is not good either. */
  readonly onlyOffset?: number;
}

/** Such as `is corrupt at offset 7`. */
export function describeFault(
  { kind, offset }: Omit<ReplicaFault, "brokerId">,
): string {
  switch (kind) {
    case "corrupt":
      return `is corrupt at offset ${offset}`;
    case "incomplete":
      return `lacks offset ${offset}, which another replica has`;
    case "different":
      return `differs from another in-sync replica at offset ${offset}`;
  }
}

/** One line for each replica of `CheckResult.unerased`. */
export function describeUnerased({ unerased }: CheckResult): string[] {
  return [...unerased].map(([id, offset]) =>
    `the replica on broker ${id} has records in the batch at offset ${offset} that another replica has erased (repeat kq topic erase)`
  );
}

/** Checks up to the lowest high watermark at the start. @throws As `read`. */
export async function checkReplicas(
  { replicas, read, pace, onlyOffset }: CheckOptions,
): Promise<CheckResult> {
  const faults: ReplicaFault[] = [];
  const unerased = new Map<number, number>();
  let good = replicas;
  let readBytes = 0;
  const readAll = async (
    range: ChecksumRange,
  ): Promise<Map<number, LogChecksums>> => {
    const logs = await Promise.all(good.map((id) => read(id, range)));
    for (const log of logs) readBytes += log.readBytes;
    await pace(Math.max(...logs.map((log) => log.readBytes)));
    return new Map(good.map((id, index) => [id, logs[index]]));
  };
  const offered = await Promise.all(
    replicas.map((id) =>
      read(id, { startOffset: 0, endOffset: 0, verifiesRecords: false }).catch(
        (error) => {
          if (isUnsupported(error)) return null;
          throw error;
        },
      )
    ),
  );
  const bounds = offered.filter((log) => log !== null);
  const skippedReplicas = replicas.filter((_, index) =>
    offered[index] === null
  );
  good = replicas.filter((id) => !skippedReplicas.includes(id));
  await pace(0);
  const endOffset = onlyOffset !== undefined
    ? onlyOffset + 1
    : Math.min(...bounds.map((log) => log.highWatermark));
  let startOffset = onlyOffset ??
    Math.min(...bounds.map((log) => log.logStartOffset));
  let unequalOffset: number | null = null;
  while (startOffset < endOffset && good.length > 0) {
    const range = { startOffset, endOffset, verifiesRecords: true };
    let logs = await readAll(range);
    // The replicas are not read at the same moment, and a mirror topic may be truncated in between.
    if (judge(logs).length > 0) logs = await readAll(range);
    faults.push(...judge(logs));
    good = good.filter((id) => !faults.some(({ brokerId }) => brokerId === id));
    const nextOffset = Math.min(...good.map((id) => logs.get(id)!.endOffset));
    if (nextOffset <= startOffset) break;
    const compared = good.map((id) => logs.get(id)!);
    compared.forEach((log, index) => {
      const [offset] = compared.flatMap((other) =>
        other === log ? [] : firstUnerased(log, other) ?? []
      );
      if (offset === undefined || unerased.has(good[index])) return;
      unerased.set(good[index], offset);
    });
    if (
      compared.some((log) => log.isCompacted) &&
      !areIdentical(compared, nextOffset)
    ) {
      unequalOffset ??= startOffset;
    }
    startOffset = nextOffset;
  }
  if (onlyOffset !== undefined) {
    good = good.filter((id) => !offered[replicas.indexOf(id)]!.isDamaged);
  } else if (unequalOffset !== null) {
    while (good.length > 1) {
      const found = await compareKeys(
        async (range) => [...(await readAll(range)).values()],
        unequalOffset,
      );
      if (found === null) break;
      faults.push(...judgeMeanings(good, found));
      good = good.filter((id) =>
        !faults.some(({ brokerId }) => brokerId === id)
      );
    }
  }
  return { faults, goodReplicas: good, skippedReplicas, unerased, readBytes };
}

/** The meaning that most replicas have wins: a missing value may have been deleted, or lost. */
function judgeMeanings(
  replicas: readonly number[],
  { offset, meanings }: Disagreement,
): ReplicaFault[] {
  const countOf = (meaning: string | null): number =>
    meanings.filter((each) => each === meaning).length;
  const [winner] = meanings.toSorted((a, b) => countOf(b) - countOf(a));
  return meanings.flatMap((meaning, index): ReplicaFault[] =>
    meaning === winner ? [] : [{
      brokerId: replicas[index],
      offset,
      kind: meaning === null ? "incomplete" : "different",
      isTie: countOf(meaning) === countOf(winner),
    }]
  );
}

/** The faults within one range. Of replicas that differ, the one that most others agree with wins. */
function judge(logs: ReadonlyMap<number, LogChecksums>): ReplicaFault[] {
  const readable = [...logs.values()].filter(({ isCorrupt }) => !isCorrupt);
  const agreeing = (log: LogChecksums): LogChecksums[] =>
    readable.filter((other) =>
      other === log || firstConflict(log.batches, other.batches) === null
    );
  const [winner] = readable.toSorted((a, b) =>
    agreeing(b).length - agreeing(a).length
  );
  return [...logs].flatMap(([brokerId, log]): ReplicaFault[] => {
    if (log.isCorrupt) {
      return [{ brokerId, offset: log.endOffset, kind: "corrupt" }];
    }
    const conflict = firstConflict(log.batches, winner.batches);
    if (conflict !== null) {
      const isTie = agreeing(log).length === agreeing(winner).length;
      return [{
        brokerId,
        offset: conflict.own.baseOffset,
        // With the same records, only a header is wrong, and a rebuild loses nothing. Only a
        // majority shows which header that is.
        kind:
          !isTie && firstRecordConflict(log.batches, winner.batches) === null
            ? "corrupt"
            : "different",
        isTie,
      }];
    }
    const [offset] = agreeing(log).flatMap((other) =>
      other === log ? [] : firstMissing(log, other) ?? []
    );
    return offset === undefined
      ? []
      : [{ brokerId, offset, kind: "incomplete" }];
  });
}
