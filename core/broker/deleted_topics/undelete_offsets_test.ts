// Committed offsets across the deletion and undelete of a topic, with crashes and failures.

import { deepStrictEqual, ok, strictEqual } from "node:assert/strict";
import { type Admin, createAdmin } from "../../client/admin.ts";
import type { ZnodeClient } from "../../platform/coordination/znode_client.ts";
import { type Host, sleep } from "../../platform/host/host.ts";
import { tombstonePath } from "../../replication/metadata/tombstones.ts";
import { TestBroker, until } from "../../testing/fixtures/broker_fixture.ts";
import { withBrokers } from "../../testing/fixtures/broker_world.ts";
import { loadLazyModules } from "../../testing/lazy_modules.ts";
import { type SimHost, simHost } from "../../testing/sim/host.ts";
import { ErrorCode } from "../../platform/wire/kafka/errors.ts";
import {
  offsetFetchRequest,
  offsetFetchResponse,
} from "../../platform/wire/kafka/messages/offset_fetch.ts";
import { TrashAdmin } from "../features/trash/trash_admin.ts";

await loadLazyModules();

const FETCH = [offsetFetchRequest, offsetFetchResponse] as const;
const SETTINGS = { "offsets.topic.num.partitions": 2 };
/** "a" and "c" share a partition of `__consumer_offsets`. */
const GROUPS = ["a", "b", "c"];
const SAVED = [10, 11, 12];

function adminOf(host: Host, servers = "127.0.0.1:9092"): Admin {
  return createAdmin(host, { "bootstrap.servers": servers });
}

async function commitAll(admin: Admin): Promise<void> {
  for (const [index, group] of GROUPS.entries()) {
    await admin.alterGroupOffsets(group, [
      { topic: "t", partition: 0, offset: SAVED[index] },
    ]);
  }
}

/** The first response that is not a retriable error, as a starting consumer gets it. */
async function fetchOffset(
  host: Host,
  brokers: readonly TestBroker[],
  groupId: string,
  name: string,
): Promise<number> {
  const retriable: number[] = [
    ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
    ErrorCode.NOT_COORDINATOR,
  ];
  for (let attempt = 0; attempt < 10_000; attempt++) {
    const client = await brokers[attempt % brokers.length].connect();
    const { errorCode, topics } = await client.call(FETCH, 7, {
      groupId,
      topics: [{ name, partitionIndexes: [0] }],
    });
    client.io.close();
    if (errorCode === 0) return Number(topics[0].partitions[0].committedOffset);
    ok(retriable.includes(errorCode), `error ${errorCode}`);
    await sleep(host.clock, 1);
  }
  throw new Error(`The offsets of ${groupId} stay unavailable`);
}

function fetchAll(
  host: Host,
  brokers: readonly TestBroker[],
  topic: string,
): Promise<number[]> {
  return Promise.all(
    GROUPS.map((group) => fetchOffset(host, brokers, group, topic)),
  );
}

async function startWithOffsets({ host }: SimHost): Promise<TestBroker> {
  const broker = await TestBroker.start(host, SETTINGS);
  await broker.createTopic("t");
  const admin = adminOf(host);
  await commitAll(admin);
  await admin.close();
  return broker;
}

interface Plan {
  readonly title: string;
  readonly as: string;
  readonly isRecreated: boolean;
  /** Between the deletion and the undelete. */
  readonly pauseMs: number;
}

const PLANS: readonly Plan[] = [
  { title: "undeleted at once", as: "t", isRecreated: false, pauseMs: 0 },
  { title: "undeleted later", as: "t", isRecreated: false, pauseMs: 500 },
  { title: "recreated and undeleted", as: "u", isRecreated: true, pauseMs: 0 },
];

