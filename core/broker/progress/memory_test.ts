// What a broker with the smallest budgets keeps about consumers stays within 5 MB, whatever they do.

import { deepEqual, equal, ok } from "node:assert/strict";
import { ClassicGroup } from "../../coordinators/groups/classic/classic_group.ts";
import { leaveCause } from "../../coordinators/groups/group_events.ts";
import { ShardState } from "../../coordinators/groups/shard_state.ts";
import { MIB } from "../../platform/base/units.ts";
import { memoryBudgets } from "../../platform/config/broker/memory_budgets.ts";
import { FetchMatch } from "../../platform/wire/kafka/messages/group_progress.ts";
import { retainedBytes } from "../../testing/own_memory.ts";
import { simHost } from "../../testing/sim/host.ts";
import type { ClientConnection } from "../api/context.ts";
import { FetchPositions } from "../common/fetch_positions.ts";
import { GroupProgress } from "./group_progress.ts";

const READ = {
  errorCode: 0,
  highWatermark: 2 ** 40 + 10,
  logStartOffset: 0,
  recordBytes: 1,
  hasDivergingEpoch: false,
};
const BUDGETS = memoryBudgets({
  "memory.limit.bytes": 256 * MIB,
  "brokers.per.machine": 1,
});
const REQUEST = { maxWaitMs: 500, isolationLevel: 0 };
const LONG_ID = "€".repeat(300);

function connection(): ClientConnection {
  return {
    peerHost: "10.0.0.1",
    principal: "User:a",
    isOpen: true,
  } as ClientConnection;
}

for (
  const [connectionCount, replicaCount] of [[5000, 1], [1, 9000], [90, 90]]
) {
  Deno.test(`fetch positions of ${connectionCount} connections in ${replicaCount} partitions`, () => {
    const connections = Array.from({ length: connectionCount }, connection);
    const replicas = Array.from({ length: replicaCount }, () => ({ log: {} }));
    const beforeBytes = retainedBytes();
    const table = new FetchPositions(BUDGETS.fetchPositionBytes);
    for (const each of connections) {
      const fetcher = table.begin(each, LONG_ID, REQUEST, 0.5);
      for (const replica of replicas) {
        fetcher?.noteRead(replica, 2 ** 40 + 1, READ);
        fetcher?.noteRead(replica, 2 ** 40, READ);
      }
    }
    const sizeBytes = retainedBytes() - beforeBytes;
    ok(sizeBytes < 1_700_000, `${sizeBytes} bytes`);
    // A full table does not claim that a client has not fetched.
    const query = { clientKey: 1 } as Parameters<typeof table.match>[1];
    equal(table.match({ log: {} }, query, 1).fetchMatch, FetchMatch.UNKNOWN);
    for (const each of connections) Object.assign(each, { isOpen: false });
    table.sweep(20_000);
    equal(table.match(replicas[0], query, 20_000).fetchMatch, FetchMatch.NONE);
  });
}

for (const [groupCount, partitionCount] of [[700, 1], [50, 40]]) {
  Deno.test(`progress of ${groupCount} groups in ${partitionCount} partitions`, async () => {
    const state = new ShardState();
    const partitions = Array.from({ length: partitionCount }, (_, index) => ({
      index,
      leader: 1,
    }));
    const groupIds = Array.from(
      { length: groupCount },
      (_, index) => `${index}`.padEnd(255, "€"),
    );
    const log = {
      earliestOffset: 2 ** 33,
      highWatermark: 2 ** 40,
      lastStableOffset: 2 ** 40,
    };
    const commit = (offset: number): void => {
      for (const groupId of groupIds) {
        if (!state.groups.has(groupId)) {
          state.groups.set(groupId, new ClassicGroup(groupId));
        }
        for (const { index } of partitions) {
          state.offsets.set(groupId, "t", index, {
            offset,
            leaderEpoch: 0,
            metadata: "",
            commitTimestampMs: 0,
            expireTimestampMs: -1,
          });
        }
      }
    };
    commit(2 ** 40);
    let nowMs = 2 ** 33;
    const shard = { isActive: true, state };
    const broker = {
      brokerId: 1,
      config: {},
      budgets: BUDGETS,
      host: {
        clock: {
          ...simHost(1).host.clock,
          monotonicMs: () => nowMs,
          wallMs: () => nowMs,
        },
      },
      cluster: {
        image: { topics: new Map([["t", { name: "t", partitions }]]) },
      },
      groups: { partitionOf: () => 0, findShard: () => shard },
      partitions: { find: () => ({ isLeader: true, log }) },
      fetchPositions: {
        hasRead: () => true,
        match: () => ({
          fetchMatch: FetchMatch.MATCHED,
          firstOffset: 2 ** 34,
          position: 2 ** 40,
          repeatedOffset: 2 ** 39,
        }),
      },
    };
    const fill = async (progress: GroupProgress): Promise<number> => {
      for (const groupId of groupIds) {
        // Each partition has a consumer of its own.
        for (const { index: partition } of partitions) {
          await progress.isConsumerCommit(groupId, [
            { topic: "t", partition, before: -1, after: 1 },
          ], {
            connection: connection(),
            clientId: `${partition}`.padEnd(300, "€"),
          });
        }
        progress.noteEvent({
          kind: "group-emptied",
          group: groupId,
          cause: leaveCause(groupId),
          departure: "left",
        });
      }
      let count = 0;
      for (const stepMs of [1000, 31_000, 31_000, 5000]) {
        nowMs += stepMs;
        commit(log.lastStableOffset = ++log.highWatermark);
        count = (await progress.describe(groupIds)).length;
      }
      return count;
    };
    // The first round compiles the code.
    await fill(new GroupProgress(broker as never, null as never));
    const beforeBytes = retainedBytes();
    const progress = new GroupProgress(broker as never, null as never);
    const observedCount = await fill(progress);
    const sizeBytes = retainedBytes() - beforeBytes;
    ok(observedCount > 0 && observedCount < groupCount, `${observedCount}`);
    ok(sizeBytes < 3_100_000, `${sizeBytes} bytes`);
    ok(progress.progressOf(groupIds[0], "t", 0));
  });
}

Deno.test("the budgets for observing groups follow the memory limit", () => {
  const sizesMib = (limitMib: number): number[] => {
    const { groupProgressBytes, fetchPositionBytes } = memoryBudgets({
      "memory.limit.bytes": limitMib * MIB,
      "brokers.per.machine": 1,
    });
    return [groupProgressBytes, fetchPositionBytes].map((each) =>
      Math.round(each / MIB)
    );
  };
  deepEqual([256, 1024, 65_536].map(sizesMib), [[3, 2], [17, 9], [30, 16]]);
});
