// Compares the size of a restore with the brokers' free space, before anything is written.

import type { Admin } from "../../../client/admin.ts";
import { isUnsupported } from "../../../client/client_error.ts";
import { sum } from "../../../platform/base/sum.ts";
import { MIB } from "../../../platform/base/units.ts";
import { ExitCode } from "../../cli/exit_code.ts";
import { formatBytes } from "../../cli/expressions/rate_expression.ts";
import { ExitError } from "../../cli/usage_error.ts";
import { type Job, retrying } from "../errors.ts";
import type { Settings, SnapshotPartition } from "../snapshot.ts";
import type { RestoredTopic } from "./target.ts";
import { isCopiedToTier } from "./tier_pacer.ts";
import type { TopicCreation } from "./topic_creation.ts";

/** By default, a kq broker rejects writes below the smaller of these amounts of free space. */
const RESERVE_MAX_BYTES = 256 * MIB;
const RESERVE_SHARE = 0.05;

export interface PartitionSize {
  readonly sizeBytes: number;
  readonly replicationFactor: number;
}

interface BrokerSpace {
  /** Includes the trash, and the topics that the restore replaces or continues. */
  readonly freeBytes: number;
  readonly reserveBytes: number;
}

/** False if no assignment of replicas can fit. A broker holds at most one replica of a partition. */
export function mayFit(
  partitions: readonly PartitionSize[],
  freeBytes: readonly number[],
): boolean {
  const oneReplicaBytes = sum(partitions.map(({ sizeBytes }) => sizeBytes));
  const descending = freeBytes.toSorted((a, b) => b - a);
  return replicatedBytes(partitions) <=
      sum(freeBytes.map((bytes) => Math.min(bytes, oneReplicaBytes))) &&
    partitions.every(({ sizeBytes, replicationFactor }) =>
      sizeBytes <= (descending[replicationFactor - 1] ?? Infinity)
    );
}

/**
 * @param mayReject False if fewer bytes may be written than the snapshot reports.
 * @returns Whether it has warned that the disks may fill up.
 * @throws {ExitError} If the records do not fit even after retention and compaction.
 */
export async function checkDiskSpace(
  job: Job,
  admin: Admin,
  topics: readonly (RestoredTopic & TopicCreation)[],
  mayReject: boolean,
): Promise<boolean> {
  const local = topics.filter(({ settings }) => !isCopiedToTier(settings));
  const written = local.flatMap(({ source, replicationFactor }) =>
    source.partitions.map(({ sizeBytes }) => ({ sizeBytes, replicationFactor }))
  );
  if (replicatedBytes(written) === 0) return false;
  const names = new Set(topics.map(({ name }) => name));
  const brokers = await retrying(job, () => readSpace(admin, names));
  if (brokers === null) return false;
  const writable = brokers.map(({ freeBytes, reserveBytes }) =>
    Math.max(0, freeBytes - reserveBytes)
  );
  if (mayFit(written, writable)) return false;

  const retained: PartitionSize[] = [];
  for (const { source, settings, replicationFactor } of local) {
    for (const partition of source.partitions) {
      const sizeBytes = await retainedBytes(job, partition, {
        ...source.defaults,
        ...settings,
      });
      retained.push({ sizeBytes, replicationFactor });
    }
  }
  const untiered = local.find(({ source }) => isCopiedToTier(source.configs));
  const text =
    `its replicas need ${
      formatBytes(replicatedBytes(written))
    }, and the space available on each broker is ${
      writable.map((bytes) => formatBytes(bytes)).join(", ")
    }: ` +
    (untiered === undefined
      ? "add disk space, or skip topics with --exclude"
      : `${untiered.name} was tiered, so set remote.log.storage.url on the brokers first`);
  if (
    mayReject && !mayFit(retained, brokers.map(({ freeBytes }) => freeBytes))
  ) {
    throw new ExitError(
      ExitCode.REFUSED,
      `the restore does not fit, and nothing was changed: ${text}; --allow-low-space tries anyway`,
    );
  }
  job.note(`warning: the restore may fill the disks: ${text}`);
  return true;
}

function replicatedBytes(partitions: readonly PartitionSize[]): number {
  return sum(partitions.map((each) => each.sizeBytes * each.replicationFactor));
}

/** An estimate of what the brokers cannot delete while the restore runs. */
async function retainedBytes(
  job: Job,
  partition: SnapshotPartition,
  settings: Settings,
): Promise<number> {
  if (settings["cleanup.policy"]?.includes("compact")) return 0;
  const { startOffset, endOffset, sizeBytes } = partition;
  const retentionMs = Number(settings["retention.ms"] ?? -1);
  const retentionBytes = Number(settings["retention.bytes"] ?? -1);
  const firstOffset = retentionMs < 0
    ? startOffset
    : await partition.seek(job.clock.wallMs() - retentionMs);
  const share = (endOffset - Math.max(firstOffset, startOffset)) /
    Math.max(1, endOffset - startOffset);
  return Math.min(
    Math.floor(sizeBytes * Math.max(0, share)),
    retentionBytes < 0 ? Infinity : retentionBytes,
  );
}

/** `null` if a broker does not report its free space to this user. */
async function readSpace(
  admin: Admin,
  restored: ReadonlySet<string>,
): Promise<BrokerSpace[] | null> {
  const brokers = (await admin.describeLogDirs()).map(({ directories }) =>
    directories.filter(({ error }) => error === null)
  );
  if (
    brokers.some((all) =>
      all.length === 0 || all.some(({ usableBytes }) => usableBytes < 0)
    )
  ) return null;
  // A broker empties its trash when a disk is nearly full.
  const trash = await admin.listDeletedTopics().catch((error) => {
    if (isUnsupported(error)) return [];
    throw error;
  });
  const trashBytes = sum(
    trash.map((each) => Math.ceil(each.sizeBytes / each.replicationFactor)),
  );
  return brokers.map((directories) => {
    const reused = directories.flatMap(({ replicas }) => replicas).filter((
      { topic },
    ) => restored.has(topic));
    return {
      freeBytes: sum(directories.map(({ usableBytes }) => usableBytes)) +
        trashBytes + sum(reused.map(({ sizeBytes }) => sizeBytes)),
      reserveBytes: sum(
        directories.map(({ totalBytes }) =>
          Math.min(RESERVE_MAX_BYTES, RESERVE_SHARE * totalBytes)
        ),
      ),
    };
  });
}
