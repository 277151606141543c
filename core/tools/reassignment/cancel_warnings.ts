// Finds the partitions that a cancellation does not return to a healthy state.

import type { Admin } from "../../client/admin.ts";
import type { PartitionReassignment } from "../../client/admin/types.ts";
import { asError } from "../../client/client_error.ts";
import { partitionKey } from "../../client/metadata.ts";
import { errorText } from "../admin/connect.ts";
import { minInSyncOf } from "../admin/replica_status.ts";
import { originOf } from "./checks.ts";

/** Only the original replicas count, so the result is the same before and after canceling. */
export async function cancelWarnings(
  admin: Admin,
  moves: readonly PartitionReassignment[],
): Promise<string[]> {
  if (moves.length === 0) return [];
  const names = [...new Set(moves.map(({ topic }) => topic))];
  const origins = new Map(
    moves.map((move) => [partitionKey(move), originOf(move)]),
  );
  try {
    const [topics, minIsrs] = await Promise.all([
      admin.describeTopics(names),
      minInSyncOf(admin, names),
    ]);
    return topics.flatMap(({ partitions }) => partitions).flatMap((each) => {
      const origin = origins.get(partitionKey(each));
      if (origin === undefined) return [];
      const isr = each.leader < 0 ? [] : each.isr;
      const problem = problemOf(origin, isr, minIsrs.get(each.topic) ?? 1);
      return problem === null
        ? []
        : `warning: ${partitionKey(each)}: ${problem} (kq cluster health)`;
    });
  } catch (error) {
    return [
      `warning: cannot check that the original replicas are in sync: ${
        errorText(asError(error))
      } (kq cluster health)`,
    ];
  }
}

function problemOf(
  origin: readonly number[],
  isr: readonly number[],
  minIsr: number,
): string | null {
  const inSyncCount = origin.filter((id) => isr.includes(id)).length;
  if (inSyncCount === 0) {
    return `none of its original replicas (${origin}) is online and in sync, ` +
      "so the new replicas may stay until they are";
  }
  if (inSyncCount >= Math.min(minIsr, origin.length)) return null;
  return `with ${inSyncCount} of its original replicas (${origin}) in sync, it ` +
    `rejects acks=all after the cancellation, because min.insync.replicas is ${minIsr}`;
}
