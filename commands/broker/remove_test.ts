// kq broker remove and kq broker replace, on simulated clusters.

import { deepEqual, doesNotMatch, equal, match, ok } from "node:assert/strict";
import { sleep } from "../../core/platform/host/host.ts";
import {
  type Nodes,
  withCombinedNodes,
} from "../../core/testing/fixtures/three_nodes.ts";
import type { KraftWorld } from "../../core/testing/fixtures/kraft_world.ts";
import { kafkaScripts } from "../kafka_scripts/mod.ts";
import { runCommand } from "../../core/testing/fixtures/command_world.ts";
import { withBrokers } from "../../core/testing/fixtures/broker_world.ts";

/** Four voters, and a topic with three records. Node 5 is not started. */
function withFourNodes(test: (nodes: Nodes) => Promise<void>): Promise<void> {
  return withCombinedNodes(5, async (nodes) => {
    await nodes.world.start([4]);
    await nodes.kq("topic create orders --partitions 4");
    await nodes.kq("produce orders", { stdin: "a\nb\nc\n" });
    await test(nodes);
  }, () => ({
    "controller.quorum.voters": "",
    "controller.quorum.bootstrap.servers": "n1:9093,n2:9093,n3:9093",
    "controller.quorum.auto.join.enable": "true",
    "auto.leader.rebalance.enable": "false",
  }));
}

function voters(world: KraftWorld): number[] {
  return world.controller(1)!.voters!.map(({ id }) => id).sort();
}

async function holders({ settled }: Nodes, topic: string): Promise<number[]> {
  return [
    ...new Set((await settled(topic)).flatMap(({ replicas }) => replicas)),
  ].sort();
}

async function stop(world: KraftWorld, id: number): Promise<void> {
  await world.stop(id);
  await sleep(world.host.clock, 3000);
}

Deno.test("replace removes a dead node completely, and the node stays out when it returns", () =>
  withFourNodes(async (nodes) => {
    const { world, kq } = nodes;
    world.kill(3);
    await world.start([5]);
    match(
      (await kq("broker replace 3 5 --dry-run")).stderr,
      /would remove voter 3/,
    );
    deepEqual(voters(world), [1, 2, 3, 4, 5]);
    match(
      (await kq("broker replace 3 5 --throttle 30MB/s")).stderr,
      /removed broker 3; left to do/,
    );
    deepEqual(await holders(nodes, "orders"), [1, 2, 4, 5]);
    await kq("wait cluster --healthy --for 30s");
    await kq("kraft remove-voter 3");
    await kq(
      "kafka-metadata-quorum.sh remove-controller -i 3 -d AAAAAAAAAAAAAAAAAAAAAA",
      { table: kafkaScripts },
    );
    await kq("kafka-cluster.sh unregister --id 3", { table: kafkaScripts });
    await kq("kraft remove-voter 9", { exitCode: 1 });
    await kq("broker replace 3 5");
    equal((await kq("broker list --all -o name")).stdout, "1\n2\n4\n5\n");

    await world.start([3]);
    match(
      world.warnings.join("\n"),
      /Controller 3 is not a voter: this node was removed.*kq broker add 3/,
    );
    await kq("topic create five --replication-factor 5", { exitCode: 1 });
    match((await kq("broker list --all")).stdout, /^3 .*up,removed/m);
    deepEqual(voters(world), [1, 2, 4, 5]);
    await kq("cluster health");

    await kq("broker add 3");
    deepEqual(await holders(nodes, "orders"), [1, 2, 3, 4, 5]);
    deepEqual(voters(world), [1, 2, 3, 4, 5]);
    equal((await kq("consume orders --count")).stdout, "3\n");
  }));

Deno.test("remove takes out the quorum's running leader while another node is down", () =>
  withFourNodes(async (nodes) => {
    const { world, kq } = nodes;
    await world.start([5]);
    await stop(world, 2);
    equal(world.leaderId(), 3);
    match((await kq("broker remove 3")).stderr, /stop node 3/);
    await stop(world, 3);
    await kq("topic create later --replication-factor 4");
    deepEqual(await holders(nodes, "later"), [1, 2, 4, 5]);
    await world.start([2]);
    await kq("wait cluster --healthy --for 30s");
    equal((await kq("consume orders --count")).stdout, "3\n");
  }));

