import { deepEqual, equal, match, rejects } from "node:assert/strict";
import { encodeUtf8 } from "../../platform/base/bytes.ts";
import { pbkdf2 } from "../../platform/base/hash.ts";
import { sleep } from "../../platform/host/host.ts";
import {
  scramCredential,
  scramMechanism,
} from "../../platform/security/sasl/scram_credential.ts";
import {
  CONTROLLER_PORT,
  type KraftWorld,
  type Settings,
  withKraftWorld,
} from "../../testing/fixtures/kraft_world.ts";
import { ErrorCode } from "../../platform/wire/kafka/errors.ts";
import { Channel } from "./channels.ts";
import { OPEN_QUORUM_CHANNEL } from "./controller_connection.ts";
import { formatStorage } from "./format.ts";

const BOTH = "broker,controller";
const NODES = { 1: BOTH, 2: BOTH, 3: "broker" } as const;
const MODULES = "org.apache.kafka.common.security";
const AUTHORIZER = {
  "authorizer.class.name":
    "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
};

function protocol(name: string): Settings {
  return {
    "listener.security.protocol.map": `PLAINTEXT:PLAINTEXT,CONTROLLER:${name}`,
  };
}

function sasl(mechanism: string, options: string): Settings {
  const module = mechanism === "PLAIN"
    ? "plain.PlainLoginModule"
    : "scram.ScramLoginModule";
  return {
    ...protocol("SASL_PLAINTEXT"),
    "sasl.mechanism.controller.protocol": mechanism,
    "listener.name.controller.sasl.enabled.mechanisms": mechanism,
    [`listener.name.controller.${mechanism.toLowerCase()}.sasl.jaas.config`]:
      `${MODULES}.${module} required ${options};`,
  };
}

function plain(user: string, password = "secret"): Settings {
  return sasl(
    "PLAIN",
    `username="${user}" password="${password}" user_node="secret" user_other="secret"`,
  );
}

/** Requests a session without authenticating. */
async function openSession(world: KraftWorld) {
  const { request, response, key } = OPEN_QUORUM_CHANNEL;
  const client = await world.connect(1, CONTROLLER_PORT);
  return await client.call([{ ...request, key }, { ...response, key }], 0, {
    clusterId: null,
    nodeId: -1,
    channel: Channel.session,
  });
}

Deno.test("a SASL controller listener admits only nodes with credentials", () =>
  withKraftWorld(NODES, async (world) => {
    world.settingsOf = (id) => plain("node", id === 3 ? "wrong" : "secret");
    await world.start([1, 2]);
    await rejects(world.start([3]), /reject this node: Cannot authenticate/);
    await rejects(openSession(world), /closed the connection/);
    world.settingsOf = () => plain("node");
    await world.start([3]);
    await world.untilSettled();
  }));

Deno.test("a channel ends with its SASL session, and the cluster keeps running", () =>
  withKraftWorld(NODES, async (world) => {
    world.settingsOf = () => ({
      ...plain("node"),
      "connections.max.reauth.ms": 5000,
    });
    await world.start();
    const { brokerEpoch } = world.broker(3).cluster;
    await sleep(world.host.clock, 16_000);
    match(
      world.lines.join("\n"),
      /3: The connection to the coordinator was lost/,
    );
    await world.untilSettled();
    equal(world.broker(3).cluster.brokerEpoch, brokerEpoch);
  }));

Deno.test("the start warns of reauthentication between voters, and its advice ends the elections", () =>
  withKraftWorld(NODES, async (world) => {
    const settings = { ...plain("node"), "connections.max.reauth.ms": 2000 };
    world.settingsOf = () => settings;
    await world.start();
    const [, key] = /causes elections.* set (\S+)=0/.exec(
      world.warnings.join("\n"),
    )!;
    for (const id of world.ids.reverse()) await world.stop(id);
    world.lines.length = 0;
    world.settingsOf = () => ({ ...settings, [key]: 0 });
    await world.start();
    await sleep(world.host.clock, 7000);
    equal(
      world.lines.filter((line) => line.includes("Leading in epoch")).length,
      1,
    );
    equal(world.lines.some((line) => line.includes("reauth")), false);
  }));

