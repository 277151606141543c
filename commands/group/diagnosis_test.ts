// The diagnosis of a group's lag, on a simulated cluster whose group coordinator leads no topic.

import { deepEqual, doesNotMatch, equal, match, ok } from "node:assert/strict";
import { clusterSample } from "../../core/broker/monitor/cluster_sample.ts";
import { EndOffsets } from "../../core/broker/monitor/end_offsets.ts";
import { createGroupConsumer } from "../../core/client/group_consumer.ts";
import { createProducer } from "../../core/client/producer.ts";
import type { Diagnosis } from "../../core/coordinators/groups/progress/diagnosis.ts";
import { HOUR_MS } from "../../core/platform/base/units.ts";
import { JobTurn } from "../../core/platform/host/turns.ts";
import {
  consumerGroupHeartbeatRequest,
  consumerGroupHeartbeatResponse,
} from "../../core/platform/wire/kafka/messages/consumer_group_heartbeat.ts";
import { FakeProcess } from "../../core/testing/fakes/fake_process.ts";
import { CommandCluster } from "../../core/testing/scenarios/commands/world.ts";
import {
  type ApplicationOptions,
  startApplication,
} from "../../core/testing/scenarios/lag/application.ts";
import {
  startProducers,
  TROUBLES,
} from "../../core/testing/scenarios/lag/troubles.ts";

const CONFIG = { "bootstrap.servers": "b1:9092" };

interface Described {
  readonly group: string;
  readonly lag: number | null;
  readonly lagSeconds: number | null;
  readonly consumedPerSecond: number | null;
  readonly diagnosis: Diagnosis;
  readonly history: readonly { time: string; lag: number | null }[];
  readonly partitions: readonly Record<string, unknown>[];
}

interface Scene {
  readonly cluster: CommandCluster;
  /** Starts a consumer, which the end of the test stops. */
  start(
    name: string,
    options?: ApplicationOptions,
    config?: Record<string, string>,
  ): () => Promise<void>;
  describe(line: string): Promise<Described>;
  wait(seconds: number): Promise<void>;
}

function scene(name: string, test: (scene: Scene) => Promise<void>): void {
  Deno.test(name, () =>
    CommandCluster.run(async (cluster) => {
      const stops = new Set<() => Promise<void>>();
      await test({
        cluster,
        start: (name, options, config) => {
          const stop = startApplication(cluster.terminal.host, name, {
            ...CONFIG,
            ...config,
          }, options);
          stops.add(stop);
          return () => {
            stops.delete(stop);
            return stop();
          };
        },
        describe: async (line) =>
          JSON.parse(await cluster.kq(`group describe ${line} -o json`))[0],
        wait: (seconds) => cluster.sleep(seconds * 1000),
      });
      await Promise.all(Array.from(stops, (stop) => stop()));
    }));
}

async function write(
  cluster: CommandCluster,
  topic: string,
  count: number,
  ageMs = 0,
): Promise<void> {
  const timestamp = Math.floor(cluster.terminal.host.clock.wallMs() - ageMs);
  const line = JSON.stringify({ partition: 0, value: "x", timestamp });
  await cluster.kq(`produce ${topic} -i ndjson`, `${line}\n`.repeat(count));
}

async function metricOf(
  cluster: CommandCluster,
  group: string,
): Promise<(number | null)[]> {
  const { broker } = cluster.brokers.broker(4);
  const { positions } = await clusterSample(
    broker,
    new EndOffsets(broker, broker.shares.peers),
    new JobTurn(broker.host.clock),
  );
  return positions.flat().filter(({ groupId }) => groupId === group)
    .map(({ lag }) => lag);
}

