// Notices a transaction log that hangs. Its server still responds to pings but applies
// nothing: as a leader it would block the ensemble, and as a follower serve stale data.

import type { Clock } from "../../platform/host/host.ts";

/** A slow fsync on a busy disk should not cause an election. */
const LIMIT_MIN_MS = 5000;
const CHECK_MS = 500;

/**
 * Calls `onHang` once if one write takes longer than the limit. Time counts in checks, so
 * that a pause of the whole process is not blamed on the disk.
 *
 * @returns A function that stops watching.
 */
export function watchDisk(
  clock: Clock,
  store: { readonly writing: object | null },
  syncLimitMs: number,
  onHang: (waitedMs: number) => void,
): () => void {
  let seen: object | null = null;
  let waitedMs = 0;
  const check = () => {
    waitedMs = seen !== null && store.writing === seen
      ? waitedMs + CHECK_MS
      : 0;
    seen = store.writing;
    if (waitedMs >= Math.max(syncLimitMs, LIMIT_MIN_MS)) onHang(waitedMs);
    else cancel = clock.after(CHECK_MS, check);
  };
  let cancel = clock.after(CHECK_MS, check);
  return () => cancel();
}