Deno.test("the users of --add-scram authenticate the nodes, and are applied once", () =>
  withKraftWorld(NODES, async (world) => {
    const mechanism = scramMechanism("SCRAM-SHA-256")!;
    const salt = encodeUtf8("salt");
    const credential = scramCredential(mechanism, {
      salt,
      iterations: 4096,
      saltedPassword: pbkdf2(mechanism.hash, encodeUtf8("secret"), salt, 4096),
    });
    world.settingsOf = () =>
      sasl(mechanism.name, 'username="node" password="secret"');
    for (const id of world.ids) {
      await formatStorage(world.machine(id).host, world.load(id).config, {
        clusterId: "c",
        scramUsers: ["node", "temporary"].map((name) => ({
          name,
          mechanism,
          credential,
        })),
      });
    }
    await world.start();
    const users = async () =>
      (await world.broker(3).cluster.clientEntities()).map(({ entity }) =>
        entity.user
      );
    deepEqual(await users(), ["node", "temporary"]);
    await world.broker(3).cluster.changeClientEntity(
      { user: "temporary" },
      () => new Map(),
    );
    for (const id of world.ids) world.kill(id);
    await world.start();
    deepEqual(await users(), ["node"]);
  }));

Deno.test("with an authorizer, controllers are super users and brokers need ClusterAction", () =>
  withKraftWorld(NODES, async (world) => {
    world.settingsOf = (id) => ({
      ...plain(id === 3 ? "other" : "node"),
      ...AUTHORIZER,
      "super.users": "User:node",
    });
    await world.start([1, 2]);
    await rejects(
      world.start([3]),
      /User:other lacks the permission ClusterAction/,
    );
    await world.broker(1).access!.store.change(
      {
        resourceType: "Cluster",
        name: "kafka-cluster",
        patternType: "Literal",
      },
      () => [{
        principal: "User:other",
        host: "*",
        operation: "ClusterAction",
        permission: "Allow",
      }],
    );
    await world.start([3]);
  }));

Deno.test("controllers that are not super users form no quorum, and log why", () =>
  withKraftWorld({ 1: BOTH, 2: BOTH }, async (world) => {
    world.settingsOf = () => ({
      ...AUTHORIZER,
      "allow.everyone.if.no.acl.found": "true",
    });
    const started = rejects(world.start(), /stopped/);
    await sleep(world.host.clock, 5000);
    equal(
      (await openSession(world)).errorCode,
      ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
    );
    match(world.lines.join("\n"), /User:ANONYMOUS is not in super.users/);
    await Promise.all(world.ids.map((id) => world.stop(id)));
    await started;
  }));

Deno.test("an unauthenticated client gets no session on a node with an authorizer", () =>
  withKraftWorld({ 1: BOTH }, async (world) => {
    world.settingsOf = () => AUTHORIZER;
    await world.start();
    equal(
      (await openSession(world)).errorCode,
      ErrorCode.CLUSTER_AUTHORIZATION_FAILED,
    );
  }));

Deno.test("a secured controller listener without keys or a mechanism stops the start", () =>
  withKraftWorld(NODES, async (world) => {
    world.settingsOf = () => protocol("SSL");
    await rejects(world.start([1]), /keystore/);
    world.settingsOf = () => protocol("SASL_PLAINTEXT");
    await rejects(
      world.start([3]),
      /sasl.mechanism.controller.protocol: expected/,
    );
    deepEqual(world.machine(1).host.disk.list("/data"), []);
  }));

function scram(user: string): Settings {
  return sasl("SCRAM-SHA-256", `username="${user}" password="${user}-secret"`);
}

Deno.test("controllers with SCRAM admit each other after they lost their disks", () =>
  withKraftWorld({ 1: BOTH, 2: BOTH, 3: BOTH }, async (world) => {
    world.settingsOf = () => scram("node");
    await world.start();
    const { clusterId } = world.broker(3);
    for (const id of [1, 2]) {
      world.kill(id);
      world.wipe(id);
    }
    await world.start([1, 2]);
    equal(world.broker(1).clusterId, clusterId);
  }));

Deno.test("a controller with a leader does not admit its own user once that is deleted", () =>
  withKraftWorld({ 1: BOTH, 2: "broker" }, async (world) => {
    world.settingsOf = () => scram("node");
    await world.start([1]);
    await world.broker(1).cluster.changeClientEntity(
      { user: "node" },
      () => new Map(),
    );
    await rejects(world.start([2]), /reject this node: Cannot authenticate/);
  }));
