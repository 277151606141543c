import { deepEqual, match, ok } from "node:assert/strict";
import {
  FIRST_LEVEL_WITH,
  METADATA_VERSION,
} from "../../log/metadata_log/feature_levels.ts";
import { ExportedRecords } from "./exported_records.ts";

Deno.test("replicas that a cancellation kept are exported as removing, with a warning", () => {
  const topic = {
    name: "t",
    topicId: "AQEBAQEBAQEBAQEBAQEBAQ",
    config: new Map(),
    partitions: [{
      replicas: [1, 2],
      isr: [2],
      leaderEpoch: 3,
      adding: [2],
      removing: [2],
    }],
  };
  const { records, warnings } = new ExportedRecords({
    metadata: {
      topics: new Map([["t", topic]]),
      znodes: new Map(),
      controllerEpoch: 1,
      lastProducerId: -1,
      brokerSequence: 0,
    },
    features: { [METADATA_VERSION]: FIRST_LEVEL_WITH.directories },
    openPassword: () => null,
  });
  const record = records.at(-1);
  ok(record?.kind === "partition");
  deepEqual([record.data.addingReplicas, record.data.removingReplicas], [[], [
    2,
  ]]);
  match(warnings.join(), /t-0 still has replicas of a canceled/);
});
