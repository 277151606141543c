// Prints and executes an offset plan. Shared by `offset reset`, `seek`, `import` and
// `copy`.

import { subtractInt64 } from "../../platform/base/int64.ts";
import type { CommandContext } from "../cli/command.ts";
import type { OutputFormat } from "../cli/args/flags.ts";
import type { OffsetExpression } from "../cli/expressions/offset_expression.ts";
import { printRows } from "../cli/formats/rows.ts";
import { formatMoment } from "../cli/expressions/time_expression.ts";
import type { Harm } from "../cli/harm.ts";
import { UsageError } from "../cli/usage_error.ts";
import type { Admin, GroupDescription } from "../../client/admin.ts";
import { asError } from "../../client/client_error.ts";
import type { CommitResult } from "../../client/group/group_offsets.ts";
import { partitionKey } from "../../client/metadata.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import { errorField, nameList, reportItems } from "../cli/item_errors.ts";
import { SHARE } from "../groups/group_positions.ts";
import { isActive, memberLabel } from "../groups/groups.ts";
import { counted } from "../../platform/base/counted.ts";
import { sum } from "../../platform/base/sum.ts";
import { liveOffsets } from "./live_offsets.ts";
import { offsetCsv, omittedMetadataWarning } from "./offset_csv.ts";
import type { OffsetChange } from "./offset_plan.ts";
import { deniedGroups, deniedTopics } from "../access/permissions.ts";
import { type ChangeFlags, runChange, undoFlags } from "../change/change.ts";
import { offsetsOfGroup, offsetUndo, scopesOfOffsets } from "./offset_undo.ts";
import { type Effects, errorsOf } from "../change/effects.ts";
import { offsetFacts, previewOffsets } from "./offset_preview.ts";

/** Prints the time for which offsets are looked up, in case it was mistyped. */
export function noteMoment(
  context: CommandContext,
  expression: OffsetExpression,
): void {
  if (expression.kind !== "time" || context.preview?.isPinned) return;
  const moment = formatMoment(expression.timestampMs);
  context.note(`to the first records at or after ${moment}`);
}

/** The flags of every command that changes offsets. */
export const changeFlags = {
  execute: {
    kind: "switch",
    doc: "Apply the changes instead of only showing them",
  },
  "dry-run": {
    kind: "switch",
    doc: "Show the changes without applying them (default)",
  },
  live: {
    kind: "switch",
    doc: "Also reset active groups: their members are fenced and then rejoin",
  },
  force: {
    kind: "switch",
    doc:
      "Continue even if an offset that is negative, beyond the end or in the future skips unread records",
  },
  share: {
    kind: "switch",
    doc: "Only share groups; a group that does not exist is created as one",
  },
  "allow-partial": {
    kind: "switch",
    doc:
      "Change the other offsets even if some partitions fail or some groups cannot be listed",
  },
  ...undoFlags,
} as const;

interface OffsetFlags extends ChangeFlags {
  readonly execute: boolean;
  readonly "allow-partial"?: boolean;
  readonly live: boolean;
  readonly share?: boolean;
  readonly output: OutputFormat;
  /** Prints the new offsets as CSV instead of the table. */
  readonly export?: boolean;
}

/**
 * Prints the plan and, with `--execute`, executes it.
 *
 * @param request How the user has named the new offsets, if `pinOffsets` can replace them.
 * @returns The exit code.
 */
export async function changeOffsets(
  context: CommandContext,
  admin: Admin,
  changes: readonly OffsetChange[],
  flags: OffsetFlags,
  request?: unknown,
): Promise<number> {
  if (flags.execute && flags["dry-run"]) {
    throw new UsageError("--execute and --dry-run are mutually exclusive");
  }
  if (flags.export && flags.output !== "table") {
    context.note(
      `warning: --export prints Kafka's CSV, so -o ${flags.output} has no effect`,
    );
  }
  // An export alone also works for a group that is active, or that the user may only describe.
  const plan = flags.export && !flags.execute
    ? { changes, shareGroups: new Set<string>(), isAllowed: true }
    : await validate(context, admin, changes, flags);
  const valid = plan.changes.filter(({ error }) => error === null);
  const executes = flags.execute && plan.isAllowed;
  previewOffsets(context, valid);
  return await runChange(context, admin, { ...flags, "dry-run": !executes }, {
    state: () => ({
      subject: offsetsOfGroup(
        nameList([...new Set(changes.map(({ group }) => group))]),
      ),
      facts: offsetFacts(changes, "old", request),
    }),
    factsAfter: () => offsetFacts(valid, "new"),
    // A command that changes more than offsets has no undo, and lacks the flag.
    undo: () =>
      offsetUndo(
        admin,
        "undo-file" in flags ? scopesOfOffsets(valid) : [],
        flags.live,
      ),
    harms: { found: skipHarms(context, valid), flag: "force" },
    isCompound: valid.some(({ group }) => group !== valid[0].group),
    run: async (isDryRun, effects) => {
      const results = isDryRun
        ? plan.changes
        : await execute(admin, effects, plan, flags.live);
      await print(context, results, { ...flags, execute: executes });
      if (changes.length === 0) context.note("no offsets to change");
      else if (isDryRun && !flags["dry-run"]) {
        context.note(
          `nothing was changed${
            plan.isAllowed ? ": add --execute to apply" : ""
          }`,
        );
      }
      return reportChanges(context, results);
    },
  });
}

