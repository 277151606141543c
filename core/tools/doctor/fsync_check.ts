// The check of kq doctor for the time that a disk takes to make a write durable.

import type { MbeanValues } from "../../client/admin/mbeans.ts";
import { nearestFolder } from "../../log/directories/disk_probes.ts";
import { sum } from "../../platform/base/sum.ts";
import { dataDirectories } from "../../platform/config/broker/broker_checks.ts";
import type { Host } from "../../platform/host/host.ts";
import { type Check, type Findings, ofEach } from "./check.ts";
import type { ExaminedCluster } from "./examined_cluster.ts";

const P99_MAX_MS = 50;
/** Below this, a request's round trip costs about as much as its sync. */
const LIMITING_MIN_MS = 2;
const PROBE = { count: 200, limitMs: 1000, bytes: 4096 };

const FLUSHES = "kafka.log:type=LogFlushStats,name=LogFlushRateAndTimeMs";
const REQUESTS = "kafka.network:type=RequestMetrics";

interface SyncTimes {
  readonly medianMs: number;
  readonly p99Ms: number;
}

export const fsyncCheck: Check = {
  name: "fsync",
  ofCluster: (cluster) =>
    ofEach(cluster.brokers, async ({ id }) => {
      const [medianMs, p99Ms, syncRate] = await Promise.all(
        ["50thPercentile", "99thPercentile", "OneMinuteRate"].map((name) =>
          cluster.measure(id, FLUSHES, name)
        ),
      );
      return [
        ...findingsOf(`on broker ${id}`, { medianMs, p99Ms }),
        ...await limitsClients(cluster, id, { medianMs, syncRate })
          ? [{ note: limitNote(id, medianMs) }]
          : [],
      ];
    }),
  ofFile: ({ host, config }) =>
    ofEach(
      dataDirectories(config),
      async (path) =>
        findingsOf(
          `in ${path}`,
          await probeSyncs(host, nearestFolder(host.disk, path)),
        ),
    ),
};

/** The median time of a broker's syncs; 0 if it has not synced yet. */
export function brokerSyncMs(
  cluster: ExaminedCluster,
  id: number,
): Promise<number> {
  return cluster.measure(id, FLUSHES, "50thPercentile");
}

function findingsOf(where: string, { medianMs, p99Ms }: SyncTimes): Findings {
  if (p99Ms > P99_MAX_MS) {
    return [{
      what: `p99 fsync latency is ${Math.round(p99Ms)} ms ${where}`,
      why: "every write that must be durable waits that long",
      mend: "put log.dirs on a faster or dedicated disk (iostat -x 1)",
    }];
  }
  // A broker that has not synced yet reports 0.
  return p99Ms === 0 ? [] : [{
    note: `an fsync takes ${medianMs.toFixed(1)} ms ${where} ` +
      `(p99 ${p99Ms.toFixed(1)} ms)`,
    isMeasurement: true,
  }];
}

function limitNote(id: number, medianMs: number): string {
  return `clients of broker ${id} spend most of their time waiting for its disk, ` +
    `which allows a client that waits for each response about ${
      Math.round(1000 / medianMs)
    } writes/s. Send larger batches, use a faster disk, ` +
    "or set write.caching=true on topics that may lose records in a power cut";
}

/**
 * Whether, in about the last minute, the disk was syncing and clients were waiting for most of
 * the time, and the syncs explain that wait.
 */
async function limitsClients(
  cluster: ExaminedCluster,
  id: number,
  { medianMs, syncRate }: { medianMs: number; syncRate: number },
): Promise<boolean> {
  const fillsHalfTheTime = (rate: number, eachMs: number): boolean =>
    rate * eachMs >= 500;
  if (medianMs < LIMITING_MIN_MS || !fillsHalfTheTime(syncRate, medianMs)) {
    return false;
  }
  // A busy request thread sees the end of a sync late, however fast the disk is.
  if (await cluster.measure(id, "kq:type=Process", "LoopBusyShare") > 0.5) {
    return false;
  }
  for (const request of ["Produce", "OffsetCommit"]) {
    const beans = await cluster.beans(id, `${REQUESTS},request=${request},*`) ??
      [];
    const rate = totalOf(beans, "RequestsPerSec", "OneMinuteRate");
    const waitMs = totalOf(beans, "RemoteTimeMs", "50thPercentile");
    // A write may wait for the sync in progress and its own, on the leader and on a follower.
    const isExplained = waitMs >= medianMs / 2 && waitMs <= 4 * medianMs;
    if (isExplained && fillsHalfTheTime(rate, waitMs)) return true;
  }
  return false;
}

function totalOf(
  beans: readonly MbeanValues[],
  name: string,
  attribute: string,
): number {
  return sum(
    beans.filter(({ keys }) => keys.name === name)
      .map(({ attributes }) => Number(attributes[attribute])),
  );
}

/** Times the syncs of small writes. */
export async function probeSyncs(
  host: Host,
  folder: string,
): Promise<SyncTimes> {
  const { disk, clock } = host;
  const path = `${folder}/.kq-doctor-${host.random()}`;
  const file = disk.open(path, "secret");
  const times: number[] = [];
  try {
    // Remove it at once, so that nothing is left behind however this ends.
    disk.remove(path);
    const endMs = clock.monotonicMs() + PROBE.limitMs;
    do {
      file.writeAt(new Uint8Array(PROBE.bytes), times.length * PROBE.bytes);
      const startMs = clock.monotonicMs();
      await file.sync();
      times.push(clock.monotonicMs() - startMs);
    } while (times.length < PROBE.count && clock.monotonicMs() < endMs);
  } finally {
    file.close();
  }
  times.sort((a, b) => a - b);
  const at = (share: number): number =>
    times[Math.floor(share * (times.length - 1))];
  return { medianMs: at(0.5), p99Ms: at(0.99) };
}
