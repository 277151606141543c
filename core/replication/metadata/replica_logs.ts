// Compares the logs of a partition's replicas when none is known to be complete.
//
// The best log is the one with the highest (leader epoch of the last batch, log end
// offset). That order alone is wrong in one case: a leader commits records of earlier
// epochs without writing any of its own, so a former leader outside the ISR can have a
// higher epoch and still lack committed records. Such logs diverge, and then the high
// watermarks and the last known ISR and ELR decide.
//
// Source: KIP-966, "Unclean recovery".

/** What a replica reports about its log. */
export interface ReplicaLog {
  readonly brokerId: number;
  readonly logEndOffset: number;
  /** The highest one that the replica has seen; above the log end offset if it lost records. */
  readonly highWatermark: number;
  /** Whether it lacks records before its end. */
  readonly isDamaged?: boolean;
  /** From where on it may lack records; -1 or omitted if nothing suggests that. */
  readonly doubtOffset?: number;
  /** Whether its writes with `acks=all` wait for the disk, and nothing suggests that it has lost one. */
  readonly isSynced?: boolean;
  /** The most recent leader epochs that have records in the log, in ascending order. */
  readonly epochs: readonly {
    readonly epoch: number;
    readonly startOffset: number;
  }[];
}

/**
 * Picks the log to elect. A damaged log wins only if no other has all committed records. A log
 * with a suspected gap wins only if no other reaches past the start of that gap.
 *
 * @param logs At least one. Of equal logs the first wins.
 * @param lastKnown The brokers of the last ISR and ELR.
 */
export function bestLog(
  logs: readonly ReplicaLog[],
  lastKnown: readonly number[],
): ReplicaLog {
  const isOutranked = (suspect: ReplicaLog): boolean =>
    isInDoubt(suspect) &&
    logs.some((log) =>
      !log.isDamaged && !isInDoubt(log) &&
      log.logEndOffset > suspect.doubtOffset! &&
      (lastKnown.includes(log.brokerId) ||
        latestLog([log, suspect], lastKnown) === log)
    );
  const candidates = logs.filter((log) => !isOutranked(log));
  const latest = latestLog(candidates, lastKnown);
  if (!latest.isDamaged) return latest;
  const substitutes = candidates.filter((log) =>
    !log.isDamaged && knownLossCount(log, logs) === 0 &&
    (lastKnown.includes(log.brokerId)
      ? log.logEndOffset > 0
      : latestLog([log, latest], lastKnown) === log)
  );
  return substitutes.length > 0 ? latestLog(substitutes, lastKnown) : latest;
}

function isInDoubt({ doubtOffset = -1 }: ReplicaLog): boolean {
  return doubtOffset >= 0;
}

function latestLog(
  logs: readonly ReplicaLog[],
  lastKnown: readonly number[],
): ReplicaLog {
  return logs.reduce((best, log) => {
    const offset = divergingOffset(log, best);
    const rank = (each: ReplicaLog): number[] =>
      offset === null ? [each.logEndOffset] : [
        Number(each.highWatermark > offset),
        Number(lastKnown.includes(each.brokerId)),
        lastEpochOf(each),
        each.logEndOffset,
      ];
    const [own, other] = [rank(log), rank(best)];
    const place = own.findIndex((value, i) => value !== other[i]);
    return place >= 0 && own[place] > other[place] ? log : best;
  });
}

/** The leader epoch of the last batch; -1 if the log is empty. */
export function lastEpochOf({ epochs }: ReplicaLog): number {
  return epochs.at(-1)?.epoch ?? -1;
}

/** The first offset that two logs hold from different leaders; `null` if one continues the other. */
function divergingOffset(a: ReplicaLog, b: ReplicaLog): number | null {
  if (a.epochs.length === 0 || b.epochs.length === 0) return null;
  const [shorter, longer] = a.logEndOffset <= b.logEndOffset ? [a, b] : [b, a];
  const from = Math.max(a.epochs[0].startOffset, b.epochs[0].startOffset);
  if (from >= shorter.logEndOffset) {
    // The reported epochs do not overlap. Along one history, epochs only grow.
    const isContinued = lastEpochOf(shorter) <= longer.epochs[0].epoch;
    return isContinued ? null : shorter.epochs.at(-1)!.startOffset;
  }
  const epochAt = ({ epochs }: ReplicaLog, offset: number) =>
    epochs.findLast(({ startOffset }) => startOffset <= offset)!.epoch;
  const offsets = [...a.epochs, ...b.epochs]
    .map(({ startOffset }) => startOffset)
    .filter((offset) =>
      offset >= from && offset < shorter.logEndOffset &&
      epochAt(a, offset) !== epochAt(b, offset)
    );
  return offsets.length === 0 ? null : Math.min(...offsets);
}

/** How many acknowledged records no compared log has, as far as high watermarks prove it. */
export function knownLossCount(
  elected: ReplicaLog,
  logs: readonly ReplicaLog[],
): number {
  const committed = Math.max(...logs.map((log) => log.highWatermark));
  return Math.max(0, committed - elected.logEndOffset);
}

/**
 * Describes what an election loses.
 *
 * @param missing Replicas whose logs were not compared.
 */
export function describeLoss(
  elected: ReplicaLog,
  logs: readonly ReplicaLog[],
  missing: readonly number[],
): string {
  const { logEndOffset } = elected;
  const lostCount = knownLossCount(elected, logs);
  const parts = [
    ...elected.isDamaged
      ? ["the records that its damaged log lacks are lost"]
      : [],
    ...lostCount === 0 ? [] : [
      `at least the acknowledged offsets ${logEndOffset} to ${
        logEndOffset + lostCount - 1
      } are lost`,
    ],
    ...missing.length === 0 ? [] : [
      `any records from offset ${logEndOffset} on that only ${
        brokerList(missing)
      } had are lost`,
    ],
  ];
  return parts.join(", and ") || "no replica has more committed records";
}

/** As in `broker 1` and `brokers 1, 2`. */
export function brokerList(ids: readonly number[]): string {
  return `${ids.length === 1 ? "broker" : "brokers"} ${ids.join(", ")}`;
}
