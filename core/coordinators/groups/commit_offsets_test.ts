// Offset commits and fetches that wait for the same log: a response reflects the state at
// the time the request was decided.

import type { Int64 } from "../../platform/base/int64.ts";
import { deepStrictEqual, strictEqual } from "node:assert/strict";
import { sleep } from "../../platform/host/host.ts";
import {
  openTestCoordinator,
  type TestCoordinator,
} from "../../testing/fixtures/group_fixture.ts";
import { simHost } from "../../testing/sim/host.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import { commitOffsets, fetchOffsets } from "./commit_offsets.ts";

function commit({ shard }: TestCoordinator, offset: number, metadata = "") {
  return shard.run((state, now) =>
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
          offset,
          leaderEpoch: 1,
          metadata,
          commitTimestampMs: -1,
        }],
      }],
      retentionMs: -1,
      metadataMax: 4096,
    }, now)
  );
}

async function read({ shard }: TestCoordinator): Promise<Int64 | undefined> {
  const found = await shard.run((state) => ({
    records: [],
    response: fetchOffsets(state, {
      groupId: "g",
      by: { memberId: null, memberEpoch: -1 },
      topics: null,
      requireStable: false,
    }),
  }));
  return found.get("t")?.[0].committed?.offset;
}

Deno.test("a waiting fetch shows the state at the time of the request, not a later commit", async () => {
  const sim = simHost(750);
  await sim.run(async () => {
    const durable = () => sleep(sim.host.clock, 50);
    const test = await openTestCoordinator(sim.host, { durable });
    const events: unknown[] = [];
    const note = (event: unknown) => events.push(event);
    // All in one turn of the event loop.
    const responses = [
      Promise.resolve(commit(test, 1)).then(() => note("first commit")),
      read(test).then(note),
      Promise.resolve(commit(test, 2)).then(() => note("second commit")),
      read(test).then(note),
    ];
    deepStrictEqual(events, [], "nothing is durable yet");
    await Promise.all(responses);
    deepStrictEqual(events, ["first commit", 1, "second commit", 2]);
    test.coordinator.close();
    await test.logDirs.close();
  });
});

Deno.test("a failed append rejects only its own commit, and leaves the offset unchanged", async () => {
  const sim = simHost(751);
  let isFull = false;
  await sim.run(async () => {
    const test = await openTestCoordinator(sim.host, {
      beforeAppend: () => {
        if (isFull) throw new KafkaError("KAFKA_STORAGE_ERROR");
      },
    });
    await commit(test, 1);
    isFull = true;
    let rejection: unknown;
    try {
      await commit(test, 2);
    } catch (error) {
      rejection = error;
    }
    strictEqual((rejection as KafkaError).errorName, "NOT_COORDINATOR");
    strictEqual(await read(test), 1);
    isFull = false;
    await commit(test, 3);
    strictEqual(await read(test), 3);
    test.coordinator.close();
    await test.logDirs.close();
  });
});
