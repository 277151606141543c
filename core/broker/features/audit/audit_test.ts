import {
  deepEqual,
  doesNotMatch,
  equal,
  match,
  notEqual,
  ok,
} from "node:assert/strict";
import { createAdmin } from "../../../client/admin.ts";
import { alterGroupOffsets } from "../../../client/admin/group_offsets.ts";
import { deleteRecords } from "../../../client/admin/partitions.ts";
import { alterShareGroupOffsets } from "../../../client/admin/share_offsets.ts";
import { MINUTE_MS } from "../../../platform/base/units.ts";
import { sleep } from "../../../platform/host/host.ts";
import { ErrorCode } from "../../../platform/wire/kafka/errors.ts";
import {
  deleteRecordsRequest,
  deleteRecordsResponse,
} from "../../../platform/wire/kafka/messages/delete_records.ts";
import {
  offsetCommitRequest,
  offsetCommitResponse,
} from "../../../platform/wire/kafka/messages/offset_commit.ts";
import { batchOf } from "../../../testing/fixtures/broker_fixture.ts";
import { withBrokers } from "../../../testing/fixtures/broker_world.ts";
import {
  tenantGrants,
  type TenantWorld,
  withTenants,
} from "../../../testing/fixtures/tenant_world.ts";
import { loadLazyModules } from "../../../testing/lazy_modules.ts";

await loadLazyModules();

const ENABLED = { "audit.topic.enable": "true" };

async function eventsOf(world: TenantWorld) {
  await world.settle();
  const text = await world.must("admin", "consume __kq_audit --until-end");
  return text.trim().split("\n").map((line) => JSON.parse(line));
}

Deno.test("each change reaches the audit topic with its principal and values, from any broker", () =>
  withTenants(3, ENABLED, async (world) => {
    await world.setGrants("alice", tenantGrants("a-"));
    await world.must(
      "alice",
      "topic create a-t --replication-factor 1 --config retention.ms=5000000",
    );
    await world.must("alice", "topic alter a-t --config retention.ms=-1");
    await world.must("alice", "produce a-t", "x\ny\n");
    await world.must("alice", "offset seek a-g a-t 2 --execute");
    await world.must("alice", "offset seek a-g a-t 1 --execute");
    await world.must("alice", "group delete a-g --yes");
    await world.must("alice", "topic alter a-t --partitions 2");
    await world.must("alice", "topic delete a-t --yes");
    await world.must("alice", "topic undelete a-t --as a-u");
    await world.must("admin", "acl add bob read --topic a-u");
    await world.must("admin", "acl remove bob read --topic a-u --yes");
    await world.must("admin", "quota set --user bob produce=1000");
    await world.must("admin", "quota set --user bob produce=2000");
    const changes = (await eventsOf(world)).filter(({ principal, result }) =>
      principal !== null && result === "ok"
    );
    const brief = (values: object | null) =>
      Object.entries(values ?? {}).filter(([key]) =>
        !["id", "host", "patternType", "resourceType"].includes(key)
      ).map((pair) => pair.join("=")).join();
    deepEqual(
      changes.toSorted((a, b) => a.time.localeCompare(b.time)).map((each) =>
        `${each.principal} ${each.action} ${each.resource} ${
          brief(each.before)
        } > ${brief(each.after)}`
      ),
      [
        "User:alice topic.create a-t  > partitions=1,replicationFactor=1,retention.ms=5000000",
        "User:alice topic.config a-t retention.ms=5000000 > retention.ms=-1",
        "User:alice offsets.reset a-g a-t:0= > a-t:0=2",
        "User:alice offsets.reset a-g a-t:0=2 > a-t:0=1",
        "User:alice group.delete a-g a-t:0=1 > ",
        "User:alice topic.partitions a-t partitions=1 > partitions=2",
        "User:alice topic.delete a-t partitions=2,replicationFactor=1,retention.ms=-1 > ",
        "User:alice trash.undelete a-u name=a-t > name=a-u",
        "User:admin acl.create a-u  > principal=User:bob,permission=Allow,operation=Read",
        "User:admin acl.delete a-u principal=User:bob,permission=Allow,operation=Read > ",
        "User:admin quota.alter user=bob producer_byte_rate= > producer_byte_rate=1000",
        "User:admin quota.alter user=bob producer_byte_rate=1000 > producer_byte_rate=2000",
      ],
    );
    ok(changes.every(({ address, client }) => address && client));
    ok(new Set(changes.map(({ broker }) => broker)).size > 1);
  }));

