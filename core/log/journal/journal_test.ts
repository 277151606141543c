import {
  deepEqual,
  equal,
  match,
  ok,
  rejects,
  throws,
} from "node:assert/strict";
import { encodeUtf8 } from "../../platform/base/bytes.ts";
import { MIB } from "../../platform/base/units.ts";
import { encodeBatch } from "../../platform/record/record_batch.ts";
import {
  DIRECTORY,
  FILES,
  JournalScene as Scene,
  SYNC_MS,
} from "../../testing/fixtures/journal_scene.ts";
import {
  testBatch,
  testTopicConfig,
  TOPIC_ID,
} from "../../testing/fixtures/log_fixture.ts";
import { BLOCK_BYTES } from "./journal_format.ts";
import { FILE_BYTES_MAX, LARGE_BYTES, nextFileBytes } from "./journal_rules.ts";

Deno.test("one sync makes the appends of all partitions durable", async () => {
  const scene = new Scene();
  await scene.cutAfter(async () => {
    const synced = scene.watchSyncs();
    await Promise.all([0, 1, 2].map((each) => scene.append(each, "second")));
    deepEqual(synced, [FILES[0]]);
  });
  await scene.run(() => {
    for (const partition of [0, 1, 2]) {
      deepEqual(scene.values(partition), ["first", "second"]);
    }
    deepEqual(scene.reports, [
      `Replayed the journal of "${DIRECTORY}" into 3 segments`,
    ]);
  });
});

Deno.test("a large batch is synced in its segment, and a later append waits for that", async () => {
  const scene = new Scene();
  const large = "L".repeat(LARGE_BYTES);
  await scene.cutAfter(async () => {
    await scene.append(0, large, true);
    await scene.append(0, "small");
    ok(!scene.journalHolds("LLLL"));
  });
  await scene.run(() => deepEqual(scene.values(), ["first", large, "small"]));
});

for (const sizeBytes of [10, LARGE_BYTES]) {
  Deno.test(`acks=1 does not wait for the disk, and is durable within a second (${sizeBytes} bytes)`, async () => {
    const scene = new Scene();
    const value = "v".repeat(sizeBytes);
    await scene.cutAfter(async () => {
      ok(await scene.durationOf(() => scene.append(0, value, true)) < SYNC_MS);
      await scene.wait(1000);
    });
    await scene.run(() => deepEqual(scene.values(), ["first", value]));
  });
}

Deno.test("write.caching syncs nothing, and flush.messages=1 overrides it", async () => {
  const cached = new Scene({ "write.caching": "true" });
  await cached.cutAfter(async () => {
    const synced = cached.watchSyncs();
    await cached.append(0, "second");
    await cached.wait(2000);
    deepEqual(synced, []);
    equal(cached.sim.host.disk.stat(FILES[0]), null);
  });
  const flushed = new Scene({ "write.caching": "true", "flush.messages": 1 });
  await flushed.cutAfter(async () => {
    await flushed.append(0, "second", true);
    ok(flushed.journalHolds("second"));
  });
  await flushed.run(() => deepEqual(flushed.values(), ["first", "second"]));
});

Deno.test("larger flush settings do not weaken the default", async () => {
  const scene = new Scene({ "flush.messages": 1000, "flush.ms": 60_000 });
  await scene.cutAfter(() => scene.append(0, "second"));
  await scene.run(() => deepEqual(scene.values(), ["first", "second"]));
});

Deno.test("the files grow under load, within their limit and a share of the free space", () => {
  const facts = {
    otherSizeBytes: MIB,
    fillMs: 100,
    hasOverflowed: false,
    freeBytes: 1e12,
  };
  equal(nextFileBytes({ ...facts, sizeBytes: MIB }), 4 * MIB);
  equal(nextFileBytes({ ...facts, sizeBytes: FILE_BYTES_MAX }), FILE_BYTES_MAX);
  equal(nextFileBytes({ ...facts, sizeBytes: MIB, fillMs: Infinity }), MIB);
  equal(nextFileBytes({ ...facts, sizeBytes: MIB, freeBytes: 50 * MIB }), MIB);
  const overflowed = {
    ...facts,
    sizeBytes: MIB,
    fillMs: 9000,
    hasOverflowed: true,
  };
  equal(nextFileBytes(overflowed), 16 * MIB);
  equal(nextFileBytes({ ...overflowed, freeBytes: 300 * MIB }), 8 * MIB);
});

