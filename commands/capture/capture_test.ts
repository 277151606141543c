// `kq capture`, its status and its removal, on a fake PostgreSQL. scripts/conformance/capture.ts uses real ones.

import { deepEqual, doesNotMatch, equal, match } from "node:assert/strict";
import { FakePostgres } from "../../core/testing/fakes/fake_postgres.ts";
import { CaptureWorld } from "../../core/testing/fixtures/capture_world.ts";
import { runCommand } from "../../core/testing/fixtures/command_world.ts";
import {
  type Grant,
  withTenants,
} from "../../core/testing/fixtures/tenant_world.ts";

const ONCE = "--table orders --until-end";

function test(
  name: string,
  body: (
    world: CaptureWorld,
    insert: (...keys: string[]) => void,
  ) => Promise<void>,
): void {
  Deno.test(name, () =>
    CaptureWorld.run({}, (world) => {
      const insert = (...keys: string[]): void => {
        for (const key of keys) {
          world.postgres.write("orders", null, [key, "0", "x"]);
        }
        world.postgres.commit();
      };
      insert("a", "b");
      return body(world, insert);
    }));
}

async function operations(world: CaptureWorld): Promise<string> {
  return (await world.records("orders")).map(({ op, key }) => `${op} ${key}`)
    .join(", ");
}

test("a dry run prints the SQL, and creates nothing", async (world) => {
  const { stdout, stderr } = await world.capture("--table orders --dry-run");
  match(
    stdout,
    /^CREATE PUBLICATION kq_shop FOR TABLE ONLY public.orders WITH .*;\n$/,
  );
  match(stderr, /would create the slot kq_shop\n.*would copy public.orders/);
  deepEqual([
    world.postgres.slot,
    world.postgres.publication,
    await world.kafka.kq("topic list -o name"),
  ], [null, null, []]);
  match(
    (await world.capture("--table order", 3)).stderr,
    /public.order does not exist/,
  );
  await world.capture("status", 4);
  await world.capture("remove --yes", 4);
});

test(
  "each run continues where the last one ended, and says that the slot holds WAL",
  async (world, insert) => {
    match(
      (await world.capture(ONCE)).stderr,
      /wrote 2 copied rows and 0 changes\nnote: the slot kq_shop keeps holding WAL/,
    );
    insert("c");
    world.postgres.truncate("orders");
    insert("a");
    await world.capture(ONCE);
    await world.capture(ONCE);
    equal(
      await operations(world),
      "read a, read b, insert c, truncate a, truncate b, truncate c, insert a",
    );
  },
);

test("a second instance stops the first, and idle tables hold no WAL", async (world) => {
  const first = world.start("--table orders");
  await world.sleep(5000);
  const second = world.start("--table orders");
  equal(await first.exitCode, 3);
  match(first.process.stderr, /taken over by another instance/);
  world.postgres.commit();
  await world.sleep(5000);
  deepEqual(
    JSON.parse((await world.capture("status --max-lag 10s -o json")).stdout),
    [
      {
        name: "shop",
        state: "following",
        tables: 1,
        secondsBehind: 0,
        bytesBehind: 0,
        retainedWalBytes: 0,
      },
    ],
  );
  await world.capture("remove --yes", 3);
  second.process.signal("SIGTERM");
  equal(await second.exitCode, 0);
  world.postgres.commit();
  await world.sleep(20_000);
  match(
    (await world.capture("status --max-lag 10s --max-wal 10", 1)).stderr,
    /more than --max-lag\n.*more than --max-wal/,
  );
});

test(
  "after lost changes, it stops, and a new copy writes only what differs",
  async (world, insert) => {
    const { postgres } = world;
    await world.capture(ONCE);
    postgres.write("orders", "a", null);
    insert("c");
    postgres.slot!.confirmedLsn = postgres.lsn;
    match(
      (await world.capture(ONCE, 3)).stderr,
      /changes were lost, because the slot kq_shop is past .* kq capture remove/,
    );
    postgres.slot = null;
    await world.capture(`${ONCE} --dry-run`, 3);
    match((await world.capture("status", 1)).stdout, /lost/);
    await world.capture("remove", 2);
    await world.capture("remove --dry-run");
    await world.capture(ONCE, 3);
    await world.capture("remove --yes");
    equal(postgres.publication, null);
    await world.capture(ONCE);
    equal(await operations(world), "read a, read b, read c, delete a");
  },
);

test(
  "a database with another history is found, even if its WAL has caught up",
  async (world, insert) => {
    const { postgres } = world;
    await world.capture(ONCE);
    postgres.checkpoint();
    const { lsn } = postgres;
    insert("c");
    await world.capture(ONCE);
    postgres.crash();
    Object.assign(postgres, { lsn, wal: [], isDown: false });
    insert("d");
    match((await world.capture(ONCE, 3)).stderr, /the database was restored/);
    equal(await operations(world), "read a, read b, insert c");
  },
);

