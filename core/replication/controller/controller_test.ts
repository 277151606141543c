// Controller election, and writes that conflict with concurrent ones.

import { deepEqual, equal, match, rejects } from "node:assert/strict";
import type { ZnodeClient } from "../../platform/coordination/znode_client.ts";
import { sleep } from "../../platform/host/host.ts";
import {
  moveIn,
  sessionWith,
  settled,
  withCoordinator,
} from "../../testing/fixtures/cluster_fixture.ts";
import { ErrorCode } from "../../platform/wire/kafka/errors.ts";
import { ZkError } from "../../platform/wire/zookeeper/errors.ts";
import { partitionOf } from "../metadata/cluster_image.ts";
import {
  encodeReassignment,
  REASSIGN_PARTITIONS,
} from "./reassignment/admin_znode_layout.ts";
import {
  CONTROLLER_EPOCH,
  deleteTopicPath,
  encodeEpoch,
  topicPath,
} from "../metadata/znode_layout.ts";

const ON_ONE = { name: "t", assignments: new Map([[0, [1]]]) };
const TO_TWO = [{ index: 0, replicas: [2] }];

/** A session for which another client changes a znode just before each of a number of writes to it. */
function crossed(real: ZnodeClient, path: string) {
  const crossings = { left: 0 };
  const cross = async (paths: readonly string[]) => {
    if (!paths.includes(path) || crossings.left === 0) return;
    crossings.left--;
    await real.set(path, (await real.get(path)).data, -1);
  };
  const znodes = sessionWith(real, {
    multi: async (operations) => {
      await cross(operations.map(({ path }) => path));
      return await real.multi(operations);
    },
    set: async (path, data, version) => {
      await cross([path]);
      return await real.set(path, data, version);
    },
  });
  return { znodes, crossings };
}

Deno.test("the broker with the lowest id takes over from an ended controller, and only it logs that", () =>
  withCoordinator(async (sim, _coordinator, join) => {
    const { cluster: first } = await join(1);
    const lines: string[] = [];
    const others = [];
    for (const id of [10, 3, 2]) {
      others.push(
        await join(id, { logger: (line) => lines.push(`${id}: ${line}`) }),
      );
    }
    for (const { cluster } of others) cluster.brokerEnded(1, first.brokerEpoch);
    await sleep(sim.host.clock, 1000);
    deepEqual(others.map(({ cluster }) => cluster.isController), [
      false,
      false,
      true,
    ]);
    equal(first.isController, false);
    deepEqual(lines, [
      "2: Took over from controller 1, which is down or unreachable",
    ]);
  }));

Deno.test("a broker that has left, or that knows only an old broker epoch, does not take over", () =>
  withCoordinator(async (sim, _coordinator, join) => {
    const { cluster: first } = await join(1);
    const { cluster: second } = await join(2);
    const { cluster: third } = await join(3);
    second.brokerEnded(1, first.brokerEpoch - 1);
    third.brokerEnded(1, first.brokerEpoch);
    await third.close();
    await sleep(sim.host.clock, 1000);
    deepEqual([first.isController, first.image.controllerId], [true, 1]);
  }));

Deno.test("a reassignment write is retried after a conflict, but not forever", () =>
  withCoordinator(async (_sim, coordinator, join) => {
    const { znodes, crossings } = crossed(
      await coordinator.connect(),
      topicPath("t"),
    );
    const { cluster } = await join(1, { znodes });
    await join(2);
    await cluster.createTopic(ON_ONE);
    crossings.left = Infinity;
    const [rejection] = await moveIn(cluster, "t", TO_TWO);
    match(rejection!.message, /Topic 't' is being modified concurrently/);
    crossings.left = 2;
    deepEqual(await moveIn(cluster, "t", TO_TWO), [null]);
    equal(cluster.isController, true);
  }));

Deno.test("partitions are not added to a topic that was changed concurrently", () =>
  withCoordinator(async (_sim, coordinator, join) => {
    const { znodes, crossings } = crossed(
      await coordinator.connect(),
      topicPath("t"),
    );
    const { cluster } = await join(1, { znodes });
    await cluster.createTopic(ON_ONE);
    crossings.left = Infinity;
    await rejects(cluster.createPartitions({ name: "t", totalCount: 2 }), {
      errorName: "INVALID_PARTITIONS",
    });
  }));

