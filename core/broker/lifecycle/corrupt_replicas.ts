// Handles replicas that have lost already synced records on this broker's disk. While
// other replicas have those records, such a log is never used as a leader or replicated
// from: the broker reports it as lost and, once another broker leads, replicates it
// again from there.

import {
  type ClusterImage,
  partitionOf,
} from "../../replication/metadata/cluster_image.ts";
import type { LogDirs } from "../../log/directories/log_dirs.ts";
import type { Logger } from "../api/broker.ts";

/** Takes corrupt replicas offline before other brokers learn of this one. */
export function withholdCorrupt(
  logDirs: LogDirs,
  { image, brokerId }: {
    readonly image: ClusterImage;
    readonly brokerId: number;
  },
  logger: Logger,
): void {
  for (const log of [...logDirs.logs()]) {
    if (!log.isCorrupt) continue;
    const { isr = [], elr = [] } =
      partitionOf(image, log.topic, log.partition) ?? {};
    // A corrupt replica is better than none.
    if (![...isr, ...elr.map(({ id }) => id)].some((id) => id !== brokerId)) {
      continue;
    }
    logDirs.withhold(log);
    logger(
      `The log of ${log.name} is corrupt: it will be replicated again from ` +
        "the leader",
    );
  }
}
