// Finds the ways in which a reassignment's throttle may not do what the operator expects.

import type { Admin } from "../../client/admin.ts";
import { partitionKey } from "../../client/metadata.ts";
import { directoriesOf } from "./replica_directories.ts";
import { throttledOf, type WantedMove } from "./start.ts";
import type { ThrottledMove } from "./throttle.ts";
import { tooSlowThrottle } from "./write_rates.ts";

/** The warnings to print before a throttled plan starts. */
export async function throttleWarnings(
  admin: Admin,
  wanted: readonly WantedMove[],
  bytesPerSecond: number,
): Promise<string[]> {
  const moves = wanted.map(throttledOf)
    .filter(({ targets }) => targets.length > 0);
  return [
    await tooSlowThrottle(admin, moves, bytesPerSecond),
    await sharedRate(admin, moves),
    movesWithinBroker(wanted),
  ].filter((warning) => warning !== null);
}

async function sharedRate(
  admin: Admin,
  moves: readonly ThrottledMove[],
): Promise<string | null> {
  const own = new Set(moves.map(partitionKey));
  const brokers = new Set(
    moves.flatMap(({ sources, targets }) => [...sources, ...targets]),
  );
  const other = (await admin.listPartitionReassignments()).find((move) =>
    !own.has(partitionKey(move)) && move.replicas.some((id) => brokers.has(id))
  );
  if (other === undefined) return null;
  return "warning: throttle rates are per broker, so on kq --throttle may also change " +
    `the rate of other reassignments, such as that of ${
      partitionKey(other)
    }: ` +
    "execute their plan again with its --throttle to restore it";
}

function movesWithinBroker(wanted: readonly WantedMove[]): string | null {
  const mayMoveWithin = wanted.some((move) =>
    directoriesOf(move).some(({ brokerId }) => move.before.includes(brokerId))
  );
  if (!mayMoveWithin) return null;
  return "warning: --throttle does not limit moves within a broker: set " +
    "replica.alter.log.dirs.io.max.bytes.per.second for those";
}
