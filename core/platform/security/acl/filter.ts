// ACL filters: by type, name, principal and so on, each of which may be a wildcard.
//
//   pattern type   finds, of a name
//   Any            rules whose pattern has this very name, literal or prefixed
//   Match          all rules that hold for the name: `*` and prefixes, too
//
// Source: KIP-290; observed: responses of Apache Kafka 3.9.1.

import {
  ANY,
  type Operation,
  type PatternType,
  type Permission,
  type ResourcePattern,
  type ResourceType,
  type Rule,
} from "./rule.ts";

/** Selects ACLs; `null` matches any value. */
export interface RuleFilter {
  readonly resourceType: ResourceType | null;
  readonly name: string | null;
  readonly patternType: PatternType | "Any" | "Match";
  readonly principal: string | null;
  readonly host: string | null;
  readonly operation: Operation | null;
  readonly permission: Permission | null;
}

export function matchesPattern(
  { resourceType, name, patternType }: RuleFilter,
  pattern: ResourcePattern,
): boolean {
  if (resourceType !== null && resourceType !== pattern.resourceType) {
    return false;
  }
  if (patternType === "Match" && name !== null) {
    return pattern.patternType === "Prefixed"
      ? name.startsWith(pattern.name)
      : pattern.name === name || pattern.name === ANY;
  }
  const isOpen = patternType === "Any" || patternType === "Match";
  return (isOpen || patternType === pattern.patternType) &&
    (name === null || name === pattern.name);
}

export function matchesRule(filter: RuleFilter, rule: Rule): boolean {
  return (filter.principal ?? rule.principal) === rule.principal &&
    (filter.host ?? rule.host) === rule.host &&
    (filter.operation ?? rule.operation) === rule.operation &&
    (filter.permission ?? rule.permission) === rule.permission;
}
