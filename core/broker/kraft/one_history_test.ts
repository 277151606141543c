import { deepEqual, equal, match, ok, rejects } from "node:assert/strict";
import { createAdmin } from "../../client/admin.ts";
import { encodeUtf8 } from "../../platform/base/bytes.ts";
import { roleOf } from "../../ensemble/server/server_view.ts";
import { sleep } from "../../platform/host/host.ts";
import {
  batchOf,
  produceOne,
  until,
} from "../../testing/fixtures/broker_fixture.ts";
import { runCommand } from "../../testing/fixtures/command_world.ts";
import {
  type KraftWorld,
  type Settings,
  withKraftWorld,
} from "../../testing/fixtures/kraft_world.ts";
import { clusterHealth } from "../../tools/health/cluster_health.ts";
import { describeVoters } from "../../tools/health/voters.ts";
import { formatStorage } from "./format.ts";

const BOTH = "broker,controller";
const THREE = { 1: BOTH, 2: BOTH, 3: BOTH } as const;
const SAME = { "cluster.id": "same" };

function dynamic(...servers: string[]) {
  return {
    ...SAME,
    "controller.quorum.voters": "",
    "controller.quorum.bootstrap.servers": servers.join(),
  };
}
const DYNAMIC = dynamic("n1:9093", "n2:9093", "n3:9093");

/** Starts nodes, creates the topic `t`, and waits until the brokers' copies have it. */
async function startWithTopic(
  world: KraftWorld,
  ids = world.ids,
): Promise<void> {
  await world.start(ids);
  await world.untilSettled();
  await world.broker(ids[0]).cluster.createTopic({
    name: "t",
    assignments: new Map([[0, ids]]),
  });
  await sleep(world.host.clock, 1500);
}

function hasTopic(world: KraftWorld, id: number): boolean {
  return world.broker(id).cluster.image.topics.has("t");
}

function logOf(world: KraftWorld): string {
  return world.lines.join("\n");
}

function formatStandalone(world: KraftWorld, id: number) {
  const voters = [{ id, host: `n${id}`, port: 9093 }];
  return formatStorage(world.machine(id).host, world.load(id).config, {
    clusterId: "same",
    voters,
  });
}

async function withAdmin<T>(
  world: KraftWorld,
  run: (admin: ReturnType<typeof createAdmin>) => Promise<T>,
): Promise<T> {
  const admin = createAdmin(world.host, { "bootstrap.servers": "n1:9092" });
  return await run(admin).finally(() => admin.close());
}

async function votersOf(world: KraftWorld, compare = true) {
  return (await withAdmin(
    world,
    (admin) => describeVoters(admin, { compare }),
  ))!.voters;
}

Deno.test("two empty voters wait for the third, and take its metadata", () =>
  withKraftWorld(THREE, async (world) => {
    world.settingsOf = () => SAME;
    await startWithTopic(world);
    for (const id of world.ids) world.kill(id);
    for (const id of [1, 2]) world.wipe(id);
    const started = world.start([1, 2]);
    await sleep(world.host.clock, 20_000);
    equal(world.nodes.size, 0);
    match(
      logOf(world),
      /has no metadata, so all of the controllers 1, 2, 3 must run/,
    );
    await Promise.all([started, world.start([3])]);
    ok(hasTopic(world, 1));
  }));

Deno.test("an empty voter with the file initialize helps the survivor while the third is gone", () =>
  withKraftWorld(THREE, async (world) => {
    await startWithTopic(world);
    for (const id of [1, 2]) world.kill(id);
    world.wipe(1);
    world.machine(1).host.disk.makeDirectory("/data/coordinator");
    world.machine(1).disk.writeFile(
      "/data/coordinator/initialize",
      encodeUtf8(""),
    );
    await world.start([1]);
    ok(hasTopic(world, 1));
  }));

