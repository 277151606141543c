import { deepStrictEqual, ok, rejects, strictEqual } from "node:assert/strict";
import { FakeCluster } from "../testing/fakes/fake_broker.ts";
import { limitToRelease } from "../testing/fakes/old_broker.ts";
import { type SimHost, simHost } from "../testing/sim/host.ts";
import { apiKeys } from "../platform/wire/kafka/api_keys.ts";
import {
  describeGroupsRequest,
  describeGroupsResponse,
} from "../platform/wire/kafka/messages/describe_groups.ts";
import {
  findCoordinatorRequest,
  findCoordinatorResponse,
} from "../platform/wire/kafka/messages/find_coordinator.ts";
import {
  offsetFetchRequest,
  offsetFetchResponse,
} from "../platform/wire/kafka/messages/offset_fetch.ts";
import { type Admin, createAdmin } from "./admin.ts";
import { ConfigResourceType } from "./admin/types.ts";
import { createConsumer } from "./consumer.ts";
import { createProducer } from "./producer.ts";

/** One broker of a release, with the topic "t". */
async function withRelease(
  release: string,
  job: (scene: {
    readonly fake: FakeCluster;
    readonly admin: Admin;
    readonly sim: SimHost;
  }) => Promise<void>,
): Promise<void> {
  const sim = simHost(1);
  const fake = new FakeCluster(sim, 1);
  limitToRelease(fake.broker(1), release);
  fake.state.createTopic("t");
  await sim.run(async () => {
    await fake.start();
    const config = { "bootstrap.servers": fake.bootstrap };
    const admin = createAdmin(sim.host, config);
    await job({ fake, admin, sim });
    admin.close();
  });
  fake.stop();
}

async function produce(
  { fake, sim }: { readonly fake: FakeCluster; readonly sim: SimHost },
  record: { readonly headers?: { key: string; value: Uint8Array }[] } = {},
  config: { readonly [key: string]: string } = {},
): Promise<void> {
  const producer = createProducer(sim.host, {
    "bootstrap.servers": fake.bootstrap,
    ...config,
  });
  try {
    await producer.send({ topic: "t", value: "a", ...record });
  } finally {
    await producer.close();
  }
}

for (const release of ["0.10.0", "0.10.2", "1.1", "2.3", "2.8"]) {
  Deno.test(`Kafka ${release}: records are written and read`, async () => {
    await withRelease(release, async ({ fake, sim }) => {
      await produce({ fake, sim });
      const consumer = createConsumer(sim.host, {
        "bootstrap.servers": fake.bootstrap,
        "auto.offset.reset": "earliest",
        "isolation.level": "read_committed",
      });
      consumer.assign([{ topic: "t", partition: 0 }]);
      const values: string[] = [];
      while (values.length === 0) {
        for (const { records } of await consumer.poll(1000)) {
          for (const { value } of records) {
            values.push(new TextDecoder().decode(value!));
          }
        }
      }
      deepStrictEqual(values, ["a"]);
      consumer.close();
    });
  });
}

Deno.test("Kafka 0.10: looking up a topic does not create it", async () => {
  await withRelease("0.10.2", async ({ fake, admin }) => {
    fake.state.autoCreates = true;
    const [missing] = await admin.describeTopics(["missing"]);
    strictEqual(missing.error?.errorName, "UNKNOWN_TOPIC_OR_PARTITION");
    const [found] = await admin.describeTopics(["t"]);
    strictEqual(found.partitions.length, 1);
    deepStrictEqual([...fake.state.topics.keys()], ["t"]);
  });
});

Deno.test("Kafka 0.10: idempotence is disabled, unless it was explicitly requested", async () => {
  await withRelease("0.10.2", async ({ fake, sim }) => {
    await produce({ fake, sim });
    await rejects(
      produce({ fake, sim }, {}, { "enable.idempotence": "true" }),
      {
        message: "broker1:9092 (Kafka 0.10.2) cannot assign producer ids " +
          "(enable.idempotence, transactional.id): it requires Kafka 0.11 or " +
          "later",
      },
    );
  });
});

Deno.test("A feature that an old broker would lose or not read is rejected by name", async () => {
  const headers = [{ key: "h", value: new Uint8Array(1) }];
  await withRelease("0.10.2", async (scene) => {
    await rejects(produce(scene, { headers }), {
      message: "broker1:9092 (Kafka 0.10.2) cannot store headers of records: " +
        "it requires Kafka 0.11 or later",
    });
  });
  await withRelease("2.0", async (scene) => {
    await produce(scene, { headers });
    await rejects(produce(scene, {}, { "compression.type": "zstd" }), {
      message: "broker1:9092 (Kafka 2.0) cannot read zstd " +
        "(compression.type=zstd): it requires Kafka 2.1 or later",
    });
  });
});

