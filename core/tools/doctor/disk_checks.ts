// The kq doctor check for disks that have failed, are full, or will be full within a
// week.
//
// The current growth rate is estimated from the logs: the part of each that is less
// than a day old. Sampling the free space twice would mistake the interval between two
// deletions for growth.

import { formatBytes } from "../cli/expressions/rate_expression.ts";
import type { LogDirReplica } from "../../client/admin.ts";
import { OffsetAt } from "../../client/list_offsets.ts";
import { partitionKey } from "../../client/metadata.ts";
import { dataDirectories } from "../../platform/config/broker/broker_checks.ts";
import { type Check, DAY_MS, type Findings, ofEach } from "./check.ts";
import {
  type ExaminedCluster,
  NotAvailableError,
  type Texts,
} from "./examined_cluster.ts";
import { nearestFolder } from "../../log/directories/disk_probes.ts";

const DAYS = [1, 2, 3, 4, 5, 6, 7];
const FREE_SHARE = 0.05;

/** How a log grows, in bytes. */
interface Growth {
  readonly perDay: number;
  /** The growth until retention deletes as much as is written. */
  readonly most: number;
}

export const diskCheck: Check = {
  name: "disk",
  ofFile: ({ host, config }) =>
    ofEach(
      dataDirectories(config),
      (path) =>
        filling(path, host.disk.space(nearestFolder(host.disk, path)), []),
    ),
  ofCluster: async (cluster) => {
    const sinceMs = cluster.host.clock.wallMs() - DAY_MS;
    return ofEach(await cluster.logDirs(), (broker) => {
      if (broker.error !== null) throw broker.error;
      return ofEach(broker.directories, async (directory) => {
        const { path, error, totalBytes, usableBytes, replicas } = directory;
        const where = `${path} of broker ${broker.brokerId}`;
        if (error !== null) return offline(where);
        if (usableBytes < 0) {
          throw new NotAvailableError(
            "brokers report free space only since Kafka 3.3",
          );
        }
        const logs = await Promise.all(
          replicas.map((replica) => growthOf(cluster, replica, sinceMs)),
        );
        return filling(where, { totalBytes, freeBytes: usableBytes }, logs);
      });
    });
  },
};

async function growthOf(
  cluster: ExaminedCluster,
  replica: LogDirReplica,
  sinceMs: number,
): Promise<Growth> {
  const at = async (timestampMs: number) =>
    (await cluster.offsetsAt(timestampMs)).get(partitionKey(replica)) ?? -1;
  const texts = await cluster.topicTexts(replica.topic);
  const start = await at(
    isTiered(texts) ? OffsetAt.earliestLocal : OffsetAt.earliest,
  );
  const today = await at(sinceMs);
  const end = await at(OffsetAt.latest);
  if (today < 0 || end <= start) return { perDay: 0, most: 0 };
  const perDay = replica.sizeBytes * (end - today) / (end - start);
  const kept = keptBytes(texts, perDay);
  return { perDay, most: Math.max(kept - replica.sizeBytes, 0) };
}

function isTiered(texts: Texts): boolean {
  return texts.get("remote.storage.enable") === "true";
}

/** A compacted log's final size depends on its keys, so it is assumed to stay the same. */
function keptBytes(texts: Texts, perDay: number): number {
  if (perDay === 0 || texts.get("cleanup.policy")?.includes("compact")) {
    return 0;
  }
  const [bytes, ms] = ["retention.bytes", "retention.ms"]
    .map((key) => {
      const local = isTiered(texts) ? Number(texts.get(`local.${key}`)) : -2;
      return local === -2 ? Number(texts.get(key)) : local;
    })
    .map((limit) => limit >= 0 ? limit : Infinity);
  return Math.min(bytes, perDay * ms / DAY_MS);
}

function filling(
  where: string,
  { totalBytes, freeBytes }: { totalBytes: number; freeBytes: number },
  logs: readonly Growth[],
): Findings {
  const grown = (days: number) =>
    logs.reduce((sum, log) => sum + Math.min(days * log.perDay, log.most), 0);
  const days = DAYS.find((days) => grown(days) > freeBytes);
  if (days === undefined && freeBytes >= FREE_SHARE * totalBytes) return [];
  const free = `${formatBytes(freeBytes)} of ${formatBytes(totalBytes)} free`;
  const when = days === 1 ? "a day" : `${days} days`;
  return [{
    what: `${where} has ${free}` +
      (days === undefined
        ? ""
        : `, and will be full within ${when} at the current rate`),
    why: "writes fail when the disk is full",
    mend:
      "kq topic list --sort size, then kq config set topic NAME retention.ms=…",
  }];
}

function offline(where: string): Findings {
  return [{
    what: `${where} is offline`,
    why: "its replicas cannot be read or written",
    mend:
      "repair or replace the disk, and restart the broker; a disk that only hangs rejoins by itself",
  }];
}
