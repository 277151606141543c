// What keeps failover and failback from deleting or overwriting the wrong records.

import { deepEqual, doesNotMatch, match } from "node:assert/strict";
import {
  type MirrorWorld,
  testBothWays,
  values,
  withSites,
} from "../../core/testing/fixtures/mirror_world.ts";
import { createProducer } from "../../core/client/producer.ts";

const QUIET = { keys: ["emit.heartbeats.enabled=false"] };

/** Mirrors one record of `t`, fails over, and writes one more on each side. */
async function failOver(world: MirrorWorld): Promise<void> {
  await world.a.write("t", ["both"]);
  const mirror = world.start();
  await world.caughtUp();
  await mirror.stop();
  await world.mirror("promote --yes");
  await world.a.write("t", ["only a"]);
  await world.b.write("t", ["only b"]);
}

testBothWays(
  "a dry run of failback changes neither side",
  {},
  async (world) => {
    await failOver(world);
    await world.mirror("return --dry-run");
    deepEqual(await world.a.read("t"), ["both", "only a"]);
    deepEqual(await world.b.read("t"), ["both", "only b"]);
  },
);

Deno.test("failback does not truncate a mirror topic of another flow", () =>
  withSites(QUIET, async (world) => {
    await failOver(world);
    await world.a.kq(
      "config set topic t mirror.state=copy mirror.source=other:t",
    );
    const { stderr } = await world.mirror("return --yes", 3);
    match(stderr, /mirror topic of another flow/);
    deepEqual(await world.a.read("t"), ["both", "only a"]);
  }));

Deno.test("failback does not truncate records that arrived after its plan", () =>
  withSites(QUIET, async (world) => {
    await failOver(world);
    const producer = createProducer(world.user.host, {
      "bootstrap.servers": world.a.bootstrap,
      "linger.ms": 0,
    });
    const acknowledged = ["both", "only a"];
    let isRunning = true;
    const writing = (async () => {
      for (let index = 0; isRunning; index++) {
        const value = `late ${index}`;
        await producer.send({ topic: "t", value }).then(
          () => acknowledged.push(value),
          () => world.sleep(5),
        );
      }
    })();
    const { stderr } = await world.mirror("return --yes", 3);
    isRunning = false;
    await writing;
    await producer.close();
    match(stderr, /t is still written to at a/);
    await world.a.write("t", ["writable again"]);
    deepEqual(await world.a.read("t"), [...acknowledged, "writable again"]);
  }));

Deno.test("failback by append waits for an open transaction on the promoted side", () =>
  withSites({ keys: [...QUIET.keys, "keep.offsets=false"] }, async (world) => {
    await failOver(world);
    const producer = await world.b.begin("tx", "t", ["open"]);
    const { stderr } = await world.mirror("return --yes", 3);
    match(stderr, /still written to at b/);
    await producer.commitTransaction();
    await world.mirror("return --yes");
    deepEqual(await world.a.read("t"), ["both", "only a", "only b", "open"]);
  }));

Deno.test("a setting that is removed at the source is removed at the target", () =>
  withSites({
    keys: [...QUIET.keys, "sync.topic.configs.interval.seconds=1"],
  }, async (world) => {
    await world.a.kq("topic create t --config segment.ms=123456789");
    await world.a.write("t", ["v"]);
    world.start();
    await world.caughtUp();
    const settings = async () =>
      (await world.b.kq("config get topic t")).join();
    match(await settings(), /123456789/);
    await world.a.kq("config unset topic t segment.ms");
    await world.sleep(5000);
    doesNotMatch(await settings(), /123456789/);
  }));

Deno.test("status and check wait for records in tiered storage", () =>
  withSites({
    ...QUIET,
    a: {
      "remote.log.storage.url": "/remote",
      "remote.log.manager.task.interval.ms": 500,
      "log.retention.check.interval.ms": 1000,
    },
  }, async (world) => {
    await world.a.kq(
      "topic create t -c remote.storage.enable=true -c local.retention.ms=1000",
    );
    await world.a.write("t", values("v", 3));
    await world.sleep(60_000);
    const { stderr } = await world.mirror("status --max-lag 30s", 1);
    match(stderr, /more than --max-lag/);
    const mirror = world.start();
    await world.caughtUp();
    await mirror.stop();
    // A restart empties the read cache.
    world.a.kill();
    await world.a.start();
    await world.sleep(10_000);
    const { rows } = await world.mirror("check");
    deepEqual(rows.map(({ records }) => records), [3]);
  }));

Deno.test("start, status and promote warn if the target's defaults delete records earlier", () =>
  withSites({
    keys: [...QUIET.keys, "use.defaults.from=target"],
    a: { "log.retention.ms": -1 },
  }, async (world) => {
    await world.a.write("t", ["v"]);
    const mirror = world.start();
    await world.caughtUp();
    const warning = /t has retention.ms=604800000 on b, but -1 on a/;
    match(mirror.process.stderr, warning);
    match((await world.mirror("status")).stderr, warning);
    match((await world.mirror("promote --dry-run")).stderr, warning);
    await mirror.stop();
    world.start("--set use.defaults.from=source");
    await world.sleep(35_000);
    doesNotMatch((await world.mirror("status")).stderr, /retention/);
  }));

Deno.test("write.caching=true is not mirrored, and the check says so", () =>
  withSites({ ...QUIET, a: { "write.caching": "true" } }, async (world) => {
    await world.a.write("inherited", ["v"]);
    await world.a.write("own", ["v"]);
    await world.a.kq("topic alter own -c write.caching=true");
    world.start();
    await world.caughtUp();
    for (const topic of ["inherited", "own"]) {
      const stdout = (await world.b.kq(`config get topic ${topic} --all`))
        .join();
      match(stdout, /retention\.ms/);
      doesNotMatch(stdout, /write\.caching/);
    }
    const { stdout } = await world.mirror("check --items");
    match(stdout, /own.*excluded.*write\.caching=true is not mirrored/s);
  }));

testBothWays(
  "failback reports a group that it does not rewind",
  {},
  async (world) => {
    await failOver(world);
    await world.a.kq("offset reset g --topic t --to-offset 1 --execute");
    await world.b.kq("offset reset g --topic t --to-offset 0 --execute");
    const { stderr } = await world.mirror("return --yes");
    match(stderr, /group g is further ahead on a .*\(t:0 at 1, not 0\)/);
  },
);

Deno.test("a check fails for a streams setting that the mirror has not copied", () =>
  withSites(QUIET, async (world) => {
    await world.a.write("t", ["both"]);
    const mirror = world.start();
    await world.caughtUp();
    await mirror.stop();
    await world.mirror("check");
    await world.a.kq("config set group g streams.num.standby.replicas=1");
    const { stdout } = await world.mirror("check --items", 1);
    match(stdout, /streams.num.standby.replicas=1/);
  }));
