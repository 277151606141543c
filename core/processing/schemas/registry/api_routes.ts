// The routes of the registry's REST API.
//
// Source: Confluent's documentation, "Schema Registry API Reference".

import {
  type ApiRequest,
  flag,
  givenSchema,
  listed,
  page,
  schemaBody,
  schemaFound,
  versionBody,
  versionNumber,
  versionOf,
  versionsOf,
} from "./api_requests.ts";
import {
  compatibilityMessages,
  findSame,
  LEVELS,
  MODES,
  parseNewVersion,
  RegistryError,
} from "./registry_rules.ts";
import type { StoredVersion } from "./registry_state.ts";
import {
  contextOf,
  DEFAULT_CONTEXT,
  inContext,
  unqualified,
  withoutContext,
} from "./contexts.ts";
import { type Schema, SCHEMA_KINDS } from "../schema.ts";
import { parseWithReferences } from "./resolve.ts";
import { guidOf } from "./same_schema.ts";

/** `subject` requires the permission to change the subject in the path, `registry` to change any. */
type Permission = "read" | "subject" | "registry";

export type ApiRoute = readonly [
  method: string,
  path: RegExp,
  permission: Permission,
  /** Returns JSON, or a `BareSchema`. An optional part of the path is "" if it is absent. */
  respond: (request: ApiRequest, ...parts: string[]) => unknown,
];

/** A response whose body is the text of a schema. */
export class BareSchema {
  constructor(readonly text: string) {}
}

/** Clients select a context by a prefix of the registry's URL. */
const CONTEXT_PREFIX = "(?:/contexts/[^/]+)?";

/** In a pattern, `*` is one segment, and a final `/?` is an optional one. */
function route(
  line: string,
  permission: Permission,
  respond: ApiRoute[3],
): ApiRoute {
  const [method, path] = line.split(" ");
  const pattern = path.replaceAll("*", "([^/]+)").replace(
    /\/\?$/,
    "(?:/|$)([^/]*)",
  );
  return [
    method,
    new RegExp(`^${CONTEXT_PREFIX}${pattern}$`),
    permission,
    async (request, ...parts) => {
      if (!/^\/(config|mode)|\/subjects\/\*/.test(path)) {
        return await respond(request, ...parts);
      }
      const subject = qualified(request, parts[0]);
      if (!path.includes("/subjects/*")) return await respond(request, subject);
      if (withoutContext(subject) === "") {
        throw new RegistryError(42208, "the subject is empty");
      }
      const target = request.state.resolveAlias(subject);
      if (target !== subject) await request.authorizeAlias?.(target);
      return await respond(request, target, ...parts.slice(1));
    },
  ];
}

function qualified(
  { context = DEFAULT_CONTEXT }: ApiRequest,
  subject: string,
): string {
  return unqualified(inContext(subject, context));
}