/** Deletes and undeletes "t"; after a restart, it skips the steps that are done. */
async function deleteAndUndelete(
  { clock }: Host,
  { broker }: TestBroker,
  topicId: string,
  { as, isRecreated, pauseMs }: Plan,
): Promise<void> {
  const { cluster, features } = broker;
  const trashAdmin = features.get(TrashAdmin);
  if (cluster.image.topicsById.has(topicId)) {
    await cluster.deleteTopic({ name: "t" }).catch((error) => {
      if (cluster.image.topicsById.has(topicId)) throw error;
    });
  }
  if (isRecreated && !cluster.image.topics.has("t")) {
    // Without a marker in the log, old offsets cannot be distinguished from the new
    // topic's.
    for (const { log } of broker.groups.shards()) await log.log.written;
    await cluster.createTopic({ name: "t", assignments: new Map([[0, [1]]]) });
  }
  if (cluster.image.topics.has(as)) return;
  if (pauseMs > 0) await sleep(clock, pauseMs);
  await trashAdmin.undelete((await trashAdmin.list())[0], as);
}

for (const plan of PLANS) {
  Deno.test(`A kill at any disk call keeps the offsets of a topic that is ${plan.title}`, async () => {
    let killCount = 0;
    for (let isDone = false; !isDone; killCount++) {
      const sim = simHost(1);
      const first = await sim.run(() => startWithOffsets(sim));
      const { topicId } = first.broker.cluster.image.topics.get("t")!;
      let callCount = 0;
      sim.disk.crashAtCall(1, () => {
        if (callCount++ === killCount) sim.crash("kill");
        return sim.isCrashed;
      });
      const work = deleteAndUndelete(sim.host, first, topicId, plan)
        .then(() => sleep(sim.host.clock, 100)).then(
          () => isDone = true,
          (error) => ok(sim.isCrashed, error),
        );
      await sim.run(() => Promise.race([work, sim.crashed]));
      sim.disk.clearFaults();
      sim.crash("kill");
      sim.restart();
      await sim.run(async () => {
        const { host } = sim;
        const second = await TestBroker.start(host, SETTINGS);
        await until(host, () => second.broker.cluster.isController);
        await deleteAndUndelete(host, second, topicId, plan);
        const where = `killed at call ${killCount + 1}`;
        const restored = await fetchAll(host, [second], plan.as);
        deepStrictEqual(restored, SAVED, `${where}: ${restored}`);
        if (plan.isRecreated) {
          const old = await fetchAll(host, [second], "t");
          deepStrictEqual(old, [-1, -1, -1], `${where}: ${old}`);
        }
        await second.stop();
      });
    }
    ok(killCount > 20, `${killCount} kills`);
  });
}

Deno.test("OffsetFetch never reports a missing offset for an undeleted topic", async () => {
  const sim = simHost(2);
  await sim.run(async () => {
    const broker = await startWithOffsets(sim);
    const { cluster, features } = broker.broker;
    const trashAdmin = features.get(TrashAdmin);
    await cluster.deleteTopic({ name: "t" });
    const appeared = Promise.withResolvers<void>();
    cluster.onChange(({ topics }) => topics.has("t") && appeared.resolve());
    const undeleted = trashAdmin.undelete((await trashAdmin.list())[0], "t");
    await appeared.promise;
    deepStrictEqual(await fetchAll(sim.host, [broker], "t"), SAVED);
    await undeleted;
    await broker.stop();
  });
});

Deno.test("Undelete returns when the offsets are back on every broker", () =>
  withBrokers(3, async (world) => {
    const admin = adminOf(world.zk.host, world.bootstrap);
    await world.createTopic("t", [1]);
    await commitAll(admin);
    const { cluster, features } = world.brokers
      .find(({ broker }) => broker.cluster.isController)!.broker;
    const trashAdmin = features.get(TrashAdmin);
    await cluster.deleteTopic({ name: "t" });
    const [deleted] = await trashAdmin.list();
    for (const [index, { broker }] of world.brokers.entries()) {
      if (!broker.cluster.isController) world.machines[index].stall(500);
    }
    await trashAdmin.undelete(deleted, "u");
    const states = world.brokers.flatMap(({ broker }) =>
      [...broker.groups.shards()].map(({ state }) => state)
    );
    const offsets = GROUPS.flatMap((group) =>
      states.flatMap(({ offsets }) => offsets.get(group, "u", 0)?.offset ?? [])
    );
    deepStrictEqual(offsets, SAVED);
    await admin.close();
  }));