Deno.test("no secret is audited, not even under a misspelled name", () =>
  withTenants(
    1,
    { ...ENABLED, "password.encoder.secret": "key" },
    async (world) => {
      await world.must(
        "admin",
        "user create carol --mechanism SCRAM-SHA-512 --password-file -",
        "hunter2",
      );
      const admin = createAdmin(world.cluster.host(1), world.settings("admin"));
      for (
        const [name, value] of [
          ["listener.name.x.ssl.key.password", "hunter2"],
          ["ssl.key.pasword", "hunter2"],
          ["confluent.schema.registry.url", "http://u:hunter2@registry"],
        ]
      ) {
        await admin.incrementalAlterConfigs([{
          resource: { type: 4, name: "1" },
          changes: [{ name, operation: "set", value }],
        }]);
      }
      await admin.close();
      const events = await eventsOf(world);
      const text = JSON.stringify([events, world.cluster.broker(1).auditLines]);
      doesNotMatch(text, /hunter2|salt=/);
      match(text, /"ssl.key.pasword":"\[hidden\]"/);
      equal(
        events.find(({ action }) => action === "user.alter")
          .after["SCRAM-SHA-512"],
        "set",
      );
    },
  ));

Deno.test("no topic ACL lets a client write to, change or delete the audit topic", () =>
  withTenants(1, ENABLED, async (world) => {
    await world.setGrants("alice", [["All", "Topic", "*"], [
      "All",
      "Cluster",
      "kafka-cluster",
    ]]);
    notEqual((await world.kq("alice", "topic create __kq_audit")).exitCode, 0);
    await world.settle();
    for (
      const [user, line] of [
        ["alice", "topic alter __kq_audit --config retention.ms=1"],
        ["alice", "topic delete __kq_audit --yes"],
        ["alice", "produce __kq_audit"],
        ["admin", "produce __kq_audit -X client.id=__admin_client"],
      ]
    ) {
      notEqual(
        (await world.kq(user, line, { stdin: "forged\n" })).exitCode,
        0,
        line,
      );
    }
    const check = await world.kq(
      "admin",
      "acl check alice delete --topic __kq_audit",
    );
    equal(check.exitCode, 3);
    match(check.stdout, /only super users/);
    match(
      await world.must("alice", "consume __kq_audit --until-end"),
      /"User:alice".*"topic.config".*TOPIC_AUTHORIZATION_FAILED/,
    );
  }));

Deno.test("a denied read is audited, but a listing that hides a topic is not", () =>
  withTenants(1, ENABLED, async (world) => {
    await world.setGrants("bob", tenantGrants("b-"));
    await world.must("admin", "topic create a-read a-offsets a-hidden");
    await world.kq("bob", "topic list");
    await world.kq("bob", "consume a-read --until-end");
    const admin = createAdmin(world.cluster.host(1), world.settings("bob"));
    await admin.listGroupOffsets([
      { group: "b-g", partitions: [{ topic: "a-offsets", partition: 0 }] },
    ]);
    await admin.close();
    const denied = (await eventsOf(world)).flatMap((
      { action, principal, resource },
    ) => action === "authorize" ? [`${principal} ${resource}`] : []);
    deepEqual([...new Set(denied)], ["User:bob a-read", "User:bob a-offsets"]);
  }));

Deno.test("rejections are rate-limited for each principal, and changes are not", () =>
  withTenants(1, ENABLED, async (world) => {
    const names = Array.from({ length: 120 }, (_, index) => `t${index}`).join(
      " ",
    );
    await world.kq("bob", `topic create ${names}`);
    await world.kq("alice", "topic create mine");
    await world.kq("mallory", "topic list");
    await world.must("admin", `topic create ${names}`);
    await world.settle(MINUTE_MS);
    const events = await eventsOf(world);
    const count = (principal: string) =>
      events.filter((each) => each.principal === principal).length;
    deepEqual([count("User:bob"), count("User:admin")], [60, 120]);
    ok(count("User:alice") > 0);
    match(
      events.find(({ action }) => action === "authenticate").after.reason,
      /mallory/,
    );
    ok(
      events.find(({ action }) => action === "audit.omit").after.rejections >=
        180,
    );
    equal(
      world.cluster.broker(1).auditLines.filter((line) =>
        line.includes("User:admin")
      ).length,
      120,
    );
  }));