for (
  const [protocol, wanted] of [["classic", /./], [
    "consumer",
    /hung|latest|rebalance/,
  ]] as const
) {
  scene(`each trouble gets its diagnosis: ${protocol}`, async (scene) => {
    const { cluster, start, wait } = scene;
    const troubles = Object.entries(TROUBLES).filter(([name]) =>
      wanted.test(name)
    );
    const names = troubles.map(([name]) => name);
    const stopWriting = await startProducers(
      cluster.terminal.host,
      CONFIG,
      (line) => cluster.kq(line),
      names,
    );
    const config = { "group.protocol": protocol };
    for (const name of names) start(name, {}, config);
    await wait(10);
    start("rebalance", {}, config);
    await wait(80);
    // A diagnosis must not depend on the moment.
    for (let round = 0; round < 3; round++) {
      await wait(7);
      const groups: Described[] = JSON.parse(
        await cluster.kq(
          `group describe ${names.join(" ")} --sample 0s -o json`,
        ),
      );
      troubles.forEach(([name, { kind, summary }], index) => {
        const { diagnosis } = groups[index];
        equal(diagnosis.kind, kind, `${name}: ${diagnosis.summary}`);
        match(diagnosis.summary, summary);
        equal(diagnosis.isStalled, false, name);
      });
    }
    await stopWriting();
  });
}

scene(
  "without a commit, the lag counts from the member's start",
  async (scene) => {
    const { cluster, start, describe, wait } = scene;
    const name = "a-uncommitted";
    await cluster.kq(`topic create ${name} --replica-assignment 3,3`);
    await write(cluster, name, 50, HOUR_MS);
    await cluster.kq(`offset seek ${name} ${name}:1 0 --execute`);
    equal((await describe(name)).lag, 50);
    start(name, {}, { "auto.offset.reset": "latest" });
    await wait(8);
    equal((await describe(name)).lag, 0);
    deepEqual(await metricOf(cluster, name), [0, 0]);
    await cluster.kq(`wait group ${name} --lag 0 --for 2s`);

    const failsToWait = async (): Promise<void> =>
      equal(
        (await cluster.attempt(`wait group ${name} --lag 0 --for 3s`)).exitCode,
        5,
      );
    await write(cluster, name, 3);
    await wait(2);
    const { lag, lagSeconds, partitions: [first] } = await describe(name);
    deepEqual([lag, first.startedAt, first.position], [3, 50, 53]);
    ok(lagSeconds! < 60);
    await failsToWait();

    // The new connection's first fetch is past the three records.
    await cluster.kill([3]);
    await cluster.restart([3]);
    equal((await describe(name)).lag, 3);
    await cluster.kill([4]);
    await cluster.restart([4]);
    // The new group coordinator does not know the start, so all records count.
    const unknown = await describe(`${name} --sample 1s`);
    deepEqual(
      [unknown.lag, unknown.partitions[0].lag, unknown.consumedPerSecond],
      [53, 53, null],
    );
    deepEqual(await metricOf(cluster, name), [53, 0]);
    const [listed] = JSON.parse(await cluster.kq("group list --lag -o json"));
    equal(listed.lag, 53);
    await failsToWait();
  },
);

scene("fetches are matched only where that is unambiguous", async (scene) => {
  const { cluster, start, describe, wait } = scene;
  const same = { "client.id": "app" };
  await cluster.kq("topic create t --replica-assignment 1");
  await write(cluster, "t", 5);
  start("a-hung", { topic: "t" }, same);
  start("a-uncommitted", { topic: "t" }, same);
  await wait(30);
  start("b-uncommitted", { topic: "t" }, same);
  await write(cluster, "t", 5);
  await wait(95);
  for (const name of ["a-hung", "a-uncommitted"]) {
    const { diagnosis, partitions } = await describe(name);
    deepEqual([diagnosis.kind, partitions[0].position], [
      "not-advancing",
      null,
    ]);
    match(diagnosis.summary, /other consumers have its client.id/);
  }
  // Its first fetch came long after those of the others.
  equal((await describe("b-uncommitted")).diagnosis.kind, "not-committing");
});

