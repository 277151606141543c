// The committed offsets of a consumer group.

import type { Admin } from "../../client/admin.ts";
import { partitionKey, type TopicPartition } from "../../client/metadata.ts";

/**
 * The offsets that a group has committed.
 *
 * @returns One per partition, in their order; -1 if there is none.
 * @throws {KafkaError} If the group has no coordinator, or the request is rejected.
 */
export async function storedOffsets(
  admin: Admin,
  group: string,
  partitions: readonly TopicPartition[],
): Promise<number[]> {
  const [{ error, value }] = await admin.listGroupOffsets([
    { group, partitions },
  ]);
  if (error !== null) throw error;
  const offsets = new Map(
    value!.map((found) => [partitionKey(found), found.offset]),
  );
  return partitions.map((partition) =>
    offsets.get(partitionKey(partition)) ?? -1
  );
}