Deno.test("a full disk does not stop the journal", async () => {
  const scene = new Scene();
  await scene.cutAfter(async () => {
    const { disk } = scene.sim;
    disk.capacityBytes = disk.usedBytes;
    // These fit into the page that the segment has, and fill a file of the journal.
    for (let i = 0; i < 40; i++) {
      await scene.log().append(testBatch(["x"]), {
        leaderEpoch: 0,
        nowMs: 2_000_000,
        origin: "coordinator",
      }).durable;
    }
    ok(scene.log().isOnline);
    disk.capacityBytes = Infinity;
  });
  await scene.run(() => equal(scene.log().logEndOffset, 41));
});

Deno.test("the segment of a failed roll does not come back in front of acknowledged records", async () => {
  const scene = new Scene();
  await scene.cutAfter(async () => {
    const folder = scene.log().place.path;
    scene.sim.disk.failNthCall(
      1,
      "noSpace",
      ({ path }) => path.endsWith("1.timeindex"),
    );
    throws(() => scene.log().roll(), /no space/);
    const synced: string[] = [];
    scene.sim.disk.failRandomly(1, "io", ({ action, path }) => {
      if (action === "syncDirectory") synced.push(path);
      return false;
    });
    await scene.append(0, "second");
    deepEqual(synced, [folder]);
  });
});

Deno.test("a failed write of the journal is final", async () => {
  const scene = new Scene();
  await scene.cutAfter(async () => {
    const log = scene.log(1);
    scene.sim.disk.failNthCall(
      1,
      "io",
      ({ action, path }) => action === "sync" && path === FILES[0],
    );
    await rejects(scene.append(0, "second"), /is offline/);
    ok(!log.isOnline);
  });
});

for (const hasDirectIo of [true, false]) {
  Deno.test(`a sync of the journal that finds no space is not trusted, and its write is repeated (direct I/O: ${hasDirectIo})`, async () => {
    const scene = new Scene({}, { hasDirectIo });
    await scene.cutAfter(async () => {
      scene.sim.disk.failNthCall(
        1,
        "noSpace",
        ({ action, path }) => action === "sync" && path === FILES[0],
      );
      await scene.append(0, "second");
    });
    await scene.run(() => deepEqual(scene.values(), ["first", "second"]));
  });

  Deno.test(`where an overwrite needs space, a full disk rejects writes and then resumes (direct I/O: ${hasDirectIo})`, async () => {
    const scene = new Scene({}, { hasDirectIo, isCopyOnWrite: true });
    await scene.cutAfter(async () => {
      const { disk } = scene.sim;
      // Enough for the append to the segment, and not for a block of the journal.
      disk.capacityBytes = disk.usedBytes + 1000;
      const waiting = scene.append(0, "second");
      await scene.wait(15_000);
      equal(scene.log().durableEnd.offset, 1);
      await scene.wait(45_000);
      await rejects(scene.append(1, "rejected"), /is full|no space left/);
      ok(scene.reports.every((line) => !/check the device/i.test(line)));
      disk.capacityBytes = Infinity;
      await waiting;
      await scene.wait(3000);
      await scene.append(1, "resumed");
    });
    await scene.run(() => {
      deepEqual(scene.values(0), ["first", "second"]);
      deepEqual(scene.values(1), ["first", "resumed"]);
    });
  });
}

Deno.test("a shutdown does not wait for a journal that has no space", async () => {
  const scene = new Scene({}, { isCopyOnWrite: true });
  await scene.cutAfter(async () => {
    scene.sim.disk.capacityBytes = scene.sim.disk.usedBytes + 1000;
    await scene.append(0, "second", true);
    await scene.wait(2000);
    scene.sim.disk.failRandomly(
      1,
      "noSpace",
      ({ action, path }) => action === "write" && FILES.includes(path),
    );
    scene.sim.disk.capacityBytes = Infinity;
    ok(await scene.dirs.close());
  });
  await scene.run(() => deepEqual(scene.values(), ["first", "second"]));
});

