// A read_committed read ends at the last stable offset. Committed records can lie beyond it, behind
// an open transaction, so a read that has an end first waits for the transactions open at its start.

import type { Admin } from "../../client/admin.ts";
import type { IsolationLevel } from "../../client/list_offsets.ts";
import type { TopicPartition } from "../../client/metadata.ts";
import type { MissingRange } from "../../client/range_reader.ts";
import { nextBackoffMs } from "../../platform/base/backoff.ts";
import { sleep } from "../../platform/host/host.ts";
import type { OffsetExpression } from "../cli/expressions/offset_expression.ts";
import { resolveOffsets } from "../offsets/offsets.ts";

const BACKOFF_MAX_MS = 500;

/**
 * @param to Where the read ends, if before the high watermark.
 * @returns The offsets that transactions still hold back after `waitMs`.
 */
export async function awaitOpenTransactions(
  admin: Admin,
  partitions: readonly TopicPartition[],
  { to, waitMs }: {
    readonly to: OffsetExpression | null;
    readonly waitMs: number;
  },
): Promise<MissingRange[]> {
  // A group commits no offset beyond what it could read.
  if (to?.kind === "stored") return [];
  const { clock } = admin.cluster.host;
  const deadlineMs = clock.monotonicMs() + waitMs;
  const resolve = (
    isolationLevel: IsolationLevel,
    expression: OffsetExpression = { kind: "latest" },
  ) =>
    resolveOffsets(admin, partitions, expression, {
      isolationLevel,
      stored: () => Promise.resolve([]),
    });
  const [ends, firstStable] = await Promise.all([
    resolve("read_uncommitted"),
    resolve("read_committed"),
  ]);
  // Usually no transaction is open, and one round trip shows that.
  if (ends.every((end, index) => end <= firstStable[index])) return [];
  const stops = to === null ? ends : await resolve("read_uncommitted", to);
  for (let pauseMs = 20;; pauseMs = nextBackoffMs(pauseMs, BACKOFF_MAX_MS)) {
    const stable = await resolve("read_committed");
    const held = partitions.map((
      { topic, partition },
      index,
    ): MissingRange => ({
      topic,
      partition,
      from: stable[index],
      to: Math.min(ends[index], stops[index]),
      cause: "deadline",
      reason:
        "an open transaction holds them back: see kq txn list --state Ongoing",
    })).filter(({ from, to }) => from < to);
    if (held.length === 0 || clock.monotonicMs() >= deadlineMs) return held;
    await sleep(clock, pauseMs);
  }
}
