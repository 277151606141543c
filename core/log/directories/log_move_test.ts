// Moves of logs between directories: while in use, throttled, and cancelled. (The crash
// sweeps interrupt a move at each step.)

import { deepEqual, match, ok, strictEqual, throws } from "node:assert/strict";
import { type Host, sleep } from "../../platform/host/host.ts";
import {
  appendTest,
  openTestLogs,
  readAll,
  testTopicConfig,
  TOPIC_ID,
  valuesOf,
} from "../../testing/fixtures/log_fixture.ts";
import { simHost } from "../../testing/sim/host.ts";
import {
  TransactionModel,
  type Writer,
} from "../../testing/sweeps/transaction_model.ts";
import type { LogDirs } from "./log_dirs.ts";

const CONFIG = testTopicConfig({
  "segment.bytes": 4000,
  "file.delete.delay.ms": 1000,
});
const PARTITION = { topic: "t", partition: 0 };

function open(
  host: Host,
  options: Partial<Parameters<typeof openTestLogs>[1]> = {},
): Promise<LogDirs> {
  return openTestLogs(host, {
    directories: "/data/one,/data/two",
    topicConfig: CONFIG,
    ...options,
  });
}

function fill(dirs: LogDirs, count: number) {
  const log = dirs.createLog({
    ...PARTITION,
    topicId: TOPIC_ID,
    config: CONFIG,
  });
  for (let i = 0; i < count; i++) {
    appendTest(log, [`${i} ${"x".repeat(300)}`], { leaderEpoch: 1 });
  }
  log.advanceHighWatermark(log.logEndOffset);
  return log;
}

async function untilMoved(host: Host, dirs: LogDirs) {
  for (let i = 0; [...dirs.moves.inFlight()].length > 0; i++) {
    ok(i < 10_000, "it does not end");
    await sleep(host.clock, 5);
  }
  await sleep(host.clock, 20);
}

Deno.test("a log moves while it is appended to, and keeps records, start, epochs and producers", async () => {
  const sim = simHost(1);
  await sim.run(async () => {
    const dirs = await open(sim.host);
    const log = fill(dirs, 100);
    appendTest(log, ["p"], {
      producerId: 5,
      producerEpoch: 0,
      baseSequence: 0,
      leaderEpoch: 1,
    });
    log.advanceHighWatermark(log.logEndOffset);
    strictEqual(log.directoryPath, "/data/one");
    log.deleteRecordsBefore(20);
    const before = valuesOf(readAll(log));
    dirs.moves.move(PARTITION, "/data/two/");
    const [move] = dirs.moves.inFlight();
    strictEqual(move.target.path, "/data/two");
    ok(move.offsetLag > 0);
    appendTest(dirs.log("t", 0)!, ["during"], { leaderEpoch: 3 });
    await untilMoved(sim.host, dirs);
    const now = dirs.log("t", 0)!;
    ok(now !== log);
    strictEqual(now.directoryPath, "/data/two");
    strictEqual(now.place.path, "/data/two/t-0");
    strictEqual(now.logStartOffset, 20);
    strictEqual(now.topicId, TOPIC_ID);
    deepEqual(valuesOf(readAll(now)), [...before, "during"]);
    strictEqual(now.leaderEpochs.latestEpoch, 3);
    deepEqual(
      now.activeProducers().map(({ producerId }) => producerId),
      [5],
    );
    const repeated = appendTest(now, ["p"], {
      producerId: 5,
      producerEpoch: 0,
      baseSequence: 0,
      leaderEpoch: 3,
    });
    strictEqual(repeated.isDuplicate, true);
    // Readers of the old log may continue until its files are deleted.
    strictEqual(readAllQuietly(log), 0);
    await sleep(sim.host.clock, 2000);
    deepEqual(
      sim.host.disk.list("/data/one").filter((name) => name.startsWith("t-")),
      [],
    );
    strictEqual(await dirs.close(), true);
    const again = await open(sim.host);
    deepEqual(valuesOf(readAll(again.log("t", 0)!)), [...before, "during"]);
    await again.close();
  });
});

function readAllQuietly(log: Parameters<typeof readAll>[0]): number {
  try {
    return readAll(log).length;
  } catch {
    return 0;
  }
}

