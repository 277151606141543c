// Small JSON documents that servers store and exchange.

import { encodeUtf8 } from "../../../platform/base/bytes.ts";
import type { ResultRecord } from "../engine/record_writer.ts";

export { jsonObject } from "../../schemas/exact_json.ts";

export type JsonObject = { readonly [name: string]: unknown };

/** A record whose key and value are JSON, or missing. */
export function jsonRecord(
  key: unknown,
  value: unknown,
  timestampMs: number,
): ResultRecord {
  const bytes = (json: unknown) =>
    json === null ? null : encodeUtf8(JSON.stringify(json));
  return { key: bytes(key), value: bytes(value), timestampMs, headers: [] };
}