Deno.test("brokers with new disks wait for the recovery by the only broker that has data", () =>
  withKraftWorld(THREE, async (world) => {
    world.settingsOf = () => SAME;
    await startWithTopic(world);
    for (const id of world.ids) world.kill(id);
    for (const id of [1, 2]) world.wipe(id);
    world.machine(3).host.disk.removeTree("/data/coordinator");
    // Its broker is the last to connect.
    const start = world.start([1, 2]);
    const node = await world.open(3);
    await node.startController();
    await sleep(world.host.clock, 10_000);
    equal(world.nodes.size, 0);
    await node.close();
    await Promise.all([start, world.start([3])]);
    ok(hasTopic(world, 1));
  }));

Deno.test("the only voter with a new disk waits for the broker of a node without a vote", () =>
  withKraftWorld(THREE, async (world) => {
    world.settingsOf = () => DYNAMIC;
    await startWithTopic(world);
    for (const id of [2, 3]) await world.removeVoter(1, id);
    await sleep(world.host.clock, 1000);
    for (const id of world.ids) world.kill(id);
    world.wipe(1);
    const node = await world.open(2);
    const started = world.start([1]);
    await node.startController();
    await sleep(world.host.clock, 10_000);
    equal(world.nodes.size, 0);
    await node.close();
    await Promise.all([started, world.start([2, 3])]);
    ok(hasTopic(world, 1));
  }));

Deno.test("new static voters found no second cluster, and their advice grows the first", () =>
  withKraftWorld(THREE, async (world) => {
    world.settingsOf = (id) =>
      id === 1 ? { ...SAME, "controller.quorum.voters": "1@n1:9093" } : SAME;
    await startWithTopic(world, [1]);
    const waiting = [2, 3].map((id) => rejects(world.start([id]), /stopped/));
    await sleep(world.host.clock, 10_000);
    match(
      logOf(world),
      /controller 1 holds a cluster whose voters are 1, not 1, 2, 3/,
    );
    await Promise.all([...world.ids.map((id) => world.stop(id)), ...waiting]);
    world.settingsOf = () => ({
      ...DYNAMIC,
      "controller.quorum.auto.join.enable": "true",
    });
    for (const id of world.ids) await world.start([id]);
    ok(hasTopic(world, 3));
    equal((await votersOf(world)).length, 3);
  }));

Deno.test("a standalone voter serves alone, and rejoins its quorum if it is formatted again", () =>
  withKraftWorld(THREE, async (world) => {
    world.settingsOf = () => ({
      ...DYNAMIC,
      "controller.quorum.auto.join.enable": "true",
    });
    await formatStandalone(world, 1);
    await startWithTopic(world, [1]);
    for (const id of [2, 3]) await world.start([id]);
    world.kill(1);
    world.wipe(1);
    await formatStandalone(world, 1);
    await world.start([1]);
    ok(hasTopic(world, 1));
  }));

Deno.test("a voter that has founded a second cluster stops when the first reaches it", () =>
  withKraftWorld(THREE, async (world) => {
    world.settingsOf = () => DYNAMIC;
    await startWithTopic(world);
    for (const id of world.ids) world.kill(id);
    world.wipe(1);
    world.settingsOf = (id) => id === 1 ? dynamic("n1:9093") : DYNAMIC;
    await world.start([1]);
    const { failed } = world.nodes.get(1)!.node;
    const started = world.start([2, 3]);
    match(
      (await failed).message,
      /controller [23] counts it as a voter of an older cluster/,
    );
    world.kill(1);
    await started;
    ok(hasTopic(world, 2));
  }));

