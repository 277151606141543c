// Checks that a throttle exceeds the produce rate: a replica that is slower than the
// producers never catches up.

import { formatBytes } from "../cli/expressions/rate_expression.ts";
import type { Admin } from "../../client/admin.ts";
import { partitionKey } from "../../client/metadata.ts";
import { sleep } from "../../platform/host/host.ts";
import type { ThrottledMove } from "./throttle.ts";

const SAMPLE_MS = 1000;

/**
 * Measures how fast the reassigned partitions grow.
 *
 * @returns A warning if they grow faster than the throttle; otherwise `null`.
 */
export async function tooSlowThrottle(
  admin: Admin,
  moves: readonly ThrottledMove[],
  bytesPerSecond: number,
): Promise<string | null> {
  if (moves.length === 0) return null;
  const { clock } = admin.cluster.host;
  const startMs = clock.monotonicMs();
  const before = await sizesOf(admin, moves);
  await sleep(clock, SAMPLE_MS);
  const after = await sizesOf(admin, moves);
  const seconds = (clock.monotonicMs() - startMs) / 1000;
  const received = new Map<number, number>();
  for (const move of moves) {
    const key = partitionKey(move);
    const grown = (after.get(key) ?? 0) - (before.get(key) ?? 0);
    for (const id of move.targets) {
      received.set(id, (received.get(id) ?? 0) + Math.max(0, grown) / seconds);
    }
  }
  const [id, rate] = [...received].reduce((most, each) =>
    each[1] > most[1] ? each : most
  );
  return rate < bytesPerSecond
    ? null
    : `the partitions moving to broker ${id} receive ${formatBytes(rate)}/s, ` +
      `but the throttle allows only ${formatBytes(bytesPerSecond)}/s: the ` +
      "reassignment cannot complete until it is raised";
}

async function sizesOf(
  admin: Admin,
  moves: readonly ThrottledMove[],
): Promise<Map<string, number>> {
  const brokers = await admin.describeLogDirs({ partitions: moves });
  const sizes = new Map<string, number>();
  for (
    const replica of brokers.flatMap(({ directories }) =>
      directories.flatMap(({ replicas }) => replicas)
    )
  ) {
    const key = partitionKey(replica);
    sizes.set(key, Math.max(sizes.get(key) ?? 0, replica.sizeBytes));
  }
  return sizes;
}
