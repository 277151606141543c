// Parses a produce request of Confluent's REST Proxy, version 2. Pure.
//
// Source: Confluent's documentation, "REST Proxy API Reference". Record headers are Karapace's.

import { decodeBase64, decodeUtf8 } from "../../platform/base/bytes.ts";
import type { RecordHeader } from "../../platform/record/record.ts";
import { shortened } from "../../processing/schemas/errors.ts";
import type { SchemaKind } from "../../processing/schemas/schema.ts";
import type { Side } from "../cli/formats/content_types.ts";
import { JsonCursor } from "./json_cursor.ts";
import { RestError } from "./rest_error.ts";

export const PROXY_TYPE = "application/vnd.kafka.v2+json";

export const SCHEMA_KINDS = {
  avro: "AVRO",
  protobuf: "PROTOBUF",
  jsonschema: "JSON",
} as const satisfies Record<string, SchemaKind>;

export type ProxyFormat = "json" | "binary" | keyof typeof SCHEMA_KINDS;

const CONTENT_TYPE =
  /^application\/vnd\.kafka(?:\.(json|binary|avro|protobuf|jsonschema))?(?:\.v[12])?\+json\s*(?:;|$)/;

/** The records and their headers in one request. */
const ITEMS_MAX = 100_000;

export interface ProxyRecord {
  partition: number | undefined;
  /** The bytes of the format `binary`, and otherwise JSON. */
  key: Uint8Array | null;
  value: Uint8Array | null;
  headers: RecordHeader[] | undefined;
}

export interface ProxyRequest {
  readonly records: ProxyRecord[];
  /** The number of records and headers. */
  itemCount: number;
  readonly schemaTexts: Partial<Record<Side, string>>;
  readonly schemaIds: Partial<Record<Side, number>>;
}

/** @returns `null` for a content type that is not the REST Proxy's. @throws {RestError} 415 */
export function proxyFormatOf(contentType: string | null): ProxyFormat | null {
  const type = contentType?.toLowerCase() ?? "";
  if (!type.startsWith("application/vnd.kafka")) return null;
  const match = CONTENT_TYPE.exec(type);
  if (match !== null) return match[1] as ProxyFormat ?? "binary";
  throw new RestError(
    415,
    `unknown content type ${
      shortened(type)
    }; expected application/vnd.kafka.FORMAT.v2+json, with json, binary, avro, protobuf or jsonschema`,
  );
}

/** @throws {RestError} 400 if the body is not JSON, and 422 if it is no produce request. */
export function parseProxyRequest(
  body: Uint8Array,
  format: ProxyFormat,
): ProxyRequest {
  return new RequestParser(body, format).parse();
}

class RequestParser {
  readonly #json: JsonCursor;
  readonly #request: ProxyRequest = {
    records: [],
    itemCount: 0,
    schemaTexts: {},
    schemaIds: {},
  };
  /** The record that is being read, for errors. */
  #index: number | null = null;

  constructor(body: Uint8Array, private readonly format: ProxyFormat) {
    this.#json = new JsonCursor(body);
  }

  parse(): ProxyRequest {
    const json = this.#json, request = this.#request;
    this.#expect("object", "the body");
    json.fields((name) => {
      const [, side, isId] = /^(key|value)_schema(_id)?$/.exec(name) ?? [];
      if (name === "records") this.#records();
      else if (side === undefined) throw this.#unknown(name);
      else if (isId) request.schemaIds[side as Side] = this.#number(name);
      else request.schemaTexts[side as Side] = this.#text(name);
    });
    json.end();
    if (request.records.length > 0) return request;
    throw this.#invalid("records", "expected at least one record");
  }

  #records(): void {
    this.#expect("array", "records");
    this.#json.items((index) => {
      this.#index = index;
      this.#request.records.push(this.#record());
    });
    this.#index = null;
  }

  #record(): ProxyRecord {
    const record: ProxyRecord = {
      partition: undefined,
      key: null,
      value: null,
      headers: undefined,
    };
    this.#countItem();
    this.#expect("object", "");
    this.#json.fields((name) => {
      if (name === "value") record.value = this.#content(name);
      else if (name === "key") record.key = this.#content(name);
      else if (name === "partition") record.partition = this.#number(name);
      else if (name === "headers") record.headers = this.#headers();
      else throw this.#unknown(name);
    });
    return record;
  }

  #headers(): RecordHeader[] | undefined {
    if (this.#skipsNull()) return undefined;
    const headers: RecordHeader[] = [];
    this.#expect("array", "headers");
    this.#json.items(() => {
      let key: string | undefined, value: Uint8Array | null = null;
      this.#countItem();
      this.#expect("object", "headers");
      this.#json.fields((name) => {
        if (name === "name") key = this.#text("headers.name");
        else if (name === "value") value = this.#base64("headers.value");
        else throw this.#unknown(`headers.${name}`);
      });
      if (key === undefined) throw this.#invalid("headers", "expected a name");
      headers.push({ key, value });
    });
    return headers;
  }

  #content(name: string): Uint8Array | null {
    if (this.format === "binary") return this.#base64(name);
    return this.#skipsNull() ? null : this.#json.json();
  }

  #base64(name: string): Uint8Array | null {
    const text = this.#text(name);
    try {
      return text === undefined ? null : decodeBase64(text);
    } catch {
      throw this.#invalid(name, "expected base64");
    }
  }

  #text(name: string): string | undefined {
    if (this.#skipsNull()) return undefined;
    this.#expect("string", name);
    return this.#json.string();
  }

  /** As in Confluent's proxy, the digits may be in a string. */
  #number(name: string): number | undefined {
    if (this.#skipsNull()) return undefined;
    const digits = /^("?)(\d{1,10})\1$/.exec(decodeUtf8(this.#json.json()))
      ?.[2];
    if (Number(digits) < 2 ** 31) return Number(digits);
    throw this.#invalid(name, "expected a whole number");
  }

  #skipsNull(): boolean {
    const isNull = this.#json.kind === "null";
    if (isNull) this.#json.skip();
    return isNull;
  }

  #countItem(): void {
    if (++this.#request.itemCount <= ITEMS_MAX) return;
    throw new RestError(
      413,
      `the request has more than ${ITEMS_MAX} records and headers; send fewer at a time`,
    );
  }

  #expect(kind: "object" | "array" | "string", name: string): void {
    if (this.#json.kind === kind) return;
    // A syntax error has priority.
    this.#json.skip();
    throw this.#invalid(name, `expected a JSON ${kind}`);
  }

  #unknown(name: string): RestError {
    return this.#invalid(shortened(name), "the REST Proxy has no such field");
  }

  #invalid(name: string, problem: string): RestError {
    const record = this.#index === null ? "" : `records[${this.#index}]`;
    const place = [record, name].filter(Boolean).join(".");
    return new RestError(422, `${place}: ${problem}`);
  }
}