Deno.test("The next group coordinator continues after a kill at any write", async () => {
  let killCount = 0;
  for (let isDone = false; !isDone; killCount++) {
    await withBrokers(2, async (world) => {
      const { host } = world.zk;
      const admin = adminOf(host, world.bootstrap);
      const { cluster, features } = world.brokers
        .find(({ broker }) => broker.cluster.isController)!.broker;
      const trashAdmin = features.get(TrashAdmin);
      const [survivor, victim] = [cluster.brokerId, 3 - cluster.brokerId];
      await world.createTopic("t", [survivor]);
      await commitAll(admin);
      await admin.close();
      await sleep(host.clock, 1000);
      const machine = world.machines[victim - 1];
      let callCount = 0;
      machine.disk.crashAtCall(1, ({ action }) => {
        if (action === "write" && callCount++ === killCount) {
          machine.crash("kill");
        }
        return machine.isCrashed;
      });
      await cluster.deleteTopic({ name: "t" });
      await trashAdmin.undelete((await trashAdmin.list())[0], "u");
      isDone = !machine.isCrashed;
      machine.disk.clearFaults();
      machine.crash("kill");
      const offsets = await fetchAll(host, [world.broker(survivor)], "u");
      deepStrictEqual(offsets, SAVED, `killed at write ${killCount + 1}`);
      machine.restart();
      await world.start(victim);
    }, {
      overridesOf: () => ({
        ...SETTINGS,
        "offsets.topic.replication.factor": 2,
      }),
    });
  }
  ok(killCount > 4, `${killCount} kills`);
});

/** Makes calls of a method fail while `fails` is true of their path; returns a function that undoes this. */
function failCalls(
  znodes: ZnodeClient,
  method: "create" | "get",
  fails: (path: string) => boolean,
): () => void {
  const prototype = Object.getPrototypeOf(znodes);
  const original = prototype[method];
  prototype[method] = function (path: string, ...rest: unknown[]) {
    // The cache of the tombstones reads with a watch.
    const isWatched = method === "get" && rest[0] !== undefined;
    return !isWatched && fails(path)
      ? Promise.reject(new Error("injected failure"))
      : original.call(this, path, ...rest);
  };
  return () => prototype[method] = original;
}

Deno.test("A part of the offsets is stored once although another part fails", async () => {
  const sim = simHost(3);
  await sim.run(async () => {
    const broker = await TestBroker.start(sim.host, SETTINGS);
    const topicId = await broker.createTopic("t", { partitionCount: 20 });
    const admin = adminOf(sim.host);
    await admin.alterGroupOffsets(
      "a",
      Array.from({ length: 20 }, (_, partition) => (
        { topic: "t", partition, offset: 1, metadata: "x".repeat(4000) }
      )),
    );
    const znodes = await broker.connectZnodes();
    let createCount = 0;
    const stop = failCalls(
      znodes,
      "create",
      (path) => path.includes("/offsets-") && ++createCount === 2,
    );
    try {
      await admin.deleteTopics(["t"]);
      await sleep(sim.host.clock, 5000);
    } finally {
      stop();
    }
    strictEqual(createCount, 4);
    const { names } = await znodes.children(tombstonePath(topicId));
    strictEqual(names.length, 2);
    await admin.close();
    await broker.stop();
  });
});

Deno.test("A topic that is deleted again during its restore keeps its offsets", async () => {
  const sim = simHost(4);
  await sim.run(async () => {
    const broker = await startWithOffsets(sim);
    const admin = adminOf(sim.host);
    await admin.deleteTopics(["t"]);
    const znodes = await broker.connectZnodes();
    const stop = failCalls(znodes, "get", (path) => path.includes("/offsets-"));
    try {
      await admin.undeleteTopic("t");
      await admin.alterGroupOffsets("a", [
        { topic: "t", partition: 0, offset: 99 },
      ]);
      await admin.deleteTopics(["t"]);
    } finally {
      stop();
    }
    await admin.undeleteTopic("t");
    deepStrictEqual(await fetchAll(sim.host, [broker], "t"), [99, 11, 12]);
    await admin.close();
    await broker.stop();
  });
});