/** Warns of the unread records that a suspect offset skips. */
function skipHarms(
  { note }: CommandContext,
  changes: readonly OffsetChange[],
): Harm[] {
  const skipping = changes.filter(({ skipped }) => skipped);
  if (skipping.length === 0) return [];
  const count = sum(skipping.map(({ skipped }) => skipped!.count));
  const { cause } = skipping[0].skipped!;
  note(
    `warning: ${nameList(skipping.map(label))}: ${cause}, so the group skips ${
      counted(count, "offset")
    } that it has not read; kq offset reset has --shift-by, --to-earliest and --to-latest`,
  );
  return ["skip unread records"];
}

interface ValidatedPlan {
  /** Each change that will not be made has an error. */
  readonly changes: readonly OffsetChange[];
  readonly shareGroups: ReadonlySet<string>;
  /** False if the user lacks a permission; then no group is changed. */
  readonly isAllowed: boolean;
}

/** A group's offsets are kept because some of its partitions have failed. */
class PartialChangeError extends Error {}

async function validate(
  context: CommandContext,
  admin: Admin,
  changes: readonly OffsetChange[],
  flags: OffsetFlags,
): Promise<ValidatedPlan> {
  const planned = changes.filter(({ error }) => error === null);
  const groups = [...new Set(changes.map(({ group }) => group))];
  const { rejections, shareGroups, newGroups } = await inspectGroups(
    admin,
    groups,
    flags,
    // Kafka's scripts have no --live.
    context.scriptPath === undefined,
  );
  const unknown = [...newGroups];
  if (unknown.length > 0) {
    context.note(
      unknown.length === 1
        ? `warning: group ${unknown[0]} does not exist yet`
        : `warning: groups ${nameList(unknown)} do not exist yet`,
    );
  }
  for (const change of changes) {
    if (change.error !== null || change.wanted === change.new) continue;
    const side = change.new! > change.wanted!
      ? "before the first"
      : "after the last";
    context.note(
      `${
        label(change)
      }: ${change.wanted} is ${side} record, clamped to ${change.new}`,
    );
  }
  if (flags.execute) context.stopIfIncomplete();
  const [groupErrors, topicErrors] = await Promise.all([
    deniedGroups(admin, "Read", planned.map(({ group }) => group)),
    deniedTopics(admin, "Read", planned.map(({ topic }) => topic)),
  ]);
  for (const { group, error } of flags["allow-partial"] ? [] : changes) {
    if (error === null || rejections.has(group)) continue;
    const remedy = "allow-partial" in flags && context.scriptPath === undefined
      ? "; --allow-partial changes the others"
      : "";
    rejections.set(
      group,
      new PartialChangeError(
        `no offset of the group was changed, because some of its partitions failed${remedy}`,
      ),
    );
  }
  return {
    changes: changes.map((change) => ({
      ...change,
      error: change.error ?? groupErrors.get(change.group) ??
        topicErrors.get(change.topic) ?? rejections.get(change.group) ?? null,
    })),
    shareGroups,
    isAllowed: groupErrors.size + topicErrors.size === 0,
  };
}

/** Reports partition errors individually, and group errors once per group. */
function reportChanges(
  context: CommandContext,
  changes: readonly OffsetChange[],
): number {
  const reported = new Set<Error>();
  const failed = changes.filter(({ error }) => {
    if (error === null || reported.has(error)) return false;
    reported.add(error);
    return true;
  });
  const done = changes.filter(({ error }) => error === null);
  return reportItems(context, [
    ...failed.map((change) => ({
      name: isWhole(change.error!) ? change.group : label(change),
      error: change.error,
    })),
    ...done.map((change) => ({ name: label(change), error: null })),
  ]);
}

function isWhole(error: Error): boolean {
  return error instanceof PartialChangeError ||
    (error instanceof KafkaError && error.errorName === "NON_EMPTY_GROUP");
}

function label({ group, topic, partition }: OffsetChange): string {
  return `${group} ${topic}:${partition}`;
}

