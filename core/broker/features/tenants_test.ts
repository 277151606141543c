// What brokers do on a tenant's behalf needs the tenant's permissions, and none of their own.

import {
  deepEqual,
  equal,
  match,
  notEqual,
  ok,
  rejects,
} from "node:assert/strict";
import { createAdmin } from "../../client/admin.ts";
import { HOUR_MS } from "../../platform/base/units.ts";
import { batchOf } from "../../testing/fixtures/broker_fixture.ts";
import {
  tenantGrants,
  type TenantWorld,
  withTenants,
} from "../../testing/fixtures/tenant_world.ts";
import { loadLazyModules } from "../../testing/lazy_modules.ts";
import { TrashAdmin } from "./trash/trash_admin.ts";
import { BrokerSchemas } from "./validation/broker_schemas.ts";
import { registryUser } from "./validation/registry_access.ts";

await loadLazyModules();

async function fails(
  world: TenantWorld,
  user: string,
  line: string,
  reason: RegExp,
  stdin?: string,
): Promise<void> {
  const { exitCode, stdout, stderr } = await world.kq(user, line, { stdin });
  notEqual(exitCode, 0, line);
  match(stdout + stderr, reason);
}

const DENIED = /AUTHORIZATION_FAILED|not authorized|permission/i;

Deno.test("Create on the cluster neither fills another tenant's topic nor plants a shared one", () =>
  withTenants(1, { "auto.create.topics.enable": "true" }, async (world) => {
    await world.setGrants("alice", [...tenantGrants("a-"), [
      "Create",
      "Cluster",
      "kafka-cluster",
    ], ["Describe", "Topic", "*"]]);
    await world.must("alice", "topic create a-t");
    await world.must("alice", "topic delete a-t --yes");
    for (const name of ["b-t", "__transaction_state", "_schemas"]) {
      await fails(world, "alice", `topic undelete a-t --as ${name}`, DENIED);
    }
    await fails(
      world,
      "admin",
      "topic undelete a-t --as __transaction_state",
      /internal topic/,
    );
    for (const name of ["__consumer_offsets", "_schemas"]) {
      await fails(world, "alice", `topic create ${name}`, DENIED);
    }
    await fails(world, "alice", "produce _schemas", DENIED, "x\n");
    equal(world.cluster.broker(1).broker.cluster.image.topics.size, 0);
    await world.must("alice", "topic undelete a-t --as a-u");
  }));

Deno.test("an undelete counts against the mutation quota", () =>
  withTenants(1, {}, async (world) => {
    await world.setGrants("alice", tenantGrants("a-"));
    await world.must("admin", "topic create a-t --partitions 30");
    await world.must("admin", "topic delete a-t --yes");
    await world.must("admin", "quota set --user alice mutations=0.1");
    await world.settle();
    await world.must("alice", "topic undelete a-t");
    ok(
      world.cluster.broker(1).broker.quotas.mutationWaitMs({
        user: "alice",
        clientId: "",
      }) > 0,
    );
  }));

Deno.test("of an undelete and a purge at the same time, only one succeeds", () =>
  withTenants(2, {}, async (world) => {
    const [one, two] = world.cluster.brokers.map(({ broker }) =>
      broker.features.get(TrashAdmin)
    );
    for (const name of ["concurrent", "purged"]) {
      await world.must("admin", `topic create ${name}`);
      await world.must("admin", `topic delete ${name} --yes`);
      await world.settle();
      const [deleted] = await one.list();
      const purging = two.purge(new Set([name])).then(
        (names) => names.length > 0,
        () => false,
      );
      if (name === "purged") await purging.then(() => world.settle(100));
      const undeleting = one.undelete(deleted, name).then(
        () => true,
        () => false,
      );
      notEqual(await purging, await undeleting, name);
    }
  }));

Deno.test("naming a dead-letter topic needs Write on it", () =>
  withTenants(1, {}, async (world) => {
    const line = "config set group a-g errors.deadletterqueue.topic.name=dlq.b";
    await world.setGrants("alice", tenantGrants("a-"));
    await fails(world, "alice", line, /Write on topic dlq\.b/);
    await world.must("admin", line);
    await world.must(
      "alice",
      "config set group a-g share.delivery.count.limit=3",
    );
  }));