export const API_ROUTES: readonly ApiRoute[] = [
  route("GET /contexts", "read", ({ state }) => state.contexts),
  route("GET /v1/metadata/id", "read", async ({ registry }) => ({
    id: "",
    scope: {
      path: [],
      clusters: {
        "kafka-cluster": await registry.log.clusterId(),
        "schema-registry-cluster": "schema-registry",
      },
    },
  })),
  route("GET /schemas", "read", listSchemas),
  route("GET /schemas/types", "read", () => SCHEMA_KINDS),
  route(
    "GET /schemas/ids/*",
    "read",
    (request, id) => {
      const stored = byId(request, id);
      const { subject } = stored;
      return {
        ...contextOf(subject) !== DEFAULT_CONTEXT && { subject },
        ...schemaBody(request, stored),
      };
    },
  ),
  route(
    "GET /schemas/ids/*/schema",
    "read",
    (request, id) =>
      new BareSchema(schemaBody(request, byId(request, id)).schema),
  ),
  route(
    "GET /schemas/ids/*/subjects",
    "read",
    (request, id) => subjectsOf(usesOf(request, id)),
  ),
  route(
    "GET /schemas/ids/*/versions",
    "read",
    (request, id) =>
      usesOf(request, id).map(({ subject, version }) => ({ subject, version })),
  ),
  route(
    "GET /schemas/guids/*",
    "read",
    (request, guid) =>
      schemaBody(
        request,
        schemaFound(
          request.state.versions(null, true).find((each) =>
            (each.guid ?? guidOf(each)) === guid
          ),
          `schema ${guid}`,
        ),
      ),
  ),
  route("GET /subjects", "read", listSubjects),
  route("POST /subjects/*", "read", lookUp),
  route("DELETE /subjects/*", "subject", deleteSubject),
  route("GET /subjects/*/versions", "read", (request, subject) => {
    versionsOf(
      request,
      subject,
      flag(request, "deleted") || flag(request, "deletedOnly"),
    );
    return page(
      request,
      listed(request, subject).map(({ version }) => version),
    );
  }),
  route("GET /subjects/*/metadata", "read", latestWithMetadata),
  route("POST /subjects/*/versions", "subject", register),
  route(
    "GET /subjects/*/versions/*",
    "read",
    (request, subject, which) =>
      versionBody(request, versionOf(request, subject, which)),
  ),
  route(
    "GET /subjects/*/versions/*/schema",
    "read",
    (request, subject, which) =>
      new BareSchema(
        schemaBody(request, versionOf(request, subject, which)).schema,
      ),
  ),
  route(
    "GET /subjects/*/versions/*/referencedby",
    "read",
    (request, subject, which) => {
      const target = versionOf(request, subject, which, true);
      return [
        ...new Set(referrers(request, target, false).map(({ id }) => id)),
      ];
    },
  ),
  route("DELETE /subjects/*/versions/*", "subject", deleteVersion),
  route(
    "POST /compatibility/subjects/*/versions/?",
    "read",
    checkCompatibility,
  ),
  route("GET /config/?", "read", getConfig),
  route("PUT /config/?", "subject", putConfig),
  route("DELETE /config/?", "subject", async (request, subject) => {
    if (request.state.versions(subject, true).length === 0) {
      checkHasOwn(request.state.configs, subject, "compatibility level");
    }
    const before = getConfig(request, subject);
    request.registry.checkWritable(subject || null);
    await request.registry.write(settingKey("CONFIG", subject), null);
    return before;
  }),
  route("GET /mode/?", "read", getMode),
  route("PUT /mode/?", "registry", putMode),
  route("DELETE /mode/?", "registry", async (request, subject) => {
    checkHasOwn(request.state.modes, subject, "mode");
    const before = getMode(request, subject);
    await request.registry.write(settingKey("MODE", subject), null);
    return before;
  }),
];

/** Confluent's registry reports the deletion of a setting that is not set as an unknown subject. */
function checkHasOwn(
  settings: ReadonlyMap<string | null, unknown>,
  subject: string,
  what: string,
): void {
  if (subject === "" || settings.has(subject)) return;
  throw new RegistryError(
    40401,
    `subject ${subject} has no ${what} of its own`,
  );
}

/** Applies to changes only, so that a stored subject with such a name can be read and deleted. */
function checkSubjectName(subject: string): void {
  if (
    /\p{Cc}/u.test(subject) ||
    /^__(GLOBAL|EMPTY)$/.test(withoutContext(subject))
  ) {
    throw new RegistryError(
      42208,
      `the subject ${
        JSON.stringify(subject)
      } is reserved or has a control character`,
    );
  }
}

function byId(request: ApiRequest, id: string): StoredVersion {
  if (!/^-?\d+$/.test(id)) {
    throw new RegistryError(40400, `a schema id is a number, not ${id}`);
  }
  const given = request.query.get("subject") ?? "";
  const subject = request.state.resolveAlias(
    inContext(given, request.context ?? DEFAULT_CONTEXT),
  );
  return schemaFound(request.state.byId(Number(id), subject), `schema ${id}`);
}

function usesOf(request: ApiRequest, id: string): StoredVersion[] {
  const found = byId(request, id);
  const uses = new Set(
    request.state.usesOf(found.id, contextOf(found.subject)),
  );
  return listed(request, null).filter((each) => uses.has(each));
}

function subjectsOf(versions: readonly StoredVersion[]): string[] {
  return [...new Set(versions.map(({ subject }) => subject))];
}

/** A subject counts as deleted only if all its versions are. */
function listSubjects(request: ApiRequest): string[] {
  const subjects = subjectsOf(listed(request, null)).filter((subject) =>
    !flag(request, "deletedOnly") ||
    request.state.versions(subject).length === 0
  );
  return page(request, subjects);
}

async function listSchemas(request: ApiRequest): Promise<object[]> {
  const versions = listed(request, null).filter(({ subject }, index, all) =>
    !flag(request, "latestOnly") || all[index + 1]?.subject !== subject
  );
  const bodies: object[] = [];
  for (const each of page(request, versions)) {
    await request.registry.pause();
    bodies.push(versionBody(request, each));
  }
  return bodies;
}

