// The parts of an ACL, each with its code in requests and its name in znodes. On the
// command line, names are case-insensitive, with or without separators between their
// words.
//
// Source: Kafka protocol guide; KIP-140, KIP-290 (prefixes), KIP-373 (users).

import type { CreateAclsRequest } from "../../wire/kafka/messages/create_acls.ts";

/** The operations on a resource; `All` includes every one of them. */
export const operations = {
  All: 2,
  Read: 3,
  Write: 4,
  Create: 5,
  Delete: 6,
  Alter: 7,
  Describe: 8,
  ClusterAction: 9,
  DescribeConfigs: 10,
  AlterConfigs: 11,
  IdempotentWrite: 12,
  CreateTokens: 13,
  DescribeTokens: 14,
  TwoPhaseCommit: 15,
} as const;
export type Operation = keyof typeof operations;

/** The resource types, by name. */
export const resourceTypes = {
  Topic: 2,
  Group: 3,
  Cluster: 4,
  TransactionalId: 5,
  DelegationToken: 6,
  User: 7,
} as const;
export type ResourceType = keyof typeof resourceTypes;

/** Whether an ACL applies to one name, or to all names with that prefix. */
export const patternTypes = { Literal: 3, Prefixed: 4 } as const;
export type PatternType = keyof typeof patternTypes;

export const permissions = { Deny: 2, Allow: 3 } as const;
export type Permission = keyof typeof permissions;

/** The one name of a resource of type `Cluster`. */
export const CLUSTER_NAME = "kafka-cluster";

/** Stands for every name, every host; `User:*` for every user. */
export const ANY = "*";
export const ANY_PRINCIPAL = "User:*";

/** The resources with one name, or with one prefix. */
export interface ResourcePattern {
  readonly resourceType: ResourceType;
  /** `*` in a literal pattern is every name. */
  readonly name: string;
  readonly patternType: PatternType;
}

/** Allows or denies a principal an operation on those resources. */
export interface Rule {
  /** `User:NAME`. */
  readonly principal: string;
  /** An address, a range in CIDR notation, or `*`. */
  readonly host: string;
  /**
   * Whether a host in CIDR notation matches its range, as from Kafka 4.4 on. Without it,
   * such a host matches no client, so that an ACL stored earlier keeps its meaning.
   */
  readonly isRange?: true;
  readonly operation: Operation;
  readonly permission: Permission;
}

/** The operations that apply to each resource type, in the order of their codes. */
export const operationsOf: Readonly<
  Record<ResourceType, readonly Operation[]>
> = {
  Topic: [
    "Read",
    "Write",
    "Create",
    "Delete",
    "Alter",
    "Describe",
    "DescribeConfigs",
    "AlterConfigs",
  ],
  Group: ["Read", "Delete", "Describe", "DescribeConfigs", "AlterConfigs"],
  Cluster: [
    "Create",
    "Alter",
    "Describe",
    "ClusterAction",
    "DescribeConfigs",
    "AlterConfigs",
    "IdempotentWrite",
  ],
  TransactionalId: ["Write", "Describe", "TwoPhaseCommit"],
  DelegationToken: ["Describe"],
  User: ["CreateTokens", "DescribeTokens"],
};

/** The name for a code; `undefined` if there is none. */
export function wordOf<T extends string>(
  words: Readonly<Record<T, number>>,
  code: number,
): T | undefined {
  return (Object.keys(words) as T[]).find((word) => words[word] === code);
}

/** Finds a name in any spelling: `TransactionalId`, `transactional-id`, `TRANSACTIONAL_ID`. */
export function findWord<T extends string>(
  words: Readonly<Record<T, number>>,
  text: string,
): T | undefined {
  const plain = plainText(text);
  return (Object.keys(words) as T[]).find((word) => plainText(word) === plain);
}

function plainText(text: string): string {
  return text.replace(/[-_ ]/g, "").toLowerCase();
}

/** `TRANSACTIONAL_ID`, as Kafka prints the words. */
export function inCapitals(word: string): string {
  return word.replace(/(?<=[a-z])(?=[A-Z])/g, "_").toUpperCase();
}

/** An ACL with the protocol's codes in place of names. */
export function aclCodes(
  { pattern, rule }: { readonly pattern: ResourcePattern; readonly rule: Rule },
): CreateAclsRequest["creations"][number] {
  return {
    resourceType: resourceTypes[pattern.resourceType],
    resourceName: pattern.name,
    resourcePatternType: patternTypes[pattern.patternType],
    principal: rule.principal,
    host: rule.host,
    operation: operations[rule.operation],
    permissionType: permissions[rule.permission],
  };
}

export function isSameRule(a: Rule, b: Rule): boolean {
  return a.principal === b.principal && a.host === b.host &&
    a.operation === b.operation && a.permission === b.permission;
}
