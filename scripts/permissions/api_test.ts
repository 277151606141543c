import { deepEqual, equal } from "node:assert/strict";
import { AUDIT_ROWS } from "../../core/broker/features/audit/audited_api.ts";
import { servedApis } from "../../core/broker/features/mod.ts";
import { controllerApis } from "../../core/broker/kraft/controller_apis.ts";
import { sleep } from "../../core/platform/host/host.ts";
import { ZERO_UUID } from "../../core/platform/wire/kafka/schema.ts";
import {
  CONTROLLER_PORT,
  withKraftWorld,
} from "../../core/testing/fixtures/kraft_world.ts";
import { apiByKey } from "../../core/platform/wire/kafka/api_keys.ts";
import { ErrorCode } from "../../core/platform/wire/kafka/errors.ts";
import { withBrokers } from "../../core/testing/fixtures/broker_world.ts";
import {
  type Grant,
  replaceGrants,
  tenantGrants,
  TenantWorld,
} from "../../core/testing/fixtures/tenant_world.ts";
import { loadLazyModules } from "../../core/testing/lazy_modules.ts";
import { API_ROWS, CONTROLLER_ROWS } from "./api_rows.ts";
import { checkRow, unmatchedRows } from "./needs.ts";
import { sampleRequest } from "./sample_request.ts";
import type { ServedApi } from "../../core/broker/api/context.ts";

await loadLazyModules();

const nameOf = ({ key }: { key: number }) => apiByKey(key)!.name;

const DENIALS: readonly unknown[] = [
  ErrorCode.TOPIC_AUTHORIZATION_FAILED,
  ErrorCode.GROUP_AUTHORIZATION_FAILED,
  ErrorCode.CLUSTER_AUTHORIZATION_FAILED,
  ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
];

function isDenied(value: unknown): boolean {
  if (
    typeof value !== "object" || value === null || ArrayBuffer.isView(value)
  ) return false;
  return Object.entries(value).some(([key, inner]) =>
    /^(partitionE|acknowledgeE|e)rrorCode$/.test(key)
      ? DENIALS.includes(inner)
      : isDenied(inner)
  );
}

Deno.test("every API has a row in the permission table", () => {
  deepEqual(
    unmatchedRows(
      servedApis.map(nameOf),
      API_ROWS,
      "api_rows.ts",
      '{ needs: "Describe Cluster" }',
    ),
    [],
  );
});

Deno.test("every API that needs Alter, Create or Delete has the kind change, and is audited", () => {
  const unaudited = servedApis.filter((api) =>
    /Alter|Create|Delete/.test(API_ROWS[nameOf(api)]?.needs ?? "") &&
    !AUDIT_ROWS.has(api.key)
  );
  // A pause of commits or of auto-creation changes nothing that lasts.
  deepEqual(unaudited.map(nameOf), ["PauseCommits", "PrepareRestore"]);
});

Deno.test("every API needs exactly its documented permissions", () =>
  withBrokers(1, async (cluster) => {
    const world = new TenantWorld(cluster);
    const node = cluster.broker(1);
    await node.broker.offsetsTopic.ensure();
    await node.broker.transactionsTopic.ensure();
    await world.settle();
    const send = async (
      api: ServedApi,
      prefix: string,
      grants: readonly Grant[],
    ) => {
      const { version = api.maxVersion, fields } = API_ROWS[nameOf(api)] ?? {};
      const topicId =
        node.broker.cluster.image.topics.get(`${prefix}t`)?.topicId ??
          await node.createTopic(`${prefix}t`);
      await world.setGrants("ANONYMOUS", grants);
      const request = {
        ...sampleRequest(api.request, { version, topicId, prefix }),
        ...fields,
      };
      const client = await node.connect();
      return await client.call(
        [api.request, api.response] as never,
        version,
        request as never,
      ).finally(() => client.io.close());
    };
    const problems: string[] = [];
    for (const api of servedApis) {
      const row = API_ROWS[nameOf(api)];
      if (row === undefined) continue;
      const prefix = `a${api.key}-`;
      const attempt = async (grants: readonly Grant[]) => {
        if (row?.after) {
          await send(
            servedApis.find((each) => nameOf(each) === row.after)!,
            prefix,
            tenantGrants(prefix),
          );
        }
        const response = await send(api, prefix, grants);
        return isDenied(response) ? JSON.stringify(response) : null;
      };
      const found = row === null
        ? await attempt([...tenantGrants(""), [
            "All",
            "Cluster",
            "kafka-cluster",
          ]]) === null
          ? ["works with all ACLs"]
          : []
        : await checkRow(row.needs, () => Promise.resolve({ prefix, attempt }))
          .catch((error) => [String(error)]);
      problems.push(...found.map((problem) => `${nameOf(api)} ${problem}`));
    }
    equal(problems.length, 0, problems.join("\n"));
  }, {
    overridesOf: () => ({
      "authorizer.class.name": "kafka.security.authorizer.AclAuthorizer",
      "offsets.topic.num.partitions": 1,
      "transaction.state.log.num.partitions": 1,
    }),
  }));

Deno.test("every API of a controller needs exactly its documented permissions", () =>
  withKraftWorld({ 1: "broker,controller" }, async (world) => {
    world.settingsOf = () => ({
      "authorizer.class.name":
        "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    });
    await world.start();
    const { store } = world.broker(1).access!;
    const apis = [...controllerApis.values()];
    const problems = unmatchedRows(
      apis.map(({ request }) => request.name.replace(/Request$/, "")),
      CONTROLLER_ROWS,
      "api_rows.ts",
      '{ needs: "Alter Cluster" }',
    );
    equal(problems.length, 0, problems.join("\n"));
    for (const { request, response } of apis) {
      const name = request.name.replace(/Request$/, "");
      const [version, prefix] = [request.versions[1], "a-"];
      const attempt = async (grants: readonly Grant[]) => {
        await replaceGrants(
          store,
          { principal: "User:ANONYMOUS", host: "*" },
          grants,
        );
        await sleep(world.host.clock, 100);
        const client = await world.connect(1, CONTROLLER_PORT);
        const body = sampleRequest(request, {
          version,
          topicId: ZERO_UUID,
          prefix,
        });
        const result = await client.call(
          [request, response] as never,
          version,
          { ...body, ...API_ROWS[name]?.fields } as never,
        )
          .finally(() => client.io.close());
        return isDenied(result) ? "denied" : null;
      };
      const found = await checkRow(
        CONTROLLER_ROWS[name].needs,
        () => Promise.resolve({ prefix, attempt }),
      );
      problems.push(...found.map((problem) => `${name} ${problem}`));
    }
    deepEqual(problems, []);
  }));
