// A controller, and Apache Kafka brokers that depend on its control requests.

import {
  deepStrictEqual,
  match,
  ok,
  rejects,
  strictEqual,
} from "node:assert/strict";
import { openEmbeddedCoordinator } from "../../../ensemble/embedded.ts";
import { type Host, sleep } from "../../../platform/host/host.ts";
import {
  type FakeBroker,
  FakeCluster,
} from "../../../testing/fakes/fake_broker.ts";
import {
  testBroker,
  testImage,
  testPartition,
  testTopic,
} from "../../../testing/fixtures/image_fixture.ts";
import { simHost } from "../../../testing/sim/host.ts";
import { ErrorCode } from "../../../platform/wire/kafka/errors.ts";
import {
  leaderAndIsrRequest,
  leaderAndIsrResponse,
} from "../../../platform/wire/kafka/messages/leader_and_isr.ts";
import {
  stopReplicaRequest,
  stopReplicaResponse,
} from "../../../platform/wire/kafka/messages/stop_replica.ts";
import {
  updateMetadataRequest,
  updateMetadataResponse,
} from "../../../platform/wire/kafka/messages/update_metadata.ts";
import { openCluster } from "../cluster_member.ts";
import {
  type ClusterImage,
  partitionOf,
} from "../../metadata/cluster_image.ts";
import { ChannelManager } from "./channel_manager.ts";
import { reportLostDirectory } from "../../metadata/log_dir_events.ts";
import { encodeBroker } from "../../metadata/znode_layout.ts";

const LEADERS = 4;
const STOP = 5;
const METADATA = 6;
const NAMES = new Map([[LEADERS, "leaders"], [STOP, "stop"], [
  METADATA,
  "metadata",
]]);
const CONTROLLER = testBroker(9, { isKq: true });
const IMAGE = testImage([testBroker(1), testBroker(2), CONTROLLER], []);

interface World {
  readonly host: Host;
  readonly links: ChannelManager;
  readonly lines: readonly string[];
  readonly newsCount: () => number;
  /** The requests that a broker has received since the last call. */
  readonly heard: (id: number) => string[];
  readonly broker: (id: number) => FakeBroker;
  readonly pause: (durationMs?: number) => Promise<void>;
}

/** Runs a test with two brokers; `lost` lists their lost replicas as `broker index`. */
async function withBrokers(
  lost: ReadonlySet<string>,
  test: (world: World) => Promise<void>,
): Promise<void> {
  const sim = simHost(5, { name: "controller" });
  const cluster = new FakeCluster(sim, 2);
  const { NONE, KAFKA_STORAGE_ERROR } = ErrorCode;
  for (const broker of cluster.brokers) {
    broker.serve(leaderAndIsrRequest, leaderAndIsrResponse, (request) => ({
      errorCode: NONE,
      topics: request.topicStates.map(({ topicId, partitionStates }) => ({
        topicId,
        partitionErrors: partitionStates.map(({ partitionIndex }) => ({
          partitionIndex,
          errorCode: lost.has(`${broker.id} ${partitionIndex}`)
            ? KAFKA_STORAGE_ERROR
            : NONE,
        })),
      })),
    }));
    broker.serve(updateMetadataRequest, updateMetadataResponse, () => ({
      errorCode: NONE,
    }));
    broker.serve(stopReplicaRequest, stopReplicaResponse, () => ({
      errorCode: NONE,
      partitionErrors: [],
    }));
  }
  await sim.run(async () => {
    await cluster.start();
    const lines: string[] = [];
    let newsCount = 0;
    const links = new ChannelManager({
      host: sim.host,
      brokerId: 9,
      endpointOf: ({ endpoints }) => endpoints[0],
      timeoutMs: () => 30_000,
      onNews: () => newsCount++,
      logger: (line) => lines.push(line),
    });
    await test({
      host: sim.host,
      links,
      lines,
      newsCount: () => newsCount,
      heard: (id) =>
        cluster.broker(id).requests.splice(0)
          .flatMap(({ apiKey }) => NAMES.get(apiKey) ?? []),
      broker: (id) => cluster.broker(id),
      pause: (durationMs = 50) => sleep(sim.host.clock, durationMs),
    });
    links.close();
    cluster.stop();
  });
}

const withTopics = (
  image: ClusterImage,
  ...topics: Parameters<typeof testImage>[1]
) => testImage([...image.brokers.values()], topics);

const ID = "AAAAAAAAAAAAAAAAAAAAAQ";
const B = testTopic("b", [testPartition(0, [1, 2])], ID);
const ONE_TOPIC = withTopics(IMAGE, B);

