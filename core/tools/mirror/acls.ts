// Mirrors topic ACLs as MirrorMaker 2 does: ACLs that name one topic, except that write
// access to a mirror topic is never granted. No ACL is ever deleted on the target.
// Unlike in MirrorMaker 2, an allow ACL keeps the prefixed and wildcard deny ACLs that
// limit it, as literal ACLs on the mirror topic.
//
// Source: KIP-382.

import type { Admin } from "../../client/admin.ts";
import type { AclEntry } from "../../client/admin/acls_and_quotas.ts";
import { isUnsupported } from "../../client/client_error.ts";
import type { Link } from "./link.ts";
import { throwFirst } from "../../client/results.ts";

const ANY = 1;
const TOPIC = 2;
const LITERAL = 3;
const DENY = 2;
const ALLOW = 3;
const ALL_USERS = "User:*";
const Operation = {
  all: 2,
  read: 3,
  write: 4,
  describe: 8,
  describeConfigs: 10,
} as const;

function topicRules(admin: Admin): Promise<AclEntry[]> {
  return admin.describeAcls({
    resourceTypeFilter: TOPIC,
    resourceNameFilter: null,
    patternTypeFilter: ANY,
    principalFilter: null,
    hostFilter: null,
    operation: ANY,
    permissionType: ANY,
  });
}

function keyOf(rule: AclEntry): string {
  return JSON.stringify([
    rule.resourceName,
    rule.resourcePatternType,
    rule.principal,
    rule.host,
    rule.operation,
    rule.permissionType,
  ]);
}

/** The part of a prefixed or wildcard deny ACL that overrides a literal allow ACL. */
function overridingPart(deny: AclEntry, allow: AclEntry): AclEntry[] {
  const matchesTopic = deny.resourcePatternType === LITERAL
    ? deny.resourceName === "*"
    : allow.resourceName.startsWith(deny.resourceName);
  const principal = deny.principal === ALL_USERS
    ? allow.principal
    : deny.principal;
  // Other operations imply Describe and DescribeConfigs.
  const operations = [
    allow.operation,
    Operation.all,
    Operation.describe,
    Operation.describeConfigs,
  ];
  const overrides = matchesTopic &&
    (allow.principal === ALL_USERS || allow.principal === principal) &&
    operations.includes(deny.operation);
  return overrides
    ? [{
      ...deny,
      principal,
      resourceName: allow.resourceName,
      resourcePatternType: LITERAL,
    }]
    : [];
}

export async function copyAcls(
  { source, target, flow }: Link,
  topics: { has(topic: string): boolean },
): Promise<void> {
  const rules = await topicRules(source).catch((error) => {
    if (isUnsupported(error) || error.errorName === "SECURITY_DISABLED") {
      return [];
    }
    throw error;
  });
  const literal = rules.filter((rule) =>
    rule.resourcePatternType === LITERAL && topics.has(rule.resourceName)
  )
    .flatMap((rule) => {
      const allows = (operation: number) =>
        rule.permissionType === ALLOW && rule.operation === operation;
      return allows(Operation.write) ? [] : {
        ...rule,
        operation: allows(Operation.all) ? Operation.read : rule.operation,
      };
    });
  if (literal.length === 0) return;
  const denies = rules.filter((rule) => rule.permissionType === DENY);
  const overriding = literal.filter((rule) => rule.permissionType === ALLOW)
    .flatMap((allow) => denies.flatMap((deny) => overridingPart(deny, allow)));
  const missing = new Map<string, AclEntry>();
  for (const rule of [...literal, ...overriding]) {
    const renamed = {
      ...rule,
      resourceName: flow.names.copyOf(rule.resourceName),
    };
    missing.set(keyOf(renamed), renamed);
  }
  for (const rule of await topicRules(target)) missing.delete(keyOf(rule));
  // Deny ACLs go first, so that a failure never leaves an allow ACL without them.
  for (const type of [DENY, ALLOW]) {
    const batch = [...missing.values()].filter((rule) =>
      rule.permissionType === type
    );
    if (batch.length === 0) continue;
    throwFirst((await target.createAcls(batch)).map((error) => ({ error })));
  }
}
