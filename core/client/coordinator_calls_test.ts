import { deepStrictEqual, strictEqual } from "node:assert/strict";
import { FakeCluster } from "../testing/fakes/fake_broker.ts";
import { serveGroups } from "../testing/fakes/fake_group.ts";
import { simHost } from "../testing/sim/host.ts";
import { apiKeys } from "../platform/wire/kafka/api_keys.ts";
import { ErrorCode, type KafkaError } from "../platform/wire/kafka/errors.ts";
import { type Admin, createAdmin } from "./admin.ts";

async function withAdmin(
  use: (admin: Admin, fake: FakeCluster) => Promise<void>,
): Promise<void> {
  const sim = simHost(3);
  const fake = new FakeCluster(sim, 2);
  serveGroups(fake, fake.broker(2));
  await sim.run(async () => {
    await fake.start();
    const admin = createAdmin(sim.host, {
      "bootstrap.servers": fake.bootstrap,
      "default.api.timeout.ms": "5000",
    });
    await use(admin, fake);
    admin.close();
  });
  fake.stop();
}

const T0 = { topic: "t", partition: 0 };

async function offsets(admin: Admin, groups: readonly string[]) {
  const found = await admin.listGroupOffsets(
    groups.map((group) => ({ group, partitions: [T0] })),
  );
  return found.map(({ group, value, error }) => [
    group,
    value?.[0].offset ?? error?.message,
  ]);
}

Deno.test("offsets of many groups are fetched in one request to each coordinator", () =>
  withAdmin(async (admin, fake) => {
    for (const [index, group] of ["a", "b", "c"].entries()) {
      const [{ error }] = await admin.alterGroupOffsets(group, [
        { ...T0, offset: index },
      ]);
      strictEqual(error, null);
    }
    const found = await offsets(admin, ["c", "a", "b"]);
    deepStrictEqual(found, [["c", 2], ["a", 0], ["b", 1]]);
    strictEqual(fake.broker(2).seen(apiKeys.OffsetFetch).length, 1);
    strictEqual(fake.broker(1).seen(apiKeys.OffsetFetch).length, 0);
  }));

Deno.test("a loading coordinator is retried, and one that has moved is looked up again", () =>
  withAdmin(async (admin, fake) => {
    const failing = (errorCode: number) => ({
      respond: () => ({ groups: [{ groupId: "a", topics: [], errorCode }] }),
    });
    fake.broker(2).script(
      apiKeys.OffsetFetch,
      failing(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS),
      failing(ErrorCode.NOT_COORDINATOR),
      "close",
    );
    deepStrictEqual(await offsets(admin, ["a"]), [["a", -1]]);
    strictEqual(fake.broker(2).seen(apiKeys.OffsetFetch).length, 4);
  }));

Deno.test("an error that lasts until the deadline is reported per group", () =>
  withAdmin(async (admin, fake) => {
    fake.broker(2).script(
      apiKeys.OffsetFetch,
      ...Array.from({ length: 200 }, () => ({
        respond: () => ({
          groups: [{
            groupId: "a",
            topics: [],
            errorCode: ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
          }],
        }),
      })),
    );
    const [[, message]] = await offsets(admin, ["a"]);
    strictEqual(String(message).startsWith("Group a: "), true, `${message}`);
  }));

for (const delayMs of [500, 600, 700, 800, 900]) {
  Deno.test(`the deadline during a lookup of ${delayMs} ms does not hide the retried error`, () =>
    withAdmin(async (admin, fake) => {
      fake.state.createTopic("t");
      const group = {
        groupId: "a",
        topics: [],
        errorCode: ErrorCode.NOT_COORDINATOR,
      };
      const partitions = [{
        partitionIndex: 0,
        errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER,
      }];
      for (const broker of fake.brokers) {
        for (let count = 0; count < 20; count++) {
          broker.script(apiKeys.FindCoordinator, { delayMs });
          broker.script(apiKeys.Metadata, { delayMs });
          broker.script(apiKeys.OffsetFetch, {
            respond: () => ({ groups: [group] }),
          });
          broker.script(apiKeys.ListOffsets, {
            respond: () => ({ topics: [{ name: "t", partitions }] }),
          });
        }
      }
      const results = [
        ...await admin.listGroupOffsets([{ group: "a", partitions: [T0] }]),
        ...await admin.listOffsets([{ ...T0, timestampMs: -1 }]),
      ];
      deepStrictEqual(
        results.map(({ error }) => (error as KafkaError).errorName),
        ["NOT_COORDINATOR", "NOT_LEADER_OR_FOLLOWER"],
      );
    }));
}

Deno.test("brokers that support only one group per request get a request for each", () =>
  withAdmin(async (admin, fake) => {
    const place = { nodeId: 2, host: "broker2", port: 9092, errorCode: 0 };
    for (const broker of fake.brokers) {
      broker.ranges.set(apiKeys.FindCoordinator, [0, 3]);
      broker.ranges.set(apiKeys.OffsetFetch, [1, 7]);
      broker.script(
        apiKeys.FindCoordinator,
        ...Array.from({ length: 10 }, () => ({ respond: () => place })),
      );
    }
    fake.broker(2).script(
      apiKeys.OffsetFetch,
      ...[7, 8].map((committedOffset) => ({
        respond: () => ({
          topics: [{
            name: "t",
            partitions: [{
              partitionIndex: 0,
              committedOffset,
              metadata: "",
              errorCode: 0,
            }],
          }],
        }),
      })),
    );
    deepStrictEqual(await offsets(admin, ["a", "b"]), [["a", 7], ["b", 8]]);
  }));

Deno.test("an unexpected error of a coordinator names the group, the broker and the error", () =>
  withAdmin(async (admin, fake) => {
    const errorCode = ErrorCode.UNKNOWN_SERVER_ERROR;
    fake.broker(2).script(apiKeys.OffsetFetch, {
      respond: () => ({ groups: [{ groupId: "a", topics: [], errorCode }] }),
    });
    const [[, message]] = await offsets(admin, ["a"]);
    strictEqual(
      message,
      "Group a on broker 2: The broker had an unexpected error (UNKNOWN_SERVER_ERROR): see its log.",
    );
  }));
