import { deepEqual } from "node:assert/strict";
import { type Configs, endThrottle, setThrottle } from "./decide_throttle.ts";

const BROKER = "/config/brokers/1";
const RATE = "leader.replication.throttled.rate";
const NOTHING = { replicas: [], rates: [] };
const replicaOf = (partition: number) =>
  ({ topic: "t", partition, brokerId: 1, side: "leader" }) as const;
const WANTED = { replicas: [replicaOf(0), replicaOf(1)], value: "5" };
const rated = (value: string): Configs =>
  new Map([[BROKER, new Map([[RATE, value]])]]);

Deno.test("an externally set rate is recorded, even if it equals the requested one", () => {
  const { note } = setThrottle(NOTHING, WANTED, rated("5"));
  deepEqual(note.rates, [{
    brokerId: 1,
    side: "leader",
    value: "5",
    before: "5",
  }]);
});

Deno.test("a rate that was changed externally meanwhile is the one to restore", () => {
  const first = setThrottle(NOTHING, WANTED, new Map());
  const { note, configs } = setThrottle(first.note, WANTED, rated("9"));
  deepEqual(configs, rated("5"));
  deepEqual(endThrottle(note, note.replicas, configs).configs, rated("9"));
});

Deno.test("a rate stays while a replica needs it, or if it was changed externally", () => {
  const { note } = setThrottle(NOTHING, WANTED, new Map());
  deepEqual(
    endThrottle(note, [note.replicas[0]], rated("5")).configs,
    new Map(),
  );
  deepEqual(endThrottle(note, note.replicas, rated("9")).configs, new Map());
});
