// What the routes of the registry's REST API share: their inputs, lookups and response bodies.

import type { JsonMap } from "../exact_json.ts";
import { isSerialized, protoText } from "../protobuf/descriptors.ts";
import { checkSchemaSize } from "../schema_size.ts";
import { SCHEMA_KINDS } from "../schema.ts";
import type { LogRegistry } from "./log_registry.ts";
import { isReferenceList, type SchemaJson } from "./registry.ts";
import { RegistryError } from "./registry_rules.ts";
import type { RegistryState, StoredVersion } from "./registry_state.ts";
import { parseWithReferences } from "./resolve.ts";
import { guidOf } from "./same_schema.ts";
import {
  contextOf,
  DEFAULT_CONTEXT,
  inContext,
  unqualified,
  withoutContext,
} from "./contexts.ts";
import { isTooDeep } from "./schema_records.ts";
import { SCHEMA_DEPTH_MAX } from "../limits.ts";

export interface ApiRequest {
  readonly registry: LogRegistry;
  readonly state: RegistryState;
  readonly query: URLSearchParams;
  readonly body: JsonMap;
  /** The context that the path selects; by default, the default one. */
  readonly context?: string;
  /** Checks the permission for a subject that the request reaches through an alias. */
  readonly authorizeAlias?: (subject: string) => Promise<void>;
}

export function flag({ query }: ApiRequest, name: string): boolean {
  return query.get(name)?.toLowerCase() === "true";
}

/** Applies the parameters `offset` and `limit`. */
export function page<T>({ query }: ApiRequest, items: readonly T[]): T[] {
  const limit = Number(query.get("limit") ?? -1);
  return items.slice(Number(query.get("offset")) || 0).slice(
    0,
    limit >= 0 ? limit : undefined,
  );
}

/** The versions that the parameters `deleted`, `deletedOnly` and `subjectPrefix` select. */
export function listed(
  request: ApiRequest,
  subject: string | null,
): StoredVersion[] {
  const deletedOnly = flag(request, "deletedOnly");
  const { context = DEFAULT_CONTEXT, query } = request;
  const everything = context === DEFAULT_CONTEXT ? ":*:" : "";
  const prefix = query.get("subjectPrefix") ?? everything;
  const hasPrefix = (name: string) =>
    prefix.startsWith(":*:")
      ? withoutContext(name).startsWith(prefix.slice(3))
      : contextOf(name) === contextOf(inContext(prefix, context)) &&
        withoutContext(name).startsWith(withoutContext(prefix));
  return request.state.versions(
    subject,
    deletedOnly || flag(request, "deleted"),
  )
    .filter((each) =>
      (subject !== null || hasPrefix(each.subject)) &&
      (each.deleted || !deletedOnly)
    );
}

export function versionsOf(
  request: ApiRequest,
  subject: string,
  includesDeleted = flag(request, "deleted"),
): StoredVersion[] {
  const versions = request.state.versions(subject, includesDeleted);
  if (versions.length > 0) return versions;
  throw new RegistryError(40401, `subject ${subject} does not exist`);
}

export function versionNumber(which: string): number | "latest" {
  if (/^(latest|-1)$/i.test(which)) return "latest";
  if (/^0*[1-9]\d*$/.test(which) && Number(which) < 2 ** 31) {
    return Number(which);
  }
  throw new RegistryError(
    42202,
    `a version is a positive 32-bit integer or "latest", not ${which}`,
  );
}

export function versionOf(
  request: ApiRequest,
  subject: string,
  which: string,
  includesDeleted?: boolean,
): StoredVersion {
  const number = versionNumber(which);
  const found = versionsOf(request, subject, includesDeleted).findLast((
    { version },
  ) => number === "latest" || version === number);
  if (found !== undefined) return found;
  throw new RegistryError(40402, `subject ${subject} has no version ${which}`);
}

export function schemaFound<T>(found: T | null | undefined, what: string): T {
  if (found === null || found === undefined) {
    throw new RegistryError(40403, `${what} does not exist`);
  }
  return found;
}

/** The members of a schema, without those that have their default value. */
function schemaMembers(
  { schema, schemaType, references, metadata, ruleSet }: SchemaJson,
): SchemaJson {
  return {
    ...schemaType && schemaType !== "AVRO" ? { schemaType } : {},
    ...references?.length ? { references } : {},
    ...metadata ? { metadata } : {},
    ...ruleSet ? { ruleSet } : {},
    schema,
  };
}

export function givenSchema(
  { body, state }: ApiRequest,
  parent: string,
): SchemaJson {
  const given = body as unknown as SchemaJson;
  const invalid = (message: string) => new RegistryError(42201, message);
  if (typeof given.schema !== "string") {
    throw invalid('"schema" must be a string');
  }
  if (!SCHEMA_KINDS.includes(given.schemaType || "AVRO")) {
    throw invalid(`"schemaType" must be one of ${SCHEMA_KINDS.join(", ")}`);
  }
  for (const name of ["metadata", "ruleSet"]) {
    if (isTooDeep(body[name])) {
      throw invalid(
        `"${name}" is nested more than ${SCHEMA_DEPTH_MAX} levels deep`,
      );
    }
  }
  if (!isReferenceList(body.references ?? [])) {
    throw invalid(
      'each of "references" must have a name, a subject and a version',
    );
  }
  const context = state.sharesDefaultIds(contextOf(parent))
    ? DEFAULT_CONTEXT
    : contextOf(parent);
  const references = given.references?.map(({ name, subject, version }) => ({
    name,
    subject: context === DEFAULT_CONTEXT
      ? unqualified(subject)
      : inContext(subject, context),
    version: version === -1
      ? state.versions(inContext(subject, context)).at(-1)?.version ?? version
      : version,
  }));
  const json = schemaMembers({ ...given, references });
  try {
    checkSchemaSize(json.schemaType ?? "AVRO", json.schema);
  } catch (error) {
    throw invalid(`invalid schema: ${(error as Error).message}`);
  }
  return json;
}

/** A Protobuf schema is .proto text, unless the request has `format=serialized`. */
export function schemaBody(
  { query, state }: ApiRequest,
  stored: StoredVersion,
): SchemaJson & { guid: string } {
  let { schema } = stored;
  if (stored.schemaType === "PROTOBUF") {
    if (query.get("format") !== "serialized") schema = protoText(schema);
    else if (!isSerialized(schema)) {
      schema = parseWithReferences(state, stored, false).normalForm();
    }
  }
  // Clients look for a reference in its schema's context, unless it names the default one.
  const references = stored.references?.map((each) =>
    contextOf(stored.subject) !== DEFAULT_CONTEXT &&
      each.subject === withoutContext(each.subject)
      ? { ...each, subject: `:.:${each.subject}` }
      : each
  );
  return {
    guid: stored.guid ?? guidOf(stored),
    ...schemaMembers({ ...stored, references }),
    schema,
  };
}

export function versionBody(
  request: ApiRequest,
  stored: StoredVersion,
): object {
  const { subject, version, id, deleted } = stored;
  return {
    subject,
    version,
    id,
    ...schemaBody(request, stored),
    ...deleted ? { deleted } : {},
  };
}
