// Random histories of a share partition, compared with a model that has one entry per
// offset, and with what the share coordinator would have stored.

import { deepEqual, equal, ok } from "node:assert/strict";
import { SimRandom } from "../../testing/sim/random.ts";
import { caseCount } from "../../testing/thoroughness.ts";
import { AcknowledgeType } from "./acknowledgements.ts";
import { Acquisition } from "./acquisition.ts";
import {
  completeCount,
  mergeBatch,
  trimBatches,
} from "./coordinator/merge_batches.ts";
import type { DeliveryRules } from "./delivery_rules.ts";
import { SharePartition } from "./share_partition.ts";
import { DeliveryState, type StateBatch } from "./state_batch.ts";

const RULES: DeliveryRules = {
  lockDurationMs: 100,
  deliveryCountLimit: 3,
  recordLocksMax: 30,
  isRenewEnabled: true,
  isReadCommitted: false,
  hasDeadLetterTopic: false,
  backoff: null,
  deliveryTimeHeader: null,
};
const BATCH_RECORDS = 7;

interface ModelRecord {
  holder: string | null;
  lockEndMs: number;
  count: number;
  storedCount: number;
  isComplete: boolean;
}

function runHistory(random: SimRandom): void {
  const model: ModelRecord[] = [];
  const stored = { startOffset: 0, stateBatches: [] as StateBatch[] };
  let nowMs = 0;
  let partition = new SharePartition(stored, RULES, nowMs);
  const release = (record: ModelRecord) =>
    Object.assign(record, {
      holder: null,
      storedCount: record.count,
      isComplete: record.count >= RULES.deliveryCountLimit,
    });

  const fetch = (memberId: string) => {
    const request = {
      memberId,
      nowMs,
      maxRecords: 1 + random.below(12),
      batchSize: 5,
      isStrict: random.chance(0.5),
    };
    const acquisition = new Acquisition(request);
    for (
      let offset;
      (offset = partition.nextOffset(acquisition, RULES)) !== null;
    ) {
      const baseOffset = offset - offset % BATCH_RECORDS;
      partition.acquire(
        {
          baseOffset,
          lastOffset: baseOffset + BATCH_RECORDS - 1,
          isSkipped: false,
          delayOf: null,
        },
        acquisition,
        RULES,
      );
    }
    ok(
      acquisition.recordCount <
        request.maxRecords + (request.isStrict ? 1 : BATCH_RECORDS),
    );
    for (
      const { firstOffset, lastOffset, deliveryCount } of acquisition.acquired
    ) {
      for (let offset = firstOffset; offset <= lastOffset; offset++) {
        const record = model[offset] ??= {
          holder: null,
          lockEndMs: 0,
          count: 0,
          storedCount: 0,
          isComplete: false,
        };
        deepEqual([record.holder, record.isComplete, ++record.count], [
          null,
          false,
          deliveryCount,
        ]);
        Object.assign(record, {
          holder: memberId,
          lockEndMs: nowMs + RULES.lockDurationMs,
        });
      }
    }
  };

  const acknowledge = (memberId: string) => {
    const runs = [...model.keys()].filter((offset) =>
      model[offset].holder === memberId && random.chance(0.6)
    )
      .map((offset) => ({
        firstOffset: offset,
        lastOffset: offset,
        type: random.below(5),
      }));
    partition.acknowledge(memberId, runs, RULES, nowMs);
    for (const { firstOffset, type } of runs) {
      const record = model[firstOffset];
      if (type === AcknowledgeType.RENEW) {
        record.lockEndMs = nowMs + RULES.lockDurationMs;
      } else if (type === AcknowledgeType.RELEASE) release(record);
      else Object.assign(record, { holder: null, isComplete: true });
    }
  };

  for (let step = 0; step < 150; step++) {
    const memberId = random.pick(["a", "b", "c"]);
    const choice = random.below(20);
    if (choice < 8) fetch(memberId);
    else if (choice < 15) acknowledge(memberId);
    else if (choice < 18) {
      nowMs += random.below(70);
      if (nowMs >= partition.nextDeadlineMs) partition.expire(RULES, nowMs);
      model.filter(({ holder, lockEndMs }) =>
        holder !== null && lockEndMs <= nowMs
      ).forEach(release);
    } else if (choice < 19) {
      partition.releaseMember(memberId, RULES, nowMs);
      model.filter(({ holder }) => holder === memberId).forEach(release);
    } else {
      partition = new SharePartition(stored, RULES, nowMs);
      for (const record of model) {
        Object.assign(record, { holder: null, count: record.storedCount });
      }
    }
    const update = partition.takeUpdate();
    for (const batch of update.stateBatches) {
      mergeBatch(stored.stateBatches, batch);
    }
    trimBatches(stored.stateBatches, stored.startOffset = update.startOffset);
    const first = model.findIndex(({ isComplete }) => !isComplete);
    equal(update.startOffset, first < 0 ? model.length : first);
    const complete = model.slice(update.startOffset).filter(({ isComplete }) =>
      isComplete
    ).length;
    deepEqual([
      update.deliveryCompleteCount,
      completeCount(stored.stateBatches),
    ], [complete, complete]);
    equal(
      partition.counts.acquired,
      model.filter(({ holder }) => holder !== null).length,
    );
    ok(
      partition.endOffset - partition.startOffset <
        RULES.recordLocksMax + BATCH_RECORDS,
    );
  }
}

Deno.test("a share partition and its stored state agree with a model", () => {
  for (let seed = 1; seed <= caseCount(100, 5000); seed++) {
    runHistory(new SimRandom(seed));
  }
});

Deno.test("merged batches do not depend on the order of updates", () => {
  for (let seed = 1; seed <= caseCount(300, 20_000); seed++) {
    const random = new SimRandom(seed);
    const updates = Array.from({ length: 8 }, (): StateBatch => {
      const firstOffset = random.below(20);
      return {
        firstOffset,
        lastOffset: firstOffset + random.below(8),
        deliveryState: random.pick(Object.values(DeliveryState)),
        deliveryCount: random.below(3),
      };
    });
    const [forward, backward] = [updates, updates.toReversed()].map((order) => {
      const batches: StateBatch[] = [];
      for (const batch of order) mergeBatch(batches, batch);
      return batches;
    });
    deepEqual(forward, backward);
    ok(
      forward.every((batch, index) =>
        batch.firstOffset > (forward[index - 1]?.lastOffset ?? -1)
      ),
    );
  }
});

Deno.test("the stored state stays bounded while one record waits behind many complete ones", () => {
  const batches: StateBatch[] = [];
  for (let offset = 1; offset < 50_000; offset++) {
    mergeBatch(batches, {
      firstOffset: offset,
      lastOffset: offset,
      deliveryState: DeliveryState.ACKNOWLEDGED,
      deliveryCount: 1 + offset % 2,
    });
  }
  deepEqual([batches.length, completeCount(batches)], [10_001, 49_999]);
});
