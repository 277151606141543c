// The flags of kafka-acls.sh: the resources and operations that they select, and their conflicts.

import type { FlagValues } from "../../core/tools/cli/args/flags.ts";
import { type CommandContext } from "../../core/tools/cli/command.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import type { AclEntry } from "../../core/client/admin/acls_and_quotas.ts";
import {
  CLUSTER_NAME,
  findWord,
  type Operation,
  operations,
  operationsOf,
  patternTypes,
  type ResourceType,
  resourceTypes,
  wordOf,
} from "../../core/platform/security/acl/rule.ts";
import { on, serverFlags, text, texts } from "./_script.ts";
import { zkTlsFlags } from "../../core/tools/zookeeper/zk_tls.ts";
import { type ActionFlags, keysOf } from "./_actions.ts";
import {
  rejectFlags,
  warnIgnored,
} from "../../core/tools/cli/args/ignored_flags.ts";

export const ANY = 1;
export const PATTERN_TYPES = { Any: ANY, Match: 2, ...patternTypes };

export const FLAGS = {
  "add": on("Add ACLs"),
  "remove": on("Remove ACLs; all of a resource if no principal is given"),
  "list": on("List ACLs"),
  "topic": texts("A topic; * for all"),
  "group": texts("A consumer group"),
  "transactional-id": texts("A transactional id"),
  "cluster": on("The cluster"),
  "delegation-token": texts("A delegation token"),
  "user-principal": texts("A user for whom tokens are created"),
  "resource-pattern-type": text(
    "literal (default) or prefixed; to list or remove, also any or match",
  ),
  "allow-principal": texts("A principal to allow, such as User:alice"),
  "deny-principal": texts("A principal to deny"),
  "allow-host": texts("An address from which it is allowed (default: all)"),
  "deny-host": texts("An address from which it is denied (default: all)"),
  "operation": texts("Read, Write, Create and so on (default: All)"),
  "producer": on(
    "Write, Describe and Create on topics; Write and Describe on transactional ids",
  ),
  "consumer": on("Read and Describe on topics; Read on groups"),
  "idempotent": on("With --producer: also IdempotentWrite on the cluster"),
  "principal": texts("With --list: only the ACLs of this principal"),
  "force": on("Do not ask for confirmation"),
  ...serverFlags,
  "authorizer-properties": texts(
    "In place of --bootstrap-server: zookeeper.connect=HOST:PORT",
  ),
  "authorizer": text(
    "With --authorizer-properties: Kafka's AclAuthorizer or SimpleAclAuthorizer",
  ),
  ...zkTlsFlags,
} as const;

export type Flags = FlagValues<typeof FLAGS>;
export type Resource = Pick<
  AclEntry,
  "resourceType" | "resourceName" | "resourcePatternType"
>;

const ROLES: Readonly<
  Record<"producer" | "consumer", Partial<Record<ResourceType, Operation[]>>>
> = {
  producer: {
    Topic: ["Write", "Describe", "Create"],
    TransactionalId: ["Write", "Describe"],
  },
  consumer: { Topic: ["Read", "Describe"], Group: ["Read"] },
};

const RESOURCE_FLAGS = {
  Topic: "topic",
  Group: "group",
  Cluster: "cluster",
  TransactionalId: "transactional-id",
  DelegationToken: "delegation-token",
  User: "user-principal",
} as const satisfies Record<ResourceType, keyof Flags>;

const COMMON = [
  ...keysOf({ ...serverFlags, ...zkTlsFlags }),
  "authorizer",
  "authorizer-properties",
  ...Object.values(RESOURCE_FLAGS),
  "resource-pattern-type",
  "idempotent",
  "principal",
] as const;
const ENTRY = [
  "allow-principal",
  "deny-principal",
  "allow-host",
  "deny-host",
  "operation",
  "producer",
  "consumer",
] as const;

export const ACTION_FLAGS = {
  add: { uses: [...COMMON, ...ENTRY] },
  remove: { uses: [...COMMON, ...ENTRY, "force"] },
  list: { uses: COMMON },
} satisfies ActionFlags<Flags>;