Deno.test("each broker is sent the state that it lacks, exactly once", () =>
  withBrokers(new Set(), async ({ links, heard, pause }) => {
    links.publish(1, ONE_TOPIC, []);
    await pause();
    const all = ["metadata", "leaders"];
    deepStrictEqual([heard(1), heard(2)], [all, all]);
    links.publish(1, ONE_TOPIC, []);
    await pause();
    deepStrictEqual([heard(1), heard(2)], [[], []]);
    const shrunk = testPartition(0, [1, 2], { isr: [1], partitionEpoch: 1 });
    links.publish(1, withTopics(IMAGE, testTopic("b", [shrunk], ID)), []);
    await pause();
    deepStrictEqual([heard(1), heard(2)], [["metadata"], ["metadata"]]);
  }));

Deno.test("a change during an in-flight request waits its turn", () =>
  withBrokers(new Set(), async ({ links, heard, pause }) => {
    links.publish(1, ONE_TOPIC, []);
    links.publish(1, { ...ONE_TOPIC }, []);
    await pause();
    deepStrictEqual(heard(1), ["metadata", "leaders"]);
  }));

Deno.test("a re-registered broker gets the full state, and so do all in a new controller epoch", () =>
  withBrokers(new Set(), async ({ links, heard, pause }) => {
    links.publish(1, ONE_TOPIC, []);
    await pause();
    heard(1);
    heard(2);
    const { topics, topicsById } = ONE_TOPIC;
    const brokers = new Map(ONE_TOPIC.brokers).set(1, {
      ...testBroker(1),
      epoch: 50,
    });
    const next = { ...ONE_TOPIC, brokers, topics, topicsById };
    links.publish(1, next, []);
    await pause();
    const all = ["metadata", "leaders"];
    deepStrictEqual([heard(1), heard(2)], [all, ["metadata"]]);
    links.publish(2, next, []);
    await pause();
    deepStrictEqual([heard(1), heard(2)], [all, all]);
    links.close();
    links.askForReplicas(1);
    await pause();
    deepStrictEqual(heard(1), []);
  }));

Deno.test("a replica is offline for as long as its broker reports it", async () => {
  const lost = new Set(["2 0"]);
  await withBrokers(
    lost,
    async ({ links, heard, newsCount, pause, broker }) => {
      links.publish(1, ONE_TOPIC, []);
      await pause();
      deepStrictEqual(links.lostBy(B, 0), [2]);
      strictEqual(newsCount(), 1);
      heard(2);
      links.askForReplicas(2);
      await pause();
      deepStrictEqual(heard(2), ["leaders"]);
      strictEqual(newsCount(), 1, "it is no news");
      // Clients are not sent to it.
      const shrunk = testPartition(0, [1, 2], { isr: [1], partitionEpoch: 1 });
      links.publish(1, withTopics(IMAGE, testTopic("b", [shrunk], ID)), []);
      await pause();
      const [request] = broker(1).seen(METADATA).slice(-1);
      const [state] = request.body.topicStates[0].partitionStates;
      deepStrictEqual(state.offlineReplicas, [2]);
      lost.clear();
      links.askForReplicas(2);
      await pause();
      deepStrictEqual(links.lostBy(B, 0), []);
      strictEqual(newsCount(), 2);
    },
  );
});

Deno.test("a topic is deleted once every broker that depends on control requests has deleted it", () =>
  withBrokers(new Set(), async (world) => {
    const { links, heard, newsCount, pause, broker } = world;
    strictEqual(links.isGone(B, ONE_TOPIC), true, "nobody waits for a word");
    links.publish(1, ONE_TOPIC, []);
    await pause();
    strictEqual(links.isGone(B, ONE_TOPIC), false);
    strictEqual(newsCount(), 0);
    heard(1);
    broker(2).script(STOP, { delayMs: 1000 });
    links.publish(1, ONE_TOPIC, ["b"]);
    await pause();
    deepStrictEqual(heard(1), ["metadata", "stop"]);
    strictEqual(links.isGone(B, ONE_TOPIC), false);
    await pause(1000);
    strictEqual(newsCount(), 2);
    strictEqual(links.isGone(B, ONE_TOPIC), true);
    // An offline broker still has its data.
    const elsewhere = testTopic("b", [testPartition(0, [1, 3])], ID);
    strictEqual(links.isGone(elsewhere, ONE_TOPIC), false);
    links.meet(testImage([testBroker(3, { isKq: true })], []));
    strictEqual(links.isGone(elsewhere, ONE_TOPIC), true, "unless it is kq's");
  }));

Deno.test("requests to an unresponsive broker are retried, and the failure is eventually logged", () =>
  withBrokers(new Set(), async ({ links, lines, heard, pause, broker }) => {
    broker(1).script(LEADERS, "close", {
      respond: () => ({ errorCode: ErrorCode.STALE_BROKER_EPOCH }),
    });
    links.publish(1, ONE_TOPIC, []);
    await pause(1000);
    deepStrictEqual(heard(1).slice(-2), ["metadata", "leaders"]);
    deepStrictEqual(lines, []);
    broker(2).stop();
    links.publish(1, withTopics(IMAGE), []);
    await pause(20_000);
    strictEqual(lines.length, 1);
    match(lines[0], /cannot send a metadata update to broker 2/);
    await broker(2).start();
    await pause(1000);
    ok(heard(2).includes("metadata"));
  }));

