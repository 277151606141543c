// This broker's replicas that a comparison has found to be wrong. Each is rebuilt from the
// leader if that is safe, and is listed until then.

import { ERROR } from "../../../platform/base/logger.ts";
import type { PartitionLog } from "../../../log/partition_log.ts";
import {
  describeFault,
  type ReplicaFault,
} from "../../../replication/replicas/compare/check_replicas.ts";
import type { Partition } from "../../../replication/replicas/partition.ts";
import type { BrokerView } from "../../api/broker.ts";
import type { DeletedFile } from "./deleted_segments.ts";

type Uses = "logDirs" | "metrics" | "replicas";

export interface BadReplica {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly message: string;
}

export class BadReplicas {
  /** Both count from the broker's start. */
  faultCount = 0;
  rebuildCount = 0;
  readonly #broker: BrokerView<Uses>;
  readonly #remaining = new Map<PartitionLog, BadReplica>();

  constructor(broker: BrokerView<Uses>) {
    this.#broker = broker;
  }

  /** Lists the replicas that were corrupt before this start, if they still are. */
  reload(): void {
    const { logDirs, logger } = this.#broker;
    for (const log of logDirs.logs()) {
      const offset = log.integrity.unreadableOffset ??
        log.integrity.corruptOffset;
      if (offset === undefined) continue;
      this.#recheck(log, offset).catch((error: Error) =>
        logger(
          `Cannot check whether ${log.name} is still corrupt: ${error.message}`,
        )
      );
    }
  }

  async #recheck(log: PartitionLog, startOffset: number): Promise<void> {
    const { isCorrupt, endOffset: offset } = await log.lookups.checksums({
      startOffset,
      endOffset: log.logEndOffset,
      verifiesRecords: true,
    });
    if (this.#remaining.has(log)) return;
    if (!isCorrupt) return log.integrity.suspicionCleared();
    log.integrity.suspectCorruption(offset);
    const fault = describeFault({ kind: "corrupt", offset });
    this.#list(log, offset, `${fault}; run kq cluster verify --repair`);
  }

  /** Lists a replica whose segment file was deleted under the running broker. */
  noteDeleted(log: PartitionLog, { segment, file }: DeletedFile): void {
    if (this.#remaining.has(log)) return;
    const source = file === segment.log
      ? "another replica, or restore the file first"
      : "the log";
    this.#list(
      log,
      Math.max(segment.baseOffset, log.logStartOffset),
      `lost the file "${file.path}"; restart the broker to rebuild it from ${source}`,
    );
  }

  #list(log: PartitionLog, offset: number, problem: string): void {
    const { name, topic, partition } = log;
    const message = `The replica of ${name} ${problem}`;
    this.#broker.logger(message, ERROR);
    this.faultCount++;
    this.#remaining.set(log, { topic, partition, offset, message });
  }

  /** Those that are not rebuilt, and whose fault retention has not deleted. */
  all(): BadReplica[] {
    for (const [log, { offset }] of this.#remaining) {
      if (!log.isOpen || log.logStartOffset > offset) {
        this.#remaining.delete(log);
      }
    }
    return [...this.#remaining.values()];
  }

  /** @returns Why the replica is not rebuilt; `null` if it is. */
  report(
    partition: Partition,
    log: PartitionLog,
    fault: Omit<ReplicaFault, "brokerId">,
    { goodReplicas, holdReason }: {
      readonly goodReplicas: readonly number[];
      readonly holdReason: string | null;
    },
  ): string | null {
    const { host, replicas, metrics, logger } = this.#broker;
    const obstacle = this.#whyNotRebuild(partition, log, goodReplicas) ??
      holdReason;
    const message = `The replica of ${log.name} ${describeFault(fault)}; ` +
      (obstacle === null
        ? "it is set aside in a -stray folder and rebuilt from another replica"
        : `it is not rebuilt: ${obstacle}`);
    logger(message, ERROR);
    if (!this.#remaining.has(log)) this.faultCount++;
    const found = { topic: log.topic, partition: log.partition, message };
    if (obstacle !== null) {
      this.#remaining.set(log, { ...found, offset: fault.offset });
      if (fault.kind === "corrupt") {
        log.integrity.suspectCorruption(fault.offset);
      }
      return obstacle;
    }
    this.#remaining.delete(log);
    this.rebuildCount++;
    // Only this replica had those records, and they may have been acknowledged.
    if (fault.kind === "different") {
      metrics.replication.losses.add({
        ...found,
        kind: "truncated",
        recordCount: 0,
        timeMs: host.clock.wallMs(),
      });
    }
    replicas.rebuild(partition);
    return null;
  }

  #whyNotRebuild(
    { leadership: { isr, leaderId } }: Partition,
    log: PartitionLog,
    goodReplicas: readonly number[],
  ): string | null {
    const { brokerId, host } = this.#broker;
    const others = isr.filter((id) => id !== brokerId);
    // Any other member of the ISR may succeed this broker as leader.
    const sources = leaderId === brokerId ? others : [leaderId];
    if (others.length === 0) {
      return "no other replica is in sync (see kq log verify)";
    }
    if (!sources.every((id) => goodReplicas.includes(id))) {
      return "the replica that it would be copied from is not known to be good";
    }
    if (others.length < log.config["min.insync.replicas"]) {
      return "the ISR would fall below min.insync.replicas";
    }
    if (host.disk.stat(log.place.path) === null) {
      return `its folder "${log.place.path}" is missing (check the mount, then restart the broker)`;
    }
    return log.freeSpace?.hasSpaceToReplicate(log.sizeBytes) === false
      ? `"${log.directoryPath}" has no space for a second copy`
      : null;
  }
}
