// Compares a definition with a cluster's state. Pure.

import type { ConfigChange, ScramUser } from "../../client/admin.ts";
import type {
  AclEntry,
  QuotaDescription,
  QuotaEntityPart,
} from "../../client/admin/acls_and_quotas.ts";
import {
  ConfigError,
  type ConfigPosition,
} from "../../platform/config/config_error.ts";
import type { ClusterState, TopicState } from "./cluster_state.ts";
import type {
  ConfiguredDefinition,
  Definition,
  TopicDefinition,
  UserDefinition,
} from "./definition.ts";
import { aclMistake, aclName } from "../access/acls.ts";
import { quotaMistake } from "../access/quotas.ts";
import { isManagedSetting } from "../inventory/settings.ts";
import { quotaName } from "../inventory/quota_name.ts";
import { isOwned } from "./ownership.ts";
import { permissions } from "../../platform/security/acl/rule.ts";

export type Step =
  | { readonly type: "createTopic"; readonly topic: TopicDefinition }
  | { readonly type: "addPartitions" | "setReplicas"; readonly count: number }
  | {
    readonly type: "configure";
    readonly topic: TopicDefinition;
    readonly changes: readonly ConfigChange[];
  }
  | {
    readonly type: "configureGroup";
    readonly group: ConfiguredDefinition | undefined;
    readonly changes: readonly ConfigChange[];
  }
  | { readonly type: "deleteTopic" }
  | { readonly type: "setUser"; readonly user: UserDefinition }
  | { readonly type: "deleteUser"; readonly user: ScramUser }
  | { readonly type: "createAcl" | "deleteAcl"; readonly entry: AclEntry }
  | {
    readonly type: "setQuota";
    readonly entity: readonly QuotaEntityPart[];
    readonly before: QuotaDescription["values"];
    readonly values: ReadonlyMap<string, number | null>;
  };

/** One line of the plan, and the step that carries it out. */
export interface Change<S extends Step = Step> {
  readonly action: "create" | "update" | "delete";
  readonly kind: "topic" | "group" | "user" | "acl" | "quota";
  readonly name: string;
  readonly detail: string;
  /** Absent for items that the file does not mention. */
  readonly position?: ConfigPosition;
  /** True if it deletes anything, even a single setting. */
  readonly prunes?: boolean;
  readonly step: S;
}

/** What a change affects, for the report after a failure. */
export function subjectOf({ kind, name, step }: Change): string {
  const part = step.type === "addPartitions"
    ? "the partition count of "
    : "changes" in step
    ? "the settings of "
    : "";
  return `${part}${kind} ${name}`;
}

export function isDenyAcl({ step }: Change): boolean {
  return "entry" in step && step.entry.permissionType === permissions.Deny;
}

export interface PlanOptions {
  readonly prune?: boolean;
  readonly updatePasswords?: boolean;
}

/** @throws {ConfigError} If a topic has more partitions than the file specifies. */
export function plan(
  file: Definition,
  state: ClusterState,
  options: PlanOptions,
): Change[] {
  return [
    ...(file.topics ?? []).flatMap((
      topic,
    ) => [...topicChanges(topic, state.topics.get(topic.name), options)]),
    ...groupChanges(file, state, options),
    ...userChanges(file, state, options),
    ...aclChanges(file, state, options),
    ...quotaChanges(file, state, options),
    ...options.prune ? topicDeletions(file, state) : [],
  ].filter(({ position, name, step }) =>
    position !== undefined || isOwned(file.prefixes, { name, ...step })
  );
}

/** Brokers return values in their own spelling: `0.50` as `0.5`, `a, b` as `a,b`. */
function canonical(text: string): string {
  const value = text.trim();
  if (/^[+-]?\d+$/.test(value)) return String(BigInt(value));
  if (/^[+-]?\d*\.?\d+(e[+-]?\d+)?$/i.test(value)) return String(Number(value));
  if (/^(true|false)$/i.test(value)) return value.toLowerCase();
  return value.replaceAll(/\s*,\s*/g, ",");
}

