import { deepStrictEqual, strictEqual } from "node:assert/strict";
import { hasStaleBrokerEpoch, isrEpochsOf } from "./broker_epoch.ts";

Deno.test("a broker that re-registered since it was counted in sync has a stale broker epoch", () => {
  const state = { replicas: [1, 2, 3], isr: [2, 1], isrEpochs: [50, 40] };
  strictEqual(hasStaleBrokerEpoch(state, { id: 1, epoch: 40 }), false);
  strictEqual(hasStaleBrokerEpoch(state, { id: 1, epoch: 41 }), true);
  strictEqual(hasStaleBrokerEpoch(state, { id: 2, epoch: 50 }), false);
  // A replica outside the ISR has nothing to lose, and neither has a sole replica.
  strictEqual(hasStaleBrokerEpoch(state, { id: 3, epoch: 99 }), false);
  const only = { replicas: [1], isr: [1], isrEpochs: [40] };
  strictEqual(hasStaleBrokerEpoch(only, { id: 1, epoch: 41 }), false);
  const both = { ...only, replicas: [1, 2] };
  strictEqual(hasStaleBrokerEpoch(both, { id: 1, epoch: 41 }), true);
});

Deno.test("a state without broker epochs trusts the brokers that were registered when it was written", () => {
  deepStrictEqual(isrEpochsOf({ isr: [2, 1] }, { mzxid: 77n }), [77, 77]);
  const reported = { isr: [2, 1], isrEpochs: [50, 40] };
  deepStrictEqual(isrEpochsOf(reported, { mzxid: 77n }), [50, 40]);
});
