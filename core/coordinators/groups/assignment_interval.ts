// Batches the changes of a consumer, share or streams group: its assignor runs at most once in each
// assignment interval, however many members join or leave.
//
// Source: KIP-1263.

/** The timestamp of a target assignment that the next one need not wait for. */
export const NO_ASSIGNMENT_TIMESTAMP = 0;

/** How long it takes until the assignor may run again. A clock that was set back causes no wait. */
export function remainingIntervalMs(
  assignmentTimestampMs: number,
  intervalMs: number,
  wallMs: number,
): number {
  const elapsedMs = wallMs - assignmentTimestampMs;
  return assignmentTimestampMs === NO_ASSIGNMENT_TIMESTAMP || elapsedMs < 0
    ? 0
    : Math.max(0, intervalMs - elapsedMs);
}
