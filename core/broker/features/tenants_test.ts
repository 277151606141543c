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
import { createShareConsumer } from "../../client/share/share_consumer.ts";
import { HOUR_MS } from "../../platform/base/units.ts";
import { batchOf } from "../../testing/fixtures/broker_fixture.ts";
import {
  type Grant,
  tenantGrants,
  type TenantWorld,
  withTenants,
} from "../../testing/fixtures/tenant_world.ts";
import { caseCount } from "../../testing/thoroughness.ts";
import { loadLazyModules } from "../../testing/lazy_modules.ts";
import { Authorizer } from "../auth/authorizer.ts";
import { deadLetterCheck } from "../handlers/configs/dead_letter_access.ts";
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

Deno.test("dead-letter settings need Read on the group and its topics, on every broker", () =>
  withTenants(2, {
    "offsets.topic.replication.factor": 1,
    "share.coordinator.state.topic.replication.factor": 1,
    "share.coordinator.state.topic.min.isr": 1,
  }, async (world) => {
    await world.must("admin", "topic create b-t");
    await world.must("admin", "produce b-t", "x\n");
    await world.must(
      "admin",
      "config set group g share.auto.offset.reset=earliest",
    );
    await world.must("admin", "consume b-t --share --group g -n 1");
    const alter = async (id: number, key: string, value: string) => {
      const { broker } = world.cluster.broker(id);
      const who = { principal: "User:alice", peerHost: "10.0.0.1" };
      const check = await deadLetterCheck(
        broker,
        new Authorizer(broker, who),
        "g",
        [key],
      );
      check!(new Map(), new Map([[key, value]]));
    };
    const topicKey = "errors.deadletterqueue.topic.name";
    const line = `config set group g ${topicKey}=dlq.a`;
    const grants: Grant[] = [["AlterConfigs", "Group", "g"], [
      "Write",
      "Topic",
      "dlq.a",
    ]];
    await world.setGrants("alice", grants);
    await fails(world, "alice", line, /Read on group g/);
    grants.push(["Read", "Group", "g"]);
    await world.setGrants("alice", grants);
    await fails(world, "alice", line, /Read on every topic/);
    for (const id of [1, 2]) {
      await rejects(alter(id, topicKey, "dlq.a"), /Read on every topic/);
      for (const part of ["record", "headers"]) {
        const key = `errors.deadletterqueue.copy.${part}.enable`;
        await rejects(alter(id, key, "TRUE"), /Read on every topic/);
        await alter(id, key, "false");
      }
    }
    await world.setGrants("alice", [...grants, ["Read", "Topic", "b-t"]]);
    for (const id of [1, 2]) await alter(id, topicKey, "dlq.a");
    await world.must("alice", line);

    const { image } = world.cluster.broker(1).broker.cluster;
    const { leader } = image.topics.get("__consumer_offsets")!.partitions[0];
    await world.cluster.broker(leader).stop();
    await rejects(alter(3 - leader, topicKey, "dlq.a"), {
      errorName: "COORDINATOR_NOT_AVAILABLE",
    });
  }));

Deno.test("a topic that a group reads later reaches its dead-letter topic only if the settings' owner may read it", () =>
  withTenants(1, {}, async (world) => {
    const grants: Grant[] = [["All", "Group", "g"], ["All", "Topic", "dlq.a"]];
    await world.setGrants("alice", grants);
    await world.must(
      "alice",
      "topic create dlq.a -c errors.deadletterqueue.group.enable=true",
    );
    const name = "config set group g errors.deadletterqueue.topic.name=dlq.a";
    await world.must("alice", `${name} share.auto.offset.reset=earliest`);
    // Neither of these makes her settings another's.
    await world.must(
      "admin",
      "config set group g share.delivery.count.limit=3",
    );
    await world.kq(
      "alice",
      "config unset group g errors.deadletterqueue.owner",
    );
    await world.must("admin", "topic create b-t");
    const lettersAfterRejection = async (then: () => Promise<unknown>) => {
      const count = () =>
        world.cluster.broker(1).broker.partitions.get("dlq.a", 0).log!
          .logEndOffset;
      await world.must("admin", "produce b-t", "x\n");
      const consumer = createShareConsumer(world.cluster.host(1), {
        ...world.settings("admin"),
        "group.id": "g",
      });
      consumer.subscribe(["b-t"]);
      for await (const record of consumer) {
        consumer.acknowledge(record, "reject");
        break;
      }
      await consumer.close();
      await world.settle(60_000);
      const before = count();
      await then();
      await world.settle(60_000);
      return [before, count()];
    };
    deepEqual(
      await lettersAfterRejection(() =>
        world.setGrants("alice", [...grants, ["Read", "Topic", "b-t"]])
      ),
      [0, 1],
    );
    match(
      world.cluster.broker(1).warnings.join("\n"),
      /User:alice chose the dead-letter topic, but lacks Read on topic b-t/,
    );
    await world.setGrants("alice", grants);
    deepEqual(await lettersAfterRejection(() => world.must("admin", name)), [
      1,
      2,
    ]);
  }));