function* topicChanges(
  topic: TopicDefinition,
  state: TopicState | undefined,
  { prune }: PlanOptions,
): Iterable<Change> {
  const { name, position, partitions, replicationFactor, config } = topic;
  if (state === undefined) {
    const detail = [
      `partitions=${partitions?.count ?? "default"}`,
      `replicationFactor=${replicationFactor?.count ?? "default"}`,
      ...[...config].map(([key, { text }]) => `${key}=${text}`),
    ].join(" ");
    yield {
      action: "create",
      kind: "topic",
      name,
      detail,
      position,
      step: { type: "createTopic", topic },
    };
    return;
  }
  const update = { action: "update", kind: "topic", name } as const;
  const existing = state.replicaCounts.length;
  if (partitions && partitions.count < existing) {
    throw new ConfigError(
      `partitions: topic ${name} has ${existing} partitions, and Kafka cannot reduce them to ${partitions.count}; kq topic copy --repartition writes a topic with fewer`,
      partitions,
    );
  }
  if (partitions && partitions.count > existing) {
    const { count, position } = partitions;
    yield {
      ...update,
      position,
      detail: `partitions: ${existing} -> ${count}`,
      step: { type: "addPartitions", count },
    };
  }
  if (
    replicationFactor &&
    state.replicaCounts.some((n) => n !== replicationFactor.count)
  ) {
    const { count, position } = replicationFactor;
    const detail = `replicationFactor: ${
      [...new Set(state.replicaCounts)].join("/")
    } -> ${count}`;
    yield { ...update, position, detail, step: { type: "setReplicas", count } };
  }
  const { changes, ...summary } = settingChanges(config, state.config, prune);
  if (changes.length === 0) return;
  yield {
    ...update,
    ...summary,
    position,
    step: { type: "configure", topic, changes },
  };
}

/** A queue worker sets these, so they are not pruned. */
const WORKER_SETTINGS = ["share.auto.offset.reset", "share.isolation.level"];

function settingChanges(
  wanted: ConfiguredDefinition["config"],
  existing: ReadonlyMap<string, string | null>,
  prune = false,
) {
  const changes: ConfigChange[] = [];
  for (const [key, { text }] of wanted) {
    const current = existing.get(key);
    if (
      current === null ||
      (current !== undefined && canonical(current) === canonical(text))
    ) continue;
    changes.push({ name: key, operation: "set", value: text });
  }
  for (const key of prune ? existing.keys() : []) {
    if (
      !wanted.has(key) && !isManagedSetting(key) &&
      !WORKER_SETTINGS.includes(key)
    ) {
      changes.push({ name: key, operation: "delete", value: null });
    }
  }
  return {
    changes,
    detail: changes.map(({ name, value }) =>
      `${name}: ${existing.get(name) ?? "default"} -> ${value ?? "default"}`
    ).join(", "),
    prunes: changes.some(({ value }) => value === null),
  };
}

/** Only settings change: a group's members and offsets are never touched. */
function* groupChanges(
  { groups = [] }: Definition,
  state: ClusterState,
  { prune }: PlanOptions,
): Iterable<Change> {
  const listed = new Map(groups.map((group) => [group.name, group]));
  for (const name of new Set([...listed.keys(), ...state.groups.keys()])) {
    const group = listed.get(name);
    const { changes, ...summary } = settingChanges(
      group?.config ?? new Map(),
      state.groups.get(name) ?? new Map(),
      prune,
    );
    if (changes.length === 0) continue;
    yield {
      ...summary,
      action: "update",
      kind: "group",
      name,
      position: group?.position,
      step: { type: "configureGroup", group, changes },
    };
  }
}

const DELETION = { action: "delete", prunes: true, detail: "" } as const;

function* topicDeletions(
  { topics }: Definition,
  state: ClusterState,
): Iterable<Change> {
  if (topics === undefined) return;
  const listed = new Set(topics.map(({ name }) => name));
  for (const [name, { isInternal }] of state.topics) {
    if (isInternal || listed.has(name)) continue;
    yield {
      ...DELETION,
      kind: "topic",
      name,
      detail: "with all its records",
      step: { type: "deleteTopic" },
    };
  }
}

type Credentials = ScramUser["credentials"];