scene(
  "a stall is reported once, and idle or batch groups never",
  async (scene) => {
    const { cluster, start, describe, wait } = scene;
    const stalls = async (): Promise<[string, number][]> =>
      JSON.parse(
        await cluster.kq("cluster events --kind group-stalled -o json"),
      )
        .map((
          { group, count }: { group: string; count: number },
        ) => [group, count]);
    await cluster.kq("topic create old new quiet --replica-assignment 1");
    for (const topic of ["old", "new", "quiet"]) await write(cluster, topic, 1);
    const patient = { "max.poll.interval.ms": "290000" };
    start("old-hung", { topic: "old" }, patient);
    start("new-hung", { topic: "new" }, patient);
    start("idle-healthy", { topic: "quiet" });
    start("batch-job", { topic: "old", batchMs: 100_000 });
    start("old-uncommitted", { topic: "old" });
    await wait(3);
    await write(cluster, "old", 100, 2 * HOUR_MS);
    await write(cluster, "new", 100);
    await wait(110);
    deepEqual(await stalls(), [["old-hung", 1]]);
    const doctor = await cluster.attempt("doctor --only stalled-groups");
    deepEqual(doctor.stdout.match(/group "\S+" is stalled/g), [
      'group "old-hung" is stalled',
    ]);
    await wait(40);
    deepEqual(await stalls(), [["old-hung", 1]]);
    equal((await describe("batch-job")).diagnosis.kind, "unknown");
    const { history } = await describe("old-hung --history");
    deepEqual([history.length, history.at(-1)!.lag], [11, 100]);

    const piped = await cluster.attempt("group describe new-hung");
    doesNotMatch(piped.stdout, /Consumer/);
    match(
      piped.stderr,
      /note: new-hung: Consumer new-hung\S+ has committed nothing/,
    );
    const { stdout } = await cluster.attempt(
      "group describe new-hung --activity",
      {
        process: new FakeProcess({ stdoutIsTerminal: true }),
      },
    );
    match(stdout, /POSITION +END +LAST FETCH TIME[^]*new-hung: Consumer/);
    await wait(50);
    deepEqual(await stalls(), [["old-hung", 1]]);
  },
);

scene(
  "commits without joining are progress, and resets stay resets",
  async (scene) => {
    const { cluster, start, describe, wait } = scene;
    const resetCount = (): number =>
      cluster.brokers.broker(4).auditLines.filter((line) =>
        line.includes("offsets.reset")
      ).length;
    await cluster.kq("topic create assigned --replica-assignment 1");
    for (let run = 0; run < 2; run++) {
      await write(cluster, "assigned", 10);
      const stop = start("assigned");
      await wait(3);
      match(
        (await describe("assigned")).diagnosis.summary,
        /keeping up.*commits without joining/,
      );
      await stop();
      await wait(2);
    }
    equal(resetCount(), 0);
    await write(cluster, "assigned", 10);
    equal((await describe("assigned")).diagnosis.kind, "no-consumer");
    match(await cluster.kq("doctor --only idle-groups"), /has no members/);

    // This reader has the same client id, host and principal as the reset.
    const stopReading = cluster.startInBackground("consume assigned");
    await wait(2);
    await cluster.kq(
      "offset reset assigned --topic assigned --to-latest --execute",
    );
    equal(resetCount(), 1);
    await stopReading();

    start("assigned", { batchMs: 3000 });
    await write(cluster, "assigned", 10);
    await wait(5);
    await write(cluster, "assigned", 10);
    doesNotMatch(
      await cluster.kq("doctor --only idle-groups"),
      /has no members/,
    );
  },
);

scene(
  "a commit of records from the previous leader is no reset, but a later skip is",
  async ({ cluster, wait }) => {
    const resetCount = (): number =>
      cluster.brokers.broker(4).auditLines.filter((line) =>
        line.includes("offsets.reset")
      ).length;
    const partition = { topic: "t", partition: 0 };
    const readAll = async (from: number) => {
      const consumer = createGroupConsumer(
        cluster.terminal.host,
        {
          "bootstrap.servers": "b2:9092",
          "group.id": "g",
          "enable.auto.commit": "false",
        },
        undefined,
        { commitsStart: false },
      );
      consumer.assign([partition]);
      consumer.seek(partition, from);
      while ((await consumer.poll(500)).length === 0);
      return consumer;
    };
    await cluster.kq("topic create t --replica-assignment 1:2");
    await write(cluster, "t", 20);
    const consumer = await readAll(0);
    await consumer.commitSync([{ ...partition, offset: 5 }]);
    // After a minute, the next commit no longer counts as a continuation.
    await wait(70);
    await cluster.kill([1]);
    for (let i = 0; i < 6; i++) await consumer.poll(500);
    await consumer.commitSync([{ ...partition, offset: 10 }]);
    equal(resetCount(), 0);
    await consumer.close();

    await wait(70);
    const skipping = await readAll(15);
    await skipping.commitSync([{ ...partition, offset: 20 }]);
    equal(resetCount(), 1);
    await skipping.close();
  },
);