Deno.test("a sync that hangs stalls the directory until it ends", async () => {
  const scene = new Scene();
  await scene.cutAfter(async () => {
    scene.sim.disk.syncDelayMs = 60_000;
    const durable = scene.append(0, "second");
    await scene.wait(50_000);
    ok(scene.log().writer!.isStalled);
    match(scene.reports[0], /is stalled: an fsync has waited/);
    scene.sim.disk.syncDelayMs = SYNC_MS;
    await durable;
    ok(!scene.log().writer!.isStalled);
  });
});

Deno.test("a log in the trash keeps what only the journal had", async () => {
  const scene = new Scene();
  await scene.cutAfter(async () => {
    await scene.append(0, "second");
    scene.dirs.retire("t", 0);
    await scene.wait(100);
  });
  ok(
    scene.sim.disk.paths().some((path) =>
      /-stray\/0+\.log$/.test(path) &&
      new TextDecoder().decode(scene.sim.disk.readFile(path)).includes("second")
    ),
  );
});

for (const [which, isCorrupt] of [[0, true], [1, false]] as const) {
  Deno.test(`an invalid round ${isCorrupt ? "before a valid one is corruption" : "at the end is a torn write"}`, async () => {
    const scene = new Scene();
    await scene.cutAfter(async () => {
      await scene.append(0, "second");
      await scene.append(1, "second");
    });
    scene.sim.disk.flipBit(FILES[0], (1 + which) * BLOCK_BYTES + 100);
    await scene.run(() => {
      deepEqual(scene.values(1 - which), ["first", "second"]);
      equal(scene.dirs.directories[0].replayed.mayLackRecords, isCorrupt);
      equal(scene.log().integrity.isInDoubt, isCorrupt);
    });
  });
}

/** Appends to the logs 0 and 1 in two rounds, of which the second is written sooner. @returns When each was acknowledged. */
async function overlapRounds(scene: Scene): Promise<number[]> {
  const first = scene.durationOf(() => scene.append(0, "second"));
  return await Promise.all([
    first,
    scene.durationOf(async () => {
      await scene.wait(1);
      scene.sim.disk.syncDelayMs = 2;
      await scene.append(1, "second");
    }),
  ]);
}

for (const [hasDirectIo, secondMs] of [[true, 10], [false, 12]] as const) {
  Deno.test(`rounds are acknowledged in order, and overlap only with direct I/O (${hasDirectIo})`, async () => {
    const scene = new Scene({}, { hasDirectIo });
    await scene.cutAfter(async () => {
      deepEqual(await overlapRounds(scene), [SYNC_MS, secondMs]);
    });
  });
}

Deno.test("an invalid round that overlapped the last one is a torn write", async () => {
  const scene = new Scene();
  await scene.cutAfter(() => overlapRounds(scene));
  scene.sim.disk.flipBit(FILES[0], BLOCK_BYTES + 100);
  await scene.run(() => {
    deepEqual([scene.values(0), scene.values(1)], [["first"], ["first"]]);
    ok(!scene.dirs.directories[0].replayed.mayLackRecords);
  });
});

Deno.test("an erasure overwrites rounds that are in flight, and keeps their records in the segments", async () => {
  const scene = new Scene();
  await scene.cutAfter(async () => {
    const { disk } = scene.sim;
    const events: string[] = [];
    disk.syncDelayMs = 1000;
    const slow = scene.append(0, "second").then(() => events.push("slow"));
    await scene.wait(1);
    disk.syncDelayMs = 2;
    const fast = scene.append(1, "second").then(() => events.push("fast"));
    await scene.wait(1);
    ok(scene.journalHolds("second"));
    await scene.dirs.directories[0].removeCopies("t");
    deepEqual(events, ["slow", "fast"]);
    await Promise.all([slow, fast]);
    // These reuse the buffers of both rounds.
    for (const value of ["x", "y", "z"]) await scene.append(2, value);
  });
  ok(!scene.journalHolds("second"));
  await scene.run(() => {
    deepEqual([0, 1, 2].map((each) => scene.values(each)), [
      ["first", "second"],
      ["first", "second"],
      ["first", "x", "y", "z"],
    ]);
  });
});

