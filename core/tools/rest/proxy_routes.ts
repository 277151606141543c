// The routes of Confluent's REST Proxy, version 2: produce and metadata.
//
// Source: Confluent's documentation, "REST Proxy API Reference".

import { Admin, ConfigResourceType } from "../../client/admin.ts";
import { OffsetAt } from "../../client/list_offsets.ts";
import { listOffsetsAt } from "../../client/topic_lookups.ts";
import type { SchemaKind } from "../../processing/schemas/schema.ts";
import { type Side, SIDES } from "../cli/formats/content_types.ts";
import {
  parseProxyRequest,
  PROXY_TYPE,
  type ProxyFormat,
  type ProxyRequest,
  SCHEMA_KINDS,
} from "./proxy_request.ts";
import { expectUncompressed, readBody, type RestRequest } from "./request.ts";
import { RestError, restErrorOf } from "./rest_error.ts";
import { sendRecords, type SendResult } from "./send_records.ts";
import { denied, expectPartition, type TopicInfo } from "./user_clients.ts";

/** The objects of one record or header until the response is sent, and its part of the response. */
const ITEM_BYTES = 512;
const NO_SCHEMA_CODES = { key: 42201, value: 42202 };

export async function produceRecords(
  request: RestRequest,
  topic: TopicInfo,
  partition: number | undefined,
  format: ProxyFormat,
): Promise<void> {
  const { exchange, lease, response } = request;
  expectUncompressed(exchange);
  const parsed = parseProxyRequest(await readBody(request), format);
  lease.take(parsed.itemCount * ITEM_BYTES);
  for (const record of parsed.records) {
    record.partition = partition ?? record.partition;
    if (record.partition !== undefined) {
      expectPartition(topic, record.partition);
    }
  }
  const ids: Record<Side, number | null> = { key: null, value: null };
  if (format !== "json" && format !== "binary") {
    const kind = SCHEMA_KINDS[format];
    for (const side of SIDES) expectSchema(parsed, side);
    for (const side of SIDES) {
      ids[side] = await encodeSide(request, topic, { parsed, side, kind });
    }
  }
  const results = await sendRecords(
    request,
    parsed.records.map(({ partition, key, value, headers }) => (
      { topic: topic.name, partition, key, value, headers }
    )),
  );
  // Many clients look only at the status, so it shows a failure unless some records are stored.
  if (results.every((result) => result instanceof Error)) {
    const errors = results.map(restErrorOf);
    throw errors.find(({ status }) => status === 504) ??
      errors.find(({ isRetriable }) => isRetriable) ?? errors[0];
  }
  await response.sendResult(
    `{"offsets":[${
      results.map(resultJson).join()
    }],"key_schema_id":${ids.key},"value_schema_id":${ids.value}}`,
    lease,
    PROXY_TYPE,
  );
}

/** The code 2 means that a retry may succeed, and 1 that it cannot. */
function resultJson(result: SendResult): string {
  if (!(result instanceof Error)) {
    return `{"partition":${result.partition},"offset":${result.offset},"error_code":null,"error":null}`;
  }
  const { isRetriable, status, message } = restErrorOf(result);
  return JSON.stringify({
    partition: null,
    offset: null,
    error_code: isRetriable || status === 504 ? 2 : 1,
    error: message,
  });
}

function expectSchema(
  { records, schemaIds, schemaTexts }: ProxyRequest,
  side: Side,
): void {
  if (
    (schemaIds[side] ?? schemaTexts[side]) !== undefined ||
    records.every((record) => record[side] === null)
  ) return;
  throw new RestError(
    NO_SCHEMA_CODES[side],
    `the request has ${side}s, so its format needs ${side}_schema or ${side}_schema_id`,
  );
}