Deno.test("a controller that was deposed unknowingly finds out from a reassignment", () =>
  withCoordinator(async (_sim, _coordinator, join) => {
    const { cluster, znodes } = await join(1);
    await join(2);
    await cluster.createTopic(ON_ONE);
    await znodes.set(CONTROLLER_EPOCH, encodeEpoch(2), -1);
    await rejects(moveIn(cluster, "t", TO_TWO), {
      errorName: "NOT_CONTROLLER",
    });
    equal(cluster.isController, false);
  }));

Deno.test("a broker re-registers in a new session, and only then", () =>
  withCoordinator(async (sim, coordinator, join) => {
    const { cluster: first } = await join(1);
    let session = await coordinator.connect();
    let connect = () => {};
    const current = new Proxy(session, {
      get: (_, key) => Reflect.get(sessionWith(session, {}), key),
    });
    const znodes = sessionWith(current, {
      onState: (listener) => {
        connect = () => listener("connected");
        return () => {};
      },
    });
    const lines: string[] = [];
    const { cluster } = await join(2, {
      znodes,
      logger: (line) => lines.push(line),
    });
    connect();
    await sleep(sim.host.clock, 100);
    const former = session.sessionId;
    session = await coordinator.connect();
    await coordinator.expireSession(former);
    await settled(first, ({ brokers }) => !brokers.has(2));
    equal(cluster.isFenced, true);
    connect();
    await sleep(sim.host.clock, 1000);
    equal(cluster.isFenced, false);
    equal(first.image.brokers.get(2)?.epoch, cluster.brokerEpoch);
    deepEqual(lines, ["Broker 2 re-registered"]);
  }));

Deno.test("leadership returns to the preferred replicas at the next periodic check, without another event", () =>
  withCoordinator(async (sim, _coordinator, join) => {
    let isEnabled = false;
    const balance = () => ({ isEnabled, everyMs: 5000, percentage: 10 });
    const { cluster } = await join(1, { balance });
    await join(0);
    await cluster.createTopic({
      name: "t",
      assignments: new Map([[0, [1, 0]]]),
    });
    deepEqual(await moveIn(cluster, "t", [{ index: 0, replicas: [0, 1] }]), [
      null,
    ]);
    await sleep(sim.host.clock, 1000);
    equal(partitionOf(cluster.image, "t", 0)?.leader, 1);
    isEnabled = true;
    await sleep(sim.host.clock, 5000);
    equal(partitionOf(cluster.image, "t", 0)?.leader, 0);
  }));

Deno.test("a controller that was deposed unknowingly finds out from an election", () =>
  withCoordinator(async (sim, coordinator, join) => {
    const { cluster, znodes } = await join(2);
    const first = await join(1);
    await cluster.createTopic(ON_ONE);
    await znodes.set(CONTROLLER_EPOCH, encodeEpoch(2), -1);
    await coordinator.expireSession(first.znodes.sessionId);
    await sleep(sim.host.clock, 100);
    equal(cluster.isController, false);
  }));

Deno.test("an error other than a coordinator's rejection fences the controller's broker", () =>
  withCoordinator(async (sim, coordinator, join) => {
    const real = await coordinator.connect();
    let fault: Error | null = null;
    const znodes = sessionWith(real, {
      multi: (operations) =>
        fault ? Promise.reject(fault) : real.multi(operations),
    });
    const { cluster } = await join(2, { znodes });
    const first = await join(1);
    await cluster.createTopic(ON_ONE);
    fault = new ZkError("NO_AUTH", "/");
    await rejects(moveIn(cluster, "t", TO_TWO), { errorName: "NO_AUTH" });
    equal(cluster.isController, true);
    fault = new Error("unforeseen");
    await coordinator.expireSession(first.znodes.sessionId);
    await sleep(sim.host.clock, 100);
    equal(cluster.isFenced, true);
  }));