/** Hosts and operations apply only to the principals of `--allow-principal` and `--deny-principal`. */
export function checkPrincipals(context: CommandContext, flags: Flags): void {
  const named = [...flags["allow-principal"], ...flags["deny-principal"]];
  if (!flags.principal.every((principal) => named.includes(principal))) {
    rejectFlags(
      flags,
      ["principal"],
      "without --list",
      "use --allow-principal or --deny-principal",
    );
  }
  warnIgnored(context, flags, ["principal"], "without --list");
  for (const side of ["allow", "deny"] as const) {
    if (flags[`${side}-principal`].length > 0) continue;
    const name = `${side}-host` as const;
    const condition = `without --${side}-principal`;
    if (
      flags[name].some((host) => host !== "*") || flags.add && side === "deny"
    ) {
      rejectFlags(
        flags,
        [name],
        condition,
        `the host would be ignored; add --${side}-principal`,
      );
    }
    warnIgnored(context, flags, [name], condition);
  }
  if (!flags.remove || named.length > 0) return;
  const isAll = flags.operation.some((name) =>
    findWord(operations, name) === "All"
  );
  rejectFlags(
    flags,
    [
      "producer",
      "consumer",
      "idempotent",
      ...isAll ? [] : ["operation"] as const,
    ],
    "without a principal",
    "all ACLs of the resource would be removed; add --allow-principal or --deny-principal",
  );
  warnIgnored(context, flags, ["operation"], "without a principal");
}

/** `--producer` and `--consumer` replace `--operation`, and cover only some resource types. */
export function checkOperations(
  context: CommandContext,
  flags: Flags,
  resources: readonly Resource[],
): void {
  const asked = flags.operation.map((name) => findWord(operations, name));
  if (!flags.producer && !flags.consumer) {
    const isCovered = asked.includes("IdempotentWrite") ||
      flags.cluster && asked.includes("All");
    if (!isCovered) {
      rejectFlags(
        flags,
        ["idempotent"],
        "without --producer",
        "other operations on the cluster would be affected; use --cluster --operation IdempotentWrite",
      );
    }
    if (flags.cluster) {
      warnIgnored(context, flags, ["idempotent"], "without --producer");
    }
    return;
  }
  const condition = flags.producer ? "with --producer" : "with --consumer";
  const covered = resources.flatMap(({ resourceType }) =>
    operationsFor(flags, wordOf(resourceTypes, resourceType)!)
  );
  if (!asked.every((operation) => operation && covered.includes(operation))) {
    rejectFlags(
      flags,
      ["operation"],
      condition,
      "the role has other operations; run a second command with --operation",
    );
  }
  const unused = keysOf(RESOURCE_FLAGS).filter((type) =>
    operationsFor(flags, type).length === 0
  );
  warnIgnored(context, flags, [
    "operation",
    ...unused.map((type) => RESOURCE_FLAGS[type]),
  ], condition);
}

export function resourcesOf(flags: Flags): Resource[] {
  const patternType = findWord(
    PATTERN_TYPES,
    flags["resource-pattern-type"] ?? "literal",
  );
  if (patternType === undefined) {
    throw new UsageError(
      "--resource-pattern-type: expected literal, prefixed, any or match",
    );
  }
  const names: Record<ResourceType, readonly string[]> = {
    Topic: flags.topic,
    Group: flags.group,
    Cluster: flags.cluster || flags.idempotent ? [CLUSTER_NAME] : [],
    TransactionalId: flags["transactional-id"],
    DelegationToken: flags["delegation-token"],
    User: flags["user-principal"],
  };
  return Object.entries(names).flatMap(([type, all]) =>
    all.map((name) => ({
      resourceType: resourceTypes[type as ResourceType],
      resourceName: name.trim(),
      resourcePatternType: type === "Cluster" && patternType === "Prefixed"
        ? patternTypes.Literal
        : PATTERN_TYPES[patternType],
    }))
  );
}

export function operationsFor(flags: Flags, type: ResourceType): Operation[] {
  if (flags.producer || flags.consumer) {
    if (type === "Cluster") return flags.idempotent ? ["IdempotentWrite"] : [];
    return [
      ...new Set(
        (["producer", "consumer"] as const).flatMap((role) =>
          flags[role] ? ROLES[role][type] ?? [] : []
        ),
      ),
    ];
  }
  return (flags.operation.length === 0 ? ["All"] : flags.operation).map(
    (name) => {
      const operation = findWord(operations, name);
      if (
        operation === "All" ||
        operation !== undefined && operationsOf[type].includes(operation)
      ) return operation;
      throw new UsageError(
        `--operation ${name}: a ${type} supports ${
          operationsOf[type].join(", ")
        } and All`,
      );
    },
  );
}
