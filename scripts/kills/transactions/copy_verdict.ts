// The verdict on a copier run: the checkers over the history of all processes, and
// whether the output, as last read, matches the input.

import type { Operation } from "../../../core/testing/history/history.ts";
import { judgeHistory } from "../../../core/testing/history/history_checks.ts";
import type { CheckerName } from "../../../core/testing/history/history_report.ts";
import { type CopyScale, judgeCopy } from "./copied.ts";

/**
 * If the epoch is not bumped with each transaction, a late EndTxn also ends the next
 * transaction, and late offsets are committed with it: part of it becomes visible, and is
 * copied again or not at all. The only guarantees are that nothing hangs, and that
 * concurrent transactions with their own epochs stay correct. The same runs show this on
 * Apache Kafka 3.9.1 too: aborted reads, torn transactions, offsets that go back, copies
 * missing or repeated.
 */
const LET_PASS_BEFORE: ReadonlySet<CheckerName> = new Set([
  "aborted read",
  "precommitted read",
  "torn transaction",
  "offset regress",
]);

export interface CopyRun extends CopyScale {
  readonly output: string;
  readonly outputPartitionCount: number;
  /** The reader session that finally read all of the output. */
  readonly lastSession: string;
  /**
   * If requests arrived late: whether a transaction's client or broker lacks
   * per-transaction epochs. `null` if none arrived late.
   */
  readonly isOlderAndLate: ((transaction: string) => boolean) | null;
}

export interface RunVerdict {
  /** A summary of the run. */
  readonly lines: readonly string[];
  /** The violations found. */
  readonly problems: readonly string[];
}

/** Checks the whole history of a run. */
export function judgeRun(
  operations: readonly Operation[],
  run: CopyRun,
): RunVerdict {
  const { counts, examples, tally } = judgeHistory(operations, {
    isComplete: true,
  });
  const copy = judgeCopy(lastValues(operations, run), run);
  const lines = [
    `${tally.committedCount} transactions committed, ${tally.abortedCount} aborted, ${tally.unknownCount} of unknown end; ${tally.sentCount} values sent, ${tally.readCount} read as committed`,
    `${run.recordCount} records: ${copy.missingCount} missing, ${copy.repeatedCount} repeated, ${copy.wrongCount} wrong, ${copy.misplacedCount} out of order; checkers found ${
      [...counts.values()].reduce((sum, count) => sum + count, 0)
    }`,
  ];
  const problems: string[] = [];
  const newer = withoutOlder(operations, run.isOlderAndLate);
  const mustHold = newer === null
    ? null
    : judgeHistory(newer, { isComplete: true });
  for (const [checker, count] of counts) {
    const found = mustHold !== null && LET_PASS_BEFORE.has(checker)
      ? mustHold
      : { counts, examples };
    const problemCount = found.counts.get(checker) ?? 0;
    if (problemCount < count) {
      lines.push(
        `${
          count - problemCount
        } × ${checker}, which the older protocol lets pass`,
      );
    }
    if (problemCount === 0) continue;
    problems.push(
      `${problemCount} × ${checker}`,
      ...found.examples.filter((each) => each.startsWith(`${checker}:`)),
    );
  }
  if (mustHold === null) problems.push(...copy.examples);
  if (tally.committedCount === 0 || tally.abortedCount === 0) {
    problems.push("a run without transactions of both kinds shows nothing");
  }
  return { lines, problems };
}

/**
 * The history without the transactions that have no epoch of their own, and without the
 * group's offsets, which all transactions move. `null` if there are none.
 */
function withoutOlder(
  operations: readonly Operation[],
  isOlderAndLate: CopyRun["isOlderAndLate"],
): readonly Operation[] | null {
  if (isOlderAndLate === null) return null;
  const values = new Set<string>();
  let hasOlder = false;
  const others = operations.filter((each) => {
    if (each.kind === "committed") return false;
    if (!("transaction" in each) || each.transaction === null) return true;
    if (!isOlderAndLate(each.transaction)) return true;
    hasOlder = true;
    if (each.kind === "send") {
      for (const value of each.values) values.add(value);
    }
    return false;
  });
  if (!hasOlder) return null;
  return others.map((each) => {
    if (each.kind !== "poll") return each;
    const isLeft = (_: unknown, index: number) =>
      !values.has(each.values[index]);
    return {
      ...each,
      offsets: each.offsets.filter(isLeft),
      values: each.values.filter(isLeft),
    };
  });
}

/** By output partition, the values that the reader's last session received. */
function lastValues(
  operations: readonly Operation[],
  { output, outputPartitionCount, lastSession }: CopyRun,
): string[][] {
  const values = Array.from(
    { length: outputPartitionCount },
    (): string[] => [],
  );
  for (const each of operations) {
    if (each.kind !== "poll" || each.topic !== output) continue;
    if (each.session === lastSession) {
      for (const value of each.values) values[each.partition].push(value);
    }
  }
  return values;
}
