import { deepEqual, equal, match } from "node:assert/strict";
import { createAdmin } from "../../client/admin.ts";
import { nothingApplied } from "../../ensemble/server/replica.ts";
import { sleep } from "../../platform/host/host.ts";
import { ZkError, zkErrors } from "../../platform/wire/zookeeper/errors.ts";
import {
  type KraftWorld,
  withKraftWorld,
} from "../../testing/fixtures/kraft_world.ts";
import { loadLazyModules } from "../../testing/lazy_modules.ts";
import { simHost } from "../../testing/sim/host.ts";
import {
  brokerReports,
  judgeDataHealth,
} from "../../tools/health/data_health.ts";
import { MetadataWrites } from "./metadata_writes.ts";

await loadLazyModules();

const BOTH = "broker,controller";

function withCombinedNodes(
  test: (world: KraftWorld) => Promise<void>,
): Promise<void> {
  return withKraftWorld(
    { 1: BOTH, 2: BOTH, 3: BOTH },
    async (world) => {
      await world.start(world.ids);
      await world.untilSettled();
      await test(world);
    },
  );
}

function replicasOf(world: KraftWorld) {
  return world.ids.map((id) => world.controller(id)!.view!.service.replica()!);
}

function createTopic(world: KraftWorld, id: number, name: string) {
  return world.broker(id).cluster.createTopic({
    name,
    assignments: new Map([[0, [id]]]),
  });
}

Deno.test("combined nodes write again after their sessions have moved", () =>
  withCombinedNodes(async (world) => {
    for (const replica of replicasOf(world)) {
      for (const [sessionId, timeoutMs] of replica.tree.sessions) {
        await replica.revalidate(sessionId, timeoutMs);
      }
      for (const id of world.ids) {
        await createTopic(world, id, `t${replica.serverId}-${id}`);
      }
    }
    match(world.lines.join("\n"), /its session has moved/);
  }));

Deno.test("a connected broker whose writes do not complete logs that, and health reports it", () =>
  withCombinedNodes(async (world) => {
    const admin = createAdmin(world.host, { "bootstrap.servers": "n1:9092" });
    const problems = async () =>
      judgeDataHealth(await brokerReports(admin, world.ids)).problems.join();
    let isThrottled = true;
    for (const replica of replicasOf(world)) {
      const submit = replica.submit.bind(replica);
      const errorCode = zkErrors.THROTTLED_OP.code;
      replica.submit = (request, done) =>
        isThrottled
          ? done({ ...nothingApplied(0n), errorCode })
          : submit(request, done);
    }
    const creating = createTopic(world, 2, "t");
    await sleep(world.host.clock, 11_000);
    match(
      await problems(),
      /broker 2 cannot write its metadata: no write has completed/,
    );
    match(world.lines.join("\n"), /Cannot write metadata/);
    isThrottled = false;
    await creating;
    await sleep(world.host.clock, 1000);
    equal(await problems(), "");
    await admin.close();
  }));

Deno.test("neither a long queue of writes nor a pause of the broker is reported", () => {
  const sim = simHost(1);
  return sim.run(async () => {
    const { clock } = sim.host;
    const lines: string[] = [];
    const writes = new MetadataWrites(clock, (line) => lines.push(line));
    await Promise.all(
      [8000, 16_000, 24_000].map((ms) => writes.track(sleep(clock, ms), [])),
    );
    writes.track(sleep(clock, 15_010), []);
    sim.stall(15_000);
    await sleep(clock, 40_000);
    deepEqual([lines, writes.problem], [[], null]);
  });
});

Deno.test("a denial is reported until a write that needs the same permission succeeds", async () => {
  const writes = new MetadataWrites(simHost(1).host.clock, () => {});
  const write = (kind: "create" | "set", path: string, isDenied = false) =>
    writes.track(
      isDenied
        ? Promise.reject(new ZkError("NO_AUTH", path, 1))
        : Promise.resolve(),
      [{ kind: "check", path: "/epoch" }, { kind, path }],
    ).catch(() => {});
  for (
    const [kind, unrelated, related] of [["create", "/c/d", "/b"], [
      "set",
      "/b",
      "/a",
    ]] as const
  ) {
    await write(kind, "/a", true);
    await write(kind, unrelated);
    match(writes.problem!, /NO_AUTH/);
    await write(kind, related);
    equal(writes.problem, null);
  }
});
