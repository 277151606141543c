// The headers of requests and responses.
//
//   request v0: apiKey int16, apiVersion int16, correlationId int32
//   request v1: and clientId, a nullable string with a size of two bytes
//   request v2: and a tag buffer
//   response v0: correlationId int32; v1: and a tag buffer
//
// Source: Kafka protocol guide, "Headers"; KIP-482, KIP-511.

import type { Reader } from "../reader.ts";
import type { Writer } from "../writer.ts";
import {
  apiByKey,
  requestHeaderVersion,
  responseHeaderVersion,
} from "./api_keys.ts";
import { codecFor } from "./codec.ts";
import { KafkaError } from "./errors.ts";
import { requestHeader, responseHeader } from "./messages/headers.ts";

/** The header of a request. */
export interface RequestHeader {
  readonly apiKey: number;
  readonly apiVersion: number;
  /** Comes back in the response. */
  readonly correlationId: number;
  readonly clientId: string | null;
}

/**
 * Reads the header of a request. For an unknown API version, the newest header version is
 * assumed.
 *
 * @throws {KafkaError} INVALID_REQUEST if no API has the key.
 * @throws {DecodeError} If the bytes are not a header.
 */
export function decodeRequestHeader(reader: Reader): RequestHeader {
  const start = reader.position;
  const apiKey = reader.int16();
  const apiVersion = reader.int16();
  if (apiByKey(apiKey) === undefined) {
    throw new KafkaError("INVALID_REQUEST", `Unknown api key ${apiKey}.`);
  }
  reader.position = start;
  const version = requestHeaderVersion(apiKey, apiVersion);
  const header = codecFor(requestHeader, version).decode(reader);
  return {
    apiKey,
    apiVersion,
    correlationId: header.correlationId,
    clientId: version === 0 ? null : header.clientId,
  };
}

/** Writes the header of a request. */
export function encodeRequestHeader(
  writer: Writer,
  header: RequestHeader,
): void {
  const version = requestHeaderVersion(header.apiKey, header.apiVersion);
  codecFor(requestHeader, version).encode(writer, {
    requestApiKey: header.apiKey,
    requestApiVersion: header.apiVersion,
    correlationId: header.correlationId,
    clientId: header.clientId,
  });
}

/** Which request a response belongs to. */
export interface ResponseHeader {
  readonly apiKey: number;
  readonly apiVersion: number;
  readonly correlationId: number;
}

/** Writes the header of a response. */
export function encodeResponseHeader(
  writer: Writer,
  { apiKey, apiVersion, correlationId }: ResponseHeader,
): void {
  const version = responseHeaderVersion(apiKey, apiVersion);
  codecFor(responseHeader, version).encode(writer, { correlationId });
}

/**
 * Reads the header of a response.
 *
 * @param request The request that it must belong to; a client finds it by the
 * correlation id, the first four bytes.
 * @throws {DecodeError} If the bytes are not a header.
 */
export function decodeResponseHeader(
  reader: Reader,
  request: { readonly apiKey: number; readonly apiVersion: number },
): { readonly correlationId: number } {
  const version = responseHeaderVersion(request.apiKey, request.apiVersion);
  return codecFor(responseHeader, version).decode(reader);
}
