// kq offset delete

import { command } from "../../core/tools/cli/command.ts";
import {
  connectionFlags,
  listingFlags,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import { printRows } from "../../core/tools/cli/formats/rows.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import type { Admin } from "../../core/client/admin.ts";
import { partitionKey } from "../../core/client/metadata.ts";
import { KafkaError } from "../../core/platform/wire/kafka/errors.ts";
import {
  errorField,
  nameList,
  reportItems,
} from "../../core/tools/cli/item_errors.ts";
import { requireConfirmation } from "../../core/tools/cli/confirmation.ts";
import { withAdmin } from "../../core/tools/connection/connect.ts";
import {
  failedRows,
  GROUPS_ARGUMENT,
  selectedOffsets,
  selectionFlags,
  topicFilter,
  unmatchedItems,
} from "./_committed.ts";
import type { GroupOffset } from "../../core/tools/offsets/offset_csv.ts";
import {
  requireOnGroups,
  requireOnTopics,
} from "../../core/tools/access/permissions.ts";
import { runChange, undoFlags } from "../../core/tools/change/change.ts";
import {
  offsetsOfGroup,
  offsetUndo,
  scopesOfOffsets,
} from "../../core/tools/offsets/offset_undo.ts";
import { type Effects, errorsOf } from "../../core/tools/change/effects.ts";
import { previewFlags } from "../../core/tools/cli/preview.ts";

interface Deletion extends GroupOffset {
  readonly error: Error | null;
}

export default command({
  details: `
    Deletes a group's committed offsets for topics that no member consumes. If the group consumes
    them again, it starts at auto.offset.reset. Asks for confirmation on a terminal; otherwise needs
    --yes.`,
  args: [GROUPS_ARGUMENT],
  flags: {
    ...selectionFlags,
    "all-topics": {
      kind: "switch",
      doc: "All partitions for which the group has committed offsets",
    },
    yes: { kind: "switch", short: "y", doc: "Do not ask for confirmation" },
    "if-exists": {
      kind: "switch",
      doc: "Do not fail if a partition has no committed offset",
    },
    "dry-run": { kind: "switch", doc: "Show what would be deleted" },
    ...listingFlags,
    ...undoFlags,
    ...previewFlags,
    ...outputFlags,
    ...connectionFlags,
  },
  permissions: { needs: "Delete Group, Read Topic" },
  examples: [
    "kq offset delete billing --topic orders --yes",
    "kq offset delete -r 'test-.*' --all-topics --dry-run",
  ],
  run: (context, { flags, args }) => {
    if ((flags.topic.length > 0) === flags["all-topics"]) {
      throw new UsageError(
        flags["all-topics"]
          ? "--topic and --all-topics are mutually exclusive"
          : "specify topics: --topic TOPIC, or --all-topics",
      );
    }
    return withAdmin(context, flags, async (admin) => {
      const { chosen, items, offsets, unmatched } = await selectedOffsets(
        context,
        admin,
        args,
        flags,
        "committing",
      );
      if (unmatched.length > 0 && !flags["if-exists"]) {
        return reportItems(context, unmatchedItems(unmatched));
      }
      const isChosen = topicFilter(flags.topic);
      const partial = offsets.find((offset) =>
        "lag" in offset && !isChosen(offset) &&
        chosen.some(({ group, topic }) =>
          group === offset.group && topic === offset.topic
        )
      );
      if (partial !== undefined) {
        throw new UsageError(
          `${partial.group} is a share group, whose offsets are deleted per topic: use --topic ${partial.topic}`,
        );
      }
      const groups = [...new Set(chosen.map(({ group }) => group))];
      await requireOnGroups(admin, "Delete", groups);
      await requireOnTopics(admin, "Read", chosen.map(({ topic }) => topic));
      const topics = [...new Set(chosen.map(({ topic }) => topic))];
      const question = `Delete ${chosen.length} offsets of ${
        nameList(groups)
      } in ${nameList(topics)}?`;
      const planned = await validate(admin, chosen, flags["allow-partial"]);
      const valid = planned.filter(({ error }) => error === null);
      const results = await runChange(context, admin, flags, {
        state: () => ({
          subject: `the offsets of ${nameList(groups)}`,
          facts: chosen.map((
            { group, topic, partition, offset },
          ) => [group, topic, partition, offset]),
        }),
        undo: () => offsetUndo(admin, scopesOfOffsets(valid)),
        confirm: async () => {
          if (chosen.length > 0) {
            await requireConfirmation(context, flags.yes, question);
          }
        },
        isCompound: groups.length > 1,
        run: async (isDryRun, effects) =>
          isDryRun ? planned : [
            ...await deleteAll(admin, effects, valid),
            ...planned.filter(({ error }) => error !== null),
          ],
      });
      await printRows(context.out, flags.output, {
        columns: [
          { field: "group" },
          { field: "topic" },
          { field: "partition" },
          { field: "offset" },
          { field: "deleted" },
        ],
        nameField: "group",
        rows: [
          ...results.map(({ group, topic, partition, offset, error }) => ({
            group,
            topic,
            partition,
            offset,
            deleted: error === null && !flags["dry-run"],
            ...errorField(error),
          })),
          ...failedRows(items, flags.output),
        ],
      });
      return reportItems(context, [
        ...items.filter(({ error }) => error !== null),
        ...results.map(({ group, topic, partition, error }) => ({
          name: `${group} ${topic}:${partition}`,
          error: readable(error),
        })),
      ]);
    });
  },
});

/** The results that a deletion would have. */
async function validate(
  admin: Admin,
  offsets: readonly GroupOffset[],
  allowsPartial: boolean,
): Promise<Deletion[]> {
  const groups = [...new Set(offsets.map(({ group }) => group))];
  const described = groups.length === 0
    ? []
    : await admin.describeGroups(groups);
  const membersOf = new Map(
    described.map(({ group, value }) => [group, value?.members ?? []]),
  );
  const results = offsets.map((offset) => {
    const members = membersOf.get(offset.group)!;
    const error = "lag" in offset && members.length > 0
      ? new KafkaError("NON_EMPTY_GROUP")
      : members.some(({ partitions }) =>
          partitions.some(({ topic }) => topic === offset.topic)
        )
      ? new KafkaError("GROUP_SUBSCRIBED_TO_TOPIC")
      : null;
    return { ...offset, error };
  });
  if (allowsPartial) return results;
  const failed = new Set(
    results.filter(({ error }) => error !== null).map(({ group }) => group),
  );
  const kept = new Error(
    "not deleted, because other partitions of the group failed; --allow-partial deletes the rest",
  );
  return results.map((each) => ({
    ...each,
    error: each.error ?? (failed.has(each.group) ? kept : null),
  }));
}

async function deleteAll(
  admin: Admin,
  effects: Effects,
  offsets: readonly GroupOffset[],
): Promise<Deletion[]> {
  const byGroup = Map.groupBy(offsets, ({ group }) => group);
  const all = await Promise.all([...byGroup].map(async ([group, list]) => {
    let errors: Map<string, Error | null>;
    try {
      const results = await effects.track(
        list.map(() => offsetsOfGroup(group)),
        async () =>
          "lag" in list[0]
            ? await deleteShareOffsets(admin, group, list)
            : await admin.deleteGroupOffsets(group, list),
        errorsOf,
      );
      errors = new Map(
        results.map((result) => [partitionKey(result), result.error]),
      );
    } catch (error) {
      return list.map((offset) => ({ ...offset, error: error as Error }));
    }
    return list.map((offset) => ({
      ...offset,
      error: errors.get(partitionKey(offset)) ?? null,
    }));
  }));
  return all.flat();
}

async function deleteShareOffsets(
  admin: Admin,
  group: string,
  offsets: readonly GroupOffset[],
) {
  const topics = [...new Set(offsets.map(({ topic }) => topic))];
  const results = await admin.deleteShareGroupOffsets(group, topics);
  const errors = new Map(results.map(({ name, error }) => [name, error]));
  return offsets.map((offset) => ({
    ...offset,
    error: errors.get(offset.topic) ?? null,
  }));
}

/** Adds a remedy if members are consuming the topic. */
function readable(error: Error | null): Error | null {
  const isRead = error instanceof KafkaError &&
    error.errorName === "GROUP_SUBSCRIBED_TO_TOPIC";
  return isRead
    ? new KafkaError(
      "GROUP_SUBSCRIBED_TO_TOPIC",
      "members of the group are consuming the topic; stop them first",
    )
    : error;
}