Deno.test("events wait while the audit topic is offline", () =>
  withTenants(
    2,
    { ...ENABLED, "offsets.topic.replication.factor": 1 },
    async (world) => {
      const { cluster } = world;
      // The ACLs of the setup are the first events, and create the topic.
      await world.settle(5000);
      const { controllerId } = cluster.broker(1).broker.cluster.image;
      await cluster.broker(controllerId).broker.cluster.moveReplicas(
        new Map([["__kq_audit", [{ index: 0, replicas: [2] }]]]),
      );
      await world.settle(5000);
      await cluster.broker(2).stop();
      await world.must("admin", "quota set --user bob produce=1000");
      await world.settle(MINUTE_MS);
      ok(
        cluster.broker(1).warnings.some((line) =>
          line.startsWith("Cannot write audit events")
        ),
      );
      await cluster.start(2);
      ok(
        (await eventsOf(world)).some(({ action }) => action === "quota.alter"),
      );
    },
  ));

Deno.test("a consumer that commits without joining a group is audited once", () =>
  withTenants(1, {}, async (world) => {
    await world.must("admin", "topic create t");
    const admin = createAdmin(world.cluster.host(1), world.settings("admin"));
    for (const offset of [1, 2, 3, 0]) {
      await admin.alterGroupOffsets("g", [{
        topic: "t",
        partition: 0,
        offset,
      }]);
    }
    await admin.close();
    const resets = world.cluster.broker(1).auditLines.filter((line) =>
      /offsets.reset.*: ok$/.test(line)
    );
    deepEqual(resets.map((line) => / to (\S+)/.exec(line)![1]), [
      '{"t:0":"1"}',
      '{"t:0":"0"}',
    ]);
  }));

/** The actions of the broker's audit lines and of its `admin-change` events that match. */
async function actionsOf(
  world: TenantWorld,
  pattern: RegExp,
): Promise<[audited: string[], events: string[]]> {
  const events = await world.must(
    "admin",
    "cluster events --kind admin-change",
  );
  return [
    world.cluster.broker(1).auditLines.join("\n").match(pattern) ?? [],
    events.match(pattern) ?? [],
  ];
}

Deno.test("the progress of several groups on one connection is audited once for each", () =>
  withTenants(1, {}, async (world) => {
    await world.must("admin", "topic create t");
    const admin = createAdmin(world.cluster.host(1), world.settings("admin"));
    for (const offset of [1, 2, 3]) {
      for (const group of ["a", "b"]) {
        await admin.alterGroupOffsets(group, [{
          topic: "t",
          partition: 0,
          offset,
        }]);
      }
    }
    admin.close();
    const [audited] = await actionsOf(world, /offsets\.reset.*: ok/g);
    equal(audited.length, 2);
  }));

for (const alter of [alterGroupOffsets, alterShareGroupOffsets]) {
  Deno.test(`a mirror's ${alter.name} is a reset only if it moves a group back`, () =>
    withTenants(1, {}, async (world) => {
      await world.must("admin", "topic create t");
      const { cluster } = createAdmin(
        world.cluster.host(1),
        world.settings("admin"),
      );
      // The first commit waits for the internal topics.
      await alter(cluster, "other", [{ topic: "t", partition: 0, offset: 0 }], {
        deadlineMs: cluster.deadline(),
      });
      for (const offset of [1, 2, 2, 3, 0]) {
        await alter(cluster, "g", [{ topic: "t", partition: 0, offset }], {
          deadlineMs: cluster.deadline(),
          isRoutine: true,
        });
        await sleep(cluster.host.clock, 1.5 * MINUTE_MS);
      }
      cluster.close();
      const [audited, events] = await actionsOf(
        world,
        /offsets\.\w+(?= "g")|(?<=group g, .*)offsets\.\w+/g,
      );
      deepEqual(audited, ["offsets.copy", "offsets.reset"]);
      deepEqual(events, ["offsets.reset"]);
    }));
}

