// Shared code of a server's routes: reading bodies, sending responses, and errors with
// their codes.

import type { HttpExchange } from "../../../platform/host/http.ts";
import { AssertionFailure } from "../cluster/assertions.ts";
import type { SqlCluster } from "../cluster/cluster.ts";
import { RecordError } from "../formats/format.ts";
import { type JsonObject, jsonObject } from "../formats/json_documents.ts";
import { TooLongError } from "../../../platform/http/body_text.ts";
import { changeSetting, type SettingTexts } from "../plan/settings.ts";
import { REGISTRY_TYPE } from "../../schemas/registry/registry.ts";
import { SqlError } from "../sql_error.ts";
import type { Engine } from "./engine.ts";
import type { Entity } from "./entities.ts";
import { EncodingError } from "../../../platform/base/decode_text.ts";
import { jsonBodyText } from "../../../platform/http/json_body.ts";
import type { Series } from "../../../platform/monitor/prometheus.ts";

export const JSON_TYPE = "application/vnd.ksql.v1+json";

/** A request with all that is needed to handle it. */
export interface Call {
  readonly exchange: HttpExchange;
  readonly engine: Engine;
  /** The cluster with the requesting user's permissions. */
  readonly user: SqlCluster;
  /** Aborted with a `RequestError` when that user's password is no longer valid. */
  readonly revoked: AbortSignal;
  readonly facts: ServerFacts;
  /** The queries being streamed, by id. */
  readonly pushes: Map<string, Push>;
}

interface Push {
  readonly text: string;
  readonly topics: readonly string[];
  readonly end: AbortController;
}

export interface ServerFacts {
  readonly version: string;
  readonly clusterId: string;
  /** Metrics besides those of the queries. */
  readonly series?: readonly Series[];
  /** The defaults for requests that set none. */
  readonly settings: SettingTexts;
}

/**
 * A method, a path whose groups are the arguments, and the handler, which returns JSON
 * or writes the response itself.
 */
export type Route = readonly [
  method: string,
  path: RegExp,
  response: (call: Call, ...args: string[]) => unknown,
];

/** A request that cannot be served; its code begins with the status. */
export class RequestError extends Error {
  constructor(
    message: string,
    readonly code = 40000,
    readonly more: Entity = {},
  ) {
    super(message);
  }

  get entity(): Entity {
    return {
      "@type": "generic_error",
      error_code: this.code,
      message: this.message,
      ...this.more,
    };
  }
}

function codeOf(error: unknown): number {
  if (error instanceof RequestError) return error.code;
  if (error instanceof SqlError || error instanceof RecordError) return 40001;
  if (error instanceof URIError || error instanceof EncodingError) return 40000;
  if (error instanceof AssertionFailure) return 41700;
  if (error instanceof TooLongError) return 41300;
  const { errorName = "" } = error as { errorName?: string };
  if (errorName.endsWith("AUTHORIZATION_FAILED")) return 40301;
  return /^INVALID_|^UNKNOWN_TOPIC|TOO_LARGE/.test(errorName) ? 40001 : 50000;
}

export function requestError(error: unknown): RequestError {
  return error instanceof RequestError
    ? error
    : new RequestError((error as Error).message, codeOf(error));
}

/** @param entities The results of the preceding statements. */
export function statementError(
  error: unknown,
  statementText: string,
  entities: readonly Entity[] = [],
): RequestError {
  const message = error instanceof SqlError
    ? error.placedIn(statementText)
    : (error as Error).message;
  return new RequestError(message, codeOf(error), {
    "@type": "statement_error",
    statementText,
    entities,
  });
}

export function parseBody(text: string | null): JsonObject {
  const body = jsonObject(text);
  if (body === null) throw new RequestError("the body is no JSON object");
  return body;
}

export async function readBody({ body }: HttpExchange): Promise<JsonObject> {
  return parseBody(await jsonBodyText(body));
}

/** Statements with the context that a request supplies for them; SET and DEFINE change it. */
export interface Asked {
  readonly text: string;
  readonly settings: Map<string, string>;
  readonly variables: Map<string, string>;
}

/** Resolves when the command that the request depends on has been applied. */
export async function askedBy(
  { engine, facts }: Call,
  body: JsonObject,
  field: string,
): Promise<Asked> {
  const text = body[field];
  if (typeof text !== "string") {
    throw new RequestError(`the body needs the statements as "${field}"`);
  }
  const settings = new Map(facts.settings);
  for (
    const [name, value] of Object.entries(
      body.streamsProperties ?? body.properties ?? {},
    )
  ) {
    changeSetting(settings, { name, value: String(value) });
  }
  const isBehind = () =>
    Number(body.commandSequenceNumber ?? -1) >
      (engine.outcomes.at(-1)?.offset ?? -1);
  if (isBehind()) await engine.catchUp();
  if (isBehind()) {
    throw new RequestError(
      `there is no command ${body.commandSequenceNumber} yet`,
      50301,
    );
  }
  const variables = Object.entries(body.sessionVariables ?? {}).map((
    [name, value],
  ) => [name.toUpperCase(), String(value)] as const);
  return { text, settings, variables: new Map(variables) };
}

export async function sendJson(
  exchange: HttpExchange,
  status: number,
  json: unknown,
  headers: Readonly<Record<string, string>> = {},
): Promise<void> {
  const type = [JSON_TYPE, REGISTRY_TYPE].find((own) =>
    exchange.header("accept")?.includes(own)
  );
  exchange.begin(status, {
    "content-type": type ?? "application/json",
    ...headers,
  });
  await exchange.write(JSON.stringify(json));
  exchange.end();
}
