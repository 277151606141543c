import { deepStrictEqual, strictEqual } from "node:assert/strict";
import { hasStaleBrokerEpoch, isrEpochsOf } from "./broker_epoch.ts";

Deno.test("who was registered anew since it was counted in sync is of a former life", () => {
  const state = { replicas: [1, 2, 3], isr: [2, 1], isrEpochs: [50, 40] };
  strictEqual(hasStaleBrokerEpoch(state, { id: 1, epoch: 40 }), false);
  strictEqual(hasStaleBrokerEpoch(state, { id: 1, epoch: 41 }), true);
  strictEqual(hasStaleBrokerEpoch(state, { id: 2, epoch: 50 }), false);
  // Who is not in sync has nothing to lose, and neither has an only replica.
  strictEqual(hasStaleBrokerEpoch(state, { id: 3, epoch: 99 }), false);
  const only = { replicas: [1], isr: [1], isrEpochs: [40] };
  strictEqual(hasStaleBrokerEpoch(only, { id: 1, epoch: 41 }), false);
  const both = { ...only, replicas: [1, 2] };
  strictEqual(hasStaleBrokerEpoch(both, { id: 1, epoch: 41 }), true);
});

Deno.test("a state that does not tell counts whoever was there when it was written", () => {
  deepStrictEqual(isrEpochsOf({ isr: [2, 1] }, { mzxid: 77n }), [77, 77]);
  const reported = { isr: [2, 1], isrEpochs: [50, 40] };
  deepStrictEqual(isrEpochsOf(reported, { mzxid: 77n }), [50, 40]);
});
