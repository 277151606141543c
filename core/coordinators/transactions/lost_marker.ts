// Finds out how a transaction ended when a partition lost its marker in a power failure.
//
// The partition and `__transaction_state` lose their ends independently, and an older
// client runs many transactions in one producer epoch. So the coordinator's latest state
// need not be about the transaction that is open in the partition. That transaction is
// the one after the partition's last marker; it is committed only if the history proves it.

import {
  EPOCH_PER_TRANSACTION,
  hasPartition,
  isPrepared,
  type TransactionState,
} from "./transaction_state.ts";

/** The values of `outcomes` in a ReconcileLogs response. */
export const Outcome = {
  NOT_FOUND: 0,
  COMMITTED: 1,
  ABORTED: 2,
  IN_DOUBT: 3,
} as const;

/** `previousMarkerMs` if the producer has no earlier marker in this epoch. */
export const NO_MARKER = -1;
/** `previousMarkerMs` if the search for that marker gave up. */
export const UNKNOWN_MARKER = -2;

/** A transaction that is open in a partition. */
interface OpenTransaction {
  readonly topic: string;
  readonly partition: number;
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly previousMarkerMs: number;
}

interface History {
  /** The producer's states in log order, without gaps. */
  readonly states: readonly TransactionState[];
  /** False if compaction or retention may have removed earlier states. */
  readonly isComplete: boolean;
  /** How far the clocks of coordinator and partition leader may differ. */
  readonly skewMs: number;
}

interface Ending {
  readonly isCommit: boolean;
  readonly preparedMs: number;
  readonly completedMs: number;
}

/** Returns an `Outcome` other than NOT_FOUND. */
export function decideOutcome(
  open: OpenTransaction,
  { states, isComplete, skewMs }: History,
): number {
  const { producerEpoch, previousMarkerMs } = open;
  // The state of a fenced producer has no client version; the ongoing one before it has.
  const own = states.find((state, i) =>
    (state.clientVersion >= EPOCH_PER_TRANSACTION ||
      (states[i - 1]?.status === "Ongoing" &&
        states[i - 1].clientVersion >= EPOCH_PER_TRANSACTION)) &&
    state.producerEpoch === producerEpoch + 1 &&
    /Commit|Abort/.test(state.status)
  );
  if (own !== undefined) {
    return own.status.endsWith("Commit") ? Outcome.COMMITTED : Outcome.ABORTED;
  }
  const endings = endingsOf(open, states);
  let candidates: (Ending | undefined)[] = [];
  if (previousMarkerMs === NO_MARKER) {
    const seesEpochStart = isComplete ||
      states.some((state) =>
        state.producerEpoch < producerEpoch ||
        (state.producerEpoch === producerEpoch && state.status === "Empty")
      );
    if (seesEpochStart) candidates = [endings[0]];
  } else if (previousMarkerMs !== UNKNOWN_MARKER) {
    // A marker is written between the two states that end its transaction.
    candidates = endings.flatMap(({ preparedMs, completedMs }, i) =>
      preparedMs <= previousMarkerMs + skewMs &&
        completedMs >= previousMarkerMs - skewMs
        ? [endings[i + 1]]
        : []
    );
  }
  const areAll = (isCommit: boolean) =>
    candidates.length > 0 &&
    candidates.every((each) => each?.isCommit === isCommit);
  if (areAll(true)) return Outcome.COMMITTED;
  return areAll(false) ? Outcome.ABORTED : Outcome.IN_DOUBT;
}

/** The decided transactions of that epoch that include the partition. */
function endingsOf(
  open: OpenTransaction,
  states: readonly TransactionState[],
): Ending[] {
  return states.flatMap((state, i) => {
    // Fencing raises the epoch, so the state before has the epoch of the records.
    const { producerEpoch } = states[i - 1] ?? state;
    const isMatch = isPrepared(state) && producerEpoch === open.producerEpoch &&
      hasPartition(state.partitions, open);
    return !isMatch ? [] : [{
      isCommit: state.status === "PrepareCommit",
      preparedMs: state.updateTimeMs,
      completedMs: states[i + 1]?.updateTimeMs ?? Infinity,
    }];
  });
}
