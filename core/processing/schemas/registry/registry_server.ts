// The registry's REST API over HTTP: routing, authorization and error responses.

import type { Address } from "../../../platform/host/host.ts";
import type { HttpExchange, HttpServer } from "../../../platform/host/http.ts";
import { serveHttp } from "../../../platform/host/node/http.ts";
import type { TlsServer } from "../../../platform/host/tls/tls.ts";
import { TooLongError } from "../../../platform/http/body_text.ts";
import { siteViolation } from "../../../platform/http/site_guard.ts";
import { SchemaError } from "../errors.ts";
import { type JsonMap, jsonObject } from "../exact_json.ts";
import { contextOfPath, inContext, unqualified } from "./contexts.ts";
import {
  API_ROUTES,
  type ApiRoute,
  BareSchema,
  findRoute,
} from "./api_routes.ts";
import type { LogRegistry } from "./log_registry.ts";
import { REGISTRY_TYPE, SCHEMAS_TOPIC } from "./registry.ts";
import { RegistryError } from "./registry_rules.ts";
import { EncodingError } from "../../../platform/base/decode_text.ts";
import { jsonBodyText } from "../../../platform/http/json_body.ts";
import {
  auditChange,
  type AuditedRequest,
  auditFailure,
  type RegistryAudit,
} from "./audit_change.ts";
import type { TimeShare } from "./time_share.ts";

/** The authenticated sender of a request. */
export interface RegistryUser {
  /** Fails with the `errorName` TOPIC_AUTHORIZATION_FAILED if the ACLs deny it. */
  require(operation: "WRITE", topic: string): Promise<void> | void;
  /** Fails once the request's credentials are no longer valid. */
  verify?(): Promise<void> | void;
  /** Counts a request's body against the user's quota, and waits while that is exceeded. */
  throttle?(sizeBytes: number): Promise<void>;
  readonly audit?: RegistryAudit;
  /** Set by a broker, which limits each principal's use of its registry. */
  readonly principal?: string;
  readonly share?: TimeShare;
}

export interface RegistryServerOptions {
  readonly address: Address;
  readonly tls: (() => TlsServer) | null;
  /** DNS names that clients may use in the Host header. */
  readonly hostNames: () => readonly string[];
  /** Serves an authenticated request, as `respondFrom` does. */
  readonly respond: (
    exchange: HttpExchange,
    user: RegistryUser,
  ) => Promise<void>;
  /** Runs `serve` as the request's user. `null` allows every request. */
  readonly authenticate:
    | ((
      exchange: HttpExchange,
      serve: (user: RegistryUser) => Promise<void>,
    ) => Promise<void>)
    | null;
}

/** What the routes use of a request and its response. */
type RegistryExchange = Omit<HttpExchange, "gone" | "peer">;

const PIECE_LENGTH = 65_536;

const ANYONE: RegistryUser = { require: () => {} };

/** @throws {HostError} If the address cannot be bound. */
export function serveRegistry(
  { address, tls, hostNames, respond, authenticate }: RegistryServerOptions,
): Promise<HttpServer> {
  const guard = async (exchange: HttpExchange) => {
    const serve = (user: RegistryUser) =>
      respond(verifying(exchange, user), user);
    try {
      const violation = siteViolation(exchange, {
        host: address.host,
        names: hostNames(),
        usesTls: tls !== null,
      });
      if (violation !== null) throw new RegistryError(40300, violation);
      await (authenticate?.(exchange, serve) ?? serve(ANYONE));
    } catch (error) {
      const code = errorCodeOf(error);
      const status = Math.floor(code / 100);
      // As in Confluent's registry, an error without a code of its own has its HTTP status.
      const body = {
        error_code: code % 100 === 0 ? status : code,
        message: (error as Error).message,
      };
      await send(exchange, status, JSON.stringify(body));
    }
  };
  return serveHttp(address, guard, tls);
}

/** A slow client can keep a request open for longer than its password is valid. */
function verifying(exchange: HttpExchange, user: RegistryUser): HttpExchange {
  let hasBegun = false;
  return {
    ...exchange,
    body: (async function* () {
      yield* exchange.body;
      await user.verify?.();
    })(),
    async write(text) {
      // The first piece may be the result of a change that has been made.
      if (hasBegun) await user.verify?.();
      hasBegun = true;
      await exchange.write(text);
    },
  };
}

/** Routes a request, and sends the response unless it fails. */
export async function respondFrom(
  registry: LogRegistry,
  exchange: RegistryExchange,
  user: RegistryUser,
): Promise<void> {
  const { method, path } = exchange;
  // Health checks and management tools probe the root.
  if (method === "GET" && path === "/") return await send(exchange, 200, "{}");
  const found = findRoute(method, path);
  if (found === null) {
    const isPathKnown = API_ROUTES.some((route) => route[1].test(path));
    throw new RegistryError(
      isPathKnown ? 40500 : 40400,
      `there is no ${method} ${path}`,
    );
  }
  const json = await callRoute(found, registry, exchange, user);
  if (json !== undefined) await send(exchange, 200, jsonPieces(json));
}