for (const [name, clusterId] of [["another", ""], ["the same", "same"]]) {
  for (const servers of [["n1:9093"], ["n1:9093", "n2:9093", "n3:9093"]]) {
    Deno.test(`a voter with a new disk stops if it creates a cluster with ${name} id, and the others bootstrap from ${servers}`, () =>
      withKraftWorld(THREE, async (world) => {
        const settings = (list: readonly string[]): Settings => ({
          ...dynamic(...list),
          "cluster.id": clusterId,
          "controller.quorum.auto.join.enable": "true",
        });
        world.settingsOf = (id) => settings(id === 1 ? ["n1:9093"] : servers);
        await startWithTopic(world, [1]);
        for (const id of [2, 3]) await world.start([id]);
        world.kill(1);
        await sleep(world.host.clock, 20_000);
        world.wipe(1);
        await world.start([1]);
        const failure = await Promise.race([
          world.nodes.get(1)!.node.failed,
          sleep(world.host.clock, 11_000),
        ]);
        match(
          String(failure),
          /Node 1 stops.* controller [23] counts it as a voter/,
        );

        // The error's advice.
        world.kill(1);
        world.wipe(1);
        world.settingsOf = () => settings(["n1:9093", "n2:9093"]);
        await world.start([1]);
        ok(hasTopic(world, 1));
      }));
  }
}

Deno.test("a removed voter can start a cluster of its own at the same address", () =>
  withKraftWorld(THREE, async (world) => {
    world.settingsOf = () => DYNAMIC;
    await startWithTopic(world);
    await world.removeVoter(2, 1);
    world.kill(1);
    world.wipe(1);
    await sleep(world.host.clock, 20_000);
    world.settingsOf = () => ({ ...dynamic("n1:9093"), "cluster.id": "" });
    await world.start([1]);
    const failure = await Promise.race([
      world.nodes.get(1)!.node.failed,
      sleep(world.host.clock, 30_000),
    ]);
    equal(failure, undefined);
  }));

Deno.test("a voter that missed a rollback of the majority sets its history aside, and health reports it", () =>
  withKraftWorld(THREE, async (world) => {
    await startWithTopic(world);
    const volumes = [1, 2].map((id) => world.snapshot(id));
    await world.controller(3)!.znodes.create("/lost", null, "persistent");
    await sleep(world.host.clock, 1500);
    for (const id of world.ids) world.kill(id);
    for (const id of [1, 2]) world.restore(id, volumes[id - 1]);
    await world.start([1, 2]);
    await world.start([3]);
    await world.untilSettled();
    const voters = await votersOf(world);
    deepEqual(voters.map(({ setAside }) => setAside.length), [0, 0, 1]);
    const [{ path }] = voters[2].setAside;
    ok(
      world.machine(3).disk.paths().some((each) =>
        each.startsWith(`${path}/version-2/log.`)
      ),
    );
    const reported = async () =>
      (await withAdmin(world, clusterHealth)).dataProblems.filter((line) =>
        line.startsWith("voter")
      );
    match(
      (await reported())[0],
      /voter 3 has set aside its metadata .*committed changes/,
    );
    world.machine(3).host.disk.removeTree(path);
    deepEqual(await reported(), []);
  }));

/** Node 1 has returned to a snapshot in which it is the only voter; 2 and 3 are down. */
async function restoreFormerOnlyVoter(
  world: KraftWorld,
  { isRemoved = false } = {},
): Promise<void> {
  world.settingsOf = () => DYNAMIC;
  await formatStandalone(world, 1);
  await startWithTopic(world, [1]);
  const volume = world.snapshot(1);
  for (const id of [2, 3]) {
    await world.start([id]);
    await world.addVoter(1, id);
  }
  if (isRemoved) await world.removeVoter(2, 1);
  await sleep(world.host.clock, 1500);
  for (const id of world.ids) world.kill(id);
  world.restore(1, volume);
}

for (const isRemoved of [false, true]) {
  Deno.test(`a node that is restored as the only voter yields to the newer voters, ${isRemoved ? "which removed it" : "of which it is one"}`, () =>
    withKraftWorld(THREE, async (world) => {
      await restoreFormerOnlyVoter(world, { isRemoved });
      await world.start([1]);
      await world.start([2, 3]);
      await until(world.host, () => world.controller(1)!.voters!.length > 1);
      await world.untilSettled();
    }));
}