/** A password cannot be read back, so an existing credential changes only with `updatePasswords`. */
function credentialsToSet(
  { credentials: listed, hasIterations }: UserDefinition,
  current: Credentials,
  { prune, updatePasswords }: PlanOptions,
): Credentials {
  const find = (all: Credentials, { mechanism }: Credentials[number]) =>
    all.find((each) => each.mechanism === mechanism);
  if (!updatePasswords) return listed.filter((each) => !find(current, each));
  return [
    ...hasIterations
      ? listed
      : listed.map((each) => find(current, each) ?? each),
    // A mechanism that the file omits must not keep the old password.
    ...prune ? [] : current.filter((each) => !find(listed, each)),
  ];
}

function* userChanges(
  { users = [], keepUsers = [] }: Definition,
  state: ClusterState,
  options: PlanOptions,
): Iterable<Change> {
  const existing = new Map(state.users.map((user) => [user.name, user]));
  for (const user of users) {
    const { name, position } = user;
    const current = existing.get(name)?.credentials;
    const credentials = credentialsToSet(user, current ?? [], options);
    if (credentials.length === 0) continue;
    const detail = `password for ${
      credentials.map((each) => each.mechanism).join(", ")
    }`;
    yield {
      action: current ? "update" : "create",
      kind: "user",
      name,
      position,
      detail,
      step: { type: "setUser", user: { ...user, credentials } },
    };
  }
  const listed = new Map(users.map((user) => [user.name, user.credentials]));
  for (const { name, credentials: all } of options.prune ? state.users : []) {
    if (!listed.has(name) && keepUsers.includes(name)) continue;
    const credentials = all.filter((each) =>
      !listed.get(name)?.some(({ mechanism }) => mechanism === each.mechanism)
    );
    if (credentials.length === 0) continue;
    const detail = credentials.map((each) => each.mechanism).join(", ");
    yield {
      ...DELETION,
      kind: "user",
      name,
      detail,
      step: { type: "deleteUser", user: { name, credentials } },
    };
  }
}

function* aclChanges(
  { acls = [] }: Definition,
  state: ClusterState,
  { prune }: PlanOptions,
): Iterable<Change> {
  const unlisted = new Map(state.acls.map((entry) => [aclName(entry), entry]));
  for (const { entry, position } of acls) {
    const name = aclName(entry);
    if (unlisted.delete(name)) continue;
    const mistake = aclMistake(entry);
    if (mistake !== null) {
      throw new ConfigError(`acls: this ACL can never match: ${mistake}`, {
        position,
      });
    }
    yield {
      action: "create",
      kind: "acl",
      name,
      position,
      detail: "",
      step: { type: "createAcl", entry },
    };
  }
  for (const [name, entry] of prune ? unlisted : []) {
    yield {
      ...DELETION,
      kind: "acl",
      name,
      step: { type: "deleteAcl", entry },
    };
  }
}

function* quotaChanges(
  { quotas = [] }: Definition,
  state: ClusterState,
  { prune }: PlanOptions,
): Iterable<Change> {
  const existing = new Map(
    state.quotas.map((quota) => [quotaName(quota.entity), quota]),
  );
  const listed = new Map(
    quotas.map((quota) => [quotaName(quota.entity), quota]),
  );
  for (const [name, { entity }] of new Map([...existing, ...listed])) {
    const current = existing.get(name)?.values ?? {};
    const wanted = listed.get(name);
    const mistake = existing.has(name) ? null : quotaMistake(entity);
    if (mistake !== null) {
      throw new ConfigError(`quotas: ${mistake}`, {
        position: wanted?.position,
      });
    }
    const values = new Map<string, number | null>(
      Object.entries(wanted?.values ?? {}).filter(([key, value]) =>
        current[key] !== value
      ),
    );
    for (const key of prune ? Object.keys(current) : []) {
      if (wanted?.values[key] === undefined) values.set(key, null);
    }
    if (values.size === 0) continue;
    yield {
      action: !wanted ? "delete" : existing.has(name) ? "update" : "create",
      kind: "quota",
      name,
      position: wanted?.position,
      detail: [...values].map(([key, value]) =>
        `${key}: ${current[key] ?? "none"} -> ${value ?? "none"}`
      ).join(", "),
      prunes: [...values.values()].includes(null),
      step: { type: "setQuota", entity, before: current, values },
    };
  }
}
