// Shards that load at the same time share one step per round of the event loop.

import { deepStrictEqual, strictEqual } from "node:assert/strict";
import { type Clock, sleep } from "../../platform/host/host.ts";
import { batchOf } from "../../testing/fixtures/broker_fixture.ts";
import {
  openTestLogs,
  testTopicConfig,
} from "../../testing/fixtures/log_fixture.ts";
import { simHost } from "../../testing/sim/host.ts";
import { loadShard } from "./load_shard.ts";

Deno.test("concurrent loads replay one slow batch per round", async () => {
  const sim = simHost(1);
  await sim.run(async () => {
    const { host } = sim;
    const logDirs = await openTestLogs(host);
    const log = logDirs.createLog({
      topic: "t",
      partition: 0,
      topicId: "AAAAAAAAAAAAAAAAAAAAAQ",
      config: testTopicConfig(),
    });
    const batch = batchOf(["v"], { key: "k" });
    log.append(batch, { leaderEpoch: 0, nowMs: 1, origin: "coordinator" });
    let appliedCount = 0;
    // Every record takes a whole turn.
    const clock: Clock = { ...host.clock, monotonicMs: () => appliedCount * 5 };
    const content = { decode: () => "record", apply: () => appliedCount++ };
    const loads = [0, 1, 2].map(() =>
      loadShard({ log, name: log.name }, content, null, {
        clock,
        fromOffset: 0,
        bufferBytes: 1 << 20,
        isWanted: () => true,
        report: () => {},
      })
    );
    for (const expected of [1, 2, 3]) {
      strictEqual(appliedCount, expected);
      await sleep(host.clock, 0);
    }
    const results = await Promise.all(loads);
    deepStrictEqual(results.map(({ recordCount }) => recordCount), [1, 1, 1]);
    await logDirs.close({ brokerEpoch: 1 });
  });
});
