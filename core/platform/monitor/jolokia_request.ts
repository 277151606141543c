// Parses Jolokia requests: JSON by POST, one request or a list; or by GET
//
//   /jolokia/read/MBEAN[/ATTRIBUTE,…[/PATH]]   /jolokia/search/PATTERN
//   /jolokia/list[/PATH]                       /jolokia/version
//
// where `!` escapes the next character.
//
// Source: Jolokia reference manual, "Jolokia Protocol".

import { decodeUtf8 } from "../base/bytes.ts";
import { HttpStatusError } from "../http/http_reply.ts";
import { expectMethod, type HttpRequest } from "../http/http_request.ts";

const TYPES = ["read", "search", "list", "version"] as const;
const REJECTED_TYPES = ["write", "exec", "notification"];

export interface JolokiaRequest {
  readonly type: typeof TYPES[number];
  readonly mbean: string;
  /** An empty list means all. */
  readonly attribute: string | readonly string[];
  readonly path: readonly string[];
  readonly maxDepth: number;
  /** Whether a missing attribute among several is left out instead of failing the read. */
  readonly ignoreErrors: boolean;
}

/** Why one request fails. */
export class JolokiaError extends Error {
  override readonly name = "JolokiaError";
  /** @param type The class of Java's exception. */
  constructor(readonly status: number, readonly type: string, message: string) {
    super(message);
  }
}

export function invalid(message: string): JolokiaError {
  return new JolokiaError(400, "java.lang.IllegalArgumentException", message);
}

/**
 * One request or a list, as they are echoed in the response.
 *
 * @throws {HttpStatusError} If they cannot be read.
 */
export function requestsIn(request: HttpRequest): unknown {
  expectMethod(request, "GET", "POST");
  try {
    if (request.method === "GET") return requestInPath(request);
    // With a reviver, what is nested too deeply to be written again fails here.
    return JSON.parse(decodeUtf8(request.body), (_key, value) => value);
  } catch (error) {
    throw new HttpStatusError(
      400,
      `Invalid Jolokia request: ${(error as Error).message}`,
    );
  }
}

function requestInPath({ path, query }: HttpRequest): object {
  const text = query.get("p") ??
    decodeURIComponent(path.slice("/jolokia".length));
  const [type = "version", ...rest] = partsOf(text);
  const [mbean, names] = type === "list" ? [] : rest.splice(0, 2);
  return {
    type,
    mbean,
    attribute: names?.includes(",") ? names.split(",") : names,
    path: rest.map((part) => part.replace(/[!/]/g, "!$&")).join("/") ||
      undefined,
    config: query.has("maxDepth")
      ? { maxDepth: query.get("maxDepth") }
      : undefined,
  };
}

function partsOf(path: string): string[] {
  return (path.match(/(?:!.|[^!/])+/gs) ?? []).map((part) =>
    part.replace(/!(.)/gs, "$1")
  );
}

/** @throws {JolokiaError} If it is invalid, or not allowed. */
export function requestOf(sent: unknown): JolokiaRequest {
  const fields = Object(sent);
  const word = textOf("type", fields.type).toLowerCase();
  if (REJECTED_TYPES.includes(word) || fields.target) {
    throw new JolokiaError(
      403,
      "java.lang.SecurityException",
      "MBeans can only be read here, and only those of this server",
    );
  }
  const type = TYPES.find((each) => each === word);
  if (type === undefined) throw invalid(`"type" is one of ${TYPES.join(", ")}`);
  const attribute = fields.attribute ?? [];
  const depth = fields.config?.maxDepth;
  return {
    type,
    mbean: type === "read" || type === "search"
      ? textOf("mbean", fields.mbean)
      : "",
    attribute: Array.isArray(attribute)
      ? attribute.map((each) => textOf("attribute", each))
      : textOf("attribute", attribute),
    path: partsOf(textOf("path", fields.path ?? "")),
    ignoreErrors: [true, "true"].includes(fields.config?.ignoreErrors),
    maxDepth: (typeof depth !== "object" && Number(depth)) || Infinity,
  };
}

function textOf(field: string, value: unknown): string {
  if (typeof value === "string") return value;
  throw invalid(`A request needs "${field}" as a string`);
}
