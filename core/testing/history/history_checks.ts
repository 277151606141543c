// History checkers. Each looks for one kind of anomaly.
//
//   lost write            a committed record that readers passed without seeing
//   unseen write          one that no reader saw although the whole log was read
//   duplicate             one value at two offsets
//   inconsistent offset   one offset with two values
//   aborted read          a value of a failed send, or of an aborted transaction
//   precommitted read     a value seen before its transaction's commit was requested
//   torn transaction      one part of it was seen, another was not
//   invented value        one that was never sent
//   poll order, poll skip a reader went back, or skipped a record it had to receive
//   send order            a later send has a lower offset
//   offset regress        a group's offset fell below an acknowledged commit
//   offset ahead          a group's offset passed a record it did not receive
//   end order             LSO ≤ HW ≤ LEO does not hold, or one of them decreased
//
// Interleaved writes of two transactions in one partition are allowed in Kafka.

import type { Operation } from "./history.ts";
import { HistoryIndex } from "./history_index.ts";
import { checkEnds, checkGroupOffsets } from "./history_offset_checks.ts";
import { checkPolls, checkSendOrder } from "./history_order_checks.ts";
import {
  checkContents,
  checkReads,
  checkWrites,
} from "./history_value_checks.ts";
import { CheckerName, Report } from "./history_report.ts";

/** The anomalies found: their counts, and descriptions of the first few. */
interface HistoryVerdict {
  readonly counts: ReadonlyMap<CheckerName, number>;
  readonly examples: readonly string[];
  readonly tally: HistoryTally;
}

/** How much a history covers; an empty one proves nothing. */
interface HistoryTally {
  readonly committedCount: number;
  readonly abortedCount: number;
  /** Transactions with an unknown outcome. */
  readonly unknownCount: number;
  readonly sentCount: number;
  /** Values delivered to read_committed readers, counting each delivery. */
  readonly readCount: number;
}

const EXAMPLE_MAX = 5;

/**
 * Checks a history.
 *
 * @param isComplete True if readers have read all records by the end.
 */
export function judgeHistory(
  operations: readonly Operation[],
  { isComplete }: { readonly isComplete: boolean },
): HistoryVerdict {
  const counts = new Map<CheckerName, number>();
  const examples: string[] = [];
  const report: Report = (checker, message) => {
    const count = (counts.get(checker) ?? 0) + 1;
    counts.set(checker, count);
    if (count <= EXAMPLE_MAX) examples.push(`${checker}: ${message}`);
  };
  const index = new HistoryIndex(operations);
  checkWrites(index, { isComplete, report });
  checkReads(index, { isComplete, report });
  checkContents(index, report);
  checkPolls(index, report);
  checkSendOrder(index, report);
  checkGroupOffsets(index, report);
  checkEnds(index, report);
  return { counts, examples, tally: tallyOf(index) };
}

function tallyOf(index: HistoryIndex): HistoryTally {
  const fates = { committed: 0, aborted: 0, unknown: 0 };
  for (const transaction of index.transactions.keys()) {
    fates[index.fateOfTransaction(transaction)]++;
  }
  return {
    committedCount: fates.committed,
    abortedCount: fates.aborted,
    unknownCount: fates.unknown,
    sentCount: index.sends.reduce((sum, { values }) => sum + values.length, 0),
    readCount: index.polls.reduce(
      (sum, { isolation, values }) =>
        sum + (isolation === "read_committed" ? values.length : 0),
      0,
    ),
  };
}
