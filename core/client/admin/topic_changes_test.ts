import { deepStrictEqual, match, strictEqual } from "node:assert/strict";
import { sleep } from "../../platform/host/host.ts";
import { FakeCluster } from "../../testing/fakes/fake_broker.ts";
import { limitToRelease } from "../../testing/fakes/old_broker.ts";
import { type SimHost, simHost } from "../../testing/sim/host.ts";
import { apiKeys } from "../../platform/wire/kafka/api_keys.ts";
import { ErrorCode } from "../../platform/wire/kafka/errors.ts";
import {
  createPartitionsRequest,
  createPartitionsResponse,
} from "../../platform/wire/kafka/messages/create_partitions.ts";
import {
  createTopicsRequest,
  createTopicsResponse,
} from "../../platform/wire/kafka/messages/create_topics.ts";
import {
  deleteTopicsRequest,
  deleteTopicsResponse,
} from "../../platform/wire/kafka/messages/delete_topics.ts";
import {
  describeConfigsRequest,
  describeConfigsResponse,
} from "../../platform/wire/kafka/messages/describe_configs.ts";
import { type Admin, createAdmin } from "../admin.ts";

/** A single-broker cluster that creates, grows and deletes topics; the topic "old" exists. */
async function scene(
  job: (
    parts: {
      readonly fake: FakeCluster;
      readonly admin: Admin;
      readonly sim: SimHost;
    },
  ) => Promise<void>,
  release?: string,
): Promise<void> {
  const sim = simHost(1);
  const fake = new FakeCluster(sim, 1);
  const broker = fake.broker(1);
  const { state } = fake;
  state.createTopic("old");
  broker.serve(createTopicsRequest, createTopicsResponse, ({ topics }) => ({
    topics: topics.map(({ name, numPartitions, replicationFactor }) => {
      if (state.topics.has(name)) {
        const errorCode = ErrorCode.TOPIC_ALREADY_EXISTS;
        return { name, errorCode, errorMessage: null };
      }
      state.createTopic(name, numPartitions);
      return { name, errorCode: 0, numPartitions, replicationFactor };
    }),
  }));
  broker.serve(
    deleteTopicsRequest,
    deleteTopicsResponse,
    ({ topics, topicNames }) => ({
      responses: [...topicNames, ...topics.map(({ name }) => name!)].map(
        (name) => ({
          name,
          errorCode: state.topics.delete(name)
            ? 0
            : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
        }),
      ),
    }),
  );
  broker.serve(
    createPartitionsRequest,
    createPartitionsResponse,
    ({ topics }) => ({
      throttleTimeMs: 0,
      results: topics.map(({ name, count }) => {
        const errorMessage = null;
        if (state.topics.get(name)!.partitions.length >= count) {
          const errorCode = ErrorCode.INVALID_PARTITIONS;
          return { name, errorCode, errorMessage };
        }
        state.createTopic(name, count);
        return { name, errorCode: 0, errorMessage };
      }),
    }),
  );
  if (release !== undefined) limitToRelease(broker, release);
  await sim.run(async () => {
    await fake.start();
    const admin = createAdmin(sim.host, {
      "bootstrap.servers": fake.bootstrap,
    });
    await job({ fake, admin, sim });
    admin.close();
  });
  fake.stop();
}

Deno.test("A change whose response was lost is not reported as a conflict", async () => {
  await scene(async ({ fake, admin }) => {
    const broker = fake.broker(1);
    broker.script(apiKeys.CreateTopics, "closeAfter");
    const created = await admin.createTopics([
      { name: "new", partitionCount: 3 },
      { name: "old", partitionCount: 3 },
    ]);
    deepStrictEqual(
      created.map(({ error, partitionCount }) => [
        error?.errorName,
        partitionCount,
      ]),
      [[undefined, 3], ["TOPIC_ALREADY_EXISTS", -1]],
    );

    broker.script(apiKeys.CreatePartitions, "closeAfter");
    const enlarged = await admin.createPartitions([
      { name: "new", partitionCount: 5 },
      { name: "old", partitionCount: 1 },
    ]);
    deepStrictEqual(enlarged.map(({ error }) => error?.errorName), [
      undefined,
      "INVALID_PARTITIONS",
    ]);

    broker.script(apiKeys.DeleteTopics, "closeAfter");
    const deleted = await admin.deleteTopics(["new", "missing"]);
    deepStrictEqual(deleted.map(({ error }) => error?.errorName), [
      undefined,
      "UNKNOWN_TOPIC_OR_PARTITION",
    ]);
    strictEqual(broker.seen(apiKeys.DeleteTopics).length, 2);
  });
});

Deno.test("A throttled change is retried after the broker's throttle time", async () => {
  await scene(async ({ fake, admin, sim }) => {
    const errorCode = ErrorCode.THROTTLING_QUOTA_EXCEEDED;
    const rejection = (throttleTimeMs: number) => ({
      respond: () => ({ throttleTimeMs, topics: [{ name: "b", errorCode }] }),
    });
    fake.broker(1).script(apiKeys.CreateTopics, rejection(4000));
    const startMs = sim.host.clock.monotonicMs();
    const [made] = await admin.createTopics([{ name: "b", partitionCount: 1 }]);
    strictEqual(made.error, null);
    strictEqual(sim.host.clock.monotonicMs() - startMs >= 4000, true);

    fake.broker(1).script(apiKeys.CreateTopics, rejection(90_000));
    const [late] = await admin.createTopics([{ name: "b", partitionCount: 1 }]);
    match(late.error!.message, /controller_mutation_rate.*another 90 s/);
  });
});

Deno.test("For Kafka 2.3, the counts of new topics come from its own configuration", async () => {
  await scene(async ({ fake, admin }) => {
    const broker = fake.broker(1);
    const values = new Map([
      ["num.partitions", "7"],
      ["default.replication.factor", "1"],
    ]);
    broker.serve(
      describeConfigsRequest,
      describeConfigsResponse,
      ({ resources: [{ resourceType, resourceName }] }) => ({
        throttleTimeMs: 0,
        results: [{
          errorCode: 0,
          errorMessage: null,
          resourceType,
          resourceName,
          configs: [...values].map(([name, value]) => ({
            name,
            value,
            readOnly: false,
            isSensitive: false,
          })),
        }],
      }),
    );
    limitToRelease(broker, "2.3");
    const [created] = await admin.createTopics([{ name: "n" }]);
    deepStrictEqual(
      [created.error, created.partitionCount, created.replicationFactor],
      [null, 7, 1],
    );
  }, "2.3");
  await scene(async ({ admin }) => {
    const error = await admin.createTopics([{ name: "n" }]).catch((e) => e);
    match(
      error.message,
      /\(Kafka 0\.10\.2\) cannot use .*specify both.*Kafka 0\.11 or later$/,
    );
  }, "0.10.2");
});

Deno.test("If the time runs out, the broker's last error is reported, not the timeout", async () => {
  await scene(async ({ fake, admin, sim }) => {
    const broker = fake.broker(1);
    broker.serve(
      deleteTopicsRequest,
      deleteTopicsResponse,
      async ({ topicNames, timeoutMs }) => {
        await sleep(sim.host.clock, timeoutMs + 500);
        const errorCode = ErrorCode.REQUEST_TIMED_OUT;
        return { responses: topicNames.map((name) => ({ name, errorCode })) };
      },
    );
    limitToRelease(broker, "0.10.2");
    const [{ error }] = await admin.deleteTopics(["old"]);
    match(error!.message, /old is still there.*delete\.topic\.enable=true/);
  }, "0.10.2");
});
