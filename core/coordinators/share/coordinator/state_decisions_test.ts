import { deepEqual, equal, throws } from "node:assert/strict";
import type { Decision } from "../../shards/shard_content.ts";
import { coordinatorKeyOf, DeliveryState, NO_TOTALS } from "../state_batch.ts";
import {
  decideInitialize,
  decideRead,
  decideWrite,
  type StateWrite,
} from "./state_decisions.ts";
import {
  applyStateRecord,
  type PartitionStates,
  type StateRecord,
} from "./state_records.ts";

const KEY = { groupId: "g", topicId: "t", partition: 0 };

/** One share partition, initialized with state epoch 5 and read with leader epoch 3. */
function coordinator() {
  const states: PartitionStates = new Map();
  const kinds: string[] = [];
  const state = () => states.get(coordinatorKeyOf(KEY));
  const run = <T>({ records, response }: Decision<StateRecord, T>): T => {
    for (const record of records) {
      applyStateRecord(states, record);
      kinds.push(record.kind);
    }
    return response;
  };
  const initialize = (stateEpoch: number, startOffset = -1) =>
    run(decideInitialize(state(), KEY, { stateEpoch, startOffset }, 0));
  const read = (leaderEpoch: number) => run(decideRead(state(), leaderEpoch));
  const write = (fields: Partial<StateWrite>) =>
    run(decideWrite(
      state(),
      {
        stateEpoch: 5,
        leaderEpoch: 3,
        startOffset: 0,
        deliveryCompleteCount: 0,
        stateBatches: [],
        ...fields,
      },
      { wallMs: 0, updatesPerSnapshot: 3 },
    ));
  initialize(5);
  read(3);
  return { kinds, initialize, read, write };
}

Deno.test("a later leader fences an earlier one", () => {
  const { read, write } = coordinator();
  read(4);
  throws(() => write({}), { errorName: "FENCED_LEADER_EPOCH" });
  throws(() => read(3), { errorName: "FENCED_LEADER_EPOCH" });
});

Deno.test("a reset fences the leader until it has read again", () => {
  const { initialize, read, write } = coordinator();
  initialize(6, 40);
  throws(() => write({ stateEpoch: 6 }), { errorName: "FENCED_STATE_EPOCH" });
  deepEqual(read(3), {
    stateEpoch: 6,
    startOffset: 40,
    stateBatches: [],
    totals: NO_TOTALS,
  });
  throws(() => write({ stateEpoch: 5 }), { errorName: "FENCED_STATE_EPOCH" });
  throws(() => initialize(5), { errorName: "FENCED_STATE_EPOCH" });
});

Deno.test("delayed retries undo nothing", () => {
  const { initialize, read, write } = coordinator();
  const accepted = {
    firstOffset: 12,
    lastOffset: 12,
    deliveryState: DeliveryState.ACKNOWLEDGED,
    deliveryCount: 1,
  };
  write({ startOffset: 10, stateBatches: [accepted] });
  write({
    startOffset: 2,
    stateBatches: [{
      ...accepted,
      deliveryState: DeliveryState.AVAILABLE,
      deliveryCount: 3,
    }],
  });
  initialize(5);
  deepEqual(read(3), {
    stateEpoch: 5,
    totals: NO_TOTALS,
    startOffset: 10,
    stateBatches: [accepted],
  });
});

Deno.test("snapshots follow a number of updates, and an unchanged write stores nothing", () => {
  const { kinds, write } = coordinator();
  for (const startOffset of [1, 1, 2, 3, 4]) write({ startOffset });
  equal(kinds.join(" "), "snapshot update update update snapshot update");
  const stateBatches = [{
    firstOffset: 9,
    lastOffset: 9,
    deliveryState: 1,
    deliveryCount: 1,
  }];
  throws(() => write({ stateBatches }), { errorName: "INVALID_REQUEST" });
});