Deno.test("an old history that wins the election can still change the voters", () =>
  withKraftWorld(THREE, async (world) => {
    world.settingsOf = () => DYNAMIC;
    await startWithTopic(world);
    const volumes = [1, 2].map((id) => world.snapshot(id));
    for (let count = 0; count < 3; count++) {
      for (const id of world.ids) world.kill(id);
      await world.start();
    }
    // Node 3 alone keeps the newest configuration, and later epochs, but it has no vote.
    await world.removeVoter(1, 3);
    await sleep(world.host.clock, 1500);
    for (const id of world.ids) world.kill(id);
    for (const id of [1, 2]) world.restore(id, volumes[id - 1]);
    const started = world.start([1]);
    world.start([3]).catch(() => {});
    await sleep(world.host.clock, 3000);
    world.kill(3);
    await Promise.all([started, world.start([2])]);
    await world.removeVoter(1, 2);
    await until(world.host, () => world.controller(1)!.voters!.length === 1);
  }));

Deno.test("a node without a vote that has promised a later epoch can follow restored voters", () =>
  withKraftWorld(THREE, async (world) => {
    world.settingsOf = () => DYNAMIC;
    await startWithTopic(world);
    await world.removeVoter(1, 3);
    await sleep(world.host.clock, 1500);
    const volumes = [1, 2].map((id) => world.snapshot(id));
    for (let count = 0; count < 3; count++) {
      for (const id of world.ids) world.kill(id);
      await world.start();
    }
    for (const id of world.ids) world.kill(id);
    for (const id of [1, 2]) world.restore(id, volumes[id - 1]);
    await world.start([1, 2]);
    world.start([3]).catch(() => {});
    await until(world.host, () => world.controller(3)?.isReady === true);
    await sleep(world.host.clock, 10_000);
  }));