Deno.test("Kafka 0.10: the error names transactions, not the coordinator lookup", async () => {
  await withRelease("0.10.2", async ({ fake, sim }) => {
    const producer = createProducer(sim.host, {
      "bootstrap.servers": fake.bootstrap,
      "transactional.id": "x",
    });
    await rejects(
      producer.initTransactions(),
      /cannot write in transactions: it requires Kafka 0\.11 or later$/,
    );
    await producer.close();
  });
});

Deno.test("Kafka before 1.1: brokers cannot change their own configuration", async () => {
  for (const release of ["0.10.2", "0.11", "1.0"]) {
    await withRelease(release, async ({ admin }) => {
      for (const name of ["", "1"]) {
        const resource = { type: ConfigResourceType.broker, name };
        const change = { name: "k", operation: "set", value: "1" } as const;
        const message =
          `broker1:9092 (Kafka ${release}) cannot change the configuration ` +
          "of brokers: it requires Kafka 1.1 or later";
        const reported = (asked: Promise<{ readonly error: Error | null }[]>) =>
          asked.then(([{ error }]) => error?.message, (error) => error.message);
        const changes = [{ resource, changes: [change] }];
        strictEqual(
          await reported(admin.incrementalAlterConfigs(changes)),
          message,
        );
        const all = [{ resource, configs: { k: "1" } }];
        strictEqual(await reported(admin.alterConfigs(all)), message);
      }
    });
  }
});

Deno.test("Leader epochs are not sent if Metadata may report stale ones", async () => {
  for (const [release, epoch] of [["2.3", -1], ["2.4", 5]] as const) {
    await withRelease(release, async ({ fake, admin }) => {
      fake.state.partition("t", 0)!.leaderEpoch = 5;
      const [{ error }] = await admin.listOffsets([
        { topic: "t", partition: 0, timestampMs: -1 },
      ]);
      strictEqual(error, null);
      const [{ body }] = fake.broker(1).seen(apiKeys.ListOffsets);
      strictEqual(body.topics[0].partitions[0].currentLeaderEpoch, epoch);
    });
  }
});

Deno.test("A timestamp lookup on Kafka 0.10.0 is rejected by name; earliest and latest work", async () => {
  await withRelease("0.10.0", async ({ admin }) => {
    const at = (timestampMs: number) => ({
      topic: "t",
      partition: 0,
      timestampMs,
    });
    const [end, time] = await admin.listOffsets([at(-1), at(5)]);
    strictEqual(end.value?.offset, 0);
    ok(
      time.error?.message.endsWith(
        "(Kafka 0.10.0) cannot find offsets by time: it requires Kafka " +
          "0.10.1 or later",
      ),
    );
  });
});

Deno.test("Kafka 0.10: the error names the request after a coordinator lookup, not the lookup", async () => {
  await withRelease("0.10.2", async ({ admin }) => {
    const error = await admin.describeTransactions(["x"]).catch((e) => e);
    strictEqual(
      error.message,
      "broker1:9092 (Kafka 0.10.2) cannot describe transactions: it requires " +
        "Kafka 3.0 or later",
    );
  });
});

Deno.test("Kafka 0.10.0: a group that has offsets exists without members", async () => {
  await withRelease("0.10.0", async ({ fake, admin }) => {
    const broker = fake.broker(1);
    broker.serve(findCoordinatorRequest, findCoordinatorResponse, () => ({
      errorCode: 0,
      nodeId: 1,
      host: broker.sim.name,
      port: broker.port,
    }));
    broker.serve(
      describeGroupsRequest,
      describeGroupsResponse,
      ({ groups }) => ({
        groups: groups.map((groupId) => ({
          groupId,
          errorCode: 0,
          groupState: "Dead",
          protocolType: "",
          protocolData: "",
          members: [],
        })),
      }),
    );
    broker.serve(offsetFetchRequest, offsetFetchResponse, ({ groupId }) => ({
      topics: [{
        name: "t",
        partitions: [{
          partitionIndex: 0,
          committedOffset: groupId === "old" ? 3 : -1,
          metadata: "",
          errorCode: 0,
        }],
      }],
    }));
    limitToRelease(broker, "0.10.0");
    const [old, missing] = await admin.describeGroups(["old", "missing"]);
    strictEqual(old.value?.state, "Empty");
    ok(/does not exist/.test(missing.error!.message));
  });
});
