// A source that reports Redpanda's topic settings.

import { deepEqual } from "node:assert/strict";
import { Admin } from "../../core/client/admin.ts";
import {
  type MirrorWorld,
  withSites,
} from "../../core/testing/fixtures/mirror_world.ts";

const DEFAULTS = {
  "cleanup.policy": "delete",
  "compression.type": "producer",
  "delete.retention.ms": "-1",
  "flush.bytes": "262144",
  "flush.ms": "100",
  "max.compaction.lag.ms": "9223372036854",
  "max.message.bytes": "1048576",
  "message.timestamp.after.max.ms": "3600000",
  "message.timestamp.before.max.ms": "9223372036854",
  "message.timestamp.type": "CreateTime",
  "min.cleanable.dirty.ratio": "0.2",
  "min.compaction.lag.ms": "0",
  "redpanda.remote.delete": "true",
  "retention.bytes": "-1",
  "retention.local.target.ms": "86400000",
  "retention.ms": "604800000",
  "segment.bytes": "134217728",
  "segment.ms": "1209600000",
  "write.caching": "true",
};

/** Gives the source these topics, each with one record, and with settings that replace the defaults. */
async function withRedpanda(
  topics: Record<string, Record<string, string>>,
  test: (world: MirrorWorld) => Promise<void>,
): Promise<void> {
  const { describeConfigs } = Admin.prototype;
  Admin.prototype.describeConfigs = async function (...args) {
    const described = await describeConfigs.apply(this, args);
    if (this.cluster.settings.bootstrap[0].host !== "a0") return described;
    return described.map((each) => ({
      ...each,
      entries: Object.entries({ ...DEFAULTS, ...topics[each.resource.name] })
        .map(([name, value]) => ({ ...each.entries[0], name, value })),
    }));
  };
  try {
    await withSites({}, async (world) => {
      for (const topic of Object.keys(topics)) {
        await world.a.write(topic, ["v"]);
      }
      await test(world);
    });
  } finally {
    Admin.prototype.describeConfigs = describeConfigs;
  }
}

Deno.test("Redpanda's settings keep their effect", () =>
  withRedpanda({
    plain: {},
    off: {
      "cleanup.policy": "none",
      "compression.type": "none",
      "segment.ms": "-1",
      "min.cleanable.dirty.ratio": "-1",
      "segment.bytes": "4294967296",
    },
  }, async (world) => {
    world.start();
    await world.caughtUp();
    await world.mirror("promote --yes --strict");
    const limits = ["plain", "off"].map((topic) => {
      const { config } = world.b.brokers[0].broker.partitions.get(topic, 0)
        .log!;
      return [config["delete.retention.ms"], config["retention.ms"]];
    });
    deepEqual(limits, [[9223372036854, 604800000], [9223372036854, -1]]);
    deepEqual(await world.b.read("plain"), ["v"]);
  }));

Deno.test("a setting that the target rejects names the flag that leaves it out", () =>
  withRedpanda({ t: { "flush.ms": "-5" } }, async (world) => {
    const flag = "--set config.properties.exclude=flush.ms";
    const first = world.start();
    await first.says(new RegExp(flag));
    await first.stop();
    world.start(flag);
    await world.caughtUp();
    deepEqual(await world.b.read("t"), ["v"]);
  }));
