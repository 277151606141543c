// Warns of dropped records: at once for the first of each reason, then at most once a minute.

import { partitionKey } from "../../../client/metadata.ts";
import type { RecordContext } from "../stores/store_context.ts";
import type { DropCause } from "../topology/plan.ts";

const INTERVAL_MS = 60_000;

const CAUSES: Readonly<Record<DropCause, string>> = {
  late:
    "late, after the grace period; a longer grace period keeps such records",
  nullKey:
    "the operator needs a key; filter out such records, or give them a key",
  nullValue: "the operator needs a value; filter out such records",
  timestamp: "the source found no valid timestamp",
  skipped: "onBadRecord chose to skip",
};

interface Drops {
  /** Since the last warning. */
  count: number;
  node: string;
  record: Pick<RecordContext, "topic" | "partition" | "offset">;
  dueMs: number;
}

export class DropWarnings {
  readonly #drops = new Map<DropCause, Drops>();
  readonly #warn: (message: string) => void;

  constructor(warn: (message: string) => void) {
    this.#warn = warn;
  }

  add(cause: DropCause, node: string, record: Drops["record"]): void {
    const { count = 0, dueMs = -Infinity } = this.#drops.get(cause) ?? {};
    this.#drops.set(cause, { count: count + 1, node, record, dueMs });
  }

  /** Sends the warnings that are due; with `Infinity`, all of them. */
  run(nowMs: number): void {
    for (const [cause, drops] of this.#drops) {
      const { count, node, record: { topic, partition, offset } } = drops;
      if (count === 0 || nowMs < drops.dueMs) continue;
      drops.count = 0;
      drops.dueMs = nowMs + INTERVAL_MS;
      const what = count === 1 ? "1 record" : `${count} records, the last`;
      const from = topic === null
        ? ""
        : ` (${partitionKey({ topic, partition })}, offset ${offset})`;
      this.#warn(`Dropped ${what} at ${node}${from}: ${CAUSES[cause]}`);
    }
  }
}
