// Adapts a plan that was written earlier, such as an undo, to the cluster as it is now.

import type { Admin } from "../../client/admin.ts";
import { partitionKey } from "../../client/metadata.ts";
import { targetOf } from "../../replication/metadata/reassigning_replicas.ts";
import type { CommandContext } from "../cli/command.ts";
import { observe } from "./poll.ts";
import type { Reassignment } from "./reassignment_file.ts";

/** Leaves out the topics and partitions that no longer exist, and names them. */
export async function withoutMissing(
  { note }: CommandContext,
  admin: Admin,
  plan: readonly Reassignment[],
): Promise<Reassignment[]> {
  const byTopic = Map.groupBy(plan, ({ topic }) => topic);
  const missing = new Set<Reassignment>();
  for (
    const { name, error, partitions } of await admin.describeTopics([
      ...byTopic.keys(),
    ])
  ) {
    // A topic that the user may not describe can still exist.
    if (error !== null && error.errorName !== "UNKNOWN_TOPIC_OR_PARTITION") {
      continue;
    }
    if (error !== null) note(`skipped topic ${name}, which no longer exists`);
    for (const item of byTopic.get(name)!) {
      if (item.partition < partitions.length) continue;
      if (error === null) {
        note(`skipped ${partitionKey(item)}, which no longer exists`);
      }
      missing.add(item);
    }
  }
  return plan.filter((item) => !missing.has(item));
}

/** Keeps each partition's current replicas, in the plan's order. Those that the plan lacks come last. */
export async function withCurrentReplicas(
  admin: Admin,
  plan: readonly Reassignment[],
): Promise<Reassignment[]> {
  const { moving, assigned } = await observe(admin, plan);
  return plan.map((item) => {
    const move = moving.get(partitionKey(item));
    const current = move ? targetOf(move) : assigned.get(partitionKey(item));
    if (current === undefined) return item;
    const replicas = [
      ...new Set([
        ...item.replicas.filter((id) => current.includes(id)),
        ...current,
      ]),
    ];
    return { ...item, replicas, logDirs: replicas.map(() => null) };
  });
}