Deno.test("a fetch that outlasts its session returns no records", () =>
  withTenants(1, { "connections.max.reauth.ms": 10_000 }, async (world) => {
    await world.must("admin", "topic create t");
    const consuming = world.kq(
      "admin",
      "consume t -n 1 -X fetch.max.wait.ms=300000 -X request.timeout.ms=400000",
    );
    await world.settle(60_000);
    await world.must("admin", "produce t", "x\n");
    // The client authenticates again, and only then gets the record.
    equal((await consuming).stdout, "x\n");
    match(
      world.cluster.broker(1).lines.join("\n"),
      /session expired while a fetch waited/,
    );
  }));

Deno.test("the brokers' client id needs Write on a topic that brokers do not write", () =>
  withTenants(1, {}, async (world) => {
    await world.must("admin", "topic create t");
    const line =
      "produce t -X client.id=__kq_broker -X enable.idempotence=false";
    const grants: Grant[] = [["ClusterAction", "Cluster", "kafka-cluster"], [
      "Describe",
      "Topic",
      "t",
    ]];
    await world.setGrants("bob", grants);
    await fails(world, "bob", line, DENIED, "x\n");
    await world.setGrants("bob", [...grants, ["Write", "Topic", "t"]]);
    await world.must("bob", line, "x\n");
    await world.setGrants("bob", grants);
    await world.must(
      "admin",
      "config set topic t errors.deadletterqueue.group.enable=true",
    );
    await world.must("bob", line, "x\n");
  }));

Deno.test("the brokers' client id grants no transaction and no other topic's records, and the audit topic names its writers", () =>
  withTenants(1, { "audit.topic.enable": "true" }, async (world) => {
    const asBroker = "-X client.id=__kq_broker";
    await world.must("admin", "topic create t");
    await world.must("admin", "produce t", "x\n");
    await world.setGrants("bob", [
      ["ClusterAction", "Cluster", "kafka-cluster"],
      ["Describe", "Topic", "*"],
      ["Write", "TransactionalId", "x"],
    ]);
    await fails(world, "bob", `consume t --until-end ${asBroker}`, DENIED);
    const write = `produce __kq_audit ${asBroker}`;
    await fails(world, "bob", `${write} --transactional-id x`, DENIED, "{}\n");
    await world.must("bob", `${write} -X enable.idempotence=false`, "{}\n");
    await world.settle();
    match(
      await world.must("admin", "consume __kq_audit --until-end"),
      /"principal":"User:bob".*"action":"audit.write"/,
    );
  }));

Deno.test("the audit topic cannot be compacted", () =>
  withTenants(1, {
    "audit.topic.enable": "true",
    "log.cleanup.policy": "compact",
  }, async (world) => {
    await world.must("admin", "topic create t");
    await world.settle();
    for (
      const line of [
        "config set topic __kq_audit cleanup.policy=compact",
        "config set topic __kq_audit cleanup.policy=delete,compact",
        "config unset topic __kq_audit cleanup.policy",
      ]
    ) await fails(world, "admin", line, /cannot be compacted/);
    await world.must("admin", "config set topic __kq_audit retention.ms=-1");
  }));

Deno.test("brokers write and read their own records with ClusterAction alone, and without quotas", () =>
  withTenants(2, { "offsets.topic.replication.factor": 1 }, async (world) => {
    const { cluster } = world;
    await cluster.createTopic("dlq.t", [1, 2]);
    await world.must(
      "admin",
      "config set topic dlq.t errors.deadletterqueue.group.enable=true",
    );
    await world.settle();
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
    match(
      auditLines.join("\n"),
      /schema\.write.*t-value.*User:alice.*TOPIC_AUTHORIZATION_FAILED/,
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
    const mentions = (log: "lines" | "warnings"): boolean =>
      world.cluster.brokers.some((broker) =>
        broker[log].some((line) => line.includes('"carol" was deleted'))
      );
    equal(mentions("lines"), true);
    equal(mentions("warnings"), false);
    await client.close();
  }));

// With scripts/thorough, it lasts an hour.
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
      await world.settle(HOUR_MS / caseCount(20, 4));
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

Deno.test("kq doctor counts the checks that lack a permission as skipped, and fails", () =>
  withTenants(1, {}, async (world) => {
    await world.setGrants("alice", tenantGrants("a-"));
    await world.must("alice", "topic create a-t");
    const { exitCode, stdout, stderr } = await world.kq("alice", "doctor");
    equal(exitCode, 1);
    match(
      stderr,
      / \d failed, \d\d skipped \(\d\d for lack of permission\)/,
      stdout,
    );
  }));

Deno.test("a denied ACL is printed only with its error", () =>
  withTenants(1, {}, async (world) => {
    const line = "acl add bob read --topic t";
    const { exitCode, stdout } = await world.kq("alice", line);
    deepEqual([exitCode, stdout], [1, ""]);
    match((await world.kq("alice", `${line} -o json`)).stdout, DENIED);
  }));

Deno.test("a command that exhausts the mutation quota reports its success", () =>
  withTenants(1, {}, async (world) => {
    await world.setGrants("alice", tenantGrants("a-"));
    await world.must("admin", "quota set --user alice mutations=0.1");
    for (
      const line of [
        "topic create a-t --partitions 5",
        "topic alter a-t --partitions 10",
        "topic delete a-t --yes",
      ]
    ) {
      await world.settle(60_000);
      await world.must("alice", line);
    }
  }));
