import { deepEqual, ok, strictEqual, throws } from "node:assert/strict";
import { HostError } from "../platform/host/host.ts";
import {
  appendTest,
  createTestLog,
  openTestLogs,
  readAll,
  testTopicConfig,
  TOPIC_ID,
  valuesOf,
} from "../testing/fixtures/log_fixture.ts";
import { type SimHost, simHost } from "../testing/sim/host.ts";
import { KafkaError } from "../platform/wire/kafka/errors.ts";
import type { LogDirs } from "./directories/log_dirs.ts";
import type { PartitionLog } from "./partition_log.ts";
import { verifyPartition } from "./verify/verify.ts";

const config = testTopicConfig({
  "segment.bytes": 300,
  "index.interval.bytes": 0,
  "segment.index.bytes": 360,
});

const isStorageError = (error: unknown) =>
  error instanceof KafkaError && error.errorName === "KAFKA_STORAGE_ERROR";

async function withLog(
  run: (
    log: PartitionLog,
    sim: SimHost,
    dirs: LogDirs,
  ) => Promise<void> | void,
) {
  const sim = simHost(1);
  await sim.run(async () => {
    const { dirs, log } = await createTestLog(sim.host, config);
    await run(log, sim, dirs);
    dirs.abandon();
  });
}

Deno.test("an append to a full disk leaves nothing behind, and later appends succeed", async () => {
  let failedCount = 0;
  for (let callNumber = 1;; callNumber++) {
    let wasReached = true;
    await withLog(async (log, sim, dirs) => {
      // The third append rolls: files are created, indexes finished.
      for (const value of ["one", "two"]) appendTest(log, [value.repeat(20)]);
      await log.flush();
      sim.disk.failNthCall(
        callNumber,
        "noSpace",
        ({ action }) =>
          action === "open" || action === "write" || action === "truncate",
      );
      const wanted = ["one", "two"].map((value) => value.repeat(20));
      for (const value of ["three", "four", "five"]) {
        const text = value.repeat(20);
        try {
          appendTest(log, [text]);
          wanted.push(text);
        } catch (error) {
          ok(isStorageError(error), String(error));
          failedCount++;
        }
        if (dirs.directories[0].state.isOnline) {
          strictEqual(log.logEndOffset, wanted.length);
          deepEqual(valuesOf(readAll(log)), wanted);
        }
      }
      wasReached = sim.disk.isFaultSpent;
      sim.disk.clearFaults();
      if (!dirs.directories[0].state.isOnline) return;
      appendTest(log, ["more"]);
      strictEqual(await dirs.close(), true);
      deepEqual(verifyPartition(sim.host.disk, "/data/logs/t-0"), []);
    });
    if (!wasReached) break;
  }
  ok(failedCount > 5, `only ${failedCount} appends failed`);
});

for (const method of ["truncateTo", "truncateFullyTo"] as const) {
  Deno.test(`${method}() on a full disk keeps the directory online`, () =>
    withLog(async (log, sim, dirs) => {
      for (const leaderEpoch of [0, 1]) appendTest(log, ["a"], { leaderEpoch });
      sim.disk.failRandomly(1, "noSpace", ({ action }) => action === "write");
      log[method](1);
      ok(dirs.directories[0].state.isOnline);
      sim.disk.clearFaults();
      appendTest(log, ["b"], { leaderEpoch: 2 });
      strictEqual(await dirs.close(), true);
      deepEqual(verifyPartition(sim.host.disk, "/data/logs/t-0"), []);
    }));
}

Deno.test("any other write failure takes the directory offline permanently", () =>
  withLog(async (log, sim, dirs) => {
    appendTest(log, ["one"]);
    sim.disk.failNthCall(1, "io", (call) => call.action === "write");
    throws(() => appendTest(log, ["two"]), isStorageError);
    strictEqual(dirs.directories[0].state.isOnline, false);
    throws(() => appendTest(log, ["three"]), isStorageError);
    throws(
      () => log.read(0, { maxBytes: 100, minOneBatch: true, upToOffset: 1 }),
      isStorageError,
    );
    throws(
      () =>
        dirs.createLog({ topic: "u", partition: 0, topicId: TOPIC_ID, config }),
      isStorageError,
    );
    strictEqual(dirs.log("t", 0), undefined);
    strictEqual(await dirs.close(), false);
    ok(!sim.disk.paths().some((path) => path.includes("cleanshutdown")));
  }));

