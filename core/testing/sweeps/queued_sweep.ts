// Sweep workloads on disks with writer threads, where a crash or a failure can come after
// a call has returned: an offset is assigned, but its record is not written.

import { deepEqual, ok, strictEqual } from "node:assert/strict";
import type { Host } from "../../platform/host/host.ts";
import type { PartitionLog } from "../../log/partition_log.ts";
import { verifyPartition } from "../../log/verify/verify.ts";
import { withDiskWriters } from "../../log/writer/queued_disk.ts";
import { altered } from "../altered.ts";
import {
  openTestLogs,
  readAll,
  testBatch,
  testTopicConfig,
  TOPIC_ID,
  valuesOf,
} from "../fixtures/log_fixture.ts";
import type { SweepWorkload } from "./disk_sweep.ts";

const DIRECTORY = "/data/logs";
const CONFIG = testTopicConfig({
  "segment.bytes": 900,
  "index.interval.bytes": 80,
  "segment.index.bytes": 480,
});

/** The same workload on a disk that is often too slow for the main thread to wait for it. */
export function onSlowDisk(workload: SweepWorkload): SweepWorkload {
  return {
    ...workload,
    name: `${workload.name}, queued`,
    begin: (sim) => {
      sim.disk.writers!.lateChance = 0.2;
      let queued: Host | null = null;
      const life = workload.begin(
        altered(sim, {
          get host() {
            return queued ?? sim.host;
          },
        }),
      );
      return {
        get step() {
          return life.step;
        },
        live: () => {
          queued = withDiskWriters(sim.host, [
            "/data",
            ...workload.directories ?? [],
          ]);
          return life.live();
        },
        recover: () => {
          queued = null;
          return life.recover();
        },
        check: () => {
          queued = null;
          // Queued writes are lost with the process.
          return life.check({ isAllKept: false });
        },
      };
    },
  };
}

/** Producers of two partitions that have several appends in flight, and retry after an error. */
export const deferredAppendsWorkload: SweepWorkload = {
  name: "deferred appends",
  begin: (sim) => {
    /** Per partition: records below this offset were acknowledged and flushed. */
    const acknowledged = [0, 0];
    const flushed = [0, 0];
    const open = (host: Host) => openTestLogs(host, { topicConfig: CONFIG });
    const produce = async (log: PartitionLog, count: number) => {
      const results = Array.from({ length: count }, () => append(log));
      for (const { durable, lastOffset } of results) {
        await durable;
        acknowledged[log.partition] = lastOffset + 1;
      }
    };
    return {
      step: "append",
      live: async () => {
        const dirs = await open(withDiskWriters(sim.host, [DIRECTORY]));
        const logs = [0, 1].map((partition) =>
          dirs.createLog({
            topic: "t",
            partition,
            topicId: TOPIC_ID,
            config: CONFIG,
          })
        );
        try {
          for (let round = 0; round < 20; round++) {
            await Promise.allSettled(
              logs.map((log) => produce(log, 1 + round % 4)),
            );
            for (const log of logs) {
              checkRecords(log, acknowledged[log.partition]);
            }
            if (round % 7 !== 6) continue;
            const endOffset = acknowledged[0];
            await logs[0].flush();
            flushed[0] = endOffset;
          }
        } finally {
          dirs.abandon();
        }
      },
      recover: async () => void await (await open(sim.host)).close(),
      check: async ({ isAllKept }) => {
        const dirs = await open(sim.host);
        for (const partition of [0, 1]) {
          const log = dirs.log("t", partition);
          const endOffset = (isAllKept ? acknowledged : flushed)[partition];
          if (log === undefined) strictEqual(endOffset, 0, "the log is lost");
          else checkRecords(log, endOffset);
          if (log?.topicId === null) log.assignTopicId(TOPIC_ID);
        }
        const folders = [...dirs.logs()].map(({ place }) => place.path);
        strictEqual(await dirs.close(), true);
        for (const folder of folders) {
          deepEqual(verifyPartition(sim.host.disk, folder), []);
        }
      },
    };
  },
};

/** Each record's value and sequence number are its offset. */
function append(log: PartitionLog): ReturnType<PartitionLog["append"]> {
  const offset = log.logEndOffset;
  const batch = testBatch([`${offset}`], {
    producerId: 7,
    producerEpoch: 0,
    baseSequence: offset,
  });
  return log.append(batch, {
    leaderEpoch: 0,
    nowMs: 2_000_000,
    origin: "client",
    mayDefer: true,
  });
}

function checkRecords(log: PartitionLog, endOffsetMin: number): void {
  const values = valuesOf(
    readAll(log, 0, { upToOffset: log.writtenEndOffset }),
  );
  ok(
    values.length >= endOffsetMin,
    `${values.length} of ${endOffsetMin} records are left`,
  );
  deepEqual(values, values.map((_, offset) => `${offset}`));
  strictEqual(
    log.activeProducers()[0]?.lastSequence ?? -1,
    log.logEndOffset - 1,
  );
}
