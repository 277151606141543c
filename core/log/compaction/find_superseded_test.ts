// How much the cleaner writes when the keys do not fit its map.

import { deepEqual, equal, ok } from "node:assert/strict";
import {
  createTestLog,
  testTopicConfig,
} from "../../testing/fixtures/log_fixture.ts";
import { simHost } from "../../testing/sim/host.ts";
import { SimRandom } from "../../testing/sim/random.ts";
import { CompactionModel } from "../../testing/sweeps/compaction_model.ts";
import type { CleanResult } from "./clean_log.ts";

const CONFIG = testTopicConfig({
  "cleanup.policy": "compact",
  "segment.bytes": 20_000,
});

/** Cleans 4,000 records with a map for 300 keys. */
function cleanAll(
  keyOf: (offset: number) => number,
): Promise<{ sizeBytes: number; runs: CleanResult[] }> {
  const sim = simHost(1);
  return sim.run(async () => {
    const { dirs, log } = await createTestLog(sim.host, CONFIG);
    const model = new CompactionModel(sim.host);
    for (let offset = 0; offset < 4000;) {
      model.append(
        log,
        Array.from(
          { length: 20 },
          () => ({ key: `${keyOf(offset++)}`, value: "v".repeat(20) }),
        ),
      );
    }
    log.roll();
    const { sizeBytes } = log;
    const runs: CleanResult[] = [];
    while (log.cleanedOffset !== log.logEndOffset) {
      runs.push((await model.clean(log, { mapBytes: 24 * 334 }))!);
      model.check(log);
    }
    await dirs.close();
    return { sizeBytes, runs };
  });
}

Deno.test("passes that would each free little share one rewrite", async () => {
  const random = new SimRandom(1);
  const { sizeBytes, runs } = await cleanAll(() => random.below(10_000));
  deepEqual(runs.map(({ passCount }) => passCount), [14]);
  ok(runs[0].writtenBytes < sizeBytes);
});

Deno.test("a pass that frees much is written at once", async () => {
  const { runs } = await cleanAll((offset) => offset >> 2);
  equal(runs[0].passCount, 1);
});

Deno.test("segments in which nothing changes are not written", async () => {
  const { runs } = await cleanAll((offset) => offset);
  deepEqual(runs.map(({ writtenBytes }) => writtenBytes), [0]);
});
