// Commits, deletions and pending offsets as decisions over a state, without a log.

import { deepStrictEqual, strictEqual, throws } from "node:assert/strict";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import { commitOffsets, type CommitRequest } from "./commit_offsets.ts";
import type { RecordOf } from "./coordinator_record.ts";
import { deleteOffsets } from "./delete_offsets.ts";
import { PendingOffsets } from "./pending_offsets.ts";
import { ShardState } from "./shard_state.ts";

const NOW = { monotonicMs: 0, wallMs: 5000 };

function commit(
  state: ShardState,
  options: {
    readonly retentionMs?: number;
    readonly epoch?: number;
    readonly apiVersion?: number;
    readonly metadata?: string | null;
    readonly commitTimestampMs?: number;
    readonly topic?: string;
  } = {},
) {
  const request: CommitRequest = {
    groupId: "g",
    by: {
      memberId: "",
      groupInstanceId: null,
      generationIdOrMemberEpoch: options.epoch ?? -1,
      apiVersion: options.apiVersion ?? 8,
    },
    topics: [{
      name: options.topic ?? "t",
      partitions: [{
        partition: 0,
        offset: 7,
        leaderEpoch: 4,
        metadata: options.metadata ?? null,
        commitTimestampMs: options.commitTimestampMs ?? -1,
      }],
    }],
    retentionMs: options.retentionMs ?? -1,
    metadataMax: 3,
  };
  const { records, response } = commitOffsets(state, request, NOW);
  for (const record of records) state.apply(record);
  return response[0][0];
}

Deno.test("a commit stores its commit time, expiry time and leader epoch", () => {
  const state = new ShardState();
  const kept = () => {
    const { commitTimestampMs, expireTimestampMs, leaderEpoch } = state.offsets
      .get("g", "t", 0)!;
    return [commitTimestampMs, expireTimestampMs, leaderEpoch];
  };
  commit(state);
  deepStrictEqual(kept(), [5000, -1, 4]);
  commit(state, { commitTimestampMs: 0 });
  deepStrictEqual(kept(), [0, -1, 4]);
  // The record version with an expiry time has no field for the epoch.
  commit(state, { retentionMs: 0 });
  deepStrictEqual(kept(), [5000, 5000, -1]);
  commit(state, { retentionMs: 10 });
  deepStrictEqual(kept(), [5000, 5010, -1]);
});

Deno.test("commit metadata longer than the broker's limit is rejected", () => {
  const state = new ShardState();
  strictEqual(commit(state, { metadata: "abc" }), 0);
  strictEqual(commit(state, { metadata: "abcd" }), 12);
  strictEqual(state.offsets.get("g", "t", 0)!.metadata, "abc");
});

Deno.test("a member of an unknown group gets the error code of its request version", () => {
  const cases: [apiVersion: number, epoch: number, errorName: string][] = [
    [8, 0, "ILLEGAL_GENERATION"],
    [9, 0, "GROUP_ID_NOT_FOUND"],
    [9, 1, "GROUP_ID_NOT_FOUND"],
  ];
  for (const [apiVersion, epoch, errorName] of cases) {
    const state = new ShardState();
    throws(
      () => commit(state, { apiVersion, epoch }),
      (error) => error instanceof KafkaError && error.errorName === errorName,
    );
    strictEqual(state.groups.size, 0);
  }
});

Deno.test("deleting one topic's offsets keeps the others, and deleting the last deletes the group", () => {
  const state = new ShardState();
  commit(state);
  commit(state, { topic: "u" });
  const remove = (name: string) => {
    const topics = [{ name, partitions: [0, 0, 1] }];
    const { records, response } = deleteOffsets(state, "g", topics);
    for (const record of records) state.apply(record);
    deepStrictEqual(response, [[0, 0, 0]]);
  };
  remove("t");
  deepStrictEqual([...state.offsets.of("g").keys()], ["u"]);
  remove("other");
  strictEqual(state.groups.size, 1);
  remove("u");
  strictEqual(state.groups.size, 0);
  deepStrictEqual([...state.offsets.groupIds()], []);
});

Deno.test("of several transactions on one offset the last writer wins, in whatever order they end", () => {
  const key = { group: "g", topic: "t", partition: 0 };
  const value = (offset: number): NonNullable<
    RecordOf<"offsetCommit">["value"]
  > => ({
    offset,
    leaderEpoch: -1,
    metadata: "",
    commitTimestamp: 0,
    expireTimestamp: -1,
    topicId: "AAAAAAAAAAAAAAAAAAAAAA",
  });
  const ended = (...order: number[]) => {
    const pending = new PendingOffsets();
    // 1 writes before 2, and once more after it.
    for (const [at, producerId] of [1, 2, 1, 3].entries()) {
      pending.add(producerId, { key, value: value(at) });
    }
    const offsets = order.map((producerId) =>
      pending.end(producerId, true).map((each) => each.value.offset)
    );
    strictEqual(pending.isEmpty, true);
    strictEqual(pending.hasGroup("g"), false);
    return offsets;
  };
  deepStrictEqual(ended(1, 2, 3), [[2], [], [3]]);
  deepStrictEqual(ended(2, 1, 3), [[1], [2], [3]]);
  deepStrictEqual(ended(3, 2, 1), [[3], [], []]);
});