/** Replaces the JSON of the keys or values. @returns The schema's id. */
async function encodeSide(
  { schemas, caller, lease }: RestRequest,
  topic: TopicInfo,
  { parsed, side, kind }: {
    parsed: ProxyRequest;
    side: Side;
    kind: SchemaKind;
  },
): Promise<number | null> {
  let id = parsed.schemaIds[side];
  const text = parsed.schemaTexts[side];
  if (id === undefined) {
    if (text === undefined) return null;
    if (topic.operationBits === null) {
      throw new RestError(
        40301,
        `brokers before Kafka 2.3 do not report a user's permissions; register the schema, and send ${side}_schema_id`,
      );
    }
    id = await schemas.register(caller, topic.name, side, { kind, text });
  }
  const { schema, encode } = await schemas.proxyEncoder(id);
  if (schema.kind !== kind) {
    throw new RestError(
      42205,
      `schema ${id} has the type ${schema.kind}, but the request's format needs ${kind}`,
    );
  }
  for (const [index, record] of parsed.records.entries()) {
    const json = record[side];
    if (json === null) continue;
    try {
      record[side] = encode(json);
    } catch (error) {
      throw new RestError(
        42203,
        `records[${index}].${side} does not match schema ${id}: ${
          (error as Error).message
        }`,
      );
    }
    // Defaults can make a record much larger than its JSON.
    lease.take(2 * Math.max(record[side].length - json.length, 0));
  }
  return id;
}

function sendMetadata(
  { response, lease }: RestRequest,
  value: unknown,
): Promise<void> {
  const json = JSON.stringify(value);
  lease.takeToRead(2 * json.length);
  return response.sendResult(json, lease, PROXY_TYPE);
}

export async function listBrokers(request: RestRequest): Promise<void> {
  const { cluster } = request.client;
  await cluster.refreshNodes(cluster.deadline());
  const brokers = [...cluster.metadata.nodes.keys()].sort((a, b) => a - b);
  await sendMetadata(request, { brokers });
}

export async function listTopics(request: RestRequest): Promise<void> {
  const { client, caller } = request;
  const names = (await client.topicNames()).filter((name) =>
    caller.may?.("Describe", "Topic", name) !== false
  );
  await sendMetadata(request, names.sort());
}

function partitionsJson({ client }: RestRequest, topic: TopicInfo): object[] {
  const { partitions } = client.cluster.metadata.topics.get(topic.name)!;
  return partitions.map(({ partition, leader, replicas, isr }) => ({
    partition,
    leader,
    replicas: replicas.map((broker) => ({
      broker,
      leader: broker === leader,
      in_sync: isr.includes(broker),
    })),
  }));
}

export async function describeTopic(
  request: RestRequest,
  topic: TopicInfo,
): Promise<void> {
  const { name } = topic;
  const partitions = partitionsJson(request, topic);
  if (request.caller.may?.("DescribeConfigs", "Topic", name) === false) {
    throw denied("DescribeConfigs", name);
  }
  const [{ error, entries }] = await new Admin(request.client.cluster)
    .describeConfigs([{ type: ConfigResourceType.topic, name }]);
  if (error !== null) throw error;
  const configs = Object.fromEntries(
    entries.map(({ name, value }) => [name, value]),
  );
  await sendMetadata(request, { name, configs, partitions });
}

export function describePartitions(
  request: RestRequest,
  topic: TopicInfo,
  partition: number | undefined,
): Promise<void> {
  const all = partitionsJson(request, topic);
  return sendMetadata(request, partition === undefined ? all : all[partition]);
}

export async function describeOffsets(
  request: RestRequest,
  { name: topic }: TopicInfo,
  partition: number | undefined,
): Promise<void> {
  const admin = new Admin(request.client.cluster);
  const [[beginning_offset], [end_offset]] = await Promise.all(
    [OffsetAt.earliest, OffsetAt.latest].map((at) =>
      listOffsetsAt(admin, [{ topic, partition: partition! }], at)
    ),
  );
  await sendMetadata(request, { beginning_offset, end_offset });
}
