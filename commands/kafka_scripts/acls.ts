// kafka-acls.sh

import type { FlagValues } from "../../core/tools/cli/args/flags.ts";
import { command, type CommandContext } from "../../core/tools/cli/command.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import type {
  AclEntry,
  AclFilter,
} from "../../core/client/admin/acls_and_quotas.ts";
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
import {
  connected,
  expectAll,
  on,
  serverFlags,
  text,
  texts,
} from "./_script.ts";
import { exceptionText } from "../../core/tools/cli/java_exception.ts";
import { printingFailure } from "./_failures.ts";
import type { AclAdmin } from "./_acl_znodes.ts";
import { zkTlsFlags } from "../../core/tools/zookeeper/zk_tls.ts";
import { KafkaError } from "../../core/platform/wire/kafka/errors.ts";
import { type ActionFlags, actionOfFlags, keysOf } from "./_actions.ts";
import {
  rejectFlags,
  warnIgnored,
} from "../../core/tools/cli/args/ignored_flags.ts";

const ANY = 1;
const PATTERN_TYPES = { Any: ANY, Match: 2, ...patternTypes };

const FLAGS = {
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

type Flags = FlagValues<typeof FLAGS>;
type Resource = Pick<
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

const ACTION_FLAGS = {
  add: { uses: [...COMMON, ...ENTRY] },
  remove: { uses: [...COMMON, ...ENTRY, "force"] },
  list: { uses: COMMON },
} satisfies ActionFlags<Flags>;

export default command({
  args: [],
  flags: FLAGS,
  examples: [
    "kq kafka-acls.sh --bootstrap-server localhost:9092 --add --allow-principal User:alice --producer --topic orders",
  ],
  run(context, { flags }) {
    const action = actionOfFlags(context, flags, ACTION_FLAGS);
    const resources = resourcesOf(flags);
    if (action !== "list" && resources.length === 0) {
      throw new UsageError(
        "specify a resource: --topic, --group, --cluster or --transactional-id",
      );
    }
    if (flags.producer && flags.topic.length === 0) {
      throw new UsageError("--producer needs --topic");
    }
    if (
      flags.consumer && (flags.topic.length === 0 || flags.group.length === 0)
    ) throw new UsageError("--consumer needs --topic and --group");
    if (action !== "list") {
      checkPrincipals(context, flags);
      checkOperations(context, flags, resources);
    } else if (resources.length === 0) {
      warnIgnored(
        context,
        flags,
        ["resource-pattern-type"],
        "without a resource",
      );
    }
    if (usesZnodes(flags)) {
      warnIgnored(
        context,
        flags,
        ["command-config"],
        "with --authorizer-properties",
      );
    } else {warnIgnored(
        context,
        flags,
        ["zk-tls-config-file"],
        "without --authorizer-properties",
      );}
    const act = async (admin: AclAdmin) => {
      await ({ add, remove, list })[action](context, admin, flags, resources);
      if (usesZnodes(flags) && action !== "list") {
        await list(context, admin, flags, resources);
      }
    };
    const running = usesZnodes(flags)
      ? import("./_acl_znodes.ts").then(({ withAclZnodes }) =>
        withAclZnodes(context, flags, act)
      )
      : connected(context, flags, act);
    return printingFailure(
      context,
      running,
      (error) => `Error while executing ACL command: ${exceptionText(error)}`,
    );
  },
});

/** Hosts and operations apply only to the principals of `--allow-principal` and `--deny-principal`. */
function checkPrincipals(context: CommandContext, flags: Flags): void {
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
function checkOperations(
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

function resourcesOf(flags: Flags): Resource[] {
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

function operationsFor(flags: Flags, type: ResourceType): Operation[] {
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

function entriesOf(flags: Flags, resource: Resource): AclEntry[] {
  const wanted = operationsFor(
    flags,
    wordOf(resourceTypes, resource.resourceType)!,
  );
  return (["allow", "deny"] as const).flatMap((side) =>
    flags[`${side}-principal`].flatMap((principal) =>
      (flags[`${side}-host`].length === 0 ? ["*"] : flags[`${side}-host`])
        .flatMap((host) =>
          wanted.map((operation) => ({
            ...resource,
            principal: principal.trim(),
            host,
            operation: operations[operation],
            permissionType: permissions[side === "allow" ? "Allow" : "Deny"],
          }))
        )
    )
  );
}

/** Matches everything that `entry` leaves out. */
function filterOf(entry: Partial<AclEntry>): AclFilter {
  return {
    resourceTypeFilter: entry.resourceType ?? ANY,
    resourceNameFilter: entry.resourceName ?? null,
    patternTypeFilter: entry.resourcePatternType ?? ANY,
    principalFilter: entry.principal ?? null,
    hostFilter: entry.host ?? null,
    operation: entry.operation ?? ANY,
    permissionType: entry.permissionType ?? ANY,
  };
}

function constant(
  words: Readonly<Record<string, number>>,
  code: number,
): string {
  return (wordOf(words, code) ?? "Unknown").replaceAll(/(?<=.)[A-Z]/g, "_$&")
    .toUpperCase();
}

function resourceText(
  { resourceType, resourceName, resourcePatternType }: Resource,
): string {
  return `ResourcePattern(resourceType=${
    constant(resourceTypes, resourceType)
  }, name=${resourceName}, patternType=${
    constant(PATTERN_TYPES, resourcePatternType)
  })`;
}

function entryText(
  { principal, host, operation, permissionType }: AclEntry,
): string {
  return `(principal=${principal}, host=${host}, operation=${
    constant(operations, operation)
  }, permissionType=${constant(permissions, permissionType)})`;
}

function bindingText(entry: AclEntry): string {
  return `(pattern=${resourceText(entry)}, entry=${entryText(entry)})`;
}

function entriesText(entries: readonly AclEntry[], flags: Flags): string {
  return entries.map((entry) => `\t${entryText(entry)}`).join("\n") +
    (usesZnodes(flags) ? " \n" : "\n");
}

/** The output is then that of Kafka 2.8. */
const usesZnodes = (flags: Flags) =>
  flags.authorizer !== undefined || flags["authorizer-properties"].length > 0;

const hasPrincipals = (flags: Flags) =>
  flags["allow-principal"].length + flags["deny-principal"].length > 0;

async function add(
  { out }: CommandContext,
  admin: AclAdmin,
  flags: Flags,
  resources: readonly Resource[],
): Promise<void> {
  if (!hasPrincipals(flags)) {
    throw new UsageError("--add needs --allow-principal or --deny-principal");
  }
  for (
    const wanted of resources.map((resource) => entriesOf(flags, resource))
  ) {
    if (wanted.length === 0) continue;
    const { resourceType, resourceName, resourcePatternType } = wanted[0];
    const resource = { resourceType, resourceName, resourcePatternType };
    // If this fails, the request that adds the ACLs reports why.
    const present = usesZnodes(flags)
      ? []
      : await admin.describeAcls(filterOf(resource)).catch((error) => {
        if (error instanceof KafkaError) return [];
        throw error;
      });
    const texts = new Set(present.map(bindingText));
    for (const text of wanted.map(bindingText)) {
      if (texts.has(text)) await out.line(`Acl ${text} already exists.`);
    }
    // Kafka 4 leaves out the existing ACLs here, but a repeated script may search for this text.
    await out.line(
      `Adding ACLs for resource \`${resourceText(resource)}\`: \n ${
        entriesText(wanted, flags)
      }`,
    );
    expectAll((await admin.createAcls(wanted)).map((error) => ({ error })));
  }
}

async function remove(
  context: CommandContext,
  admin: AclAdmin,
  flags: Flags,
  resources: readonly Resource[],
): Promise<void> {
  for (const resource of resources) {
    const entries = hasPrincipals(flags) ? entriesOf(flags, resource) : null;
    const what = entries === null
      ? "all ACLs"
      : `these ACLs:\n${entriesText(entries, flags)}`;
    if (
      !flags.force &&
      !await isConfirmed(
        context,
        `Remove ${what} from resource filter \`${resourceText(resource)}\`?`,
      )
    ) continue;
    for (const each of entries ?? [resource]) {
      expectAll(await admin.deleteAcls(filterOf(each)));
    }
  }
}

function isConfirmed(
  context: CommandContext,
  question: string,
): Promise<boolean> {
  if (!context.process.stdinIsTerminal) {
    throw new UsageError("--remove needs --force without a terminal");
  }
  return context.confirm(question);
}

async function list(
  { out }: CommandContext,
  admin: AclAdmin,
  flags: Flags,
  resources: readonly Resource[],
): Promise<void> {
  const found = await Promise.all(
    (resources.length === 0 ? [{}] : resources).map((each) =>
      admin.describeAcls(filterOf(each))
    ),
  );
  for (
    const principal of flags.principal.length === 0 ? [null] : flags.principal
  ) {
    if (principal !== null) {
      await out.line(`ACLs for principal \`${principal}\``);
    }
    const shown = found.flat().filter((entry) =>
      principal === null || entry.principal === principal
    );
    for (const [resource, entries] of Map.groupBy(shown, resourceText)) {
      await out.line(
        `Current ACLs for resource \`${resource}\`:${
          usesZnodes(flags) ? " \n " : "\n"
        }${entriesText(entries, flags)}`,
      );
    }
  }
}
