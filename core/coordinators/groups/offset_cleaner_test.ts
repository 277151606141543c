// The offsets of a deleted topic are hidden at once, saved, and then removed in turns.

import { deepStrictEqual, ok, strictEqual, throws } from "node:assert/strict";
import { type Host, sleep } from "../../platform/host/host.ts";
import { ZERO_UUID } from "../../platform/wire/kafka/schema.ts";
import {
  openTestCoordinator,
  shardLogOf,
  type TestCoordinator,
} from "../../testing/fixtures/group_fixture.ts";
import { simHost } from "../../testing/sim/host.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import type { CoordinatorRecord } from "./coordinator_record.ts";
import { OFFSETS_PER_STEP } from "./deleted_offset_tombstones.ts";
import { groupContent } from "./group_content.ts";
import type { SaveOffsets } from "./offset_cleaner.ts";

const TOPIC_ID = "AAAAAAAAAAAAAAAAAAAABw";

function commit(partition: number, offset: number): CoordinatorRecord {
  return {
    kind: "offsetCommit",
    key: { group: "g", topic: "t", partition },
    value: {
      offset,
      leaderEpoch: -1,
      metadata: "",
      commitTimestamp: 1,
      expireTimestamp: -1,
      topicId: ZERO_UUID,
    },
  };
}

function recreate({ coordinator }: TestCoordinator): void {
  coordinator.topicsChanged({
    deleted: new Map([["t", TOPIC_ID]]),
    created: new Set(["t"]),
  });
}

/** Partitions and offsets. */
function offsetsOf({ shard }: TestCoordinator): [number, unknown][] {
  return [...shard.state.offsets.of("g").get("t") ?? []]
    .map(([partition, { offset }]) => [partition, offset]);
}

async function stop(test: TestCoordinator): Promise<void> {
  test.coordinator.close();
  await test.logDirs.close({ brokerEpoch: 1 });
}

function withHost(test: (host: Host) => Promise<void>): Promise<void> {
  const sim = simHost(790);
  return sim.run(() => test(sim.host));
}

Deno.test("a recreated topic's offsets stay apart from the old ones across restarts", () =>
  withHost(async (host) => {
    let test = await openTestCoordinator(host, {
      saveOffsets: () => Promise.reject(new Error("no connection")),
    });
    test.shard.append([commit(0, 5), commit(1, 6)]);
    recreate(test);
    deepStrictEqual(offsetsOf(test), []);
    test.shard.append([commit(0, 1)]);
    await sleep(host.clock, 5000);
    strictEqual(test.log.logEndOffset, 4, "no tombstone before the save");
    strictEqual(test.lines.length, 1);
    await stop(test);

    const saved: unknown[] = [];
    const saveOffsets: SaveOffsets = (_, [{ topicId, committed }]) => {
      const offsets = [...committed.get("g")!.values()];
      saved.push(topicId, ...offsets.map(({ offset }) => offset));
      return Promise.resolve();
    };
    for (let restart = 0; restart < 2; restart++) {
      test = await openTestCoordinator(host, { saveOffsets });
      await test.coordinator.cleaning;
      deepStrictEqual(offsetsOf(test), [[0, 1]]);
      deepStrictEqual(saved, [TOPIC_ID, 5, 6]);
      await stop(test);
    }
  }));

Deno.test("a turn writes a bounded number of tombstones, whatever requests arrive", () =>
  withHost(async (host) => {
    // Every append takes a whole turn.
    let workMs = 0;
    const monotonicMs = (): number => host.clock.monotonicMs() + workMs;
    const test = await openTestCoordinator(
      { ...host, clock: { ...host.clock, monotonicMs } },
      { beforeAppend: () => workMs += 5 },
    );
    const { coordinator, shard, log } = test;
    shard.append(Array.from({ length: 2000 }, (_, index) => commit(index, 5)));
    recreate(test);
    strictEqual(log.logEndOffset, 2001);
    while (coordinator.cleaning !== null) {
      const before: number = log.logEndOffset;
      coordinator.shards();
      coordinator.shardOf("g");
      deepStrictEqual(offsetsOf(test), []);
      await sleep(host.clock, 0);
      // The last step adds the group's tombstone and the end marker.
      ok(log.logEndOffset - before <= OFFSETS_PER_STEP + 2);
    }
    strictEqual(log.logEndOffset, 4003);
    await stop(test);
  }));

for (const isCommit of [true, false]) {
  const end = isCommit ? "commits" : "aborts";
  Deno.test(`the tombstones wait for a transaction on the recreated topic that ${end}`, () =>
    withHost(async (host) => {
      const test = await openTestCoordinator(host);
      const { shard } = test;
      shard.append([commit(0, 5)]);
      recreate(test);
      shard.append([commit(0, 1)], { producerId: 7, producerEpoch: 0 });
      await sleep(host.clock, 3000);
      strictEqual(shard.state.deleted.size, 1);
      shard.endTransaction(7, isCommit);
      await sleep(host.clock, 3000);
      strictEqual(shard.state.deleted.size, 0);
      deepStrictEqual(offsetsOf(test), isCommit ? [[0, 1]] : []);
      await stop(test);
    }));
}

Deno.test("old offsets cannot be read while the partition rejects the marker", () =>
  withHost(async (host) => {
    let isWritable = true;
    const test = await openTestCoordinator(host, {
      beforeAppend: () => {
        if (!isWritable) throw new KafkaError("NOT_ENOUGH_REPLICAS");
      },
    });
    const { coordinator, shard } = test;
    shard.append([commit(0, 5), commit(1, 6)]);
    isWritable = false;
    recreate(test);
    await sleep(host.clock, 2500);
    coordinator.checkOffsetsReadable(shard, [{ name: "other" }]);
    for (const topics of [null, [{ name: "t" }]]) {
      throws(() => coordinator.checkOffsetsReadable(shard, topics), {
        errorName: "COORDINATOR_LOAD_IN_PROGRESS",
      });
    }
    isWritable = true;
    coordinator.shardOf("g").append([commit(0, 1)]);
    await sleep(host.clock, 2000);
    coordinator.checkOffsetsReadable(shard, null);
    deepStrictEqual(offsetsOf(test), [[0, 1]]);
    await stop(test);
  }));

for (const hasOtherLeader of [false, true]) {
  const title = hasOtherLeader
    ? "offsets that another leader wrote for a recreated topic are kept"
    : "a topic that is recreated while a partition has no leader starts without offsets";
  Deno.test(title, () =>
    withHost(async (host) => {
      const test = await openTestCoordinator(host);
      const { coordinator, log } = test;
      test.shard.append([commit(0, 5)]);
      coordinator.resign(0);
      coordinator.topicsChanged({
        deleted: new Map([["t", TOPIC_ID]]),
        created: new Set(["t"]),
        leaderless: new Map([[0, 0]]),
      });
      if (hasOtherLeader) {
        const batch = groupContent(() => "none").encode(
          [commit(0, 1)],
          1,
          null,
        );
        log.append(batch, { leaderEpoch: 1, nowMs: 1, origin: "coordinator" });
      }
      await coordinator.lead(shardLogOf(log));
      const shard = coordinator.shardOf("g");
      deepStrictEqual(
        offsetsOf({ ...test, shard }),
        hasOtherLeader ? [[0, 1]] : [],
      );
      await stop(test);
    }));
}