Deno.test("a failed fsync is final: no acknowledgement, no retry, no clean shutdown", () =>
  withLog(async (log, sim, dirs) => {
    log.updateConfig(testTopicConfig({ "flush.messages": 1 }));
    sim.disk.failNthCall(
      1,
      "io",
      (call) => call.action === "sync" && call.path.endsWith(".log"),
    );
    const failures: unknown[] = [];
    for (const value of ["one", "two"]) {
      await appendTest(log, [value]).durable!.catch((error) =>
        failures.push(error)
      );
      if (failures.length > 0) break;
    }
    ok(isStorageError(failures[0]));
    strictEqual(log.recoveryPoint, 0);
    const syncCount = sim.disk.callCount;
    await log.flush().catch((error) => failures.push(error));
    strictEqual(sim.disk.callCount, syncCount);
    ok(isStorageError(failures[1]));
    strictEqual(await dirs.close(), false);
  }));

Deno.test("one failed directory leaves the others online", async () => {
  const sim = simHost(1);
  const failed: string[] = [];
  await sim.run(async () => {
    const dirs = await openTestLogs(sim.host, {
      directories: "/data/a,/data/b",
      topicConfig: config,
    });
    const logs = [0, 1, 2, 3].map((partition) =>
      dirs.createLog({ topic: "t", partition, topicId: TOPIC_ID, config })
    );
    deepEqual(
      dirs.directories.map((directory) => directory.logs.size),
      [2, 2],
    );
    sim.disk.failNthCall(
      1,
      "io",
      (call) => call.action === "write" && call.path.startsWith("/data/a/"),
    );
    for (const log of logs) {
      try {
        appendTest(log, ["x"]);
      } catch (error) {
        ok(isStorageError(error));
        failed.push(log.directoryPath);
      }
    }
    deepEqual(failed, ["/data/a", "/data/a"]);
    strictEqual([...dirs.logs()].length, 2);
    strictEqual(await dirs.close(), false);
    const again = await openTestLogs(sim.host, {
      directories: "/data/a,/data/b",
      topicConfig: config,
    });
    strictEqual([...again.logs()].length, 4);
    deepEqual(
      again.directories.map((directory) => directory.wasClean),
      [false, true],
    );
    again.abandon();
  });
});

Deno.test("files beyond the open file limit are opened in turn", async () => {
  const sim = simHost(1);
  await sim.run(async () => {
    const dirs = await openTestLogs(sim.host, {
      topicConfig: config,
      openFilesMax: 8,
    });
    const logs = Array.from(
      { length: 20 },
      (_, partition) =>
        dirs.createLog({ topic: "t", partition, topicId: TOPIC_ID, config }),
    );
    sim.disk.failRandomly(
      0.2,
      "tooManyFiles",
      (call) => call.action === "open",
    );
    let count = 0;
    for (let round = 0; round < 10; round++) {
      for (const log of logs) {
        try {
          appendTest(log, [`round ${round}`]);
          count++;
        } catch (error) {
          ok(isStorageError(error), String(error));
        }
      }
    }
    sim.disk.clearFaults();
    ok(count > 150);
    strictEqual(
      logs.reduce((sum, log) => sum + readAll(log).length, 0),
      count,
    );
    strictEqual(await dirs.close(), true);
  });
});

Deno.test("a HostError at startup names the path", async () => {
  const sim = simHost(1);
  sim.disk.failNthCall(1, "permission", (call) => call.action === "lock");
  await sim.run(async () => {
    try {
      await openTestLogs(sim.host);
      ok(false, "must not open");
    } catch (error) {
      ok(error instanceof HostError && error.message.includes("/data/logs"));
    }
  });
});
