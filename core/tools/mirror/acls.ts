// Mirrors topic ACLs as MirrorMaker 2 does: ACLs that name one topic, except that write
// access to a mirror topic is never granted. No ACL is ever deleted on the target.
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
const ALLOW = 3;
const Operation = { all: 2, read: 3, write: 4 } as const;

function topicRules(admin: Admin): Promise<AclEntry[]> {
  return admin.describeAcls({
    resourceTypeFilter: TOPIC,
    resourceNameFilter: null,
    patternTypeFilter: LITERAL,
    principalFilter: null,
    hostFilter: null,
    operation: ANY,
    permissionType: ANY,
  });
}

function keyOf(rule: AclEntry): string {
  return JSON.stringify([
    rule.resourceName,
    rule.principal,
    rule.host,
    rule.operation,
    rule.permissionType,
  ]);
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
  const wanted = rules.filter(({ resourceName }) => topics.has(resourceName))
    .flatMap((rule) => {
      const allows = (operation: number) =>
        rule.permissionType === ALLOW && rule.operation === operation;
      return allows(Operation.write) ? [] : {
        ...rule,
        resourceName: flow.names.copyOf(rule.resourceName),
        operation: allows(Operation.all) ? Operation.read : rule.operation,
      };
    });
  if (wanted.length === 0) return;
  const present = new Set((await topicRules(target)).map(keyOf));
  const missing = wanted.filter((rule) => !present.has(keyOf(rule)));
  if (missing.length > 0) {
    throwFirst((await target.createAcls(missing)).map((error) => ({ error })));
  }
}