/** The latest version whose metadata has all `key` and `value` pairs of the query. */
function latestWithMetadata(request: ApiRequest, subject: string): object {
  const values = request.query.getAll("value");
  const found = versionsOf(request, subject, flag(request, "deleted")).findLast(
    ({ metadata }) =>
      request.query.getAll("key").every((key, index) =>
        (metadata as { properties?: Record<string, unknown> } | undefined)
          ?.properties?.[key] === values[index]
      ),
  );
  return versionBody(
    request,
    schemaFound(found, `a schema of subject ${subject} with this metadata`),
  );
}

async function lookUp(request: ApiRequest, subject: string): Promise<object> {
  const normalizes = flag(request, "normalize") ||
    request.registry.configOf(subject).normalize === true;
  const given = givenSchema(request, subject);
  const found = await findSame(
    request.state,
    request.state.versions(subject, flag(request, "deleted")),
    given,
    normalizes,
    request.registry.pause,
  );
  if (found === undefined) {
    // An invalid schema is reported first, then an unknown subject.
    parseWithReferences(request.state, given, false);
    versionsOf(request, subject);
  }
  return versionBody(
    request,
    schemaFound(found, `this schema of subject ${subject}`),
  );
}

async function register(request: ApiRequest, subject: string): Promise<object> {
  checkSubjectName(subject);
  if (contextOf(subject) === ".__GLOBAL") {
    throw new RegistryError(42208, "the context .__GLOBAL holds only settings");
  }
  // Clients send 0 or -1 for "not set".
  const [id, version] = [request.body.id, request.body.version].map((value) => {
    if (!(Number(value) > 0)) return undefined;
    if (Number.isInteger(value) && Number(value) < 2 ** 31) {
      return value as number;
    }
    throw new RegistryError(
      42202,
      "an id or a version must be a 32-bit integer",
    );
  });
  const options = {
    id,
    version,
    normalizes: flag(request, "normalize"),
    isStrict: true,
  };
  const stored = await request.registry.add(
    subject,
    givenSchema(request, subject),
    options,
  );
  return { id: stored.id, guid: stored.guid ?? guidOf(stored) };
}

function referrers(
  { state }: ApiRequest,
  target: StoredVersion,
  includesDeleted: boolean,
): StoredVersion[] {
  return state.versions(null, includesDeleted).filter(({ references }) =>
    references?.some(({ subject, version }) =>
      unqualified(subject) === target.subject && version === target.version
    )
  );
}

async function remove(
  request: ApiRequest,
  versions: readonly StoredVersion[],
): Promise<void> {
  const isPermanent = flag(request, "permanent");
  for (const target of versions) {
    request.registry.checkWritable(target.subject);
    const other = referrers(request, target, isPermanent).find((each) =>
      !versions.includes(each)
    );
    if (other === undefined) continue;
    throw new RegistryError(
      42206,
      `version ${target.version} of subject ${target.subject} is referenced by subject ${other.subject}`,
    );
  }
  await request.registry.delete(versions, isPermanent);
}

async function deleteSubject(
  request: ApiRequest,
  subject: string,
): Promise<number[]> {
  const [all, live] = [
    versionsOf(request, subject, true),
    request.state.versions(subject),
  ];
  const isPermanent = flag(request, "permanent");
  if (isPermanent && live.length > 0) {
    throw new RegistryError(
      40405,
      `subject ${subject} must be soft-deleted first`,
    );
  }
  if (!isPermanent && live.length === 0) {
    throw new RegistryError(
      40404,
      `subject ${subject} is soft-deleted; use permanent=true`,
    );
  }
  const versions = isPermanent ? all : live;
  await remove(request, versions);
  if (isPermanent && request.state.configs.has(subject)) {
    await request.registry.write(settingKey("CONFIG", subject), null);
  }
  return versions.map(({ version }) => version);
}

async function deleteVersion(
  request: ApiRequest,
  subject: string,
  which: string,
): Promise<number> {
  const isPermanent = flag(request, "permanent");
  const stored = versionOf(
    request,
    subject,
    which,
    isPermanent || /^\d/.test(which),
  );
  const name = `version ${stored.version} of subject ${subject}`;
  if (isPermanent && !stored.deleted) {
    throw new RegistryError(40407, `${name} must be soft-deleted first`);
  }
  if (!isPermanent && stored.deleted) {
    throw new RegistryError(
      40406,
      `${name} is soft-deleted; use permanent=true`,
    );
  }
  await remove(request, [stored]);
  return stored.version;
}