/** Which groups cannot be changed, and which are share groups. */
async function inspectGroups(
  admin: Admin,
  groups: readonly string[],
  flags: OffsetFlags,
  hasLiveFlag: boolean,
) {
  const rejections = new Map<string, Error>();
  const shareGroups = new Set<string>();
  const described = groups.length === 0
    ? []
    : await admin.describeGroups(groups);
  for (const { group, value } of described) {
    const isShare = value === null
      ? flags.share === true
      : value.type === SHARE;
    if (isShare) shareGroups.add(group);
    if (flags.share && !isShare) {
      throw new UsageError(`${group} is not a share group: omit --share`);
    }
    if (value !== null && isActive(value) && (isShare || !flags.live)) {
      rejections.set(group, activeGroup(value, false, hasLiveFlag));
    }
  }
  const newGroups = described.filter(({ error }) =>
    error instanceof KafkaError && error.errorName === "GROUP_ID_NOT_FOUND"
  ).map(({ group }) => group);
  return { rejections, shareGroups, newGroups };
}

/** The groups that have members, and those members. */
async function rejectedGroups(
  admin: Admin,
  groups: readonly string[],
  isLive = false,
): Promise<Map<string, Error>> {
  const rejections = new Map<string, Error>();
  if (groups.length === 0) return rejections;
  for (const { group, value } of await admin.describeGroups(groups)) {
    if (value !== null && isActive(value)) {
      rejections.set(group, activeGroup(value, isLive));
    }
  }
  return rejections;
}

/** The error for a group whose offsets cannot be set, with its members. */
function activeGroup(
  group: GroupDescription,
  isLive: boolean,
  hasLiveFlag: boolean = true,
): KafkaError {
  const holders = group.members.map((member) => {
    const places = member.partitions.map(({ topic, partition }) =>
      `${topic}:${partition}`
    );
    const shown = places.length > 4
      ? [...places.slice(0, 3), `${places.length - 3} more`]
      : places;
    return places.length === 0
      ? memberLabel(member)
      : `${memberLabel(member)} (${shown.join(", ")})`;
  });
  const held = holders.length === 0 ? "" : `, held by ${holders.join("; ")}`;
  return new KafkaError(
    "NON_EMPTY_GROUP",
    `the group is active (${group.state})${held}; ` +
      (isLive
        ? "its members rejoin faster than they can be removed: stop them"
        : group.type === SHARE || !hasLiveFlag
        ? "stop its members"
        : "stop its members, or use --live"),
  );
}

async function execute(
  admin: Admin,
  effects: Effects,
  { changes, shareGroups }: ValidatedPlan,
  isLive: boolean,
): Promise<OffsetChange[]> {
  const byGroup = Map.groupBy(changes, ({ group }) => group);
  const results = await Promise.all([...byGroup].map(async ([group, list]) => {
    const offsets = list.filter(({ error }) => error === null)
      .map(({ topic, partition, new: offset, newMetadata }) => ({
        topic,
        partition,
        offset: Number(offset),
        ...typeof offset === "bigint" && { wideOffset: offset },
        metadata: newMetadata,
      }));
    // Do not fence members if there is nothing to commit.
    if (offsets.length === 0) return list;
    let written: CommitResult[];
    try {
      written = await effects.track(
        offsets.map(() => offsetsOfGroup(group)),
        (): Promise<CommitResult[]> =>
          shareGroups.has(group)
            ? admin.alterShareGroupOffsets(group, offsets)
            : isLive
            ? liveOffsets(admin, group, offsets)
            : admin.alterGroupOffsets(group, offsets),
        errorsOf,
      );
    } catch (error) {
      return list.map((change) => ({ ...change, error: asError(error) }));
    }
    const errors = new Map(
      written.map((result) => [partitionKey(result), result.error]),
    );
    // Members may have joined since the group was inspected.
    const isTaken = written.some(({ error }) =>
      error?.errorName === "UNKNOWN_MEMBER_ID"
    );
    const taken = isTaken
      ? (await rejectedGroups(admin, [group], isLive)).get(group)
      : undefined;
    return list.map((change) => ({
      ...change,
      error: change.error ?? taken ?? errors.get(partitionKey(change)) ?? null,
    }));
  }));
  return results.flat();
}

async function print(
  { out, note }: CommandContext,
  changes: readonly OffsetChange[],
  flags: OffsetFlags,
): Promise<void> {
  if (flags.export) {
    const done = changes.filter(({ error }) => error === null);
    const omitted = done.filter(({ newMetadata }) => newMetadata);
    if (omitted.length > 0) note(omittedMetadataWarning(omitted));
    return await offsetCsv(
      out,
      done.map((change) => ({ ...change, offset: change.new! })),
    );
  }
  await printRows(out, flags.output, {
    columns: [
      { field: "group" },
      { field: "topic" },
      { field: "partition" },
      { field: "old" },
      { field: "new" },
      { field: "difference" },
      { field: "requested", wide: true },
      { field: "changed", wide: true },
    ],
    nameField: "group",
    rows: changes.map((change) => ({
      group: change.group,
      topic: change.topic,
      partition: change.partition,
      old: change.old,
      new: change.new,
      difference: change.old === null || change.new === null
        ? null
        : subtractInt64(change.new, change.old),
      requested: change.wanted,
      isClamped: change.wanted !== change.new,
      changed: flags.execute && change.error === null,
      ...errorField(change.error),
    })),
  });
}
