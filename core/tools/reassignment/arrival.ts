// Checks that finished reassignments have put the partitions where the plan wanted them.

import type { Admin } from "../../client/admin.ts";
import { partitionKey, type TopicPartition } from "../../client/metadata.ts";
import { type Clock, sleep } from "../../platform/host/host.ts";
import type { Reassignment } from "./reassignment_file.ts";

/** The broker that describes the topics may be this far behind the controller. */
const METADATA_LAG_MAX_MS = 5000;
const RETRY_MS = 250;

/** A reassignment ends with other replicas than the plan's. */
export class ReassignmentCanceled extends Error {
  constructor(outcome: string) {
    super(`${outcome}: its reassignment was canceled or replaced`);
  }
}

/** The replicas of these partitions' topics, by partition key. */
export async function assignedReplicas(
  admin: Pick<Admin, "describeTopics">,
  wanted: readonly TopicPartition[],
): Promise<Map<string, readonly number[]>> {
  const topics = await admin.describeTopics([
    ...new Set(wanted.map(({ topic }) => topic)),
  ]);
  return new Map(
    topics.flatMap(({ partitions }) => partitions)
      .map((each) => [partitionKey(each), each.replicas]),
  );
}

/** An error for each partition whose reassignment was canceled or replaced, by partition key. */
export async function notArrived(
  admin: Pick<Admin, "describeTopics">,
  clock: Clock,
  moves: readonly Pick<Reassignment, "topic" | "partition" | "replicas">[],
): Promise<Map<string, Error>> {
  const deadlineMs = clock.monotonicMs() + METADATA_LAG_MAX_MS;
  for (let open = moves; open.length > 0;) {
    const placed = await assignedReplicas(admin, open);
    open = open.filter((move) =>
      placed.get(partitionKey(move))?.join() !== move.replicas.join()
    );
    if (clock.monotonicMs() >= deadlineMs) {
      return new Map(open.map((move) => {
        const key = partitionKey(move);
        return [key, errorOf(placed.get(key), move.replicas)];
      }));
    }
    if (open.length > 0) await sleep(clock, RETRY_MS);
  }
  return new Map();
}

function errorOf(
  replicas: readonly number[] | undefined,
  wanted: readonly number[],
): Error {
  if (replicas === undefined) {
    return new Error("its topic was deleted meanwhile");
  }
  return new ReassignmentCanceled(`it is on ${replicas}, not on ${wanted}`);
}
