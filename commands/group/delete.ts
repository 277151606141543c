// kq group delete

import { command } from "../../core/tools/cli/command.ts";
import {
  connectionFlags,
  listingFlags,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import { printRows } from "../../core/tools/cli/formats/rows.ts";
import {
  errorField,
  nameList,
  reportItems,
} from "../../core/tools/cli/item_errors.ts";
import { requireConfirmation } from "../../core/tools/cli/confirmation.ts";
import { withAdmin } from "../../core/tools/connection/connect.ts";
import {
  chosenGroups,
  groupFlags,
  isActive,
  memberLabel,
  totalLag,
} from "../../core/tools/groups/groups.ts";
import { deniedGroups } from "../../core/tools/access/permissions.ts";
import { KafkaError } from "../../core/platform/wire/kafka/errors.ts";
import { type Admin } from "../../core/client/admin.ts";
import { groupLags } from "../../core/tools/groups/group_lags.ts";
import { noteDryRun } from "../../core/tools/cli/dry_run.ts";
import { noteImpact } from "../../core/tools/groups/deletion_impact.ts";
import { runChange, undoFlags } from "../../core/tools/change/change.ts";
import {
  offsetsOfGroup,
  offsetUndo,
} from "../../core/tools/offsets/offset_undo.ts";
import { throwFirst } from "../../core/client/results.ts";
import {
  cannotRestore,
  joinUndos,
  type Undo,
  undoOf,
} from "../../core/tools/change/undo.ts";
import { hiddenByAcls } from "../../core/tools/access/visibility.ts";
import { errorsOf } from "../../core/tools/change/effects.ts";
import { previewFlags } from "../../core/tools/cli/preview.ts";
import { groupPositions } from "../../core/tools/groups/group_positions.ts";
import { offsetFacts } from "../../core/tools/offsets/offset_preview.ts";

export default command({
  details: `
    Deletes consumer groups and their offsets. A group with members cannot be deleted. Asks for
    confirmation on a terminal; otherwise needs --yes.`,
  args: [{
    name: "GROUP",
    doc: "A group; with --regex, a pattern",
    optional: true,
    many: true,
  }],
  flags: {
    ...groupFlags,
    yes: { kind: "switch", short: "y", doc: "Do not ask for confirmation" },
    "if-exists": {
      kind: "switch",
      doc: "Do not fail if a group does not exist",
    },
    "dry-run": { kind: "switch", doc: "Show what would be deleted" },
    ...listingFlags,
    ...undoFlags,
    ...previewFlags,
    ...outputFlags,
    ...connectionFlags,
  },
  permissions: { needs: "Delete Group" },
  examples: [
    "kq group delete billing --yes",
    "kq group delete -r 'test-.*' --dry-run",
  ],
  run: (context, { flags, args }) =>
    withAdmin(context, flags, async (admin) => {
      const names = await chosenGroups(context, admin, args, flags);
      const described = names.length === 0
        ? []
        : await admin.describeGroups(names);
      const held = new Map(described.map(({ group, value }) => [
        group,
        value !== null && isActive(value)
          ? `: ${value.members.map(memberLabel).join(", ") || value.state}`
          : "",
      ]));
      const offsets = context.preview && names.length > 0
        ? await deletedOffsets(admin, names)
        : [];
      const results = await runChange(context, admin, flags, {
        state: () => ({
          subject: offsetsOfGroup(nameList(names)),
          facts: [names, offsetFacts(offsets, "old")],
        }),
        factsAfter: () => offsetFacts(offsets, "new"),
        undo: () => deletionUndo(admin, described),
        confirm: async () => {
          if (names.length === 0) return;
          await noteImpact(
            context,
            flags,
            "delete",
            () => impactOf(admin, names),
          );
          await requireConfirmation(
            context,
            flags.yes,
            `Delete ${nameList(names)} with all offsets?`,
          );
        },
        isCompound: names.length > 1,
        run: (isDryRun, effects): ReturnType<typeof preview> =>
          isDryRun || names.length === 0
            ? preview(admin, described)
            : effects.track(
              described.map(({ group, error }) =>
                isMissing(error) ? null : offsetsOfGroup(group)
              ),
              () => admin.deleteGroups(names),
              errorsOf,
            ),
      });
      const items = results
        .map(({ group, error }) => ({ name: group, error }))
        .filter(({ error }) => !flags["if-exists"] || !isMissing(error));
      if (flags["dry-run"]) {
        const found = items.filter(({ error }) => error === null).map((
          { name },
        ) => name);
        for (const text of await impactOf(admin, found)) {
          noteDryRun(context, `delete ${text}`);
        }
      }
      await printRows(context.out, flags.output, {
        columns: [{ field: "group" }, { field: "deleted" }],
        nameField: "group",
        rows: items.map(({ name, error }) => ({
          group: name,
          deleted: error === null && !flags["dry-run"],
          ...errorField(error),
        })),
      });
      for (const { name, error } of items) {
        if (error === null || held.get(name) === "") continue;
        context.note(`${name} has members${held.get(name)}`);
      }
      return reportItems(context, items);
    }),
});

/** The offsets that a deletion removes. */
async function deletedOffsets(
  admin: Admin,
  names: readonly string[],
): Promise<Parameters<typeof offsetFacts>[0]> {
  return (await groupPositions(admin, names)).flatMap(({ group, value }) =>
    (value ?? []).filter(({ offset }) => offset >= 0).map((
      { topic, partition, offset },
    ) => ({ group, topic, partition, old: offset, new: null }))
  );
}

async function deletionUndo(
  admin: Admin,
  described: Awaited<ReturnType<Admin["describeGroups"]>>,
): Promise<Undo> {
  // A group that could not be described may still be deleted.
  throwFirst(described.filter(({ error }) => !isMissing(error)));
  const { active = [], idle = [] } = Object.groupBy(
    described.filter(({ value }) => value !== null),
    ({ value }) => isActive(value!) ? "active" : "idle",
  );
  const isHidden = idle.length > 0 &&
    await hiddenByAcls(admin, "topics") !== null;
  return joinUndos([
    await offsetUndo(
      admin,
      idle.map(({ group }) => ({ group, partitions: null })),
    ),
    ...active.map(({ group }) =>
      undoOf(
        offsetsOfGroup(group),
        cannotRestore(
          `group ${group} if its members leave before the deletion`,
        ),
      )
    ),
    ...isHidden
      ? [cannotRestore("any offsets in topics that this user may not describe")]
      : [],
  ]);
}

/** One text for each existing group, such as `group billing (offsets in orders; lag 3)`. */
async function impactOf(
  admin: Admin,
  names: readonly string[],
): Promise<string[]> {
  const groups = (await groupLags(admin, names, "skip")).filter((each) =>
    each.error === null
  );
  return groups.map(({ group: { group }, partitions }) => {
    const topics = [...new Set(partitions.map(({ topic }) => topic))];
    return topics.length === 0
      ? `group ${group}`
      : `group ${group} (offsets in ${nameList(topics)}; lag ${
        totalLag(partitions) ?? "unknown"
      })`;
  });
}

/** The results that a deletion would have. */
async function preview(
  admin: Admin,
  described: Awaited<ReturnType<Admin["describeGroups"]>>,
): Promise<{ group: string; error: Error | null }[]> {
  const names = described.map(({ group }) => group);
  const denied = await deniedGroups(admin, "Delete", names);
  return described.map(({ group, error, value }) => ({
    group,
    error: denied.get(group) ?? error ??
      (isActive(value!) ? new KafkaError("NON_EMPTY_GROUP") : null),
  }));
}

function isMissing(error: Error | null): boolean {
  return error !== null && "errorName" in error &&
    error.errorName === "GROUP_ID_NOT_FOUND";
}
