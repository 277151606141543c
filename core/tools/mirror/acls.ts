// Decides which ACLs a flow mirrors. No ACL is ever deleted.
//
//   the whole cluster   all ACLs, except those on the cluster resource: they could lock
//                       the target's own nodes out
//   some topics         ACLs that name one mirrored topic or group
//   otherwise           as MirrorMaker 2: ACLs that name one mirrored topic, without Write
//
// The first two rows need `mirror.all.acls`.
// An allow ACL always keeps the prefixed and wildcard deny ACLs that limit it.
//
// Source: KIP-382.

import type { AclEntry } from "../../client/admin/acls_and_quotas.ts";
import {
  ANY,
  ANY_PRINCIPAL,
  operations,
  patternTypes,
  permissions,
  resourceTypes,
} from "../../platform/security/acl/rule.ts";
import type { Flow } from "./flows.ts";
import type { Stage } from "./direction.ts";
import { aclName } from "../access/acls.ts";

export interface TopicSet {
  has(topic: string): boolean;
  /** Whether clients may write to these topics, while others are still mirrored. */
  readonly arePromoted?: boolean;
}

export function namesOneResource(
  { resourcePatternType, resourceName }: AclEntry,
): boolean {
  return resourcePatternType === patternTypes.Literal && resourceName !== ANY;
}

export function matchesName(
  { resourcePatternType, resourceName }: AclEntry,
  name: string,
): boolean {
  return resourcePatternType === patternTypes.Literal
    ? resourceName === ANY || resourceName === name
    : name.startsWith(resourceName);
}

/** The part of a deny ACL that overrides a literal allow ACL. */
function overridingPart(deny: AclEntry, allow: AclEntry): AclEntry[] {
  const principal = deny.principal === ANY_PRINCIPAL
    ? allow.principal
    : deny.principal;
  // Other operations imply Describe and DescribeConfigs.
  const affected = [
    allow.operation,
    operations.All,
    operations.Describe,
    operations.DescribeConfigs,
  ];
  const overrides = deny.resourceType === allow.resourceType &&
    matchesName(deny, allow.resourceName) &&
    (allow.principal === ANY_PRINCIPAL || allow.principal === principal) &&
    (allow.operation === operations.All || affected.includes(deny.operation));
  return overrides
    ? [{
      ...deny,
      principal,
      resourceName: allow.resourceName,
      resourcePatternType: patternTypes.Literal,
    }]
    : [];
}

function withoutWrite(acl: AclEntry): AclEntry[] {
  if (
    acl.resourceType !== resourceTypes.Topic ||
    acl.permissionType === permissions.Deny
  ) return [acl];
  if (acl.operation === operations.Write) return [];
  return [
    acl.operation === operations.All
      ? { ...acl, operation: operations.Read }
      : acl,
  ];
}

/** The target may have its own topic with the name of an excluded topic. */
function allowsExcludedTopic({ names }: Flow, acl: AclEntry): boolean {
  return acl.permissionType === permissions.Allow &&
    acl.resourceType === resourceTypes.Topic && namesOneResource(acl) &&
    names.excludingSetting("topics", acl.resourceName) !== null;
}

/** An ACL as the target needs it. */
export function renamedAcl({ names }: Flow, acl: AclEntry): AclEntry {
  return acl.resourceType === resourceTypes.Topic && namesOneResource(acl)
    ? { ...acl, resourceName: names.copyOf(acl.resourceName) }
    : acl;
}

/** The ACLs that the target should have, by `aclName`. */
export function mirroredAcls(
  flow: Flow,
  acls: readonly AclEntry[],
  topics: TopicSet,
  stage: Stage,
): Map<string, AclEntry> {
  const { names, config } = flow;
  const isMigration = config["mirror.all"] && config["mirror.all.acls"] &&
    names.keepsNames;
  const isWholeCluster = isMigration && names.isWholeCluster;
  const isChosen = (acl: AclEntry): boolean => {
    const { resourceType, resourceName } = acl;
    if (isWholeCluster) {
      return resourceType !== resourceTypes.Cluster &&
        !allowsExcludedTopic(flow, acl);
    }
    if (!namesOneResource(acl)) return false;
    return resourceType === resourceTypes.Topic
      ? topics.has(resourceName)
      : isMigration && resourceType === resourceTypes.Group &&
        names.choosesGroup(resourceName);
  };
  const isPromoted = (acl: AclEntry): boolean =>
    topics.arePromoted === true && namesOneResource(acl) &&
    topics.has(acl.resourceName);
  // Only ACLs keep clients from writing to a mirror topic with translated offsets.
  const chosen = acls.filter(isChosen).flatMap((acl) =>
    isMigration && (stage !== "translated" || isPromoted(acl))
      ? [acl]
      : withoutWrite(acl)
  );
  const denies = acls.filter((acl) =>
    acl.permissionType === permissions.Deny && !namesOneResource(acl)
  );
  const overriding = chosen.filter((acl) =>
    acl.permissionType === permissions.Allow &&
    (!isWholeCluster ||
      renamedAcl(flow, acl).resourceName !== acl.resourceName)
  ).flatMap((allow) => denies.flatMap((deny) => overridingPart(deny, allow)));
  return new Map(
    [...chosen, ...overriding].map((acl) => renamedAcl(flow, acl)).map((
      acl,
    ) => [aclName(acl), acl]),
  );
}