Deno.test("a stream application's purge is audited, but is no administrative change", () =>
  withTenants(1, {}, async (world) => {
    const topic = "app-named-subscription-response-topic";
    await world.must("admin", `topic create ${topic}`);
    await world.must("admin", `produce ${topic}`, "a\nb\nc\n");
    const purges = [["kq", true], ["app-1-admin", false], [
      "kq",
      false,
    ]] as const;
    for (const [index, [clientId, isRoutine]] of purges.entries()) {
      const { cluster } = createAdmin(world.cluster.host(1), {
        ...world.settings("admin"),
        "client.id": clientId,
      });
      await deleteRecords(cluster, [{
        topic,
        partition: 0,
        beforeOffset: index + 1,
      }], { deadlineMs: cluster.deadline(), isRoutine });
      cluster.close();
    }
    deepEqual(await actionsOf(world, /records\.\w+|routine/g), [
      [
        "records.delete",
        "routine",
        "records.delete",
        "routine",
        "records.delete",
      ],
      ["records.delete"],
    ]);
  }));

Deno.test("a reset is audited after a failed attempt, for another topic, and with any member id", () =>
  withBrokers(1, async (cluster) => {
    const node = cluster.broker(1);
    await node.createTopic("t");
    await node.createTopic("u");
    await node.broker.offsetsTopic.ensure();
    await sleep(node.broker.host.clock, 2000);
    const commit = (
      client: typeof own,
      name: string,
      committedOffset: number,
      { memberId = "", committedMetadata = "" } = {},
    ) =>
      client.call([offsetCommitRequest, offsetCommitResponse], 8, {
        groupId: "g",
        generationIdOrMemberEpoch: -1,
        memberId,
        topics: [{
          name,
          partitions: [{
            partitionIndex: 0,
            committedOffset,
            committedMetadata,
          }],
        }],
      });
    const [other, own] = [await node.connect(), await node.connect()];
    await commit(other, "t", 1);
    await commit(other, "u", 2);
    await commit(own, "t", 5, { committedMetadata: "x".repeat(5000) });
    await commit(own, "t", 5);
    await commit(own, "u", 6);
    await commit(own, "u", 0, { memberId: "unknown" });
    const resets = node.auditLines.filter((line) =>
      /offsets.reset.*: ok$/.test(line)
    );
    deepEqual(resets.map((line) => / to (\S+)/.exec(line)![1]), [
      '{"t:0":"1"}',
      '{"u:0":"2"}',
      '{"t:0":"5"}',
      '{"u:0":"6"}',
      '{"u:0":"0"}',
    ]);
  }));

Deno.test("a reset that is appended but not replicated has an unknown outcome, unlike a misdirected one", () =>
  withBrokers(2, async (cluster) => {
    const node = cluster.broker(1);
    await node.createTopic("t");
    await node.broker.cluster.createTopic({
      name: "__consumer_offsets",
      assignments: new Map([[0, [1, 2]]]),
    });
    await sleep(node.broker.host.clock, 2000);
    const commit = async (id: number) => {
      const client = await cluster.broker(id).connect();
      await client.call([offsetCommitRequest, offsetCommitResponse], 8, {
        groupId: "g",
        topics: [{
          name: "t",
          partitions: [{
            partitionIndex: 0,
            committedOffset: 1,
            committedMetadata: "",
          }],
        }],
      });
      return cluster.broker(id).auditLines.at(-1)!;
    };
    match(await commit(2), /"test": NOT_COORDINATOR$/);
    cluster.machines[1].stall(2000);
    match(
      await commit(1),
      /\(the outcome is unknown: .*\): COORDINATOR_NOT_AVAILABLE$/,
    );
  }, { overridesOf: () => ({ "offsets.commit.timeout.ms": 200 }) }));

