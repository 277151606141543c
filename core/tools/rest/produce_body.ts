// POST /topics/TOPIC with any body, which becomes the value of one record.

import { encodeLatin1, encodeUtf8 } from "../../platform/base/bytes.ts";
import type { RecordHeader } from "../../platform/record/record.ts";
import type { HttpExchange } from "../../platform/host/http.ts";
import { shortened } from "../../processing/schemas/errors.ts";
import type { Side } from "../cli/formats/content_types.ts";
import { fieldAt, isJson } from "./json_cursor.ts";
import {
  expectUncompressed,
  invalidParameter,
  type Parameters,
  parseParameters,
  readBody,
  type RestRequest,
  usesSchemas,
} from "./request.ts";
import { RestError } from "./rest_error.ts";
import { sendRecords } from "./send_records.ts";
import type { TopicInfo } from "./user_clients.ts";

const KEY_SOURCES = ["key", "key_field", "key_header"] as const;
const PARAMETERS = [...KEY_SOURCES, "headers", "encode", "partition"] as const;

/** A signature is no credential: it is valid for one body only, and consumers check it. */
const CREDENTIAL =
  /authorization|cookie|(^|[-_])(auth|token|secret|password|jwt|(api|access|functions|subscription)[-_]?key)($|[-_])/;

export interface BodyOptions extends Parameters<typeof KEY_SOURCES[number]> {
  /** In lower case. */
  readonly headerNames: readonly string[];
  readonly usesSchemas: boolean;
}

/** @throws {RestError} 400 */
export function bodyOptions(query: string): BodyOptions {
  const given = parseParameters(query, PARAMETERS, true);
  if (given.partition !== undefined) {
    throw new RestError(
      400,
      "partition is not a parameter; post to /topics/TOPIC/partitions/N",
    );
  }
  const sources = KEY_SOURCES.filter((name) => given[name] !== undefined);
  if (sources.length > 1) {
    throw new RestError(400, `${sources.join(" and ")} are mutually exclusive`);
  }
  const names = given.headers?.split(",") ?? [];
  return {
    key: given.key,
    key_field: given.key_field,
    key_header: given.key_header === undefined
      ? undefined
      : headerName("key_header", given.key_header),
    // Without its Content-Encoding, a consumer could not read a compressed body.
    headerNames: [
      ...new Set([
        ...names.map((name) => headerName("headers", name)),
        "content-encoding",
      ]),
    ],
    usesSchemas: usesSchemas("encode", given.encode),
  };
}

function headerName(parameter: string, text: string): string {
  const name = text.trim().toLowerCase();
  if (!/^[\w!#$%&'+.^`|~-]+$/.test(name)) {
    throw invalidParameter(parameter, "the name of a header", text);
  }
  if (!CREDENTIAL.test(name)) return name;
  throw new RestError(
    400,
    `${parameter}: ${
      shortened(name)
    } holds credentials, which are never stored; leave it out`,
  );
}

function keyOf(
  { key, key_field: field, key_header: header }: BodyOptions,
  exchange: HttpExchange,
  body: Uint8Array,
): Uint8Array | null {
  if (key !== undefined) return encodeUtf8(key);
  if (field !== undefined) {
    expectUncompressed(exchange);
    return fieldAt(body, field) ??
      reject(
        `key_field: the body has no field ${shortened(field)}, or it is null`,
      );
  }
  if (header === undefined) return null;
  return encodeLatin1(
    exchange.header(header) ??
      reject(`key_header: the request has no header ${shortened(header)}`),
  );
}

function reject(message: string): never {
  throw new RestError(422, message);
}

function encoded(
  side: Side,
  input: Uint8Array,
  encode: (input: Uint8Array) => Uint8Array,
): Uint8Array {
  try {
    return encode(input);
  } catch (error) {
    const reason = isJson(input)
      ? (error as Error).message
      : "the topic has a schema for it, and it is not JSON";
    throw new RestError(
      42203,
      `cannot encode the ${side}: ${reason}; to store it unchanged, add encode=none`,
    );
  }
}

export async function produceBody(
  request: RestRequest,
  { name: topic }: TopicInfo,
  partition: number | undefined,
): Promise<void> {
  const { exchange, response, schemas } = request;
  const options = bodyOptions(exchange.query);
  const body = await readBody(request);
  let key = keyOf(options, exchange, body), value = body;
  if (options.usesSchemas) {
    const encoders = await schemas.encoders(topic);
    if (key !== null && encoders.key !== null) {
      key = encoded("key", key, encoders.key.encodeText);
    }
    if (encoders.value !== null) {
      expectUncompressed(exchange);
      value = encoded("value", body, encoders.value.encode);
    }
  }
  const headers = options.headerNames.flatMap((name): RecordHeader[] => {
    const text = exchange.header(name);
    // The HTTP server turns each byte of a header into one character.
    return text === null ? [] : [{ key: name, value: encodeLatin1(text) }];
  });
  const [result] = await sendRecords(request, [
    { topic, partition, key, value, headers },
  ]);
  if (result instanceof Error) throw result;
  response.send(
    200,
    `{"topic":"${topic}","partition":${result.partition},"offset":${result.offset}}`,
  );
}