test("a topic with other records, or a table that is left out, needs --yes", async (world) => {
  await world.kafka.kq("topic create orders");
  match((await world.capture(ONCE, 3)).stderr, /cleanup.policy=delete/);
  await world.kafka.kq("config set topic orders cleanup.policy=compact");
  await world.kafka.write("orders", ['{"a":1}'], "--key other -H op=other");
  match((await world.capture(ONCE, 2)).stderr, /may delete records for good/);
  equal(world.postgres.slot, null);
  await world.capture(`${ONCE} --yes`);
  await world.expectEqual("orders");
  match(
    (await world.capture("--table customers --until-end", 2)).stderr,
    /would stop writing public.orders/,
  );
  match(
    (await world.capture(`${ONCE} --format debezium`, 3)).stderr,
    /writes --format rows/,
  );
});

test(
  "a deleted topic is copied again, and more partitions stop the capture",
  async (world, insert) => {
    const capture = world.start("--table orders");
    await world.sleep(5000);
    await world.kafka.kq("topic delete orders --yes");
    insert("c");
    await world.sleep(150_000);
    await world.expectEqual("orders");
    await world.kafka.kq("topic alter orders -p 3 --yes");
    equal(await capture.exitCode, 3);
    match(capture.process.stderr, /got more partitions/);
  },
);

test("a row that is too large stops it with the next step, and is not skipped", async (world) => {
  await world.capture(ONCE);
  world.postgres.write("orders", null, ["c", "0", "x".repeat(2_000_000)]);
  world.postgres.commit();
  match(
    (await world.capture(ONCE, 3)).stderr,
    /too large for the topic orders.*max.message.bytes/,
  );
  await world.kafka.kq("config set topic orders max.message.bytes=3000000");
  await world.capture(ONCE);
  await world.expectEqual("orders");
});

test("a capture that has stopped during its copy is behind, even if the database is idle", async (world) => {
  world.postgres.write("orders", null, ["c", "0", "x".repeat(2_000_000)]);
  world.postgres.commit();
  await world.capture(ONCE, 3);
  await world.sleep(20_000);
  match(
    (await world.capture("status --max-lag 10s", 1)).stdout,
    /shop +stopped/,
  );
});

test("without Kafka, the status shows the WAL, and the slot can be dropped", async (world) => {
  await world.capture(ONCE);
  world.kafka.kill();
  match((await world.capture("status", 7)).stdout, /shop +stopped/);
  await world.capture("remove --yes", 7);
  equal(world.postgres.slot, null);
  world.postgres.crash();
  await world.capture(ONCE, 7);
});

test("a slot of another cluster's capture is left alone", async (world) => {
  await world.capture(ONCE);
  await world.kafka.kq("topic delete kq-capture.shop.internal --yes");
  match(
    (await world.capture(ONCE, 3)).stderr,
    /the slot kq_shop exists, but this Kafka cluster has no position/,
  );
});

test("no mistake prints a password", async (world) => {
  const url = "postgres://kq:s3cret@db/shop";
  for (
    const line of [
      `stauts ${url}`,
      `--table ${url}`,
      `--name ${url}`,
      `--format ${url}`,
      `--topic-prefix ${url}`,
      "host=db password=s3cret",
      `--url=${url}`,
      `${url}?sslmode=s3cret`,
      `${url}?s3cret`,
      "postgres://kq:s3cret/1@db/shop",
      "postgres://kq:s3cret%@db/shop",
      "mysql://kq:s3cret@db/shop",
    ]
  ) {
    doesNotMatch(
      (await world.capture(`${line} --table orders`, 2)).stderr,
      /s3cret/,
    );
  }
});

Deno.test("a dry run names each missing permission, before the topics exist", () =>
  withTenants(1, {}, async (world) => {
    const own = world.cluster.host(1),
      postgres = new FakePostgres(own.clock, "orders");
    const host = { ...own, openPostgres: () => postgres.open(own.clock) };
    const state = "kq-capture.shop.internal", grants: Grant[] = [];
    const dryRun = async () => {
      await world.setGrants("alice", grants);
      return await runCommand(
        [
          ..."capture postgres://kq@db/shop --table orders --dry-run".split(
            " ",
          ),
          ...world.flags("alice"),
        ],
        { host },
      );
    };
    for (
      const [operation, type, name] of [
        ["Read", "Topic", state],
        ["Read", "Topic", "orders"],
        ["Write", "TransactionalId", "kq-capture.shop"],
        ["Create", "Topic", "orders"],
        ["Create", "Topic", state],
        ["DescribeConfigs", "Topic", "orders"],
      ] as const
    ) {
      match(
        (await dryRun()).stderr,
        new RegExp(`not authorized to ${operation} the [a-z ]+ ${name};`),
      );
      grants.push([operation, type, name]);
    }
    equal((await dryRun()).exitCode, 0);
  }));
