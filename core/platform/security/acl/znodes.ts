// The paths and contents of the ACL znodes: Kafka's own paths and bytes.
//
//   /kafka-acl/TYPE/NAME                        rules about a name
//   /kafka-acl-extended/prefixed/TYPE/NAME      rules about all names that begin so
//   /kafka-acl-extended/kq-literal/TYPE/NAME    kq's own: the same two, percent-encoded,
//   /kafka-acl-extended/kq-prefixed/TYPE/NAME   for names that no znode can have
//   /kafka-acl-changes/acl_changes_N            TYPE:NAME, rules about a name changed
//   /kafka-acl-extended-changes/acl_changes_N   the same of prefixes, as JSON
//
// Source: observed in a ZooKeeper that Apache Kafka 3.9.1 uses.

import { decodeUtf8, encodeUtf8 } from "../../base/bytes.ts";
import {
  nameOf,
  parentOf,
  pathProblem,
} from "../../wire/zookeeper/znode_path.ts";
import {
  findWord,
  inCapitals,
  operations,
  type PatternType,
  permissions,
  type ResourcePattern,
  type ResourceType,
  resourceTypes,
  type Rule,
} from "./rule.ts";

const ROOTS: Readonly<Record<PatternType, string>> = {
  Literal: "/kafka-acl",
  Prefixed: "/kafka-acl-extended/prefixed",
};

/** Created with their first ACL. Kafka in ZooKeeper mode does not read them. */
const ENCODED_ROOTS: Readonly<Record<PatternType, string>> = {
  Literal: "/kafka-acl-extended/kq-literal",
  Prefixed: "/kafka-acl-extended/kq-prefixed",
};

const CHANGES: Readonly<Record<PatternType, string>> = {
  Literal: "/kafka-acl-changes",
  Prefixed: "/kafka-acl-extended-changes",
};

export const CHANGE_PREFIX = "acl_changes_";

/** The persistent znodes of a cluster without ACLs, parents first. */
export const ACL_PATHS: readonly string[] = [
  ROOTS.Literal,
  "/kafka-acl-extended",
  ROOTS.Prefixed,
  ...Object.values(ROOTS).flatMap((root) =>
    Object.keys(resourceTypes).map((type) => `${root}/${type}`)
  ),
  ...Object.values(CHANGES),
];

/** A znode whose children are resource names. */
interface NamesFolder extends Omit<ResourcePattern, "name"> {
  readonly path: string;
  readonly isEncoded: boolean;
}

export const NAMES_FOLDERS: readonly NamesFolder[] = [false, true].flatMap((
  isEncoded,
) =>
  (Object.keys(ROOTS) as PatternType[]).flatMap((patternType) =>
    (Object.keys(resourceTypes) as ResourceType[]).map((resourceType) => ({
      path: `${
        (isEncoded ? ENCODED_ROOTS : ROOTS)[patternType]
      }/${resourceType}`,
      isEncoded,
      patternType,
      resourceType,
    }))
  )
);

/** Whether a znode can have this name. Kafka in ZooKeeper mode supports no others. */
export function isZnodeName(name: string): boolean {
  return !name.includes("/") && pathProblem(`/${name}`) === null;
}

export function rulesPath(
  { patternType, resourceType, name }: ResourcePattern,
): string {
  return isZnodeName(name)
    ? `${ROOTS[patternType]}/${resourceType}/${name}`
    : `${ENCODED_ROOTS[patternType]}/${resourceType}/${
      encodeURIComponent(name).replaceAll(".", "%2E")
    }`;
}

/**
 * The inverse of `rulesPath`; `null` for a znode outside the `NAMES_FOLDERS`.
 *
 * @throws {AclLayoutError} If `rulesPath` would not have encoded the name so.
 */
export function patternAt(path: string): ResourcePattern | null {
  const parent = parentOf(path);
  const folder = NAMES_FOLDERS.find((each) => each.path === parent);
  if (folder === undefined) return null;
  const { resourceType, patternType, isEncoded } = folder;
  if (!isEncoded) return { resourceType, name: nameOf(path), patternType };
  try {
    const name = decodeURIComponent(nameOf(path));
    const pattern = { resourceType, name, patternType };
    if (rulesPath(pattern) === path) return pattern;
  } catch (error) {
    if (!(error instanceof URIError)) throw error;
  }
  throw wrong(path, "a resource name that is not encoded correctly");
}

/** The znode whose children are the change notifications. */
export function changesPath(patternType: PatternType): string {
  return CHANGES[patternType];
}

/** Content that Kafka would not have written. */
export class AclLayoutError extends Error {
  override readonly name = "AclLayoutError";
}

export function encodeRules(rules: readonly Rule[]): Uint8Array {
  return encodeUtf8(JSON.stringify({
    acls: rules.map(({ principal, permission, host, operation, isRange }) => ({
      principal,
      permissionType: permission,
      host,
      operation,
      cidr: isRange,
    })),
    version: 1,
  }));
}

/** @throws {AclLayoutError} */
export function parseRules(path: string, data: Uint8Array): Rule[] {
  if (data.length === 0) return [];
  const { acls } = parseJson(path, data);
  if (!Array.isArray(acls)) throw wrong(path, "no list of ACLs");
  return acls.map((each) => {
    const { principal, host, permissionType, operation, cidr } = each ?? {};
    const permission = findWord(permissions, String(permissionType));
    const known = findWord(operations, String(operation));
    if (
      typeof principal !== "string" || typeof host !== "string" ||
      permission === undefined || known === undefined
    ) throw wrong(path, `an invalid ACL: ${JSON.stringify(each)}`);
    return {
      principal,
      host,
      permission,
      operation: known,
      ...cidr === true && { isRange: true },
    };
  });
}

export function encodeChange(pattern: ResourcePattern): Uint8Array {
  const { resourceType, name, patternType } = pattern;
  const type = inCapitals(resourceType);
  return encodeUtf8(
    patternType === "Literal" ? `${type}:${name}` : JSON.stringify({
      version: 1,
      resourceType: type,
      name,
      patternType: inCapitals(patternType),
    }),
  );
}

/** @throws {AclLayoutError} */
export function parseChange(
  path: string,
  patternType: PatternType,
  data: Uint8Array,
): ResourcePattern {
  let type: string;
  let name: string;
  if (patternType === "Literal") {
    const text = decodeUtf8(data);
    const colon = text.indexOf(":");
    type = text.slice(0, colon);
    name = text.slice(colon + 1);
  } else {
    const json = parseJson(path, data);
    type = String(json.resourceType);
    name = String(json.name);
  }
  const resourceType = findWord(resourceTypes, type);
  if (resourceType === undefined) throw wrong(path, `the type "${type}"`);
  return { resourceType, name, patternType };
}

function parseJson(path: string, data: Uint8Array): Record<string, unknown> {
  try {
    const json: unknown = JSON.parse(decodeUtf8(data));
    if (typeof json === "object" && json !== null) {
      return json as Record<string, unknown>;
    }
  } catch (error) {
    if (!(error instanceof SyntaxError || error instanceof TypeError)) {
      throw error;
    }
  }
  throw wrong(path, "no JSON object");
}

function wrong(path: string, what: string): AclLayoutError {
  return new AclLayoutError(
    `The ACLs in znode ${path} cannot be read: it holds ${what}`,
  );
}