scene("a user sees only the topics that they may describe", async (scene) => {
  const { cluster, start, wait } = scene;
  await cluster.kq("topic create open secret --replica-assignment 1");
  await write(cluster, "open", 5);
  await write(cluster, "secret", 5);
  await cluster.kq("offset seek healthy secret 0 --execute");
  start("healthy", { topic: "open" });
  await wait(12);
  await cluster.kq("acl add tenant describe --group healthy");
  await cluster.kq("acl add tenant describe --topic open");
  const line = "group describe healthy --history -o json";
  match(await cluster.kq(line), /offsets? in secret:0/);
  const { stdout } = await cluster.attempt(line, { user: "tenant" });
  doesNotMatch(stdout, /secret/);
  const [{ diagnosis, history }]: Described[] = JSON.parse(stdout);
  match(diagnosis.summary, /keeping up.*may not describe are left out/);
  deepEqual(history, []);
});

scene(
  "the events of a group include its offset-out-of-range",
  async (scene) => {
    const { cluster, start, wait } = scene;
    await cluster.kq("topic create t --replica-assignment 1");
    await write(cluster, "t", 9);
    for (const group of ["a-healthy", "b-healthy"]) {
      await cluster.kq(`offset seek ${group} t 2 --execute`);
    }
    await cluster.kq("topic purge t --all --yes");
    const stop = start("a-healthy", { topic: "t" });
    await wait(3);
    await stop();
    const kind = /offset-out-of-range/;
    match(await cluster.kq("cluster events --group a-healthy"), kind);
    doesNotMatch(await cluster.kq("cluster events --group b-healthy"), kind);
  },
);

scene(
  "a group whose members keep failing at one offset is stuck",
  async (scene) => {
    const { cluster, start, describe, wait } = scene;
    await cluster.kq("topic create uncommitted --replica-assignment 1");
    await write(cluster, "uncommitted", 9);
    await cluster.kq("offset seek uncommitted uncommitted 4 --execute");
    for (let run = 0; run < 3; run++) {
      const stop = start("uncommitted");
      await wait(12);
      await stop();
    }
    match(
      (await describe("uncommitted")).diagnosis.summary,
      /at offset 4 .* 3 members in a row/,
    );
    await wait(60);
    equal((await describe("uncommitted")).diagnosis.kind, "no-consumer");
  },
);

scene(
  "a missing group's error names groups whose ids begin like it",
  async ({ cluster }) => {
    await cluster.kq("topic create t --replica-assignment 1");
    for (const group of ["app-1", "app-2"]) {
      await cluster.kq(`offset seek ${group} t:0 0 --execute`);
    }
    const { exitCode, stderr } = await cluster.attempt("group describe app");
    equal(exitCode, 4);
    match(stderr, /app-1.* app-2 exist; .* a new group.id/);
  },
);