/** A list of all schemas is as large as the registry, so its text is never built whole. */
function* jsonPieces(json: unknown): Iterable<string> {
  if (!Array.isArray(json)) return yield JSON.stringify(json);
  let piece = "[";
  for (const [index, item] of json.entries()) {
    piece += (index === 0 ? "" : ",") + JSON.stringify(item);
    if (piece.length < PIECE_LENGTH) continue;
    yield piece;
    piece = "";
  }
  yield `${piece}]`;
}

/**
 * Authorizes and handles one request.
 *
 * @returns The JSON of the response, or `undefined` if the response was already sent.
 * @throws {RegistryError}
 */
export async function callRoute(
  { route: [method, , permission, handle], parts }: {
    readonly route: ApiRoute;
    readonly parts: readonly string[];
  },
  registry: LogRegistry,
  exchange: RegistryExchange,
  user: RegistryUser,
): Promise<unknown> {
  // A topic's writers may change its subjects. All other changes require Write on `_schemas`.
  const context = contextOfPath(exchange.path);
  const authorize = async (subject = "") => {
    if (permission === "read") return;
    const topic = permission === "subject"
      ? /^([\w.-]+)-(key|value)$/.exec(unqualified(inContext(subject, context)))
        ?.[1]
      : undefined;
    await user.require("WRITE", topic ?? SCHEMAS_TOPIC);
  };
  const audited = auditedRequest(exchange, parts);
  await authorize(parts[0]).catch((error) => {
    if (user.audit) auditFailure(user.audit, audited, error);
    throw error;
  });
  const body = method === "POST" || method === "PUT"
    ? await readBody(exchange, user)
    : {};
  if (body === null) {
    throw new RegistryError(40000, "the request body is not a JSON object");
  }
  const query = new URLSearchParams(exchange.query);
  const result = await registry.withState((state) => {
    const run = () =>
      handle({
        registry,
        state,
        query,
        body,
        context,
        authorizeAlias: authorize,
      }, ...parts);
    if (permission === "read" || user.audit === undefined) return run();
    const { action, subject: named } = audited;
    const subject = action === "schema.config"
      ? named
      : state.resolveAlias(named);
    return auditChange(user.audit, registry, state, { action, subject }, run);
  }, user.share).catch((error) => {
    if (error?.errorName?.endsWith("TOO_LARGE")) {
      throw new RegistryError(
        42209,
        `the schema does not fit in one record of ${SCHEMAS_TOPIC}; split it with references`,
      );
    }
    throw error instanceof SchemaError
      ? new RegistryError(42201, error.message)
      : error;
  });
  if (!(result instanceof BareSchema)) return result;
  await send(exchange, 200, result.text, REGISTRY_TYPE);
}

/** How the audit log names a request that changes the registry. `parts` are those of its route. */
export function auditedRequest(
  { method, path }: Pick<HttpExchange, "method" | "path">,
  parts: readonly string[],
): AuditedRequest {
  return {
    action: !path.includes("/subjects/")
      ? "schema.config"
      : method === "POST"
      ? "schema.register"
      : "schema.delete",
    subject: unqualified(inContext(parts[0] ?? "", contextOfPath(path))),
  };
}

async function readBody(
  exchange: RegistryExchange,
  user: RegistryUser,
): Promise<JsonMap | null> {
  const text = await jsonBodyText(exchange.body);
  await user.throttle?.(text.length);
  return jsonObject(text);
}

export function errorCodeOf(error: unknown): number {
  const { code, errorName = "" } = error as {
    code?: unknown;
    errorName?: string;
  };
  if (typeof code === "number" && code >= 40000) return code;
  if (error instanceof URIError || error instanceof EncodingError) return 40000;
  if (error instanceof TooLongError) return 41300;
  if (errorName === "REQUEST_TIMED_OUT") return 50002;
  return errorName.endsWith("AUTHORIZATION_FAILED") ? 40301 : 50001;
}

async function send(
  exchange: RegistryExchange,
  status: number,
  text: string | Iterable<string>,
  type = exchange.header("accept")?.includes(REGISTRY_TYPE)
    ? REGISTRY_TYPE
    : "application/json",
): Promise<void> {
  exchange.begin(status, {
    "content-type": type,
    ...status === 401 && { "www-authenticate": 'Basic realm="kq"' },
  });
  for (const piece of typeof text === "string" ? [text] : text) {
    await exchange.write(piece);
  }
  exchange.end();
}
