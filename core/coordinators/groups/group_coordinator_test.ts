// A coordinator's periodic background work.

import { deepStrictEqual, strictEqual } from "node:assert/strict";
import { sleep } from "../../platform/host/host.ts";
import {
  shardLogOf,
  withTestCoordinator,
} from "../../testing/fixtures/group_fixture.ts";
import { commitOffsets } from "./commit_offsets.ts";
import type { GroupShard } from "./group_content.ts";

function commit(shard: GroupShard): void {
  shard.run((state, now) =>
    commitOffsets(state, {
      groupId: "g",
      by: {
        memberId: "",
        groupInstanceId: null,
        generationIdOrMemberEpoch: -1,
        apiVersion: 8,
      },
      topics: [{
        name: "t",
        partitions: [{
          partition: 0,
          offset: 1,
          leaderEpoch: -1,
          metadata: null,
          commitTimestampMs: -1,
        }],
      }],
      retentionMs: -1,
      metadataMax: 0,
    }, now)
  );
}

Deno.test("offsets expire at the first check after their time, however often the broker became leader", async () => {
  await withTestCoordinator(async (test, { host: { clock } }) => {
    const { coordinator, log } = test;
    for (let i = 0; i < 3; i++) {
      await sleep(clock, 30_000);
      await coordinator.lead(shardLogOf(log));
    }
    // 90 seconds have passed: checks run at 100, 200…
    const shard = coordinator.shardOf("g");
    commit(shard);
    const hasGroup = () => shard.state.groups.has("g");
    const found: boolean[] = [];
    for (let i = 0; i < 8; i++) {
      await sleep(clock, 10_000);
      found.push(hasGroup());
    }
    deepStrictEqual(found, Array(8).fill(true), "no look in between");
    await sleep(clock, 31_000);
    strictEqual(hasGroup(), false);
  }, {
    config: {
      "offsets.retention.minutes": 1,
      "offsets.retention.check.interval.ms": 100_000,
    },
  });
});
