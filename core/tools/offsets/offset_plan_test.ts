import { deepStrictEqual, match, strictEqual } from "node:assert/strict";
import { createAdmin } from "../../client/admin.ts";
import { FakeCluster } from "../../testing/fakes/fake_broker.ts";
import { limitToRelease } from "../../testing/fakes/old_broker.ts";
import { simHost } from "../../testing/sim/host.ts";
import { planOffsets } from "./offset_plan.ts";

Deno.test("a timestamp that a server cannot look up moves no offset to the end", async () => {
  const sim = simHost(1);
  const fake = new FakeCluster(sim, 1);
  limitToRelease(fake.broker(1), "0.10.0");
  fake.state.createTopic("t");
  await sim.run(async () => {
    await fake.start();
    const admin = createAdmin(sim.host, {
      "bootstrap.servers": fake.bootstrap,
    });
    const partitions = [{ topic: "t", partition: 0 }];
    const listGroupOffsets: typeof admin.listGroupOffsets = (queries) =>
      Promise.resolve(
        queries.map(({ group }) => ({ group, error: null, value: [] })),
      );
    const [change] = await planOffsets(
      Object.assign(admin, {
        listGroupOffsets,
        describeGroups: () => Promise.resolve([]),
      }),
      [{ group: "g", partitions }],
      { kind: "expression", expression: { kind: "time", timestampMs: 5 } },
    );
    deepStrictEqual([change.new, change.wanted], [null, null]);
    match(change.error!.message, /cannot find offsets by time.*0\.10\.1/);
    strictEqual(change.old, null);
    admin.close();
  });
  fake.stop();
});
