// A principal with few permissions calls every API. Apache Kafka 3.9.1's responses are in
// testdata/conformance/access_answers.json, recorded by `scripts/conformance/run --client
// "access control" --record`.

import { deepStrictEqual, ok, strictEqual } from "node:assert/strict";
import { encodeScramCredential } from "../../platform/security/sasl/scram_credential.ts";
import {
  type AccessResults,
  askAll,
  askers,
  brokerRequests,
  kafkaRequests,
  newerRequests,
  prepare,
  rulesOf,
  tokenRequests,
} from "../../testing/access_requests.ts";
import {
  batchOf,
  produceOne,
  TestBroker,
} from "../../testing/fixtures/broker_fixture.ts";
import { withBrokers } from "../../testing/fixtures/broker_world.ts";
import { shareRequests } from "../../testing/share_access_requests.ts";
import { type SimHost, simHost } from "../../testing/sim/host.ts";
import { apiKeys } from "../../testing/wire/apis.ts";
import { ErrorCode } from "../../platform/wire/kafka/errors.ts";
import {
  exportScramCredentialsRequest,
  exportScramCredentialsResponse,
  importScramCredentialsRequest,
  importScramCredentialsResponse,
} from "../../platform/wire/kafka/messages/backup.ts";
import { servedApis } from "../features/mod.ts";

const SHARED = [...kafkaRequests, ...brokerRequests];
const ALL = [...SHARED, ...newerRequests, ...shareRequests];
const ANYWHERE = { principal: "User:ANONYMOUS", host: "*" };
const AUTHORIZER = "kafka.security.authorizer.AclAuthorizer";

const kafka: AccessResults = JSON.parse(Deno.readTextFileSync(
  new URL("../../../testdata/conformance/access_answers.json", import.meta.url),
));

async function withRules(
  test: (broker: TestBroker, sim: SimHost) => Promise<void>,
  overrides: { readonly [key: string]: string } = {},
): Promise<void> {
  const sim = simHost(7);
  await sim.run(async () => {
    const broker = await TestBroker.start(sim.host, {
      "authorizer.class.name": AUTHORIZER,
      ...overrides,
    });
    await test(broker, sim);
    await broker.stop();
  });
}

async function setRules(
  { broker }: TestBroker,
  asker: string,
  isIn: boolean,
): Promise<void> {
  for (const about of rulesOf(asker, ANYWHERE)) {
    await broker.access!.store.change(about, () => isIn ? about.rules : []);
  }
}

/** Runs as a principal with all permissions. */
async function prepareAll(broker: TestBroker): Promise<void> {
  const everything = ["Topic", "Group", "Cluster", "TransactionalId"] as const;
  const allow = async (isIn: boolean) => {
    for (const resourceType of everything) {
      const name = resourceType === "Cluster" ? "kafka-cluster" : "*";
      await broker.broker.access!.store.change(
        { resourceType, name, patternType: "Literal" },
        () =>
          isIn ? [{ ...ANYWHERE, operation: "All", permission: "Allow" }] : [],
      );
    }
  };
  await allow(true);
  await prepare(await broker.connect());
  await allow(false);
}

Deno.test("every API responds to principals with few permissions as Apache Kafka does", () =>
  withRules(async (broker) => {
    await prepareAll(broker);
    const responses: Record<string, AccessResults[string]> = {};
    for (const asker of Object.keys(askers)) {
      await setRules(broker, asker, true);
      responses[asker] = await askAll(await broker.connect(), SHARED);
      await setRules(broker, asker, false);
    }
    deepStrictEqual(responses, kafka);
  }));

/** APIs that need no permission, and listings that omit unauthorized resources. */
const OPEN =
  /^(ApiVersions|Describe(Cluster|Events|GroupProgress)|List(Groups|Transactions)|Metadata 2)$/;
/** The request is empty, so the response has no field for the denial. */
const EMPTY = /^(Create|Delete)Acls$/;
/** 64: delegation tokens require an authenticated client. */
const DENIAL = /[eE]rrorCode=(29|30|31|53|64|65)\b/;

Deno.test("no API does anything for a principal without permissions", () =>
  withRules(async (broker) => {
    await prepareAll(broker);
    const requests = [...ALL, ...tokenRequests];
    const asked = new Set<number>(requests.map(({ api }) => apiKeys[api]));
    // SASL requests are handled before authorization.
    for (const { key, request } of servedApis) {
      ok(
        asked.has(key) || [17, 36].includes(key),
        `Add a sample ${request.name} to core/testing/access_requests.ts`,
      );
    }
    const responses = await askAll(await broker.connect(), requests);
    for (const [name, lines] of Object.entries(responses)) {
      if (OPEN.test(name) || EMPTY.test(name)) continue;
      ok(lines.some((line) => DENIAL.test(line)), `${name}: ${lines}`);
      const isDone = (line: string) =>
        /^\S.*[eE]rrorCode=0\b/.test(line) && !DENIAL.test(line);
      ok(!lines.some(isDone), `${name}: ${lines}`);
    }
  }));