Deno.test("a replay does not trust a recovery point that is ahead of the log", async () => {
  const scene = new Scene();
  await scene.cutAfter(async () => {
    for (const value of ["second", "third"]) await scene.append(0, value);
    await scene.log().flush();
    await scene.dirs.checkpoint("recoveryPoint");
    scene.log().truncateFullyTo(0);
    for (const value of "abc") await scene.append(0, value);
  });
  await scene.run(() => deepEqual(scene.values(), [..."abc"]));
});

Deno.test("no flush ends before the journal knows of a truncation", async () => {
  const scene = new Scene();
  await scene.cutAfter(async () => {
    await scene.append(0, "truncated");
    // The round of the truncation has to wait for this one.
    scene.sim.disk.syncDelayMs = 500;
    void scene.append(1, "slow");
    await scene.wait(1);
    scene.sim.disk.syncDelayMs = SYNC_MS;
    await scene.log().truncate(1);
    await scene.append(0, "new");
  });
  await scene.run(() => deepEqual(scene.values(), ["first", "new"]));
});

Deno.test("a replay does not leave truncated records behind a new one", async () => {
  const scene = new Scene();
  await scene.cutAfter(async () => {
    await scene.append(0, "a");
    scene.log().roll();
    await scene.append(0, "b");
    await scene.wait(59_000);
    await scene.log().truncate(1);
    await scene.append(0, "x");
  });
  await scene.run(() => deepEqual(scene.values(), ["first", "x"]));
});

Deno.test("a replay does not write into a compacted segment", async () => {
  const scene = new Scene();
  await scene.cutAfter(async () => {
    const log = scene.dirs.createLog({
      topic: "t",
      partition: 3,
      topicId: TOPIC_ID,
      config: testTopicConfig({ "cleanup.policy": "compact" }),
    });
    for (const value of "abcd") {
      const records = [{
        timestampMs: 1,
        key: encodeUtf8("k"),
        value: encodeUtf8(value),
      }];
      const options = { leaderEpoch: 0, nowMs: 1, origin: "client" } as const;
      await log.append(encodeBatch({ records }), options).durable;
    }
    log.advanceHighWatermark(4);
    scene.dirs.cleaner.request(log);
    await scene.wait(2000);
    await log.flush();
    await scene.sim.host.disk.syncDirectory(log.place.path);
    deepEqual(scene.values(3), ["d"]);
  });
  await scene.run(() => {
    deepEqual(scene.values(3), ["d"]);
    equal(
      scene.log(3).segments.first.sizeBytes,
      scene.log(3).read(3, { maxBytes: MIB, minOneBatch: true, upToOffset: 4 })
        .source.sizeBytes,
    );
  });
});

Deno.test("a flush that lacks descriptors is retried", async () => {
  const scene = new Scene();
  await scene.cutAfter(async () => {
    scene.sim.disk.failRandomly(
      1,
      "tooManyFiles",
      ({ action }) => action === "syncDirectory",
    );
    scene.log().roll();
    const durable = scene.append(0, "second");
    await scene.wait(500);
    equal(scene.log().durableEnd.offset, 1);
    scene.sim.disk.clearFaults();
    await durable;
  });
  await scene.run(() => deepEqual(scene.values(), ["first", "second"]));
});

Deno.test("a leader epoch that a full disk cannot save delays neither an append nor the erasure", async () => {
  const scene = new Scene();
  const large = "L".repeat(LARGE_BYTES);
  await scene.cutAfter(async () => {
    await scene.append(0, "secret");
    await scene.append(1, "purged");
    scene.log(1).advanceHighWatermark(2);
    scene.log(1).deleteRecordsBefore(2);
    scene.sim.disk.failRandomly(
      1,
      "noSpace",
      ({ action, path }) => action === "open" && path.includes("leader-epoch"),
    );
    await scene.log().append(testBatch([large]), {
      leaderEpoch: 1,
      nowMs: 1,
      origin: "coordinator",
    }).durable;
    await scene.wait(59_000);
    ok(!scene.journalHolds("purged"));
    scene.sim.disk.clearFaults();
  });
  await scene.run(() => {
    deepEqual(scene.values(), ["first", "secret", large]);
    equal(scene.log().leaderEpochs.epochOf(2), 1);
  });
});
