import { deepEqual, equal, match, ok, rejects } from "node:assert/strict";
import { ErrorCode } from "../../platform/wire/kafka/errors.ts";
import {
  alterPartitionReassignmentsRequest,
  alterPartitionReassignmentsResponse,
} from "../../platform/wire/kafka/messages/alter_partition_reassignments.ts";
import {
  createAclsRequest,
  createAclsResponse,
} from "../../platform/wire/kafka/messages/create_acls.ts";
import {
  describeConfigsRequest,
  describeConfigsResponse,
} from "../../platform/wire/kafka/messages/describe_configs.ts";
import {
  incrementalAlterConfigsRequest,
  incrementalAlterConfigsResponse,
} from "../../platform/wire/kafka/messages/incremental_alter_configs.ts";
import { Secret } from "../../platform/config/secret.ts";
import { openPassword } from "../../platform/security/stored_passwords.ts";
import { sleep } from "../../platform/host/host.ts";
import {
  CLUSTER_NAME,
  operations,
  permissions,
  resourceTypes,
} from "../../platform/security/acl/rule.ts";
import {
  CONTROLLER_PORT,
  type KraftWorld,
  withKraftWorld,
} from "../../testing/fixtures/kraft_world.ts";
import { TENANT_ELEMENTS } from "../dispatch/request_limits.ts";
import { ResourceType } from "../handlers/configs/config_changes.ts";

const { BROKER, BROKER_LOGGER, TOPIC } = ResourceType;
const NODES = { 1: "controller", 2: "broker", 3: "broker" } as const;
const ACLS = {
  "authorizer.class.name":
    "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  "allow.everyone.if.no.acl.found": "true",
};

type Resource = readonly [type: number, name: string];

async function set(
  world: KraftWorld,
  [resourceType, resourceName]: Resource,
  setting: string,
  through = 1,
): Promise<number> {
  const [name, value] = setting.split("=");
  const client = await world.connect(through, CONTROLLER_PORT);
  const { responses } = await client.call(
    [incrementalAlterConfigsRequest, incrementalAlterConfigsResponse],
    1,
    {
      resources: [{
        resourceType,
        resourceName,
        configs: [{ name, value, configOperation: 0 }],
      }],
      validateOnly: false,
    },
  );
  return responses[0].errorCode;
}

async function get(
  world: KraftWorld,
  [resourceType, resourceName]: Resource,
  key: string,
): Promise<string | null> {
  const client = await world.connect(1, CONTROLLER_PORT);
  const { results } = await client.call(
    [describeConfigsRequest, describeConfigsResponse],
    4,
    {
      resources: [{ resourceType, resourceName, configurationKeys: [key] }],
    },
  );
  return results[0].configs[0].value;
}

async function startWithTopic(world: KraftWorld): Promise<void> {
  await world.start();
  await world.untilSettled();
  await world.broker(2).cluster.createTopic({
    name: "t",
    assignments: new Map([[0, [2]]]),
  });
  await sleep(world.host.clock, 500);
}

Deno.test("a controller listener changes settings and reassigns partitions", () =>
  withKraftWorld(NODES, async (world) => {
    await startWithTopic(world);
    equal(await set(world, [TOPIC, "t"], "retention.ms=77"), 0);
    equal(await get(world, [TOPIC, "t"], "retention.ms"), "77");
    equal(
      await set(world, [TOPIC, "t"], "retention.ms=x"),
      ErrorCode.INVALID_CONFIG,
    );
    equal(await get(world, [BROKER, "3"], "node.id"), "3");
    const client = await world.connect(1, CONTROLLER_PORT);
    await client.call(
      [alterPartitionReassignmentsRequest, alterPartitionReassignmentsResponse],
      1,
      {
        topics: [{
          name: "t",
          partitions: [{ partitionIndex: 0, replicas: [3] }],
        }],
      },
    );
    await sleep(world.host.clock, 5000);
    deepEqual(
      world.broker(2).cluster.image.topics.get("t")!.partitions[0].replicas,
      [3],
    );
  }));

Deno.test("a controller listener changes an offline broker's settings while any broker runs", () =>
  withKraftWorld(NODES, async (world) => {
    await world.start();
    world.kill(2);
    equal(await set(world, [BROKER, "2"], "message.max.bytes=5000"), 0);
    for (
      const setting of [
        "cordoned.log.dirs=*",
        "log.dirs=/a",
        "listener.name.a.ssl.key.password=a",
      ]
    ) {
      equal(await set(world, [BROKER, "2"], setting), ErrorCode.INVALID_CONFIG);
    }
    await world.stop(3);
    equal(
      await set(world, [BROKER, "2"], "message.max.bytes=6000"),
      ErrorCode.BROKER_NOT_AVAILABLE,
    );
    await world.start([2]);
    equal(world.broker(2).config["message.max.bytes"], 5000);
  }));

Deno.test("a controller without a broker has its own settings and loggers", () =>
  withKraftWorld(NODES, async (world) => {
    await world.start();
    equal(await set(world, [BROKER, "1"], "max.connections=500"), 0);
    equal(await get(world, [BROKER, "1"], "max.connections"), "500");
    equal(await get(world, [BROKER, "1"], "process.roles"), "controller");
    equal(await set(world, [BROKER_LOGGER, "1"], "root=ERROR"), 0);
    equal(await get(world, [BROKER_LOGGER, "1"], "root"), "ERROR");
    match(world.lines.join("\n"), /1: Audit: logger.config/);
  }));

