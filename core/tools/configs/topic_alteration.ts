// Changes the settings, the partition count and the replication factor of topics, in that order.
// Every step is checked before the first one runs. A topic that fails a step skips the rest.
// A topic that already has enough partitions still gets its settings, because scripts repeat such a command.

import type { Admin } from "../../client/admin.ts";
import {
  type ConfigChange,
  type ConfigResource,
  ConfigResourceType,
  ConfigSource,
} from "../../client/admin/types.ts";
import type { CallFlags } from "../../platform/base/command_call.ts";
import { type Effects, errorsOf } from "../change/effects.ts";
import { cannotRestore, joinUndos, type Undo, undoOf } from "../change/undo.ts";
import type { CommandContext } from "../cli/command.ts";
import { configUndo, settingsOf } from "./config_undo.ts";
import { valueAfterUnset } from "./inherited_configs.ts";
import { reassignmentUndo } from "../reassignment/reassignment_undo.ts";
import {
  checkedFactorPlan,
  type FactorPlan,
  movesOfAddedPartitions,
  startFactorPlan,
} from "../reassignment/factor_plan.ts";
import { planFactor } from "../reassignment/replication_factor.ts";
import { requireAlterCluster } from "../access/permissions.ts";
import { hasName } from "../inventory/read_errors.ts";

/** What the user has asked for. */
export interface Alteration {
  readonly changes: readonly ConfigChange[];
  readonly partitionCount: number | undefined;
  readonly factor: number | undefined;
  /** The throttle of the new replicas. */
  readonly bytesPerSecond: number | null;
}

/** One request for any number of topics. */
interface Step {
  readonly subjectOf: (topic: string) => string;
  /** @returns Each topic's error. */
  readonly send: (
    names: readonly string[],
    validateOnly: boolean,
  ) => Promise<(Error | null)[]>;
}

export interface AlterationPlan extends Alteration {
  /** The topics that have passed all checks. */
  readonly names: readonly string[];
  /** `names`, and the rejected topics that still get the settings. */
  readonly configured: readonly string[];
  readonly rejected: ReadonlyMap<string, Error>;
  /** Each step, with the topics for which the user lacks its permission. */
  readonly steps: readonly (Step & { readonly denied: readonly string[] })[];
  /** The reassignment of the existing partitions. */
  readonly replicas: FactorPlan | null;
  readonly isCompound: boolean;
}

const MIN_ISR = "min.insync.replicas";

export function topicResource(name: string): ConfigResource {
  return { type: ConfigResourceType.topic, name };
}

function partitionCountOf(topic: string): string {
  return `the partition count of topic ${topic}`;
}

function* stepsOf(
  admin: Admin,
  { changes, partitionCount }: Alteration,
): Iterable<Step> {
  if (changes.length > 0) {
    yield {
      subjectOf: (name) => settingsOf(topicResource(name)),
      send: (names, validateOnly) =>
        admin.incrementalAlterConfigs(
          names.map((name) => ({ resource: topicResource(name), changes })),
          { validateOnly },
        ).then(errorsOf),
    };
  }
  if (partitionCount !== undefined) {
    yield {
      subjectOf: partitionCountOf,
      send: (names, validateOnly) =>
        admin.createPartitions(
          names.map((name) => ({ name, partitionCount })),
          { validateOnly },
        ).then(errorsOf),
    };
  }
}

