// A log sweep workload: purges that end inside the first segment, on a nearly full disk. Whichever
// disk call fails or crashes, the log keeps its later records, its aborted transactions and its
// producers, and reports no loss.

import { deepEqual, equal, ok } from "node:assert/strict";
import type { PartitionLog } from "../../log/partition_log.ts";
import { verifyPartition } from "../../log/verify/verify.ts";
import { sleep } from "../../platform/host/host.ts";
import {
  createTestLog,
  openTestLogs,
  testTopicConfig,
} from "../fixtures/log_fixture.ts";
import type { SimHost } from "../sim/host.ts";
import { CompactionModel, readCommitted } from "./compaction_model.ts";
import type { SweepLife, SweepWorkload } from "./disk_sweep.ts";

const CONFIG = testTopicConfig();
const RECORD = { key: "k", value: "v".repeat(35_000) };
const COMMITTED_OFFSETS = [0, 2, 5, 6, 7];
const END_OFFSET = 8;

class TrimLife implements SweepLife {
  step = "append";
  readonly #sim: SimHost;
  #isFlushed = false;
  #purgedOffset = 0;

  constructor(sim: SimHost) {
    this.#sim = sim;
  }

  async live(): Promise<void> {
    const { host } = this.#sim;
    const { dirs, log } = await createTestLog(host, CONFIG);
    try {
      const model = new CompactionModel(host);
      const transaction = { producerId: 2, isTransactional: true };
      for (const options of [{ producerId: 1 }, transaction, {}, transaction]) {
        model.append(log, [RECORD], options);
      }
      model.end(log, 2, "abort");
      while (log.logEndOffset < END_OFFSET) model.append(log, [RECORD]);
      await log.flush();
      this.#isFlushed = true;
      log.freeSpace!.noteFull();
      for (const offset of [2, 6, END_OFFSET]) {
        this.step = `trim to offset ${offset}`;
        this.#purgedOffset = offset;
        log.deleteRecordsBefore(offset);
        await log.trimmer.trim(null);
        // A trim copies the rest of its segment, so it leaves a full disk alone.
        if (!log.isOnline || this.#sim.disk.capacityBytes < Infinity) return;
        equal(log.segments.first.baseOffset, offset);
        await sleep(host.clock, 100);
      }
    } finally {
      dirs.abandon();
    }
  }

  async recover(): Promise<void> {
    await (await openTestLogs(this.#sim.host, { topicConfig: CONFIG })).close();
  }

  async check(): Promise<void> {
    if (!this.#isFlushed) return;
    const { host } = this.#sim;
    for (let startCount = 0; startCount < 2; startCount++) {
      const dirs = await openTestLogs(host, { topicConfig: CONFIG });
      this.#checkLog(dirs.log("t", 0)!);
      equal(await dirs.close(), true);
      deepEqual(verifyPartition(host.disk, "/data/logs/t-0"), []);
    }
  }

  #checkLog(log: PartitionLog): void {
    const { logStartOffset, integrity } = log;
    ok(logStartOffset <= this.#purgedOffset, `it starts at ${logStartOffset}`);
    equal(log.logEndOffset, END_OFFSET);
    log.advanceHighWatermark(END_OFFSET);
    equal(log.lastStableOffset, END_OFFSET);
    deepEqual(
      readCommitted(log).map(({ offset }) => offset),
      COMMITTED_OFFSETS.filter((offset) => offset >= logStartOffset),
    );
    ok(log.producers.has(1), "a producer is lost");
    deepEqual([log.isCorrupt, integrity.gaps, integrity.doubt], [
      false,
      [],
      undefined,
    ]);
  }
}

export const trimWorkload: SweepWorkload = {
  name: "trimmed",
  begin: (sim) => new TrimLife(sim),
};