Deno.test("a move keeps to its rate limit, can be reversed, and ends when its topic is deleted", async () => {
  const sim = simHost(2);
  await sim.run(async () => {
    const dirs = await open(sim.host, {
      broker: { "replica.alter.log.dirs.io.max.bytes.per.second": "10000" },
    });
    fill(dirs, 100);
    const startMs = sim.host.clock.monotonicMs();
    dirs.moves.move(PARTITION, "/data/two");
    await untilMoved(sim.host, dirs);
    const tookMs = sim.host.clock.monotonicMs() - startMs;
    ok(tookMs > 2500 && tookMs < 6000, `${tookMs} ms for 37 kB`);
    dirs.moves.move(PARTITION, "/data/one");
    await sleep(sim.host.clock, 500);
    strictEqual([...dirs.moves.inFlight()].length, 1);
    dirs.moves.move(PARTITION, "/data/two");
    strictEqual([...dirs.moves.inFlight()].length, 0, "it is there already");
    strictEqual(dirs.log("t", 0)!.directoryPath, "/data/two");
    dirs.moves.move(PARTITION, "/data/one");
    await sleep(sim.host.clock, 500);
    dirs.deleteLog("t", 0);
    await sleep(sim.host.clock, 3000);
    for (const path of ["/data/one", "/data/two"]) {
      deepEqual(
        sim.host.disk.list(path).filter((name) => name.startsWith("t-")),
        [],
      );
    }
    await dirs.close();
  });
});

Deno.test("truncating a log during a move also truncates its copy", async () => {
  // Truncated within its last epoch, and before it; then with no more writes, or with
  // another epoch.
  for (const [offset, count] of [[20, 0], [60, 0], [20, 70], [60, 5]]) {
    const sim = simHost(3);
    await sim.run(async () => {
      const dirs = await open(sim.host, {
        broker: { "replica.alter.log.dirs.io.max.bytes.per.second": "10000" },
      });
      const log = fill(dirs, 50);
      for (let i = 0; i < 50; i++) {
        appendTest(log, [`late ${i} ${"x".repeat(300)}`], { leaderEpoch: 2 });
      }
      dirs.moves.move(PARTITION, "/data/two");
      const [move] = dirs.moves.inFlight();
      while (move.future.logEndOffset < 80) await sleep(sim.host.clock, 10);
      await log.truncate(offset);
      for (let i = 0; i < count; i++) {
        appendTest(log, [`other ${i}`], { leaderEpoch: 3 });
      }
      const wanted = valuesOf(readAll(log));
      await untilMoved(sim.host, dirs);
      const now = dirs.log("t", 0)!;
      strictEqual(now.directoryPath, "/data/two");
      strictEqual(now.logEndOffset, offset + count);
      deepEqual(valuesOf(readAll(now)), wanted);
      await dirs.close();
    });
  }
});

Deno.test("a power failure during a move does not bring back truncated records", async () => {
  const sim = simHost(3);
  await sim.run(async () => {
    const dirs = await open(sim.host, {
      broker: { "replica.alter.log.dirs.io.max.bytes.per.second": "10000" },
    });
    const log = fill(dirs, 100);
    dirs.moves.move(PARTITION, "/data/two");
    const [{ future }] = dirs.moves.inFlight();
    while (future.logEndOffset < 80) await sleep(sim.host.clock, 10);
    await future.flush();
    await log.truncate(25);
    await log.flush();
    appendTest(log, ["new"], { leaderEpoch: 2 });
    while (future.logEndOffset !== 26) await sleep(sim.host.clock, 0.1);
    dirs.abandon();
  });
  sim.crash("power", "lost");
  sim.restart();
  await sim.run(async () => {
    const dirs = await open(sim.host);
    deepEqual(valuesOf(readAll(dirs.log("t", 0)!, 25)), ["new"]);
    dirs.abandon();
  });
});

Deno.test("a move that is cancelled during its last flush keeps the log", async () => {
  const sim = simHost(3, { disk: { syncDelayMs: 50 } });
  await sim.run(async () => {
    const dirs = await open(sim.host);
    const log = fill(dirs, 5);
    dirs.moves.move(PARTITION, "/data/two");
    const [move] = dirs.moves.inFlight();
    while (move.offsetLag > 0) await sleep(sim.host.clock, 1);
    await sleep(sim.host.clock, 20);
    dirs.moves.move(PARTITION, "/data/one");
    await sleep(sim.host.clock, 5000);
    ok(!log.isDeleted, "the source is deleted");
    ok(dirs.log("t", 0) === log);
    strictEqual(readAll(log).length, 5);
    await dirs.close();
  });
});

Deno.test("a move does not put a withheld log back into service", async () => {
  const sim = simHost(3);
  await sim.run(async () => {
    const dirs = await open(sim.host);
    const log = fill(dirs, 5);
    dirs.moves.move(PARTITION, "/data/two");
    dirs.withhold(log);
    await untilMoved(sim.host, dirs);
    ok(!log.isDeleted, "the move went on");
    match(dirs.setAside(log), /^\/data\/one\/t-0.*-stray$/);
    await dirs.close();
  });
});