Deno.test("brokers write and read their own records with ClusterAction alone, and without quotas", () =>
  withTenants(2, { "offsets.topic.replication.factor": 1 }, async (world) => {
    const { cluster } = world;
    await cluster.createTopic("dlq.t", [1, 2]);
    await world.must(
      "admin",
      "quota set --user-defaults produce=10 consume=10",
    );
    const { broker } = cluster.broker(1);
    const startMs = broker.host.clock.monotonicMs();
    for (const index of [0, 1, 0, 1]) {
      await broker.producer.produce(
        broker.cluster.image.topics.get("dlq.t")!,
        index,
        batchOf(["x".repeat(10_000)]),
      );
    }
    for (const [index, each] of cluster.brokers.entries()) {
      const { registry } = await each.broker.features.get(BrokerSchemas)
        .registry();
      const schema = JSON.stringify({
        type: "fixed",
        name: "F",
        size: index + 1,
        doc: "x".repeat(10_000),
      });
      await registry.register(`s${index}`, { schema });
    }
    ok(broker.host.clock.monotonicMs() - startMs < 5000);
    await fails(
      world,
      "bob",
      "produce dlq.t -X client.id=__kq_broker",
      DENIED,
      "x\n",
    );
  }));

Deno.test("schema.registry.writers binds the REST API and direct writes", () =>
  withTenants(1, { "schema.registry.writers": "User:bob" }, async (world) => {
    for (const user of ["alice", "bob"]) {
      await world.setGrants(user, [["All", "Topic", "*"]]);
    }
    await world.must("bob", "schema compat t-value --set NONE");
    await fails(
      world,
      "alice",
      "schema compat t-value --set FULL",
      /schema\.registry\.writers/,
    );
    const { broker, auditLines } = world.cluster.broker(1);
    const change = async (name: string) =>
      await registryUser(broker, `User:${name}`, "10.0.0.1").require(
        "WRITE",
        "t",
      );
    await change("bob");
    await rejects(change("alice"), /not in schema\.registry\.writers/);
    ok(
      auditLines.some((line) => /schema\.write.*t-value.*User:bob/.test(line)),
    );
  }));

Deno.test("request bodies of the registry count against their user's quota", () =>
  withTenants(1, {}, async (world) => {
    await world.must("admin", "quota set --user alice produce=1000");
    await world.settle();
    const { broker } = world.cluster.broker(1);
    const send = (name: string, sizeBytes: number) =>
      registryUser(broker, `User:${name}`, "10.0.0.1").throttle!(sizeBytes);
    const startMs = broker.host.clock.monotonicMs();
    await send("bob", 1_000_000);
    equal(broker.host.clock.monotonicMs(), startMs);
    await send("alice", 20_000);
    ok(broker.host.clock.monotonicMs() - startMs > 5000);
    await rejects(send("alice", 1_000_000), { code: 42900 });
  }));

Deno.test("the connections of a deleted user end, and those of a user with a new password stay", () =>
  withTenants(2, {}, async (world) => {
    await world.must(
      "admin",
      "user create carol --mechanism SCRAM-SHA-256 --password-file -",
      "carol",
    );
    const client = createAdmin(
      world.cluster.host(1),
      world.settings("carol", "SCRAM-SHA-256"),
    );
    await client.describeCluster();
    await world.must("admin", "user rotate carol --password-file -", "another");
    await world.settle();
    await client.describeCluster();
    await world.must("admin", "user delete carol --yes");
    await world.settle();
    await rejects(client.describeCluster(), {
      errorName: "SASL_AUTHENTICATION_FAILED",
    });
    await client.close();
  }));

Deno.test("retention, compaction, groups, transactions and idle connections log no warning", () =>
  withTenants(2, {
    "audit.topic.enable": "true",
    "offsets.topic.replication.factor": 2,
  }, async (world) => {
    await world.setGrants("alice", tenantGrants("a-"));
    await world.settle();
    const counts = world.cluster.brokers.map(({ warnings }) => warnings.length);
    const idle = createAdmin(world.cluster.host(1), {
      ...world.settings("alice"),
      "connections.max.idle.ms": 2 * HOUR_MS,
    });
    await idle.describeCluster();
    for (const [name, policy] of [["a-t", "delete"], ["a-c", "compact"]]) {
      await world.must(
        "alice",
        `topic create ${name} --replication-factor 2 --config cleanup.policy=${policy} --config segment.ms=60000 --config retention.ms=60000`,
      );
    }
    for (let round = 0; round < 4; round++) {
      await world.must("alice", "produce a-t", "x\n");
      await world.must(
        "alice",
        "produce a-c --key k --transactional-id a-x",
        "x\n",
      );
      await world.must(
        "alice",
        "consume a-c --group a-g -n 1 -X auto.offset.reset=earliest",
      );
      await world.settle(HOUR_MS / 20);
    }
    await idle.close();
    ok(
      world.cluster.broker(1).lines.some((line) =>
        /^Deleted .* a-t-0/.test(line)
      ),
    );
    deepEqual(
      world.cluster.brokers.flatMap(({ warnings }, index) =>
        warnings.slice(counts[index])
      ),
      [],
    );
  }));

Deno.test("a user or client id can be named ..", () =>
  withTenants(1, {}, async (world) => {
    await world.must("admin", "quota set --user .. --client . produce=1000");
    match(await world.must("admin", "quota list"), /\.\. +\. /);
  }));
