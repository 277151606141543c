import {
  deepStrictEqual,
  doesNotMatch,
  equal,
  match,
} from "node:assert/strict";
import {
  type Nodes,
  withThreeNodes,
} from "../../testing/fixtures/three_nodes.ts";
import { ErrorCode } from "../../platform/wire/kafka/errors.ts";
import { until } from "../../testing/fixtures/broker_fixture.ts";
import { withBrokers } from "../../testing/fixtures/broker_world.ts";
import { runCommand } from "../../testing/fixtures/command_world.ts";
import { withKraftWorld } from "../../testing/fixtures/kraft_world.ts";
import { ReplicatedTopic } from "../../testing/fixtures/replicated_topic.ts";
import { loadLazyModules } from "../../testing/lazy_modules.ts";

async function replicaCount(
  { settled }: Nodes,
  topic: string,
): Promise<number> {
  return (await settled(topic))[0].replicas.length;
}

/** A setting's value and source, as `kq config get` shows them. */
async function shown({ kq }: Nodes, what: string): Promise<string> {
  const { stdout } = await kq(`config get ${what}`);
  return stdout.trim().split("\n").at(-1)!.split(/\s+/).slice(1, 3).join(" ");
}

Deno.test("without settings, a topic has three replicas and needs two in sync", () =>
  withThreeNodes(async (nodes) => {
    const { kq } = nodes;
    await kq("topic create orders");
    await kq("topic create pair -r 2");
    equal(await replicaCount(nodes, "orders"), 3);
    deepStrictEqual([
      await shown(nodes, "topic orders min.insync.replicas"),
      await shown(nodes, "topic pair min.insync.replicas"),
      await shown(nodes, "broker 1 min.insync.replicas"),
      await shown(nodes, "broker 1 default.replication.factor"),
    ], ["2", "1", "2", "3"].map((value) => `${value} DEFAULT_CONFIG`));

    await kq("topic alter orders --replication-factor 1 --yes");
    equal(await replicaCount(nodes, "orders"), 1);
    equal(
      await shown(nodes, "topic orders min.insync.replicas"),
      "1 DEFAULT_CONFIG",
    );
    doesNotMatch((await kq("cluster health")).stderr, /only one replica/);
  }));

Deno.test("settings of 1 win over the defaults", () =>
  withThreeNodes(async (nodes) => {
    await nodes.kq("topic create orders");
    await nodes.kq("topic create payments -r 3");
    equal(await replicaCount(nodes, "orders"), 1);
    equal(
      await shown(nodes, "topic payments min.insync.replicas"),
      "1 STATIC_BROKER_CONFIG",
    );
    doesNotMatch((await nodes.kq("cluster health")).stderr, /only one replica/);
  }, () => ({ "default.replication.factor": 1, "min.insync.replicas": 1 })));

Deno.test("an offline node does not weaken a new topic, and one replica accepts no acks=all", async () => {
  await loadLazyModules();
  const roles = { 1: "broker,controller", 2: "broker", 3: "broker" } as const;
  await withKraftWorld(roles, async (world) => {
    await world.start();
    await world.untilSettled();
    await world.stop(3);
    const topic = new ReplicatedTopic(world);
    await world.broker(1).cluster.createTopic({ name: "t", partitionCount: 1 });
    await topic.wait(1000);
    deepStrictEqual(topic.state.replicas.toSorted(), [1, 2, 3]);
    equal(await topic.write("k", "two copies"), ErrorCode.NONE);
    await world.stop(2);
    await topic.wait(1000);
    equal(await topic.write("k", "one copy"), ErrorCode.NOT_ENOUGH_REPLICAS);
    deepStrictEqual(topic.state.elr?.map(({ id }) => id), [2]);
  });
});

Deno.test("in ZooKeeper mode, an offline broker counts if it has replicas", () =>
  withBrokers(3, async ({ brokers: [first, , third], zk }) => {
    const { cluster } = first.broker;
    await cluster.createTopic({ name: "before", partitionCount: 1 });
    await third.stop();
    await until(zk.host, () => cluster.image.brokers.size === 2);
    const { assignments } = await cluster.createTopic({
      name: "during",
      partitionCount: 4,
    });
    deepStrictEqual(
      assignments.map((row) => [row.length, row[2]]),
      Array(4).fill([3, 3]),
    );
  }));

Deno.test("after a cluster has grown, health names the topics whose single replica no user chose", async () => {
  await loadLazyModules();
  const roles = { 1: "broker,controller", 2: "broker", 3: "broker" } as const;
  await withKraftWorld(roles, async (world) => {
    const kq = async (line: string): Promise<string> => {
      const { exitCode, stderr } = await runCommand(
        [...line.split(" "), "-b", "n1:9092"],
        { host: world.host },
      );
      equal(exitCode, 0, stderr);
      return stderr;
    };
    await world.start([1]);
    await kq("topic create orders");
    await kq("topic create payments");
    await kq("topic create scratch -r 1");
    doesNotMatch(await kq("cluster health"), /only one replica/);
    await world.start([2, 3]);
    await world.untilSettled();
    match(
      await kq("cluster health"),
      /only one replica, .*: orders, payments \(.* --replication-factor 3,/,
    );
    await kq("config set topic orders min.insync.replicas=1");
    match(await kq("cluster health"), /only one replica, .*: payments \(/);
    await kq("config set topic payments min.insync.replicas=2");
    await kq("doctor --only min-insync");
    await kq("topic alter payments --replication-factor 3");
    doesNotMatch(await kq("cluster health"), /only one replica/);
  });
});