scene(
  "aborted records do not wait for a consumer, and a group has one lag",
  async (scene) => {
    const { cluster, start, describe, wait } = scene;
    await cluster.kq("topic create t --replica-assignment 1");
    const producer = createProducer(cluster.terminal.host, {
      ...CONFIG,
      "transactional.id": "shop",
    });
    await producer.initTransactions();
    const transact = async (
      count: number,
      isCommitted: boolean,
    ): Promise<void> => {
      producer.beginTransaction();
      await Promise.all(
        Array.from(
          { length: count },
          () => producer.send({ topic: "t", value: new Uint8Array(1) }),
        ),
      );
      await (isCommitted
        ? producer.commitTransaction()
        : producer.abortTransaction());
    };
    await transact(3, true);
    await transact(150, false);
    start("a-hung", { topic: "t" }, { "isolation.level": "read_committed" });
    await wait(20);
    const lagsOf = async (name: string): Promise<unknown[]> => {
      const { lag, diagnosis } = await describe(name);
      const listed: Described[] = JSON.parse(
        await cluster.kq("group list --lag -o json"),
      );
      const waited = await cluster.attempt(
        `wait group ${name} --lag 0 --for 2s`,
      );
      return [
        Number(/a lag of (\d+)/.exec(diagnosis.summary)?.[1]),
        lag,
        listed.find(({ group }) => group === name)?.lag,
        ...await metricOf(cluster, name),
        waited.exitCode,
      ];
    };
    equal((await describe("a-hung")).diagnosis.kind, "keeping-up");
    deepEqual(await lagsOf("a-hung"), [0, 0, 0, 0, 0]);

    // Their fetches cannot be told apart, so their isolation level is unknown.
    for (const name of ["b-hung", "c-hung"]) {
      start(name, { topic: "t" }, {
        "isolation.level": "read_committed",
        "client.id": "app",
      });
    }
    await wait(20);
    deepEqual(await lagsOf("b-hung"), [152, 152, 152, 152, 5]);
    match(
      (await describe("b-hung")).diagnosis.summary,
      /includes 152 offsets of aborted transactions/,
    );
    await cluster.kq("offset seek unobserved t 3 --execute");
    match(
      (await describe("unobserved")).diagnosis.summary,
      /a lag of 152 offsets. The lag may include records of aborted/,
    );

    await transact(1, true);
    await transact(1, false);
    await wait(25);
    match(
      (await describe("a-hung")).diagnosis.summary,
      /committed nothing new/,
    );
    await producer.close();
  },
);

scene(
  "a member that exceeds its poll interval is the cause, until it advances",
  async (scene) => {
    const { cluster, start, describe, wait } = scene;
    await cluster.kq("topic create t --replica-assignment 1");
    await write(cluster, "t", 9);
    await cluster.kq("offset seek healthy t 4 --execute");
    const config = { "max.poll.interval.ms": "20000" };
    const stop = start("healthy", { topic: "t", batchMs: 25_000 }, config);
    await wait(65);
    const { diagnosis: { kind, summary, nextStep } } = await describe(
      "healthy",
    );
    equal(kind, "stuck");
    match(
      summary,
      /at offset 4 .* the member left.*poll timeout has expired/,
    );
    doesNotMatch(nextStep!, /skip/);
    await stop();
    start("healthy", { topic: "t" });
    await wait(10);
    equal((await describe("healthy")).diagnosis.kind, "keeping-up");
  },
);

scene(
  "a group that never gets to its first commit is stalled",
  async (scene) => {
    const { cluster, start, wait } = scene;
    await cluster.kq("topic create t --replica-assignment 1");
    await write(cluster, "t", 9);
    start("uncommitted", { topic: "t", batchMs: 45_000 }, {
      "max.poll.interval.ms": "30000",
    });
    await wait(350);
    const cause =
      /no committed offset in t:0, and \d members in a row began to read it at offset 0.* dropped out \d times.*poll timeout/s;
    match(
      await cluster.kq("cluster events --kind group-stalled -o json"),
      cause,
    );
    match(
      (await cluster.attempt(
        "doctor --only stalled-groups,idle-groups -o json",
      )).stdout,
      cause,
    );
  },
);

scene("a job between two runs is not an idle group", async (scene) => {
  const { cluster, start, wait } = scene;
  await cluster.kq("topic create t --replica-assignment 1");
  await write(cluster, "t", 3);
  const stop = start("healthy", { topic: "t" });
  await wait(10);
  await stop();
  await write(cluster, "t", 3);
  const doctor = (): Promise<string> => cluster.kq("doctor --only idle-groups");
  doesNotMatch(await doctor(), /has no members/);
  await wait(300);
  match(await doctor(), /has no members and a lag of 3/);
});

scene(
  "commits in one topic promise no drain while another topic is not read",
  async (scene) => {
    const { cluster, start, wait } = scene;
    await cluster.kq("topic create a b --replica-assignment 1");
    await write(cluster, "a", 2000);
    await write(cluster, "b", 5);
    await cluster.kq("offset seek a-slow b 0 --execute");
    start("a-slow", { topic: "a" });
    await wait(20);
    const [{ consumedPerSecond, drainSeconds }] = JSON.parse(
      await cluster.kq("group describe a-slow -o json"),
    );
    ok(consumedPerSecond > 0);
    equal(drainSeconds, null);
  },
);

