import { deepStrictEqual } from "node:assert/strict";
import type { Admin } from "../../client/admin.ts";
import { simHost } from "../../testing/sim/host.ts";
import { notArrived } from "./arrival.ts";

Deno.test("lagging metadata does not make a reassignment count as canceled", () => {
  const sim = simHost(1);
  return sim.run(async () => {
    const { clock } = sim.host;
    const updatedMs = clock.monotonicMs() + 2000;
    const describeTopics = () => {
      const first = clock.monotonicMs() < updatedMs ? [2, 1] : [2];
      const partitions = [first, [1]].map((replicas, partition) => (
        { topic: "t", partition, replicas }
      ));
      return Promise.resolve([{ partitions }]);
    };
    const errors = await notArrived(
      { describeTopics } as unknown as Admin,
      clock,
      [0, 1].map((partition) => ({ topic: "t", partition, replicas: [2] })),
    );
    deepStrictEqual([...errors].map(([key, { message }]) => [key, message]), [[
      "t-1",
      "it is on 1, not on 2: its reassignment was canceled or replaced",
    ]]);
  });
});