Deno.test("controllers relay concurrent requests to one broker without a timeout", () =>
  withKraftWorld(
    { 1: "controller", 2: "broker,controller", 3: "controller" },
    async (world) => {
      await startWithTopic(world);
      const startMs = world.host.clock.monotonicMs();
      const codes = await Promise.all(
        [1, 1, 2, 2, 3, 3].map((id) =>
          set(world, [TOPIC, "t"], `retention.ms=${id}`, id)
        ),
      );
      deepEqual(codes, [0, 0, 0, 0, 0, 0]);
      ok(world.host.clock.monotonicMs() - startMs < 2000);
    },
  ));

for (const superUserOn of [1, 2]) {
  Deno.test(`the controller's super users decide on a relayed request (set on node ${superUserOn})`, () =>
    withKraftWorld(NODES, async (world) => {
      world.settingsOf = (id) => ({
        ...ACLS,
        "super.users": id === superUserOn ? "User:ANONYMOUS" : "User:other",
      });
      await startWithTopic(world);
      const client = await world.connect(1, CONTROLLER_PORT);
      await client.call([createAclsRequest, createAclsResponse], 3, {
        creations: [{
          resourceType: resourceTypes.Topic,
          resourceName: "t",
          principal: "User:ANONYMOUS",
          host: "*",
          operation: operations.AlterConfigs,
          permissionType: permissions.Deny,
        }],
      });
      match(
        world.lines.join("\n"),
        /Audit: acl.create "t".* by User:ANONYMOUS/,
      );
      equal(
        await set(world, [TOPIC, "t"], "retention.ms=1"),
        superUserOn === 1 ? 0 : ErrorCode.TOPIC_AUTHORIZATION_FAILED,
      );
    }));
}

Deno.test("a relayed request is denied if only the controller has an authorizer", () =>
  withKraftWorld(NODES, async (world) => {
    world.settingsOf = (id) => id === 1 ? ACLS : {};
    await startWithTopic(world);
    equal(
      await set(world, [TOPIC, "t"], "retention.ms=1"),
      ErrorCode.CLUSTER_AUTHORIZATION_FAILED,
    );
  }));

/** Only the nodes have permissions, by their hosts. */
async function startWithTenant(world: KraftWorld): Promise<void> {
  world.settingsOf = () => ACLS;
  await startWithTopic(world);
  const { store } = world.controller(1)!.access!;
  const rules = [1, 2, 3].map((id) => ({
    principal: "User:ANONYMOUS",
    host: `n${id}`,
    operation: "All",
    permission: "Allow",
  } as const));
  await store.change({
    resourceType: "Cluster",
    name: CLUSTER_NAME,
    patternType: "Literal",
  }, () => rules);
  await store.change({
    resourceType: "Topic",
    name: "denied",
    patternType: "Literal",
  }, () => rules);
  await sleep(world.host.clock, 500);
}

Deno.test("a controller writes nothing for an unauthorized request", () =>
  withKraftWorld(NODES, async (world) => {
    await startWithTenant(world);
    const { tree } = world.controller(1)!.view!.store;
    const relayCount = () => tree.get("/admin")!.creations;
    const before = relayCount();
    equal(
      await set(world, [TOPIC, "denied"], "retention.ms=1"),
      ErrorCode.TOPIC_AUTHORIZATION_FAILED,
    );
    equal(
      await set(world, [BROKER, "2"], "max.connections=1"),
      ErrorCode.CLUSTER_AUTHORIZATION_FAILED,
    );
    const client = await world.connect(1, CONTROLLER_PORT);
    const { errorCode } = await client.call(
      [alterPartitionReassignmentsRequest, alterPartitionReassignmentsResponse],
      1,
      { topics: [] },
    );
    equal(errorCode, ErrorCode.CLUSTER_AUTHORIZATION_FAILED);
    equal(relayCount(), before);
    equal(await set(world, [TOPIC, "t"], "retention.ms=1"), 0);
    ok(relayCount() > before);
  }));

Deno.test("a controller limits the size and the elements of a tenant's request", () =>
  withKraftWorld(NODES, async (world) => {
    await startWithTenant(world);
    const describe = async (count: number, resourceName: string) =>
      await (await world.connect(1, CONTROLLER_PORT)).call(
        [describeConfigsRequest, describeConfigsResponse],
        4,
        {
          resources: Array(count).fill({
            resourceType: BROKER,
            resourceName,
            configurationKeys: null,
          }),
        },
      );
    equal(
      (await describe(TENANT_ELEMENTS, "2")).results.length,
      TENANT_ELEMENTS,
    );
    await rejects(describe(TENANT_ELEMENTS + 100, "2"));
    await rejects(describe(100, "2".repeat(30_000)));
    match(
      world.lines.join("\n"),
      /too many array elements[^]*exceeds the limit of/,
    );
  }));

Deno.test("a KRaft-style broker stores a password without a secret, and encrypts it when it has one", () =>
  withKraftWorld(NODES, async (world) => {
    const key = "listener.name.a.ssl.key.password";
    const stored = () =>
      world.broker(2).cluster.image.brokerConfigs.get(2)!.get(key)!;
    await world.start();
    equal(await set(world, [BROKER, "2"], `${key}=hunter2`), 0);
    equal(await get(world, [BROKER, "2"], key), null);
    equal(openPassword(stored(), null), "hunter2");
    await world.stop(2);
    world.settingsOf = () => ({ "password.encoder.secret": "s" });
    await world.start([2]);
    equal(openPassword(stored(), null), null);
    equal(openPassword(stored(), new Secret("s")), "hunter2");
    equal(world.lines.join("\n").includes("hunter2"), false);
  }));
