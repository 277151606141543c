import { equal } from "node:assert/strict";
import type { DeleteRetention } from "../../../log/manifest/delete_retentions.ts";
import { DAY_MS, HOUR_MS } from "../../../platform/base/units.ts";
import { setBaseOffset } from "../../../platform/record/batch_header.ts";
import {
  appendTest,
  createTestLog,
  testBatch,
  testTopicConfig,
} from "../../../testing/fixtures/log_fixture.ts";
import { simHost } from "../../../testing/sim/host.ts";
import { MissedTombstones } from "./missed_tombstones.ts";

/** The follower has offset 0, and an empty active segment. `delete.retention.ms` is one day. */
const CASES: Record<
  string,
  {
    ageMs: number;
    fetched?: number;
    policy?: string;
    leader?: DeleteRetention[];
    startsOver: boolean;
  }
> = {
  "gets every offset": { ageMs: 9 * DAY_MS, fetched: 1, startsOver: false },
  "is younger than half the retention": {
    ageMs: 11 * HOUR_MS,
    startsOver: false,
  },
  "is older than half the retention": { ageMs: 12 * HOUR_MS, startsOver: true },
  "has a timestamp in the future": { ageMs: -HOUR_MS, startsOver: true },
  "lacks offsets that had a shorter retention": {
    ageMs: HOUR_MS,
    leader: [{ endOffset: 9, retentionMs: DAY_MS }, {
      endOffset: 2,
      retentionMs: 1000,
    }],
    startsOver: true,
  },
  "has all offsets that had a shorter retention": {
    ageMs: HOUR_MS,
    leader: [{ endOffset: 1, retentionMs: 1000 }],
    startsOver: false,
  },
  "was never compacted": {
    ageMs: 9 * DAY_MS,
    policy: "delete",
    startsOver: false,
  },
  "is no longer compacted": {
    ageMs: 9 * DAY_MS,
    policy: "delete",
    leader: [{ endOffset: 2, retentionMs: DAY_MS }],
    startsOver: true,
  },
};

for (const [name, each] of Object.entries(CASES)) {
  const { ageMs, fetched = 2, policy = "compact", leader = [], startsOver } =
    each;
  Deno.test(`a log that ${name} ${startsOver ? "starts over" : "is kept"}`, () => {
    const sim = simHost(1);
    return sim.run(async () => {
      const { clock } = sim.host;
      const { dirs, log } = await createTestLog(sim.host, testTopicConfig());
      const timestampMs = Math.floor(clock.wallMs() - ageMs);
      appendTest(log, ["v"], { timestampMs, nowMs: timestampMs });
      log.roll();
      log.updateConfig(testTopicConfig({ "cleanup.policy": policy }));
      const records = testBatch(["w"]);
      setBaseOffset(records, 0, fetched);
      const tombstones = new MissedTombstones(clock, () => 1);
      equal(
        tombstones.decide(log, records, 9),
        fetched === 1 ? "append" : "requestRetentions",
      );
      tombstones.retentionsReceived(log, leader);
      equal(
        tombstones.decide(log, records, 9),
        startsOver ? "startOver" : "append",
      );
      await dirs.close();
    });
  });
}
