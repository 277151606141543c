// Waits until appended records are as safe as they can be: on disk if the topic
// requires that, and on all in-sync replicas.

import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import type { Appended, Partition } from "../partition.ts";
import type { Purgatory } from "../purgatory.ts";

/** Whether there is nothing to wait for. */
export function isOnAllReplicas(
  partition: Partition,
  { durable, endOffset }: Pick<Appended, "durable" | "endOffset">,
): boolean {
  return durable === null && partition.isVisible(endOffset);
}

/**
 * Resolves once readers may see all that is before the end of an append.
 *
 * @param timeoutMs How long replicas may take, once it is on this broker's disk.
 * @throws {KafkaError} REQUEST_TIMED_OUT, NOT_LEADER_OR_FOLLOWER, KAFKA_STORAGE_ERROR.
 */
export async function reachAllReplicas(
  partition: Partition,
  { durable, endOffset }: Pick<Appended, "durable" | "endOffset">,
  { purgatory, timeoutMs }: {
    readonly purgatory: Purgatory;
    readonly timeoutMs: number;
  },
): Promise<void> {
  await durable;
  // The current leader decides; what this broker had alone may be gone.
  if (partition.isVisibleYet(endOffset)) return;
  await new Promise<void>((done, reject) => {
    purgatory.add(
      {
        wake: () => {
          try {
            if (!partition.isVisibleYet(endOffset)) return false;
            done();
          } catch (error) {
            reject(error);
          }
          return true;
        },
        expire: () => reject(new KafkaError("REQUEST_TIMED_OUT")),
      },
      [partition.writers],
      timeoutMs,
    );
  });
}