Deno.test("a deletion that times out is audited, even after a flood of rejections", () =>
  withBrokers(2, async (cluster) => {
    const node = cluster.broker(1);
    await node.broker.cluster.createTopic({
      name: "t",
      assignments: new Map([[0, [1, 2]]]),
    });
    await sleep(node.broker.host.clock, 2000);
    await node.broker.producer.produce(
      node.broker.cluster.image.topics.get("t")!,
      0,
      batchOf(["x", "y"]),
    );
    const client = await node.connect();
    cluster.machines[1].stall(2000);
    const names = [
      ...Array.from({ length: 100 }, (_, index) => `missing${index}`),
      "t",
    ];
    const { topics } = await client.call(
      [deleteRecordsRequest, deleteRecordsResponse],
      2,
      {
        topics: names.map((name) => ({
          name,
          partitions: [{ partitionIndex: 0, offset: 2 }],
        })),
        timeoutMs: 0,
      },
    );
    equal(topics.at(-1)!.partitions[0].errorCode, ErrorCode.REQUEST_TIMED_OUT);
    match(
      node.auditLines.join("\n"),
      /records.delete "t" from {"0":"0"} to {"0":"2"}.*REQUEST_TIMED_OUT/,
    );
  }));

Deno.test("aborts, compactions, backup claims and denied undeletes are audited, and ordinary transactions are not", () =>
  withTenants(2, ENABLED, async (world) => {
    await world.setGrants("alice", tenantGrants("a-"));
    await world.must(
      "alice",
      "topic create a-t --partitions 2 -c cleanup.policy=compact",
    );
    for (const partition of [0, 1]) {
      await world.must(
        "alice",
        `produce a-t -p ${partition} --key k --transactional-id a-x`,
        "x\n",
      );
    }
    await world.must("alice", "compact a-t");
    for (let count = 0; count < 2; count++) {
      await world.must("admin", "backup create --to /backups -t a-t");
    }
    const admin = createAdmin(world.cluster.host(1), world.settings("admin"));
    await admin.abortTransaction({
      topic: "a-t",
      partition: 0,
      producerId: 77,
      producerEpoch: 0,
      coordinatorEpoch: 0,
    });
    await admin.close();
    await world.must("alice", "topic delete a-t --yes");
    notEqual(
      (await world.kq("alice", "topic undelete a-t --as b-t")).exitCode,
      0,
    );
    const lines = (await eventsOf(world))
      .filter(({ action }) =>
        /^(transaction|records|backup|trash)\./.test(action)
      )
      .map(({ principal, action, resource, before, result }) =>
        [
          principal,
          action,
          before?.name ?? [],
          resource.replace("file://", ""),
          result,
        ].flat().join(" ")
      );
    deepEqual(lines.sort(), [
      "User:admin backup.claim /backups ok",
      "User:admin transaction.abort a-t ok",
      "User:alice records.compact a-t ok",
      "User:alice records.compact a-t ok",
      "User:alice trash.undelete a-t b-t TOPIC_AUTHORIZATION_FAILED",
    ]);
  }));

Deno.test("an erasure is audited with its counts, and without its data or condition", () =>
  withTenants(1, ENABLED, async (world) => {
    await world.must("admin", "topic create t -c cleanup.policy=compact");
    await world.must("admin", "produce t --key ada", "private\nprivate\n");
    await world.must("admin", "topic erase t --key ada --dry-run");
    await world.must("admin", "topic erase t --key ada --grep private --yes");
    const events = await eventsOf(world);
    deepEqual(
      events.filter(({ action }) => action === "records.erase")
        .map(({ resource, after }) => [resource, after]),
      [["t", { 0: "1 tombstone" }], ["t", { 0: "2 records" }]],
    );
    equal(/ada|private/.test(JSON.stringify(events)), false);
  }));

Deno.test("a deletion that the broker's setting forbids is audited with its topic", () =>
  withTenants(
    1,
    { ...ENABLED, "delete.topic.enable": "false" },
    async (world) => {
      await world.must("admin", "topic create t");
      notEqual((await world.kq("admin", "topic delete t --yes")).exitCode, 0);
      const deletions = (await eventsOf(world)).filter(({ action }) =>
        action === "topic.delete"
      );
      deepEqual(deletions.map(({ resource, result }) => [resource, result]), [[
        "t",
        "TOPIC_DELETION_DISABLED",
      ]]);
    },
  ));