Deno.test("remove changes nothing if it would lose records or the quorum", () =>
  withFourNodes(async ({ world, kq }) => {
    await kq("topic create single --replica-assignment 4");
    world.kill(4);
    for (
      const [line, exitCode, reason] of [
        [
          "remove 4",
          3,
          /without a leader .*single-0.*start broker 4.* delete single(?!.*unclean)/,
        ],
        ["remove 2,3", 3, /majority of the remaining voters/],
        ["remove 3", 3, /needs 3 replicas/],
        ["remove 9", 4, /does not exist/],
        ["replace 3 5", 4, /broker 5 is not running/],
        ["replace 3 3", 2, /both include broker 3/],
      ] as const
    ) match((await kq(`broker ${line}`, { exitCode })).stderr, reason);
    deepEqual(voters(world), [1, 2, 3, 4]);
    doesNotMatch((await kq("broker list --all")).stdout, /removed/);
  }));

Deno.test("remove continues after an interruption, and redirects a move to a node that has died", () =>
  withFourNodes(async (nodes) => {
    const { world, kq } = nodes;
    await world.start([5]);
    await kq("topic create large --replica-assignment 1:2:3");
    for (let count = 0; count < 6; count++) {
      await kq("produce large -z none", { stdin: `${"x".repeat(600_000)}\n` });
    }
    const { stderr } = await kq("broker replace 3 5 --throttle 10kB/s", {
      interruptAfterMs: 5000,
      exitCode: 130,
    });
    match(stderr, /not complete; to continue, run kq broker replace 3 5/);
    deepEqual(await holders(nodes, "large"), [1, 2, 3, 5]);
    ok(voters(world).includes(3));
    world.kill(5);
    await kq("broker remove 5 --throttle 30MB/s");
    await kq("broker remove 3");
    deepEqual(await holders(nodes, "large"), [1, 2, 4]);
    deepEqual(voters(world), [1, 2, 4]);
    equal((await kq("consume large --count")).stdout, "6\n");
  }));

Deno.test("add reverses a removal, whether it was interrupted or is complete", () =>
  withFourNodes(async (nodes) => {
    const { world, kq } = nodes;
    await kq("topic create large --replica-assignment 1:2:3");
    for (let count = 0; count < 6; count++) {
      await kq("produce large -z none", { stdin: `${"x".repeat(600_000)}\n` });
    }
    const { stderr } = await kq("broker remove 3 --throttle 10kB/s", {
      interruptAfterMs: 5000,
      exitCode: 130,
    });
    doesNotMatch(stderr, /reassign cancel/);
    await kq(/to undo the removal: kq (.*)/.exec(stderr)![1]);
    deepEqual(await holders(nodes, "large"), [1, 2, 3]);
    doesNotMatch((await kq("broker list --all")).stdout, /removed/);

    await kq("broker remove 3 --yes");
    deepEqual(voters(world), [1, 2, 4]);
    doesNotMatch((await kq("broker add 3")).stderr, /warning/);
    deepEqual(voters(world), [1, 2, 3, 4]);
    deepEqual(
      (await nodes.settled("orders")).map(({ replicas }) => replicas[0]).sort(),
      [1, 2, 3, 4],
    );
    // The interruption skipped an election on another broker, and automatic elections are off.
    await kq("broker add 3 --rebalance");
    deepEqual(
      (await nodes.settled("orders")).map(({ leader }) => leader).sort(),
      [1, 2, 3, 4],
    );
    await kq("cluster health");
    equal((await kq("consume large --count")).stdout, "6\n");
  }));

Deno.test("add leaves growing internal topics to the controller, and waits for them", () =>
  withCombinedNodes(3, async ({ world, kq }) => {
    await kq("broker remove 2,3");
    await kq("topic create orders --partitions 6 --replication-factor 1");
    await kq("offset reset g --topic orders --to-earliest --execute");
    const partitionsOf = (topic: string) =>
      world.broker(3).cluster.image.topics.get(topic)!.partitions;
    await kq("broker add 2");
    ok(
      partitionsOf("__consumer_offsets").every(({ replicas }) =>
        replicas.length < 3
      ),
    );
    await kq("broker add 3");
    ok(partitionsOf("__consumer_offsets").every(({ isr }) => isr.length === 3));
    deepEqual(partitionsOf("orders").map(({ leader }) => leader).sort(), [
      1,
      1,
      2,
      2,
      3,
      3,
    ]);
  }, () => ({ "offsets.topic.num.partitions": 30 })));