Deno.test("removing an ACL takes effect at once on open connections", () =>
  withRules(async (broker) => {
    await prepareAll(broker);
    const client = await broker.connect();
    const codeOf = async () => {
      const { "ListOffsets": lines } = await askAll(
        client,
        SHARED.filter(({ api }) => api === "ListOffsets"),
      );
      return lines.find((line) => line.startsWith("/orders/0"));
    };
    strictEqual(await codeOf(), "/orders/0 errorCode=29");
    await setRules(broker, "reader", true);
    strictEqual(await codeOf(), "/orders/0 errorCode=0");
    await setRules(broker, "reader", false);
    strictEqual(await codeOf(), "/orders/0 errorCode=29");
    const reported = broker.lines.filter((line) =>
      line.startsWith("Denied User")
    );
    ok(reported.some((line) => line.endsWith(`Describe on Topic "orders"`)));
  }));

Deno.test("super users may do everything", () =>
  withRules(async (broker) => {
    await prepare(await broker.connect());
    const responses = await askAll(await broker.connect(), ALL);
    for (const [name, lines] of Object.entries(responses)) {
      // A batch that belongs to no known transaction.
      if (name === "Produce 2") continue;
      ok(!lines.some((line) => DENIAL.test(line)), `${name}: ${lines}`);
    }
  }, { "super.users": "User:admin; User:ANONYMOUS" }));

for (
  const [who, overrides] of Object.entries<Record<string, string>>({
    "with every ACL": {},
    "that allow.everyone.if.no.acl.found admits": {
      "allow.everyone.if.no.acl.found": "true",
    },
    "of a broker without an authorizer": {
      "authorizer.class.name": "",
      "super.users": "User:ANONYMOUS",
    },
  })
) {
  Deno.test(`a principal ${who} may import SCRAM credentials, but not export them`, () =>
    withRules(async (broker) => {
      if (who === "with every ACL") {
        await broker.broker.access!.store.change(
          {
            resourceType: "Cluster",
            name: "kafka-cluster",
            patternType: "Literal",
          },
          () => [{ ...ANYWHERE, operation: "All", permission: "Allow" }],
        );
      }
      const client = await broker.connect();
      const importKeys = async (keyBytes: number) => {
        const key = new Uint8Array(keyBytes);
        const credential = encodeScramCredential({
          salt: key,
          storedKey: key,
          serverKey: key,
          iterations: 4096,
        });
        const { errorCode } = await client.call(
          [importScramCredentialsRequest, importScramCredentialsResponse],
          0,
          {
            credentials: [{
              name: "alice",
              mechanism: "SCRAM-SHA-256",
              credential,
            }],
          },
        );
        return errorCode;
      };
      strictEqual(await importKeys(64), ErrorCode.UNACCEPTABLE_CREDENTIAL);
      strictEqual(await importKeys(32), ErrorCode.NONE);
      const { errorCode, credentials } = await client.call(
        [exportScramCredentialsRequest, exportScramCredentialsResponse],
        0,
        {},
      );
      deepStrictEqual([errorCode, credentials], [
        ErrorCode.CLUSTER_AUTHORIZATION_FAILED,
        [],
      ]);
      ok(
        broker.lines.some((line) =>
          /^Denied .* super.users may export/.test(line)
        ),
      );
    }, overrides));
}

Deno.test("brokers with ClusterAction replicate, whatever else is denied", () =>
  withBrokers(2, async (world) => {
    const [{ broker }] = world.brokers;
    const { store } = broker.access!;
    const allow = (operation: "ClusterAction" | "Write") =>
      store.change(
        operation === "Write"
          ? { resourceType: "Topic", name: "t", patternType: "Literal" }
          : {
            resourceType: "Cluster",
            name: "kafka-cluster",
            patternType: "Literal",
          },
        () => [{ ...ANYWHERE, operation, permission: "Allow" }],
      );
    await allow("ClusterAction");
    await broker.cluster.createTopic({
      name: "t",
      partitionCount: 1,
      replicationFactor: 2,
      config: new Map([["min.insync.replicas", "2"]]),
    });
    const leaderOf = () =>
      broker.cluster.image.topics.get("t")?.partitions[0].leader ?? -1;
    await world.untilAll(() => leaderOf() > 0);
    const client = await world.broker(leaderOf()).connect();
    strictEqual((await produceOne(client, "t", batchOf(["a"]))).errorCode, 29);
    await allow("Write");
    await world.untilAll(({ broker }) =>
      broker.access!.store.book.rulesOf({
        resourceType: "Topic",
        name: "t",
        patternType: "Literal",
      }).length === 1
    );
    strictEqual((await produceOne(client, "t", batchOf(["a"]))).errorCode, 0);
  }, { overridesOf: () => ({ "authorizer.class.name": AUTHORIZER }) }));
