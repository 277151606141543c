// Deletes the records of a mirror topic that were purged from its source. That is the default
// only for repartition topics, because a mirror also protects against a mistaken purge.

import { isRepartitionTopic } from "../../platform/base/repartition_topics.ts";
import { isDenied } from "../inventory/read_errors.ts";
import type { Settings } from "../inventory/settings.ts";
import type { Flow } from "./flows.ts";
import type { FlowClients } from "./clients.ts";
import type { MirroredPartition } from "./partition.ts";
import { deleteRecords } from "../../client/admin/partitions.ts";

export const START_OFFSETS_SETTING = "sync.start.offsets.topics";

/** Kafka Streams before 2.3 sets the largest value instead of -1. */
const UNLIMITED_MIN = Number.MAX_SAFE_INTEGER;

/** Whether neither retention nor compaction ever deletes a record. */
export function keepsEverything({ all }: Settings): boolean {
  return all.get("cleanup.policy") === "delete" &&
    ["retention.ms", "retention.bytes"].map((key) => Number(all.get(key)))
      .every((limit) => limit < 0 || limit >= UNLIMITED_MIN);
}

/** @param copy The settings of the mirror topic. */
export function followsStartOffset(
  { names }: Flow,
  topic: string,
  original: Settings,
  copy: Settings,
): boolean {
  // Brokers reject DeleteRecords for a topic that is only compacted.
  if (!copy.all.get("cleanup.policy")?.includes("delete")) return false;
  return names.choosesStartOffset(topic) ||
    (isRepartitionTopic(topic) && keepsEverything(original) &&
      names.choosesRetention);
}

export class StartOffsetFollower {
  readonly #clients: FlowClients;
  /** The log start offsets that the target has confirmed. */
  readonly #starts = new WeakMap<MirroredPartition, number>();

  constructor(clients: FlowClients) {
    this.#clients = clients;
  }

  /** @throws The first error, after the other partitions are done. */
  async follow(partitions: readonly MirroredPartition[]): Promise<void> {
    const due = partitions.flatMap((mirrored) => {
      const { mapping, partition, sourceStart = -1, stopped } = mirrored;
      if (!mapping.followsStart || sourceStart <= 0 || stopped) return [];
      const beforeOffset = mirrored.translate(sourceStart) ?? 0;
      return beforeOffset > (this.#starts.get(mirrored) ?? 0)
        ? [{ mirrored, topic: mapping.copy, partition, beforeOffset }]
        : [];
    });
    if (due.length === 0) return;
    const { cluster } = this.#clients.target;
    const results = await deleteRecords(cluster, due, {
      deadlineMs: cluster.deadline(),
      isRoutine: true,
    });
    for (const [index, { mirrored, beforeOffset }] of due.entries()) {
      if (results[index].error === null) {
        this.#starts.set(mirrored, beforeOffset);
      }
    }
    const failed = results.find(({ error }) => error !== null);
    if (failed === undefined) return;
    if (!isDenied(failed.error)) throw failed.error;
    throw new Error(
      `${failed.topic} keeps the records that its source has purged, and grows without limit; grant Delete on it at the target`,
    );
  }
}