scene(
  "a consumer that commits without joining is found after its first commit",
  async ({ cluster, describe, wait }) => {
    await cluster.kq("topic create assigned --replica-assignment 1");
    const at = { topic: "assigned", partition: 0 };
    const consumer = createGroupConsumer(cluster.terminal.host, {
      ...CONFIG,
      "group.id": "assigned",
      "client.id": "assigned",
      "enable.auto.commit": "false",
    });
    // As after a change of the leader, no broker has seen a fetch for this commit.
    await consumer.commitSync([{ ...at, offset: 0 }]);
    await write(cluster, "assigned", 10);
    consumer.assign([at]);
    while ((await consumer.poll(500)).length === 0);
    await consumer.commitSync();
    await wait(2);
    match(
      (await describe("assigned")).diagnosis.summary,
      /keeping up.*commits without joining/,
    );
    await consumer.close();
  },
);

scene(
  "an open transaction that holds a group's offsets is named",
  async (scene) => {
    const { cluster, start, describe, wait } = scene;
    await cluster.kq("topic create t --replica-assignment 1");
    await write(cluster, "t", 9);
    const producer = createProducer(cluster.terminal.host, {
      ...CONFIG,
      "transactional.id": "crashed",
      "transaction.timeout.ms": "600000",
    });
    await producer.initTransactions();
    producer.beginTransaction();
    await producer.sendOffsets(
      [{ topic: "t", partition: 0, offset: 5 }],
      { groupId: "healthy" },
    );
    start("healthy", { topic: "t" }, { "isolation.level": "read_committed" });
    await wait(30);
    const { kind, summary, nextStep } = (await describe("healthy")).diagnosis;
    equal(kind, "open-transaction", summary);
    match(summary, /committed offset in t:0, because an open transaction/);
    const [advised] = /txn list --producer-id \d+/.exec(nextStep!)!;
    equal(await cluster.kq(`${advised} -o name`), "crashed\n");
    await producer.abortTransaction();
    await wait(10);
    equal((await describe("healthy")).diagnosis.kind, "keeping-up");
    await producer.close();
  },
);

scene("no view of a group without a trend advises itself", async (scene) => {
  const { cluster, start, describe, wait } = scene;
  await cluster.kq("topic create t --replica-assignment 1");
  await write(cluster, "t", 2000);
  start("slow", { topic: "t" });
  await wait(3);
  const advice = async (flags: string): Promise<string> =>
    (await describe(`slow ${flags}`)).diagnosis.nextStep!;
  equal(await advice("--sample 30s"), "Run kq group describe slow --history.");
  doesNotMatch(await advice("--history"), /kq group describe/);
});

Deno.test("a group beyond the broker's budget is told so", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.kq("topic create t --replica-assignment 1");
    const { budgets } = cluster.brokers.broker(4).broker;
    Object.assign(budgets, { groupProgressBytes: 1000 });
    const stop = startApplication(cluster.terminal.host, "healthy", CONFIG, {
      topic: "t",
    });
    await cluster.sleep(5000);
    const { stderr } = await cluster.attempt(
      "group describe healthy --activity",
    );
    match(stderr, /broker 4 has no memory left to observe group .*healthy/);
    doesNotMatch(stderr, /once it has a consumer/);
    await stop();
  }));

for (const isOpen of [true, false]) {
  scene(
    `a session timeout tells whether the connection was open: ${isOpen}`,
    async ({ cluster, wait }) => {
      await cluster.kq("topic create t --replica-assignment 1");
      const client = await cluster.brokers.broker(4).connect();
      await cluster.kq("offset seek g t 0 --execute");
      await client.call(
        [consumerGroupHeartbeatRequest, consumerGroupHeartbeatResponse],
        1,
        {
          groupId: "g",
          memberId: "m",
          memberEpoch: 0,
          rebalanceTimeoutMs: 300_000,
          subscribedTopicNames: ["t"],
          topicPartitions: [],
        },
      );
      if (!isOpen) client.io.close();
      await wait(50);
      match(
        await cluster.kq(
          "cluster events --group g --kind group-emptied -o json",
        ),
        isOpen
          ? /ms, although its connection was still open/
          : /ms, and its connection had closed/,
      );
    },
  );
}