async function checkCompatibility(
  request: ApiRequest,
  subject: string,
  which: string,
): Promise<object> {
  const { state, registry } = request;
  const all = state.versions(subject);
  const number = which === "" ? null : versionNumber(which);
  const versions = number === "latest"
    ? all.slice(-1)
    : all.filter(({ version }) => version === (number ?? version));
  if (typeof number === "number" && versions.length === 0) {
    throw new RegistryError(
      40402,
      `subject ${subject} has no version ${which}`,
    );
  }
  let schema: Schema;
  try {
    schema = parseNewVersion(state, givenSchema(request, subject), all);
  } catch (error) {
    const isInvalid = error instanceof RegistryError && error.code === 42201;
    if (!isInvalid || !flag(request, "verbose")) throw error;
    return { is_compatible: false, messages: [error.message] };
  }
  const messages = await compatibilityMessages(
    state,
    schema,
    versions,
    registry.configOf(subject).compatibilityLevel,
    registry.pause,
  );
  return {
    is_compatible: messages.length === 0,
    ...flag(request, "verbose") ? { messages } : {},
  };
}

function settingKey(keytype: "CONFIG" | "MODE", subject: string): object {
  return { keytype, subject: subject || null, magic: 0 };
}

function getConfig(request: ApiRequest, subject: string): object {
  const { state, registry } = request;
  const isKnown = subject === "" || flag(request, "defaultToGlobal") ||
    state.configs.has(subject);
  if (isKnown) return registry.configOf(subject || null);
  throw new RegistryError(
    40408,
    `subject ${subject} has no compatibility level of its own`,
  );
}

async function putConfig(
  { body, state, registry, authorizeAlias }: ApiRequest,
  subject: string,
): Promise<object> {
  checkSubjectName(subject);
  const { compatibility = null, normalize = null, alias = null, ...others } =
    body;
  if (
    alias !== null &&
    (typeof alias !== "string" || withoutContext(subject) === "")
  ) {
    throw new RegistryError(
      42203,
      "an alias is the name of another subject, and is set on a subject",
    );
  }
  const level = compatibility === null
    ? null
    : String(compatibility).toUpperCase();
  if (level !== null && !LEVELS.includes(level)) {
    throw new RegistryError(
      42203,
      `the compatibility level must be one of ${LEVELS.join(", ")}`,
    );
  }
  const unknown = Object.keys(others).find((name) => others[name]);
  if (unknown !== undefined) {
    throw new RegistryError(
      42203,
      `this registry does not support the setting ${unknown}`,
    );
  }
  // A SQL server registers schemas through an alias with its own permissions.
  if (alias) {
    await authorizeAlias?.(unqualified(inContext(alias, contextOf(subject))));
  }
  registry.checkWritable(subject || null);
  if (alias || !state.configs.has(subject || null)) registry.checkCapacity();
  const changes = {
    ...normalize !== null && { normalize: normalize === true },
    ...alias !== null && { alias },
  };
  await registry.write(settingKey("CONFIG", subject), {
    ...state.configs.get(subject || null),
    ...level === null ? {} : { compatibilityLevel: level },
    ...changes,
  });
  return { ...level === null ? {} : { compatibility: level }, ...changes };
}

function getMode(request: ApiRequest, subject: string): object {
  if (
    subject === "" || flag(request, "defaultToGlobal") ||
    request.state.modes.has(subject)
  ) {
    return { mode: request.state.modeOf(subject || null) };
  }
  throw new RegistryError(40409, `subject ${subject} has no mode of its own`);
}

async function putMode(request: ApiRequest, subject: string): Promise<object> {
  checkSubjectName(subject);
  const mode = String(request.body.mode).toUpperCase();
  if (!MODES.includes(mode)) {
    throw new RegistryError(
      42204,
      `the mode must be one of ${MODES.join(", ")}`,
    );
  }
  if (
    mode === "IMPORT" && !flag(request, "force") &&
    request.state.versionsBelow(subject || null).length > 0
  ) {
    throw new RegistryError(
      42205,
      "schemas exist already; use force=true to import anyway",
    );
  }
  await request.registry.write(settingKey("MODE", subject), { mode });
  return { mode };
}

/** The route for a request, with the decoded variable parts of its path. */
export function findRoute(
  method: string,
  path: string,
): { route: ApiRoute; parts: string[] } | null {
  for (const route of API_ROUTES) {
    const match = route[0] === method &&
      route[1].exec(path.replace(/(.)\/$/, "$1"));
    if (match) return { route, parts: match.slice(1).map(decodeURIComponent) };
  }
  return null;
}
