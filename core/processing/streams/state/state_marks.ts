// The markers that identify a task's state file, so that it is never read as something
// else.

import type { StorePlan } from "../topology/plan.ts";

/** Incremented when tables or their encoding change. */
const FORMAT = "1";

/** Keyed by what they describe, in words that fit into a message. */
export function marksOf(
  applicationId: string,
  stores: readonly StorePlan[],
): Map<string, string> {
  return new Map([
    ["format", FORMAT],
    ["application", applicationId],
    ...stores.filter(({ isPersistent }) => isPersistent)
      .map((store) => [`store ${store.name}`, layoutOf(store)] as const),
  ]);
}

function layoutOf(store: StorePlan): string {
  return [
    store.of,
    store.hasTimestamps && "with times",
    store.isByTime && "by time",
    store.retentionMs !== null && `for ${store.retentionMs} ms`,
  ].filter(Boolean).join(" ");
}