Deno.test("a replica on a lost directory does not block a topic deletion, but another failure does", () =>
  withBrokers(new Set(), async ({ links, pause, broker }) => {
    const rejection = (errorCode: number) => ({
      respond: () => ({
        errorCode: 0,
        partitionErrors: [{ topicName: "b", partitionIndex: 0, errorCode }],
      }),
    });
    links.publish(1, ONE_TOPIC, []);
    await pause();
    broker(1).script(STOP, rejection(ErrorCode.KAFKA_STORAGE_ERROR));
    broker(2).script(STOP, rejection(ErrorCode.UNKNOWN_SERVER_ERROR));
    links.publish(1, ONE_TOPIC, ["b"]);
    await pause();
    strictEqual(links.isGone(B, ONE_TOPIC), false);
    strictEqual(broker(1).seen(STOP).length, 1);
    await pause(500);
    strictEqual(links.isGone(B, ONE_TOPIC), true);
    strictEqual(broker(1).seen(STOP).length, 1);
    strictEqual(broker(2).seen(STOP).length, 2);
  }));

Deno.test("brokers that watch the znodes get no requests, except for their replica states", () =>
  withBrokers(new Set(["1 0"]), async ({ links, heard, pause, broker }) => {
    const old = broker(2);
    for (const key of [LEADERS, STOP, METADATA]) old.ranges.delete(key);
    const brokers = [testBroker(1, { isKq: true }), testBroker(2), CONTROLLER];
    const image = testImage(brokers, [B]);
    links.publish(1, image, []);
    await pause();
    deepStrictEqual([heard(1), heard(2)], [[], []]);
    links.askForReplicas(1);
    await pause();
    deepStrictEqual(heard(1), ["leaders"]);
    deepStrictEqual(links.lostBy(B, 0), [1]);
  }));

Deno.test("the controller's decisions use the replica states that brokers report", () =>
  withBrokers(new Set(["2 0"]), async ({ host, heard, pause, broker }) => {
    const coordinator = await openEmbeddedCoordinator(host, "/data");
    const znodes = await coordinator.connect();
    const other = await coordinator.connect();
    const cluster = await openCluster({
      host,
      znodes,
      brokerId: 9,
      endpoints: CONTROLLER.endpoints,
      endpointBetweenBrokers: ({ endpoints }) => endpoints[0],
    });
    for (const id of [1, 2]) {
      const data = encodeBroker(testBroker(id), 0);
      await other.create(`/brokers/ids/${id}`, data, "ephemeral");
    }
    await pause();
    const assignments = new Map([[0, [2, 1]]]);
    await cluster.createTopic({ name: "t", assignments });
    await pause();
    strictEqual(partitionOf(cluster.image, "t", 0)?.leader, 1);
    // One broker has lost a directory, and has written a notification.
    heard(2);
    await reportLostDirectory(other, 2);
    await pause();
    deepStrictEqual(heard(2), ["leaders"]);
    broker(1).script(STOP, { delayMs: 1000 });
    await cluster.deleteTopic({ name: "t" });
    strictEqual(cluster.image.topics.size, 0);
    // The topic is no longer in use, but one broker still has its data.
    const again = { name: "t", assignments };
    await rejects(cluster.createTopic(again), {
      errorName: "TOPIC_ALREADY_EXISTS",
      message: "Topic 't' is marked for deletion.",
    });
    await pause(1500);
    await cluster.createTopic(again);
    await cluster.close();
    await coordinator.close();
  }));

Deno.test("brokers of the oldest releases get the oldest request versions", () =>
  withBrokers(new Set(), async ({ links, heard, pause, broker }) => {
    for (const key of [LEADERS, STOP, METADATA]) {
      broker(1).ranges.set(key, [0, 0]);
    }
    links.publish(1, ONE_TOPIC, []);
    await pause();
    links.publish(1, ONE_TOPIC, ["b"]);
    await pause();
    const all = ["metadata", "leaders", "metadata", "stop"];
    deepStrictEqual(heard(1), all);
  }));

Deno.test("kq brokers are notified of a topic deletion only in a mixed cluster", () =>
  withBrokers(new Set(), async ({ links, heard, pause }) => {
    const kq = [testBroker(1, { isKq: true }), CONTROLLER];
    links.publish(1, testImage(kq, [B]), ["b"]);
    await pause();
    deepStrictEqual(heard(1), []);
    const mixed = testImage([...kq, testBroker(2)], [B]);
    links.publish(1, mixed, []);
    links.publish(1, mixed, ["b"]);
    await pause();
    deepStrictEqual(heard(1), ["metadata", "stop"]);
    links.publish(1, mixed, ["b"]);
    await pause();
    links.publish(1, { ...mixed }, ["b"]);
    await pause();
    deepStrictEqual(heard(1), []);
  }));