Deno.test("0 is a valid broker epoch", () =>
  withCoordinator(async (_sim, _coordinator, join) => {
    const { cluster } = await join(1);
    await join(2);
    await rejects(cluster.controlledShutdown(2, 0), {
      errorName: "STALE_BROKER_EPOCH",
    });
    await cluster.createTopic(ON_ONE);
    await moveIn(cluster, "t", [{ index: 0, replicas: [1, 2] }]);
    const { leaderEpoch, partitionEpoch } = partitionOf(cluster.image, "t", 0)!;
    const isr = [{ brokerId: 1, brokerEpoch: -1 }, {
      brokerId: 2,
      brokerEpoch: 0,
    }];
    const [{ errorCode }] = await cluster.changeIsrs([{
      topic: "t",
      index: 0,
      leaderEpoch,
      partitionEpoch,
      isr,
    }]);
    equal(errorCode, ErrorCode.INELIGIBLE_REPLICA);
  }));

Deno.test("a starting broker waits neither for its own previous registration nor for other brokers' partitions", () =>
  withCoordinator(async ({ host: { clock } }, coordinator, join) => {
    const { cluster } = await join(2);
    const first = await join(1);
    const { cluster: former } = await join(3);
    await cluster.createTopic({
      name: "t",
      assignments: new Map([[0, [1]], [1, [3]]]),
    });
    await coordinator.expireSession(first.znodes.sessionId);
    await settled(
      cluster,
      (image) => partitionOf(image, "t", 0)?.leader === -1,
    );
    const startMs = clock.monotonicMs();
    await join(3, { endedEpoch: () => former.brokerEpoch });
    equal(clock.monotonicMs() - startMs < 1000, true);
  }));

Deno.test("a topic that cannot be deleted blocks no other deletion, and is named", () =>
  withCoordinator(async (sim, _coordinator, join) => {
    const lines: string[] = [];
    const { cluster, znodes } = await join(1, {
      logger: (line) => lines.push(line),
    });
    const ask = async (...names: string[]) => {
      await znodes.multi(
        names.map((name) => ({
          kind: "create",
          path: deleteTopicPath(name),
          data: null,
          mode: "persistent",
        })),
      );
      await sleep(sim.host.clock, 100);
    };
    await ask("unknown");
    equal(cluster.isFenced, false);
    for (const name of ["a", "b"]) {
      await cluster.createTopic({ ...ON_ONE, name });
    }
    await znodes.create(`${topicPath("a")}/foreign`, null, "persistent");
    await ask("a", "b");
    deepEqual([...cluster.image.topics.keys()], ["a"]);
    match(lines[0], /^Controller: /);
  }));

Deno.test("a tool's reassignment znode keeps only the reassignments in progress", () =>
  withCoordinator(async (sim, _coordinator, join) => {
    const { cluster, znodes } = await join(1);
    await join(2);
    await cluster.createTopic(ON_ONE);
    const move = (topic: string) => ({ topic, partition: 0, replicas: [2] });
    const note = async (topic: string) => {
      await znodes.create(
        REASSIGN_PARTITIONS,
        encodeReassignment([move(topic)]),
        "persistent",
      );
      await sleep(sim.host.clock, 100);
      return await znodes.exists(REASSIGN_PARTITIONS) !== null;
    };
    deepEqual([await note("unknown"), await note("t")], [false, true]);
  }));

Deno.test("an existing topic name is rejected without waiting", () =>
  withCoordinator(async ({ host: { clock } }, _coordinator, join) => {
    const { cluster } = await join(1);
    await cluster.createTopic(ON_ONE);
    const startMs = clock.monotonicMs();
    await rejects(cluster.createTopic(ON_ONE), {
      errorName: "TOPIC_ALREADY_EXISTS",
    });
    equal(clock.monotonicMs() - startMs < 100, true);
  }));

Deno.test("an election is timed, and a pass that changes nothing does not count as one", () =>
  withCoordinator(async ({ host: { clock } }, _coordinator, join) => {
    const tookMs: number[] = [];
    const { cluster } = await join(1, { onElected: (ms) => tookMs.push(ms) });
    await sleep(clock, 5000);
    equal(tookMs.length, 0);
    await cluster.createTopic(ON_ONE);
    await sleep(clock, 1000);
    deepEqual(tookMs.map((ms) => ms < 1000), [true]);
  }));
