// Reads and names ACLs, and finds those that brokers store although they match nothing.

import type {
  AclEntry,
  AclFilter,
} from "../../client/admin/acls_and_quotas.ts";
import { Admin } from "../../client/admin.ts";
import { parseNetwork } from "../../platform/base/ip_network.ts";
import { isTopicName } from "../cli/expressions/topic_spec.ts";
import {
  operations,
  patternTypes,
  permissions,
  resourceTypes,
  wordOf,
} from "../../platform/security/acl/rule.ts";

const ANY = 1;

export function readAcls(
  admin: Admin,
  filter: Partial<AclFilter> = {},
): Promise<AclEntry[]> {
  return admin.describeAcls({
    resourceTypeFilter: ANY,
    resourceNameFilter: null,
    patternTypeFilter: ANY,
    principalFilter: null,
    hostFilter: null,
    operation: ANY,
    permissionType: ANY,
    ...filter,
  });
}

/** Identifies an ACL, in plans and errors too. */
export function aclName(acl: AclEntry): string {
  const word = (words: Readonly<Record<string, number>>, code: number) =>
    wordOf(words, code) ?? code;
  return [
    word(permissions, acl.permissionType),
    JSON.stringify(acl.principal),
    word(operations, acl.operation),
    "on",
    word(patternTypes, acl.resourcePatternType),
    word(resourceTypes, acl.resourceType),
    JSON.stringify(acl.resourceName),
    "from",
    acl.host,
  ].join(" ");
}

/** Why an ACL can never match, and what to write instead; `null` if it can. */
export function aclMistake(acl: AclEntry): string | null {
  return resourceMistake(acl) ?? principalMistake(acl.principal) ??
    hostMistake(acl.host);
}

function resourceMistake(
  { resourceType, resourceName: name, resourcePatternType }: AclEntry,
): string | null {
  const isPrefix = resourcePatternType === patternTypes.Prefixed;
  if (name === "*") {
    return isPrefix
      ? "the prefix * is not a wildcard: use the literal name *"
      : null;
  }
  if (name.endsWith("*")) {
    return `* is a wildcard only as the whole name: use a prefixed ACL for ${
      JSON.stringify(name.slice(0, -1))
    }`;
  }
  if (
    resourceType !== resourceTypes.Topic ||
    isTopicName(isPrefix ? `${name.slice(0, 200)}x` : name)
  ) return null;
  return `${JSON.stringify(name)} is not a valid topic name${
    name.includes(",") ? ": list each topic separately" : ""
  }`;
}

function principalMistake(principal: string): string | null {
  const [, type, name] = /^(?:User:)?(user):(.*)$/is.exec(principal) ?? [];
  if (name === undefined) return null;
  if (type !== "User" || principal !== `User:${name}`) {
    return `the principal type is case-sensitive: write User:${name}`;
  }
  if (name === "") return "the user name is empty";
  return name !== "*" && name.endsWith("*")
    ? "* is a wildcard only as the whole user name"
    : null;
}

function hostMistake(host: string): string | null {
  return host === "*" || parseNetwork(host) !== null
    ? null
    : `the host ${
      JSON.stringify(host)
    } must be *, an IP address or a CIDR range`;
}