Deno.test("replace elects the leaders of moves that ended after an interruption", () =>
  withFourNodes(async ({ world, kq, settled }) => {
    await kq("topic create wide --partitions 20");
    await kq("produce wide -z none -k :", {
      stdin: Array.from(
        { length: 200 },
        (_, key) => `${key}:${"x".repeat(20_000)}\n`,
      ).join(""),
    });
    await world.start([5]);
    await kq("broker replace 3 5 --throttle 50kB/s", {
      interruptAfterMs: 1500,
      exitCode: 130,
    });
    await sleep(world.host.clock, 120_000);
    const leaders = async () => [
      ...new Set(
        (await settled("wide")).filter(({ replicas }) => replicas[0] === 5)
          .map(({ leader }) => leader),
      ),
    ];
    ok((await leaders()).some((id) => id !== 5));
    doesNotMatch((await kq("broker remove 3 --dry-run")).stderr, /would elect/);
    for (const line of ["add 5", "replace 3 5", "remove 3 --rebalance"]) {
      match(
        (await kq(`broker ${line} --dry-run`)).stderr,
        /would elect the preferred leaders of .*wide-/,
      );
    }
    match(
      (await kq("broker replace 3 5")).stderr,
      /elected the preferred leaders of .*wide-/,
    );
    deepEqual(await leaders(), [5]);
  }));

for (
  const removal of ["broker remove 4", "kafka-cluster.sh unregister --id 4"]
) {
  Deno.test(`a new disk keeps a node's marks, but a new node after ${removal} has none`, () =>
    withFourNodes(async ({ world, kq }) => {
      const list = async () => (await kq("broker list --all")).stdout;
      await kq("broker demote 4 --maintenance");
      await kq("broker drain 4");
      await stop(world, 4);
      world.wipe(4);
      await world.start([4]);
      match(await list(), /^4 .*up,drained,maintenance/m);
      match(
        (await kq("broker drain 3", { exitCode: 3 })).stderr,
        /broker 4 is drained.*kq broker add 4/,
      );

      await stop(world, 4);
      match(await list(), /^4 .*gone,drained/m);
      const piped = await kq("broker list");
      doesNotMatch(piped.stdout, /^4/m);
      match(piped.stderr, /broker 4: gone,drained/);
      equal((await kq("broker list -o name")).stdout, "1\n2\n3\n");
      await kq(removal, removal.includes(".sh") ? { table: kafkaScripts } : {});
      doesNotMatch(await list(), /^4/m);
      world.wipe(4);
      await world.start([4]);
      doesNotMatch(await list(), /drained|maintenance|removed/);
      deepEqual(voters(world), [1, 2, 3, 4]);
    }));
}

Deno.test("remove names a static voter, and a default replication factor that is too high", () =>
  withCombinedNodes(3, async ({ kq }) => {
    const { stderr } = await kq("broker remove 3");
    match(stderr, /default.replication.factor is 3, so new topics will fail/);
    match(stderr, /node 3 is still a voter, because the quorum is static/);
  }, () => ({ "default.replication.factor": 3 })));

Deno.test("drain starts the move of a partition only when it has a leader", () =>
  withFourNodes(async (nodes) => {
    const { world, kq } = nodes;
    await kq("topic create single --replica-assignment 4");
    await stop(world, 4);
    const draining = kq("broker drain 4");
    deepEqual(await holders(nodes, "orders"), [1, 2, 3]);
    deepEqual(await holders(nodes, "single"), [4]);
    await world.start([4]);
    match((await draining).stderr, /waiting: partitions without a leader/);
    ok(!(await holders(nodes, "single")).includes(4));
  }));

Deno.test("wait outlasts the session of a dead broker that is still registered", () =>
  withBrokers(3, async (world) => {
    world.kill(1);
    const { exitCode, stderr } = await runCommand(
      "wait cluster --healthy --ensemble --for 2m -b b2:9092".split(" "),
      { host: world.zk.host },
    );
    equal(exitCode, 0, stderr);
    await world.start(1);
  }));

Deno.test("with a coordinator ensemble, replace and remove work on dead brokers", () =>
  withBrokers(4, async (world) => {
    const { host } = world.zk;
    const kq = async (line: string): Promise<string> => {
      const { exitCode, stdout, stderr } = await runCommand([
        ...line.split(" "),
        "-b",
        "b1:9092",
      ], { host });
      equal(exitCode, 0, `${line}: ${stderr}`);
      return stdout;
    };
    await kq("topic create t --replica-assignment 3:1");
    await kq("broker drain 2");
    world.kill(2);
    await sleep(host.clock, 30_000);
    await kq("broker remove 2");
    world.kill(3);
    match(await kq("broker replace 3 4"), /^t +0 +(1,3|3,1) +(1,4|4,1) +true/m);
    await kq("wait cluster --healthy --for 1m");
    await world.start(2);
    await world.start(3);
    match(await kq("broker list --all"), /^3 .*up,removed/m);
  }));
