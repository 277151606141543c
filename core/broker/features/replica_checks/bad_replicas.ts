// This broker's replicas that a read or a comparison has found to be wrong. Each is rebuilt from the
// leader if that is safe, and is listed until it is back in the ISR. A corrupt leader whose rebuild has
// to wait hands its leadership to an intact replica.

import { ERROR } from "../../../platform/logging/logger.ts";
import type { PartitionLog } from "../../../log/partition_log.ts";
import {
  describeFault,
  type ReplicaFault,
} from "../../../replication/replicas/compare/check_replicas.ts";
import type { Partition } from "../../../replication/replicas/partition.ts";
import type { BrokerView } from "../../api/broker.ts";
import type { DeletedFile } from "./deleted_segments.ts";
import type { BrokerCalls } from "../../../replication/replicas/compare/requests.ts";
import { PEER_HEARTBEAT } from "../../../replication/replicas/peer_heartbeats.ts";
import { minIsrInForce } from "../../../platform/config/broker/replication_defaults.ts";

type Uses = "logDirs" | "metrics" | "partitions" | "replicas";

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
  /** Called when the rebuild of a corrupt log has to be retried. */
  onPostponed: ((log: PartitionLog) => void) | null = null;
  readonly #peers: BrokerCalls;
  readonly #broker: BrokerView<Uses>;
  readonly #remaining = new Map<PartitionLog, BadReplica>();

  constructor(broker: BrokerView<Uses>, peers: BrokerCalls) {
    this.#peers = peers;
    this.#broker = broker;
  }

  /** Lists a replica in which this broker has found a corrupt batch. */
  noteCorrupt(log: PartitionLog, offset: number): void {
    log.integrity.corruptionFound(offset);
    if (this.#remaining.has(log)) return;
    const replicas = this.#broker.partitions.find(log.topic, log.partition)
      ?.leadership.replicas;
    const step = replicas?.length === 1
      ? "it has no other replica, so consumers must skip the batch (see kq log verify)"
      : "run kq cluster verify --repair";
    this.#list(
      log,
      offset,
      `${describeFault({ kind: "corrupt", offset })}; ${step}`,
    );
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

  /** Those that are being rebuilt, and those whose fault retention has not deleted. */
  all(): BadReplica[] {
    for (const [log, { offset }] of this.#remaining) {
      if (!log.isOpen || log.logStartOffset > offset) {
        this.#remaining.delete(log);
      }
    }
    const all = [...this.#remaining.values()];
    const { logDirs, partitions } = this.#broker;
    for (const { topic, partition } of partitions.rebuilding.values()) {
      const log = logDirs.log(topic, partition);
      const message =
        `The replica of ${topic}-${partition} was damaged, and is being rebuilt from another replica`;
      all.push({ topic, partition, offset: log?.logEndOffset ?? 0, message });
    }
    return all;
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
    if (this.#remaining.get(log)?.message !== message) logger(message, ERROR);
    if (!this.#remaining.has(log)) this.faultCount++;
    const found = { topic: log.topic, partition: log.partition, message };
    if (obstacle !== null) {
      this.#remaining.set(log, { ...found, offset: fault.offset });
      if (fault.kind === "corrupt") {
        log.integrity.corruptionFound(fault.offset);
        if (holdReason === null) {
          this.#resign(partition, goodReplicas);
          this.onPostponed?.(log);
        }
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

  /** A replica that is known to be corrupt is never good, so two of them do not take turns. */
  #resign(
    { topic, partition: index, isLeader, leadership: { isr, leaderEpoch } }:
      Partition,
    goodReplicas: readonly number[],
  ): void {
    const successors = isr.filter((id) => goodReplicas.includes(id));
    if (!isLeader || successors.length === 0) return;
    // The next attempt to rebuild repeats a request that has failed.
    this.#peers.ask(this.#broker.cluster.image.controllerId, PEER_HEARTBEAT, {
      resignations: [{ topic, index, leaderEpoch, successors }],
    }).catch(() => {});
  }

  #whyNotRebuild(
    { leadership: { isr, leaderId, replicas } }: Partition,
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
    if (others.length < minIsrInForce(log.config, { replicas })) {
      const step = isr.length < replicas.length
        ? "bring another replica back into the ISR"
        : "add a replica, or lower that setting";
      return `the ISR would fall below min.insync.replicas (${step})`;
    }
    if (host.disk.stat(log.place.path) === null) {
      return `its folder "${log.place.path}" is missing (check the mount, then restart the broker)`;
    }
    return log.freeSpace?.hasSpaceToReplicate(log.sizeBytes) === false
      ? `"${log.directoryPath}" has no space for a second copy`
      : null;
  }
}