/** Changes nothing. @throws {Error} If the replication factor is rejected for any topic. */
export async function planAlteration(
  admin: Admin,
  topics: readonly string[],
  alteration: Alteration,
  isDryRun: boolean,
): Promise<AlterationPlan> {
  const { changes, factor } = alteration;
  const rejected = new Map<string, Error>();
  const steps = [];
  let names = topics;
  for (const step of stepsOf(admin, alteration)) {
    if (names.length === 0) break;
    const errors = await step.send(names, true);
    steps.push({
      ...step,
      denied: names.filter((_, index) =>
        hasName(errors[index], "TOPIC_AUTHORIZATION_FAILED")
      ),
    });
    names = withoutFailed(names, errors, rejected);
  }
  if (steps.length === 0 && names.length > 0) {
    names = withoutFailed(
      names,
      errorsOf(await admin.describeTopics(names)),
      rejected,
    );
  }
  const replicas = factor === undefined || names.length === 0
    ? null
    : await checkedFactorPlan(admin, {
      names,
      factor,
      minInSync: await minInSyncAfter(admin, names, changes),
    });
  // A reassignment alone is sent even if it will be denied, so that the audit log has it.
  if (replicas?.wanted.length && (isDryRun || steps.length > 0)) {
    await requireAlterCluster(admin);
  }
  const configured = topics.filter((name) =>
    !rejected.has(name) ||
    (changes.length > 0 && hasName(rejected.get(name), "INVALID_PARTITIONS"))
  );
  if (factor !== undefined && configured.length > names.length) {
    // An impossible factor also keeps the settings from topics that have enough partitions.
    await planFactor(admin, configured, factor);
  }
  const isCompound =
    configured.length * (steps.length + (replicas === null ? 0 : 1)) > 1;
  return {
    ...alteration,
    names,
    configured,
    rejected,
    steps,
    replicas,
    isCompound,
  };
}

/** Adds the errors to `failed`, and returns the other topics. */
function withoutFailed(
  names: readonly string[],
  errors: readonly (Error | null)[],
  failed: Map<string, Error>,
): string[] {
  for (const [index, error] of errors.entries()) {
    if (error !== null) failed.set(names[index], error);
  }
  return names.filter((name) => !failed.has(name));
}

/** The new `min.insync.replicas` of the topics; `undefined` if it stays, or is unknown. */
export async function minInSyncAfter(
  admin: Admin,
  names: readonly string[],
  changes: readonly ConfigChange[],
): Promise<number | undefined> {
  const change = changes.find(({ name }) => name === MIN_ISR);
  if (change === undefined) return undefined;
  if (change.value !== null) return Number(change.value);
  const [{ entries: [entry] }] = await admin.describeConfigs([
    topicResource(names[0]),
  ], { keys: [MIN_ISR], includeSynonyms: true });
  const inherited = entry && await valueAfterUnset(admin, entry);
  // The default follows the number of replicas, so it allows every replication factor.
  if (inherited?.source === ConfigSource.default) return 1;
  return inherited?.value ? Number(inherited.value) : undefined;
}

/** @param pace For the reassignment back, such as its throttle. */
export async function alterationUndo(
  admin: Admin,
  { names, configured, changes, partitionCount, replicas }: AlterationPlan,
  pace: CallFlags,
): Promise<Undo> {
  const added = cannotRestore(
    "the partition count, because partitions cannot be removed" +
      (replicas?.moves.length
        ? "; the added partitions keep the new replication factor"
        : ""),
  );
  return joinUndos([
    await configUndo(admin, configured.map(topicResource), changes),
    await reassignmentUndo(admin, replicas?.moves ?? [], pace),
    ...partitionCount === undefined
      ? []
      : names.map((name) => undoOf(partitionCountOf(name), added)),
  ]);
}

/** @returns The errors by topic, with those of the plan. */
export async function applyAlteration(
  context: CommandContext,
  admin: Admin,
  plan: AlterationPlan,
  effects: Effects,
): Promise<Map<string, Error>> {
  let names = plan.configured;
  const failed = new Map(plan.rejected);
  for (const name of names) failed.delete(name);
  for (const { subjectOf, send, denied } of plan.steps) {
    // A denied change is still sent, because the audit log omits validations.
    const sent = [...names, ...denied];
    if (sent.length === 0) continue;
    const errors = await effects.track(
      sent.map(subjectOf),
      () => send(sent, false),
      (errors) => errors,
    );
    names = withoutFailed(sent, errors, failed);
  }
  if (plan.replicas === null || names.length === 0) return failed;
  const wanted = plan.replicas.wanted.filter(({ topic }) => !failed.has(topic));
  if (plan.partitionCount !== undefined) {
    wanted.push(...await movesOfAddedPartitions(admin, plan.replicas, names));
  }
  return new Map([
    ...failed,
    ...await startFactorPlan(context, admin, {
      wanted,
      bytesPerSecond: plan.bytesPerSecond,
      effects,
    }),
  ]);
}
