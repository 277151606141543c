// Compares the error codes of Apache Kafka 4.4 and kq for the requests of response_cases.ts:
// on the leader, on a follower, and with duplicate entries. Ends with `N passed, N failed`.

import { denoHost } from "../../../core/platform/host/deno_host.ts";
import {
  batchOf,
  TestClient,
} from "../../../core/testing/fixtures/broker_fixture.ts";
import { waitUntil } from "../../../core/testing/wait_until.ts";
import {
  apiKeys,
  type ApiName,
} from "../../../core/platform/wire/kafka/api_keys.ts";
import { apis } from "../../../core/testing/wire/apis.ts";
import { errorByCode } from "../../../core/platform/wire/kafka/errors.ts";
import { fromJson, type Json } from "../../../core/platform/wire/kafka/json.ts";
import type { ProduceResponse } from "../../../core/platform/wire/kafka/messages/produce.ts";
import { KraftCluster } from "../../harness/brokers/kraft_cluster.ts";
import { type Repeat, responseCases } from "./response_cases.ts";

const RESPONSE_TIMEOUT_MS = 12_000;

/** Sends a request on a new connection; `null` if no response comes. */
async function call(
  port: number,
  name: ApiName,
  version: number,
  body: object,
) {
  const { key, request, response } = apis.get(apiKeys[name])!;
  const json: Json = JSON.parse(
    JSON.stringify(
      body,
      (_, value) => value instanceof Uint8Array ? value.toBase64() : value,
    ),
  );
  const full = fromJson(request, version, json) as never;
  const client = new TestClient(
    await denoHost().net.connect({ host: "127.0.0.1", port }),
  );
  const timer = setTimeout(() => client.io.close(), RESPONSE_TIMEOUT_MS);
  try {
    const id = await client.send({ ...request, key }, version, full);
    return await client.respond({ ...response, key }, version, id).catch(() =>
      null
    );
  } finally {
    clearTimeout(timer);
    client.io.close();
  }
}

/** The distinct error names in a response. Entries may come once or twice, in any order. */
function errorsOf(response: unknown): string {
  if (response === null) return "closed";
  const names = new Set<string>();
  JSON.stringify(response, (key, value) => {
    if (/^(partitionE|e)rrorCode$/.test(key) && value !== 0) {
      names.add(errorByCode(value).name);
    }
    return typeof value === "bigint" || value instanceof Uint8Array
      ? null
      : value;
  });
  return [...names].sort().join() || "NONE";
}

/** Produces one record and then two to the same partition, in one request. */
async function produceTwice(port: number): Promise<string> {
  const produce = async (...batches: string[][]) => {
    const partitionData = batches.map((values) => ({
      records: batchOf(values, { timestampMs: Date.now() }),
    }));
    const { responses } = await call(port, "Produce", 12, {
      acks: 1,
      timeoutMs: 10_000,
      topicData: [{ name: "t", partitionData }],
    }) as unknown as ProduceResponse;
    return responses[0].partitionResponses.map(({ baseOffset }) =>
      Number(baseOffset)
    );
  };
  const offsets = await produce(["a"], ["b", "c"]);
  const [next] = await produce(["d"]);
  return `${offsets.length} results, ${next - offsets[0]} records`;
}

async function survey(
  directory: string,
  isKq: boolean,
): Promise<Map<string, string>> {
  await using cluster = new KraftCluster({
    directory,
    nodes: ["broker,controller", "broker"],
    settings: {
      // Apache Kafka's default, so that both sides create the same topics.
      "default.replication.factor": "1",
      "offsets.topic.num.partitions": "1",
      "transaction.state.log.num.partitions": "1",
    },
  });
  if (!isKq) await cluster.format();
  await (isKq ? cluster.startKq() : cluster.startKafka());
  const [leader, follower] = cluster.nodes.map(({ port }) => port);
  const until = (
    port: number,
    name: ApiName,
    version: number,
    body: object,
    wanted: RegExp,
  ) =>
    waitUntil(
      async () => wanted.test(errorsOf(await call(port, name, version, body))),
      `${name} on port ${port}`,
      { timeoutMs: 120_000, intervalMs: 200 },
    );
  for (const name of ["t", "__consumer_offsets", "__transaction_state"]) {
    const topic = {
      name,
      numPartitions: -1,
      replicationFactor: -1,
      assignments: [{ brokerIds: [1, 2] }],
      configs: name === "t"
        ? [{ name: "max.decompressed.message.bytes", value: "100" }]
        : [],
    };
    await until(leader, "CreateTopics", 7, {
      timeoutMs: 30_000,
      topics: [topic],
    }, /NONE|EXISTS/);
  }
  for (const port of [leader, follower]) {
    await until(port, "DescribeProducers", 0, {
      topics: [{ name: "t", partitionIndexes: [0] }],
    }, /NONE/);
  }
  await until(leader, "DescribeGroups", 5, { groups: ["g"] }, /NONE/);
  await until(
    leader,
    "DescribeTransactions",
    0,
    { transactionalIds: ["none"] },
    /NOT_FOUND/,
  );
  const { topics: [{ topicId }] } = await call(leader, "Metadata", 12, {
    topics: [{ name: "t" }],
  }) as unknown as { topics: { topicId: string }[] };
  const variants: [string, number, Repeat][] = [
    ["on the leader", leader, (entry) => [entry]],
    ["on the follower", follower, (entry) => [entry]],
    ["with duplicates", leader, (entry) => [entry, entry]],
  ];
  const results = new Map<string, string>();
  for (const [variant, port, repeat] of variants) {
    for (
      const [index, [name, version, body]] of responseCases(repeat, topicId)
        .entries()
    ) {
      const errors = errorsOf(await call(port, name, version, body));
      results.set(`${name} v${version} (case ${index}) ${variant}`, errors);
    }
  }
  results.set(
    "the log after a partition was named twice",
    await produceTwice(leader),
  );
  return results;
}

/** The known differences: `label: Kafka's errors / kq's errors`. */
const EXPECTED: readonly RegExp[] = [
  // Both reject the request, which has two faults; they report different ones.
  /^OffsetCommit .* follower: UNKNOWN_TOPIC_ID . NOT_COORDINATOR$/,
  /^AlterUserScramCredentials .* duplicates: RESOURCE_NOT_FOUND . DUPLICATE_RESOURCE$/,
  // Kafka sends no response.
  /^AlterConfigs .* duplicates: closed . INVALID_REQUEST$/,
  // kq is less strict.
  /^AlterClientQuotas .* duplicates: INVALID_REQUEST . NONE$/,
];

const directory = await Deno.makeTempDir({ prefix: "kq-kraft-responses-" });
const [kafka, kq] = await Promise.all([
  survey(`${directory}/kafka`, false),
  survey(`${directory}/kq`, true),
]);
await Deno.remove(directory, { recursive: true });
let failed = 0;
for (const [label, errors] of kafka) {
  if (errors === kq.get(label)) continue;
  const line = `${label}: ${errors} / ${kq.get(label)}`;
  const isExpected = EXPECTED.some((pattern) => pattern.test(line));
  if (!isExpected) failed++;
  console.log(`${isExpected ? "known " : "FAILED"} ${line}`);
}
console.log(`${kafka.size - failed} passed, ${failed} failed`);
Deno.exitCode = failed === 0 ? 0 : 1;