Deno.test("a running broker notices that a restored voter lacks an election that it has not counted yet", () =>
  withKraftWorld(
    { 1: "controller", 2: "broker", 3: "broker" },
    async (world) => {
      await world.start();
      await world.untilSettled();
      const state = () =>
        world.nodes.get(2)?.running?.broker.cluster.storedImage.topics.get("t")
          ?.partitions[0];
      await world.broker(2).cluster.createTopic({
        name: "t",
        assignments: new Map([[0, [3, 2]]]),
      });
      await sleep(world.host.clock, 1500);
      // After a failed save, the broker writes its counter again only with the next attempt.
      const { disk } = world.machine(2);
      disk.capacityBytes = disk.usedBytes;
      await world.broker(2).cluster.setTopicConfig(
        "t",
        new Map([["retention.ms", "-1"]]),
      );
      await sleep(world.host.clock, 1000);
      disk.capacityBytes = Infinity;
      const volume = world.snapshot(1);
      await world.stop(3);
      await until(world.host, () => state()!.leader === 2);
      // The new epoch gives a higher zxid than the broker has seen, so its session goes on.
      world.kill(1);
      world.restore(1, volume);
      await world.start([1]);
      await sleep(world.host.clock, 10_000);
      match(logOf(world), /^2: .*older than this broker's copy/m);
    },
  ));

Deno.test("a restored voter's old registrations do not keep the newer replicas out of the election", () =>
  withKraftWorld(THREE, async (world) => {
    world.settingsOf = () => ({
      ...DYNAMIC,
      "unclean.leader.election.enable": "true",
      "broker.session.timeout.ms": 20_000,
    });
    await startWithTopic(world);
    for (const id of [2, 3]) await world.removeVoter(1, id);
    await world.stop(1);
    const volume = world.snapshot(1);
    await world.start([1]);
    // A broker replaces its latest registration by itself, but not an earlier one.
    for (const id of [2, 3]) {
      await world.stop(id);
      await world.start([id]);
    }
    await sleep(world.host.clock, 1500);
    const { leader } =
      world.broker(1).cluster.image.topics.get("t")!.partitions[0];
    await produceOne(await world.connect(leader), "t", batchOf(["a"]));
    await sleep(world.host.clock, 1500);
    for (const id of world.ids) world.kill(id);
    world.restore(1, volume);
    await world.start();
    await sleep(world.host.clock, 10_000);
    for (const id of world.ids) {
      equal(world.broker(id).logDirs.log("t", 0)!.logEndOffset, 1);
    }
  }));

for (const end of ["kill", "stop"] as const) {
  Deno.test(`a restored broker does not lead with its old log if it restarts after a ${end} as the newer voter returns`, () =>
    withKraftWorld(
      {
        1: "controller",
        2: "controller",
        3: "controller",
        4: "broker",
        5: "broker",
      },
      async (world) => {
        await world.start([1, 2, 3]);
        await startWithTopic(world, [4, 5]);
        for (const id of [5, 4]) await world.stop(id);
        const restored = [1, 2, 4];
        const volumes = restored.map((id) => world.snapshot(id));
        // The same order of starts gives the same broker epoch in both histories.
        const startRestored = async (): Promise<number> => {
          await world.start([1, 2]);
          await world.start([4]);
          return world.broker(4).cluster.brokerEpoch;
        };
        for (const id of world.ids) world.kill(id);
        const epoch = await startRestored();
        await world.start([3, 5]);
        await sleep(world.host.clock, 3000);
        await produceOne(await world.connect(4), "t", batchOf(["a"]));
        await world.stop(5);
        await sleep(world.host.clock, 1500);

        for (const id of world.ids) world.kill(id);
        restored.forEach((id, place) => world.restore(id, volumes[place]));
        equal(await startRestored(), epoch);
        await world[end](4);
        world.kill(1);
        await world.start([3]);
        await world.start([1, 4, 5]);
        await sleep(world.host.clock, 10_000);
        for (const id of [4, 5]) {
          equal(world.broker(id).logDirs.log("t", 0)!.logEndOffset, 1);
        }
      },
    ));
}

Deno.test("a node that was restored from a snapshot starts after a power cut", () =>
  withKraftWorld(THREE, async (world) => {
    await startWithTopic(world);
    const volume = world.snapshot(1);
    world.kill(1);
    world.restore(1, volume);
    world.machine(1).disk.crash("lost");
    world.machine(1).restart();
    deepEqual(world.snapshot(1), volume);
    await world.start([1]);
    ok(hasTopic(world, 1));
  }));

Deno.test("the only voter loses its disk, and the running brokers rebuild the metadata", () =>
  withKraftWorld(THREE, async (world) => {
    world.settingsOf = () => DYNAMIC;
    await startWithTopic(world);
    for (const id of [2, 3]) await world.removeVoter(1, id);
    for (let count = 0; count < 5; count++) {
      world.kill(1);
      await world.start([1]);
    }
    world.kill(1);
    world.wipe(1);
    await world.start([1]);
    await world.untilSettled();
    ok(hasTopic(world, 1));
    await until(
      world.host,
      () =>
        world.ids.every((id) => roleOf(world.controller(id)!.view!) !== null),
    );
  }));

Deno.test("a follower with a corrupt tree reloads it before it wins an election", () =>
  withKraftWorld(THREE, async (world) => {
    await startWithTopic(world);
    // Voter 3 returns as a follower, and wins every election among equal histories.
    await world.stop(3);
    await sleep(world.host.clock, 3000);
    await world.start([3]);
    await world.stop(1);
    equal(world.controller(2)!.view!.peer!.state, "leading");
    world.corruptTree(3);
    await sleep(world.host.clock, 12_000);
    equal(world.controller(3)!.view!.peer!.state, "leading");
    match(logOf(world), /3: .*was reloaded from them/);
    for (const id of [2, 3]) {
      equal(world.controller(id)!.view!.store.tree.get("/brokers")!.version, 0);
    }
  }));

Deno.test("a dry run of remove-voter fails where the removal would", () =>
  withKraftWorld(THREE, async (world) => {
    world.settingsOf = () => DYNAMIC;
    await startWithTopic(world);
    const dryRun = (id: number) =>
      runCommand(
        ["kraft", "remove-voter", `${id}`, "--dry-run", "-b", "n1:9092"],
        { host: world.host },
      );
    match((await dryRun(9)).stderr, /Node 9 is not a voter/);
    equal((await dryRun(2)).exitCode, 0);
    await world.stop(3);
    await sleep(world.host.clock, 15_000);
    const { exitCode, stderr } = await dryRun(2);
    equal(exitCode, 1);
    match(stderr, /majority of the remaining voters .*offline: 3/);
    equal((await dryRun(3)).exitCode, 0);
    equal(world.controller(1)!.voters!.length, 3);
  }));

Deno.test("a dry run of remove-voter counts a voter that has just stopped as offline", () =>
  withKraftWorld(THREE, async (world) => {
    world.settingsOf = () => DYNAMIC;
    await startWithTopic(world);
    const leaderId = world.leaderId()!;
    await world.stop(leaderId % 3 + 1);
    const { exitCode, stderr } = await runCommand(
      [
        "kraft",
        "remove-voter",
        `${leaderId}`,
        "--dry-run",
        "-b",
        `n${leaderId}:9092`,
      ],
      { host: world.host },
    );
    equal(exitCode, 1);
    match(stderr, /majority of the remaining voters/);
  }));

for (const trigger of ["in the background", "on demand", "when it rejoins"]) {
  Deno.test(`a voter whose tree differs is found ${trigger}, and takes the leader's`, () =>
    withKraftWorld(THREE, async (world) => {
      await startWithTopic(world);
      const id = world.leaderId()! % 3 + 1;
      const { store, peer } = world.controller(id)!.view!;
      world.corruptTree(id);
      if (trigger === "on demand") await votersOf(world);
      if (trigger === "when it rejoins") peer!.role!.stop();
      await sleep(
        world.host.clock,
        trigger === "in the background" ? 11_000 : 1000,
      );
      equal(store.tree.get("/brokers")!.version, 0);
      const [{ attributes }] = await withAdmin(
        world,
        (admin) => admin.readMbeans(id, ["kq:type=Voter"]),
      );
      deepEqual([attributes.MismatchCount, attributes.SetAsideHistoryCount], [
        1,
        1,
      ]);
      deepEqual((await votersOf(world)).map(({ state }) => state).sort(), [
        "equal",
        "equal",
        "leader",
      ]);
    }));
}

for (const groups of [[[3], [2], [1]], [[1, 2, 3]], [[1]]]) {
  Deno.test(`voters move to new addresses in the steps ${JSON.stringify(groups)}`, () =>
    withKraftWorld(
      groups.flat().length === 1 ? { 1: BOTH } : THREE,
      async (world) => {
        const ports = new Map(world.ids.map((id) => [id, 9093]));
        world.settingsOf = (id) => ({
          ...dynamic(...[...ports].map(([each, port]) => `n${each}:${port}`)),
          "listeners": `PLAINTEXT://n${id}:9092,CONTROLLER://n${id}:${
            ports.get(id)
          }`,
        });
        await startWithTopic(world);
        for (const group of groups) {
          for (const id of group) {
            ports.set(id, 9095);
            await world.stop(id);
          }
          await world.start(group);
          await until(
            world.host,
            () =>
              world.ids.every((id) =>
                world.controller(id)!.voters!.every((voter) =>
                  voter.port === ports.get(voter.id)
                )
              ),
          );
        }
        await world.broker(1).cluster.createTopic({
          name: "u",
          partitionCount: 1,
          replicationFactor: 1,
        });
      },
    ));
}

Deno.test("no producer id is used before the broker's copy of the metadata has its block", () =>
  withKraftWorld({ 1: "controller", 2: "broker" }, async (world) => {
    await world.start();
    await sleep(world.host.clock, 1000);
    const { disk } = world.machine(2).host;
    const { producerIds } = world.broker(2);
    // A folder in its place fails the write.
    disk.makeDirectory("/data/.kq-metadata.tmp");
    await rejects(producerIds.next(), /cannot save a new block/);
    disk.removeTree("/data/.kq-metadata.tmp");
    const id = await producerIds.next();
    for (const each of world.ids) world.kill(each);
    world.wipe(1);
    await world.start();
    ok(await world.broker(2).producerIds.next() > id);
  }));
