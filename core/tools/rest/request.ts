// A request as the routes see it: its parameters, its body and its response.

import type { RestCaller } from "../../broker/features/rest/contract.ts";
import { concatBytes } from "../../platform/base/bytes.ts";
import { KIB, MIB, SECOND_MS } from "../../platform/base/units.ts";
import { didYouMean, nearestName } from "../../platform/config/did_you_mean.ts";
import type { HttpExchange } from "../../platform/host/http.ts";
import { shortened } from "../../processing/schemas/errors.ts";
import type { Lease } from "./request_memory.ts";
import { RestError } from "./rest_error.ts";
import type { RestMetrics } from "./rest_metrics.ts";
import type { RestSchemas } from "./rest_schemas.ts";
import type { UserClient } from "./user_clients.ts";

const BODY_BYTES_MAX = 16 * MIB;
/** A body is held as it arrived, as its records, and in the producer's batches. */
const BODY_COPIES = 3;
/** A response of this size goes into the socket's buffer at once. */
const SMALL_RESPONSE_LENGTH = 16 * KIB;

export interface RestRequest {
  readonly exchange: HttpExchange;
  readonly response: RestResponse;
  readonly caller: RestCaller;
  readonly client: UserClient;
  readonly lease: Lease;
  readonly schemas: RestSchemas;
  readonly metrics: RestMetrics;
  readonly stopping: Stopping;
}

/** How a server that stops ends its streams and its waiting reads. */
export interface Stopping {
  isStopping: boolean;
  readonly readers: Set<() => void>;
}

export class RestResponse {
  hasBegun = false;

  /** @param headers Of any response to this request. */
  constructor(
    private readonly exchange: HttpExchange,
    private readonly metrics: RestMetrics,
    private readonly headers: Readonly<Record<string, string>> | null,
  ) {}

  begin(status: number, headers: Record<string, string>): void {
    this.hasBegun = true;
    this.metrics.countResponse(status);
    headers["cache-control"] = "no-store";
    this.exchange.begin(status, Object.assign(headers, this.headers));
  }

  /** A small JSON response. */
  send(
    status: number,
    json: string,
    headers: Record<string, string> = {},
  ): void {
    headers["content-type"] ??= "application/json";
    headers["content-length"] = `${Buffer.byteLength(json) + 1}`;
    this.begin(status, headers);
    this.exchange.end(`${json}\n`);
  }

  /** A JSON response of any size, with status 200. */
  async sendResult(
    json: string,
    lease: Lease,
    type = "application/json",
  ): Promise<void> {
    if (json.length <= SMALL_RESPONSE_LENGTH) {
      return this.send(200, json, { "content-type": type });
    }
    this.begin(200, { "content-type": type });
    await lease.waitForClient(this.exchange.write(`${json}\n`));
    this.exchange.end();
  }
}

/** @throws {RestError} If the body is too large or incomplete, or memory is short. */
export async function readBody(
  { exchange, lease, caller, client }: RestRequest,
): Promise<Uint8Array> {
  const maxBytes = Math.min(
    BODY_BYTES_MAX,
    Math.floor(lease.memory.maxBytes / 8),
  );
  const checkSize = (sizeBytes: number): void => {
    if (sizeBytes <= maxBytes) return;
    throw new RestError(
      413,
      `the body has more than ${maxBytes} bytes; send less at a time`,
    );
  };
  const declared = exchange.header("content-length");
  checkSize(Number(declared));
  const { clock } = client.cluster.host;
  const startMs = clock.monotonicMs();
  const chunks: Uint8Array[] = [];
  let sizeBytes = 0;
  const isComplete = await lease.waitForClient(exchange.receive!((chunk) => {
    checkSize(sizeBytes += chunk.length);
    // A client may send its body one byte at a time.
    lease.take(BODY_COPIES * Math.max(chunk.length, 128));
    chunks.push(chunk);
  }));
  if (!isComplete || declared !== null && Number(declared) !== sizeBytes) {
    throw new RestError(400, "the body is incomplete");
  }
  if (clock.monotonicMs() - startMs > SECOND_MS) await caller.verify();
  return chunks.length === 1 ? chunks[0] : concatBytes(chunks);
}

/** For a body that is parsed. @throws {RestError} 415 */
export function expectUncompressed(exchange: HttpExchange): void {
  if ((exchange.header("content-encoding") ?? "identity") === "identity") {
    return;
  }
  throw new RestError(
    415,
    "the server must read this body, and does not decompress it; send it without Content-Encoding",
  );
}

export type Parameters<Name extends string> = Partial<Record<Name, string>>;

/**
 * @param allowsOthers Some senders of webhooks add parameters of their own. A name that looks like
 *   a misspelling is rejected even then.
 * @throws {RestError} If a parameter is unknown or repeated.
 */
export function parseParameters<const Name extends string>(
  query: string,
  names: readonly Name[],
  allowsOthers = false,
): Parameters<Name> {
  const values: Parameters<Name> = {};
  if (query === "") return values;
  for (const [name, value] of new URLSearchParams(query)) {
    const known = names.find((each) => each === name);
    if (known !== undefined && values[known] !== undefined) {
      throw new RestError(400, `the parameter ${name} is given twice`);
    }
    if (known !== undefined) values[known] = value;
    else if (!allowsOthers || nearestName(name, names) !== null) {
      throw new RestError(
        400,
        `unknown parameter ${shortened(name)}${
          didYouMean(name, names) || `; expected ${names.join(", ")}`
        }`,
      );
    }
  }
  return values;
}

export function invalidParameter(
  name: string,
  expected: string,
  text: string,
): RestError {
  return new RestError(
    400,
    `${name}: expected ${expected}, got "${shortened(text)}"`,
  );
}

/** @throws {RestError} If the text is not a whole number. */
export function wholeNumber(name: string, text: string): number {
  if (/^\d{1,15}$/.test(text)) return Number(text);
  throw invalidParameter(name, "a whole number", text);
}

/** For `encode` and `decode`. @throws {RestError} If the value is unknown. */
export function usesSchemas(name: string, text: string = "auto"): boolean {
  if (text === "auto" || text === "none") return text === "auto";
  throw invalidParameter(name, "auto or none", text);
}