Deno.test("a failed move removes its copy even if a full disk rejects the rename", async () => {
  const sim = simHost(3);
  await sim.run(async () => {
    const reports: string[] = [];
    const dirs = await open(sim.host, { report: (text) => reports.push(text) });
    const log = fill(dirs, 50);
    dirs.moves.move(PARTITION, "/data/two");
    sim.disk.failRandomly(
      1,
      "noSpace",
      ({ action, path }) =>
        path.startsWith("/data/two/t-0") &&
        ["write", "rename"].includes(action),
    );
    await untilMoved(sim.host, dirs);
    match(reports.join("\n"), /Could not move t-0/);
    ok(!sim.disk.paths().some((path) => path.includes("-future")));
    ok(dirs.directories.every(({ state }) => state.isOnline));
    ok(dirs.log("t", 0) === log);
    strictEqual(readAll(log).length, 50);
    dirs.abandon();
  });
});

Deno.test("a cancelled move whose copy cannot be removed takes only its target offline", async () => {
  const sim = simHost(3);
  await sim.run(async () => {
    const dirs = await open(sim.host);
    const log = fill(dirs, 50);
    dirs.moves.move(PARTITION, "/data/two");
    sim.disk.failRandomly(
      1,
      "noSpace",
      ({ path }) => path.startsWith("/data/two/t-0"),
    );
    dirs.moves.move(PARTITION, "/data/one");
    await untilMoved(sim.host, dirs);
    deepEqual(
      dirs.directories.map(({ state }) => state.isOnline),
      [true, false],
    );
    ok(dirs.log("t", 0) === log);
    strictEqual(readAll(log).length, 50);
    dirs.abandon();
  });
});

Deno.test("a move that is completed after a kill survives a power failure", async () => {
  const sim = simHost(3, { disk: { syncDelayMs: 50 } });
  await sim.run(async () => {
    const dirs = await open(sim.host);
    const log = fill(dirs, 5);
    await log.flush();
    dirs.moves.move(PARTITION, "/data/two");
    // The appends keep the new log unflushed, so the old one still exists at the kill.
    while (dirs.log("t", 0) === log) {
      appendTest(log, ["before the swap"], { leaderEpoch: 1 });
      await sleep(sim.host.clock, 5);
    }
    appendTest(dirs.log("t", 0)!, ["after the swap"], { leaderEpoch: 1 });
    ok(!log.isDeleted);
    dirs.abandon();
  });
  sim.crash("kill");
  sim.restart();
  await sim.run(async () => {
    const dirs = await open(sim.host);
    strictEqual(dirs.log("t", 0)!.directoryPath, "/data/two");
    dirs.abandon();
  });
  sim.crash("power", "lost");
  sim.restart();
  await sim.run(async () => {
    const dirs = await open(sim.host);
    strictEqual(valuesOf(readAll(dirs.log("t", 0)!)).at(-1), "after the swap");
    dirs.abandon();
  });
});

Deno.test("two future logs of one partition resume as one move", async () => {
  const sim = simHost(3);
  await sim.run(async () => {
    const before = await open(sim.host);
    fill(before, 50);
    await before.close();
    for (const digit of "12") {
      sim.host.disk.makeDirectory(`/data/two/t-0.${digit.repeat(32)}-future`);
    }
    const reports: string[] = [];
    const dirs = await open(sim.host, { report: (text) => reports.push(text) });
    for (let i = 0; i < 200; i++) {
      appendTest(dirs.log("t", 0)!, ["more"], { leaderEpoch: 1 });
      await sleep(sim.host.clock, 5);
    }
    await untilMoved(sim.host, dirs);
    strictEqual(dirs.log("t", 0)!.directoryPath, "/data/two");
    strictEqual(readAll(dirs.log("t", 0)!).length, 250);
    deepEqual(reports, []);
    await dirs.close();
  });
});

Deno.test("a log that does not exist yet is created in the requested directory", async () => {
  const sim = simHost(3);
  await sim.run(async () => {
    const dirs = await open(sim.host);
    dirs.moves.move(PARTITION, "/data/two");
    strictEqual(fill(dirs, 1).directoryPath, "/data/two");
    throws(
      () => dirs.moves.move(PARTITION, "/data/three"),
      /"\/data\/three" is not one of this broker's log directories/,
    );
    await dirs.close();
  });
});

Deno.test("a throttled move does not delay the shutdown", async () => {
  const sim = simHost(3);
  await sim.run(async () => {
    const { clock } = sim.host;
    const dirs = await open(sim.host, {
      broker: { "replica.alter.log.dirs.io.max.bytes.per.second": "1" },
    });
    fill(dirs, 100);
    dirs.moves.move(PARTITION, "/data/two");
    await sleep(clock, 1000);
    const startMs = clock.monotonicMs();
    await dirs.close();
    ok(clock.monotonicMs() - startMs < 1000);
  });
});

