import { equal } from "node:assert/strict";
import { ClassicGroup } from "../../../coordinators/groups/classic/classic_group.ts";
import { UnreadRecords } from "./unread_records.ts";

Deno.test("the check of a classic group decodes a subscription once, not for each topic", () => {
  let decodeCount = 0;
  const group = Object.assign(new ClassicGroup("g"), {
    state: "Stable",
    protocolType: "consumer",
    protocolName: "range",
  });
  const metadataFor = (): Uint8Array => {
    decodeCount++;
    return new Uint8Array(10);
  };
  group.members.set("m", { metadataFor } as never);
  const offsets = ["a", "b", "c"].map((topic) => [topic, [[0, { offset: 5 }]]]);
  const state = {
    groups: new Map([["g", group]]),
    offsets: { of: () => offsets },
  };
  const broker = {
    groups: {
      partitionOf: () => 0,
      findShard: () => ({ isActive: true, state }),
    },
    // Other brokers have all replicas.
    partitions: { find: () => null },
  };
  new UnreadRecords(broker as never, null as never).check("g");
  equal(decodeCount, 1);
});
