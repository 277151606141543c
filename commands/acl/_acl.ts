// Shared code of the `kq acl` commands: how ACLs are given as flags and how they are
// printed.
//
//   alice write --topic orders        User:alice, Write, the topic "orders"
//   '*' read --topic app- --prefix    all principals, Read, all topics with that prefix

import type { FlagRows, FlagValues } from "../../core/tools/cli/args/flags.ts";
import type { Row, RowShape } from "../../core/tools/cli/formats/rows.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import type {
  AclEntry,
  AclFilter,
} from "../../core/client/admin/acls_and_quotas.ts";
import { didYouMean } from "../../core/platform/config/did_you_mean.ts";
import {
  CLUSTER_NAME,
  findWord,
  type Operation,
  operations,
  operationsOf,
  patternTypes,
  permissions,
  type ResourceType,
  resourceTypes,
  wordOf,
} from "../../core/platform/security/acl/rule.ts";
import { inWords } from "../../core/tools/access/acl_undo.ts";

export const resourceFlags = {
  topic: {
    kind: "text",
    many: true,
    doc: "A topic; '*' matches all (the same for the flags below)",
  },
  group: { kind: "text", many: true, doc: "A consumer group" },
  "transactional-id": {
    kind: "text",
    many: true,
    doc: "A transactional id",
  },
  cluster: { kind: "switch", doc: "The cluster itself" },
  "delegation-token": { kind: "text", many: true, doc: "A delegation token" },
  "user-principal": {
    kind: "text",
    many: true,
    doc: "A user (User:NAME) for whom tokens are created",
  },
} as const satisfies FlagRows;

export const PREFIX_FLAG = {
  kind: "switch",
  also: ["prefixed"],
  doc: "Match all names with this prefix",
} as const;

export const WHO_ARGUMENT = {
  name: "WHO",
  flag: "principal",
  doc: "A user name, or '*' for all users",
} as const;

interface Resource {
  readonly type: ResourceType;
  readonly name: string;
}

/** The resources that flags name, in the flags' order. */
export function resourcesOf(
  flags: FlagValues<typeof resourceFlags>,
): Resource[] {
  const of = (type: ResourceType, names: readonly string[]) =>
    names.map((name): Resource => ({ type, name }));
  return [
    ...of("Topic", flags.topic),
    ...of("Group", flags.group),
    ...of("TransactionalId", flags["transactional-id"]),
    ...of("Cluster", flags.cluster ? [CLUSTER_NAME] : []),
    ...of("DelegationToken", flags["delegation-token"]),
    ...of("User", flags["user-principal"]),
  ];
}

/** @throws {UsageError} If the flags name no resource. */
export function neededResources(
  flags: FlagValues<typeof resourceFlags>,
): Resource[] {
  const resources = resourcesOf(flags);
  if (resources.length > 0) return resources;
  throw new UsageError(
    "specify a resource: --topic NAME, --group NAME, --transactional-id ID " +
      "or --cluster",
  );
}

/** `alice` is `User:alice`; a name with its type stays as it is. */
export function principalOf(who: string): string {
  return who.startsWith("User:") ? who : `User:${who}`;
}

/** @throws {UsageError} If the operation is unknown, or does not apply to a resource. */
export function operationOf(
  text: string,
  resources: readonly Resource[],
): Operation {
  const operation = findWord(operations, text);
  if (operation === undefined) {
    const names = Object.keys(operations).map(inWords);
    const hint = text.includes(",")
      ? ": pass each operation as its own argument"
      : didYouMean(text, names);
    throw new UsageError(
      `unknown operation ${JSON.stringify(text)}${hint}; ` +
        `valid operations: ${names.join(", ")}`,
    );
  }
  for (const { type } of resources) {
    const valid = operationsOf[type];
    if (operation === "All" || valid.includes(operation)) continue;
    throw new UsageError(
      `operation ${inWords(operation)} does not apply to a ${inWords(type)}; ` +
        `valid operations: ${valid.map(inWords).join(", ")}`,
    );
  }
  return operation;
}

export function filterOf(options: {
  readonly resource?: Resource;
  readonly isPrefix?: boolean;
  readonly principal?: string;
  readonly host?: string;
  readonly operation?: Operation;
  readonly permission?: "Allow" | "Deny";
}): AclFilter {
  const { resource, isPrefix, principal, operation, permission } = options;
  return {
    resourceTypeFilter: resource === undefined
      ? 1
      : resourceTypes[resource.type],
    resourceNameFilter: resource?.name ?? null,
    patternTypeFilter: isPrefix === undefined
      ? 1
      : patternTypes[isPrefix ? "Prefixed" : "Literal"],
    principalFilter: principal ?? null,
    hostFilter: options.host ?? null,
    operation: operation === undefined ? 1 : operations[operation],
    permissionType: permission === undefined ? 1 : permissions[permission],
  };
}

export const RULE_SHAPE: RowShape = {
  columns: [
    { field: "principal" },
    { field: "permission" },
    { field: "operation" },
    { field: "resourceType" },
    { field: "name" },
    { field: "pattern" },
    { field: "host" },
  ],
  nameField: "principal",
};

export function ruleRow(entry: AclEntry): Row {
  const word = <T extends string>(
    words: Readonly<Record<T, number>>,
    code: number,
  ) => inWords(wordOf(words, code) ?? String(code));
  return {
    principal: entry.principal,
    permission: word(permissions, entry.permissionType),
    operation: word(operations, entry.operation),
    resourceType: word(resourceTypes, entry.resourceType),
    name: entry.resourceName,
    pattern: word(patternTypes, entry.resourcePatternType),
    host: entry.host,
  };
}

/** Describes an ACL in one sentence. */
export function ruleText(entry: AclEntry): string {
  const {
    principal,
    permission,
    operation,
    resourceType,
    name,
    pattern,
    host,
  } = ruleRow(entry);
  const about = resourceType === "cluster"
    ? "the cluster"
    : pattern === "prefixed"
    ? `each ${resourceType} with prefix "${name}"`
    : `${resourceType} "${name}"`;
  return `${permission} ${principal} to ${operation} ${about}` +
    (host === "*" ? "" : ` from ${host}`);
}

/** The pattern type of a filter for all ACLs that apply to a name. */
export const MATCH = 2;

/** The subject of adding or removing an ACL. */
export function aclSubject(entry: AclEntry): string {
  return `the ACL "${ruleText(entry)}"`;
}
