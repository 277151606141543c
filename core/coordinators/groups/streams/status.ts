// The conditions that a heartbeat response reports without failing.
//
// Source: KIP-1071.

export const StatusCode = {
  STALE_TOPOLOGY: 0,
  MISSING_SOURCE_TOPICS: 1,
  INCORRECTLY_PARTITIONED_TOPICS: 2,
  MISSING_INTERNAL_TOPICS: 3,
  SHUTDOWN_APPLICATION: 4,
  ASSIGNMENT_DELAYED: 5,
  MISSING_CLIENT_TAGS: 6,
} as const;

export interface Status {
  readonly statusCode: number;
  readonly statusDetail: string;
}

export function statusOf(
  name: keyof typeof StatusCode,
  statusDetail: string,
): Status {
  return { statusCode: StatusCode[name], statusDetail };
}

const LISTED_MAX = 3;

/** Lists the first few items, because a detail must fit into a string field. */
export function summarize(items: readonly string[]): string {
  const moreCount = items.length - LISTED_MAX;
  return items.slice(0, LISTED_MAX).join(", ") +
    (moreCount > 0 ? ` and ${moreCount} more` : "");
}