Deno.test("a move is rejected if its folder's name would lose a part of the partition's", async () => {
  const sim = simHost(3);
  await sim.run(async () => {
    const dirs = await open(sim.host);
    const move = (partition: number) => {
      const wanted = { topic: "t".repeat(213), partition };
      const log = dirs.createLog({
        ...wanted,
        topicId: TOPIC_ID,
        config: CONFIG,
      });
      dirs.moves.move(
        wanted,
        log.directoryPath === "/data/one" ? "/data/two" : "/data/one",
      );
    };
    move(1);
    throws(() => move(12), { errorName: "INVALID_TOPIC_EXCEPTION" });
    await untilMoved(sim.host, dirs);
    await dirs.close();
  });
});

Deno.test("a new log avoids a full directory", async () => {
  const sim = simHost(3);
  await sim.run(async () => {
    sim.host.disk.space = (path) => ({
      totalBytes: 2 ** 40,
      freeBytes: path === "/data/one" ? 0 : 2 ** 40,
    });
    const dirs = await open(sim.host);
    dirs.directories[0].freeSpace.look();
    strictEqual(fill(dirs, 1).directoryPath, "/data/two");
    await dirs.close();
  });
});

Deno.test("a move whose target fails leaves the log where it is", async () => {
  const sim = simHost(4);
  await sim.run(async () => {
    const lines: string[] = [];
    const dirs = await open(sim.host, { report: (line) => lines.push(line) });
    const log = fill(dirs, 100);
    sim.disk.failNthCall(
      3,
      "io",
      ({ action, path }) => action === "write" && path.includes("-future/"),
    );
    dirs.moves.move(PARTITION, "/data/two");
    await sleep(sim.host.clock, 1000);
    strictEqual(dirs.log("t", 0), log);
    strictEqual([...dirs.moves.inFlight()].length, 0);
    appendTest(log, ["goes on"], { leaderEpoch: 1 });
    match(lines.join("\n"), /Could not move t-0 to "\/data\/two"/);
    await dirs.close();
  });
});

Deno.test("a log of which only the future folder is left is not recreated elsewhere if that cannot be opened", async () => {
  const sim = simHost(5);
  await sim.run(async () => {
    const dirs = await open(sim.host);
    fill(dirs, 10);
    await dirs.close();
    sim.host.disk.rename(
      "/data/one/t-0",
      `/data/two/t-0.${"0a".repeat(16)}-future`,
    );
    sim.disk.failNthCall(
      1,
      "io",
      ({ action, path }) => action === "list" && path.includes("-future"),
    );
    const failed = await open(sim.host);
    strictEqual(failed.log("t", 0), undefined);
    strictEqual(failed.isOffline("t", 0), true);
    await failed.close();
    const again = await open(sim.host);
    strictEqual(again.log("t", 0)!.place.path, "/data/two/t-0");
    strictEqual(readAll(again.log("t", 0)!).length, 10);
    await again.close();
  });
});

Deno.test("a log moves with its transactions: open, aborted, and one that is being verified", async () => {
  const sim = simHost(3);
  await sim.run(async () => {
    const dirs = await open(sim.host);
    const log = dirs.createLog({
      ...PARTITION,
      topicId: TOPIC_ID,
      config: CONFIG,
    });
    const model = new TransactionModel();
    const newer: Writer = { producerId: 1, hasOwnEpochs: true };
    const older: Writer = { producerId: 2, hasOwnEpochs: false };
    for (let i = 0; i < 60; i++) {
      model.inside(log, newer, 2);
      model.inside(log, older, 1);
      model.finish(log, newer, i % 3 === 0);
      if (i % 7 === 0) model.finish(log, older, i % 2 === 0);
    }
    model.replicate(log, model.end);
    model.check(log);
    ok(log.segments.count > 2);
    const waiting = model.wouldSend(newer);
    const guard = log.producers.startVerification({
      ...waiting,
      hasOwnEpoch: true,
    }, 0);
    dirs.moves.move(PARTITION, "/data/two");
    model.inside(log, older, 1);
    model.replicate(log, model.end);
    await untilMoved(sim.host, dirs);
    const now = dirs.log("t", 0)!;
    ok(now !== log);
    model.check(now);
    // The coordinator's verification still applies to the moved log.
    strictEqual(model.send(now, waiting, guard).isDuplicate, false);
    await now.truncate(model.end);
    model.finish(now, older, false);
    model.finish(now, newer, true);
    model.replicate(now, model.end);
    model.check(now);
    strictEqual(await dirs.close(), true);
    const again = await open(sim.host);
    model.durableEnd = model.end;
    model.recovered(again.log("t", 0)!);
    again.abandon();
  });
});
