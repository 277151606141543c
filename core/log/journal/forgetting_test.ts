// A record leaves the journal within a minute after it has left its log. Nothing else costs zeros.

import { deepEqual, equal, ok } from "node:assert/strict";
import { encodeUtf8 } from "../../platform/base/bytes.ts";
import { encodeBatch } from "../../platform/record/record_batch.ts";
import {
  FILES,
  JournalScene as Scene,
  SYNC_MS,
} from "../../testing/fixtures/journal_scene.ts";
import { testTopicConfig } from "../../testing/fixtures/log_fixture.ts";
import { HeldRecords } from "./held_records.ts";

const DELETIONS: Record<string, (scene: Scene) => unknown> = {
  "a purge": (scene) =>
    scene.log().deleteRecordsBefore(scene.log().logEndOffset),
  "a deletion": (scene) => scene.dirs.deleteLog("t", 0),
  "a move to the trash": (scene) => scene.dirs.retire("t", 0),
  "a truncation": (scene) => scene.log().truncate(1),
  "retention": (scene) => {
    scene.log().updateConfig(testTopicConfig({ "retention.ms": 1 }));
    ok(scene.log().deleteOldSegments(4e12).length > 0);
  },
  "compaction": async (scene) => {
    const log = scene.log();
    await appendKeyed(scene, "newer");
    log.advanceHighWatermark(log.logEndOffset);
    log.updateConfig(testTopicConfig({ "cleanup.policy": "compact" }));
    scene.dirs.cleaner.request(log);
    await scene.wait(2000);
    deepEqual(scene.values(), ["newer"]);
  },
};

async function appendKeyed(scene: Scene, value: string): Promise<void> {
  const records = [{
    timestampMs: 1,
    key: encodeUtf8("k"),
    value: encodeUtf8(value),
  }];
  await scene.log().append(encodeBatch({ records }), {
    leaderEpoch: 0,
    nowMs: 2_000_000,
    origin: "client",
  }).durable;
}

/** Appends to log 1 at a rate. Later rounds reuse the memory of the earlier ones. */
async function work(
  scene: Scene,
  seconds: number,
  perSecond: number,
): Promise<void> {
  for (let second = 0; second < seconds; second++) {
    const durationMs = await scene.durationOf(async () => {
      for (let i = 0; i < perSecond; i++) await scene.append(1, "x");
    });
    await scene.wait(Math.max(0, 1000 - durationMs));
  }
}

for (const [how, remove] of Object.entries(DELETIONS)) {
  Deno.test(`a record leaves the journal within a minute after ${how}`, async () => {
    for (const roundCount of [1, 27, 400]) {
      for (const [idleMs, perSecond] of [[0, 0], [90_000, 0], [0, 1], [0, 8]]) {
        const scene = new Scene();
        await scene.cutAfter(async () => {
          for (let i = 0; i < roundCount; i++) {
            await appendKeyed(scene, "secret");
          }
          scene.log().advanceHighWatermark(scene.log().logEndOffset);
          await scene.wait(idleMs);
          ok(scene.journalHolds("secret"));
          await remove(scene);
          await work(scene, 55, perSecond);
          ok(
            !scene.journalHolds("secret"),
            `${roundCount} rounds, idle for ${idleMs} ms, then ${perSecond} appends/s`,
          );
        });
        await scene.run(() =>
          equal(scene.log(1).logEndOffset, 1 + 55 * perSecond)
        );
      }
    }
  });
}

Deno.test("a deletion of records that the journal never had costs no zeros, and an idle journal writes nothing", async () => {
  const scene = new Scene();
  await scene.cutAfter(async () => {
    await scene.append(0, "kept");
    scene.log().advanceHighWatermark(2);
    scene.log().deleteRecordsBefore(1);
    scene.dirs.deleteLog("t", 2);
    await scene.wait(21_000 + SYNC_MS);
    equal(scene.log().recoveryPoint, 2);
    const synced = scene.watchSyncs();
    await scene.wait(120_000);
    deepEqual(synced.filter((path) => FILES.includes(path)), []);
    ok(scene.journalHolds("kept"));
  });
});

Deno.test("a file that fills up soon after a deletion gets zeros only where its next turn has not written", () => {
  const records = new HeldRecords();
  records.added(0);
  equal(records.erasureAfterTurn(0, 0, false), null);
  records.deleted(0);
  equal(records.erasureAfterTurn(1, 1000, true), null);
  equal(records.erasureAfterTurn(1, 1000, false), "all");
  equal(records.erasureAfterTurn(1, 10_000, true), "all");
  records.turnStarted();
  records.added(1);
  equal(records.erasureAfterTurn(1, 3000, true), "rest");
  // Another deletion comes while the zeros are written.
  records.deleted(3001);
  records.erased("rest", 2);
  ok(!records.holdsBefore(1));
  ok(records.holdsBefore(2));
});
