// kq apply

import { requireConfirmation } from "../../core/tools/cli/confirmation.ts";
import { withAdminOf } from "../../core/tools/connection/connect.ts";
import {
  awaitVisible,
  describeChange,
  Execution,
  readPlan,
} from "../../core/tools/apply/apply.ts";
import { checkKeepsOwnUser } from "../../core/tools/apply/own_user.ts";
import {
  connectionFlags,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import { command, type CommandContext } from "../../core/tools/cli/command.ts";
import { clientConfig } from "../../core/tools/cli/connection.ts";
import type { Harm } from "../../core/tools/cli/harm.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { printRows } from "../../core/tools/cli/formats/rows.ts";
import { readText, sourceName } from "../../core/tools/cli/read_text.ts";
import { bootstrapUpdater } from "../../core/tools/site/bootstrap_users.ts";
import { parseDefinitions } from "../../core/tools/apply/definition.ts";
import { requireVisible } from "../../core/tools/access/visibility.ts";
import { noteTopicDeletions } from "../../core/tools/groups/deletion_impact.ts";
import { openedResourceHarms } from "../../core/tools/access/access_settings.ts";
import type { Admin } from "../../core/client/admin.ts";
import { nodeUserError } from "../../core/tools/access/node_user.ts";
import { nodeUserOf } from "../../core/tools/health/voters.ts";
import type { Change } from "../../core/tools/apply/plan.ts";
import { topicHarms } from "../../core/tools/apply/topic_harms.ts";
import { FactorChanges } from "../../core/tools/apply/factor_changes.ts";
import { planUndo } from "../../core/tools/apply/plan_undo.ts";
import {
  warnOfTrash,
  warnOfUnlisted,
} from "../../core/tools/apply/plan_warnings.ts";
import { runChange, undoFlags } from "../../core/tools/change/change.ts";
import { joinUndos, undoBy } from "../../core/tools/change/undo.ts";
import {
  parseThrottle,
  throttleFlag,
} from "../../core/tools/reassignment/throttle.ts";

export default command({
  details: `
    Prints the plan, then creates and updates what differs from the file. Works on any Kafka
    cluster. Passwords cannot be read back, so existing users keep theirs unless you give
    --update-passwords. \`kq export\` writes such a file.`,
  args: [{
    name: "FILE",
    doc: "YAML or JSON; - for standard input. Several files are merged",
    many: true,
  }],
  flags: {
    "dry-run": {
      kind: "switch",
      doc: "Only print the plan; exit with 6 if it is not empty",
    },
    "plan-only": {
      kind: "switch",
      doc:
        "A dry run for a user who may only read: the cluster does not validate the plan",
    },
    prune: {
      kind: "switch",
      doc: "Delete what the file's sections do not list",
    },
    "update-passwords": {
      kind: "switch",
      doc: "Set the passwords of existing users too",
    },
    yes: {
      kind: "switch",
      short: "y",
      doc:
        "Confirm what --prune deletes; without --prune, continue even if a change deletes records or misplaces keys",
    },
    force: {
      kind: "switch",
      doc:
        "With --prune, continue even if the plan deletes the nodes' user, opens a resource to everyone, or has a change that deletes records or misplaces keys",
    },
    ...throttleFlag(
      "For a new replication factor: the replication throttle per broker, such as 30MB/s",
    ),
    ...undoFlags,
    ...outputFlags,
    ...connectionFlags,
  },
  permissions: {
    needs: "Create Topic",
    note:
      "for a new topic; in general, those of the commands that list or change each section of the file",
  },
  examples: [
    "kq apply cluster.yaml",
    "kq apply cluster.yaml --prune --dry-run",
  ],
  run: async (context, { flags: given, args: paths }) => {
    const flags = {
      ...given,
      "dry-run": given["dry-run"] || given["plan-only"],
    };
    const bytesPerSecond = parseThrottle(flags.throttle);
    const { out, note } = context;
    const files = [];
    for (const path of paths) {
      files.push({
        text: await readText(context, path),
        source: sourceName(path),
      });
    }
    const file = await parseDefinitions(files);
    for (const { name, ignoredSettings } of file.topics ?? []) {
      if (ignoredSettings.length > 0) {
        note(
          `warning: topic ${name}: ignoring ${
            ignoredSettings.join(", ")
          }, which kq manages itself`,
        );
      }
    }
    const config = await clientConfig(context, flags);
    return await withAdminOf(context, config, async (admin) => {
      const updatePasswords = flags["update-passwords"];
      if (flags.prune && file.topics) {
        await requireVisible(admin, "topics", file.prefixes);
      }
      const changes = await readPlan(admin, file, {
        prune: flags.prune,
        updatePasswords,
      });
      if (flags.output === "table") {
        for (const change of changes) await out.line(describeChange(change));
      } else {
        await printRows(out, flags.output, {
          columns: ["action", "kind", "name", "detail", "line"].map((
            field,
          ) => ({ field })),
          nameField: "name",
          rows: changes.map(({ action, kind, name, detail, position }) => ({
            action,
            kind,
            name,
            detail,
            line: position?.line ?? null,
          })),
        });
      }
      await out.flush();
      const createdCount = changes.filter(({ kind, action }) =>
        kind === "user" && action === "create"
      ).length;
      if (!updatePasswords && (file.users?.length ?? 0) > createdCount) {
        note(
          "passwords of existing users are not compared; --update-passwords sets them",
        );
      }
      await warnOfUnlisted(context, admin, file, flags.prune);
      await warnOfTrash(context, admin, changes, flags);
      if (changes.length === 0) {
        // A job that saves its undo file expects one in any case.
        await runChange(context, admin, flags, {
          undo: undoBy,
          run: () =>
            Promise.resolve(),
        });
        return note("no changes");
      }
      checkKeepsOwnUser(changes, config);
      const found: Harm[] = [];
      if (!flags.force) {
        await checkNodeUser(context, admin, changes, updatePasswords);
        const acls = (type: "createAcl" | "deleteAcl") =>
          changes.flatMap(({ step }) => step.type === type ? [step.entry] : []);
        found.push(
          ...await openedResourceHarms(context, admin, {
            removed: acls("deleteAcl"),
            added: acls("createAcl"),
            isDryRun: flags["dry-run"],
          }),
        );
      }

      const deleted = changes.filter(({ step }) => step.type === "deleteTopic")
        .map(({ name }) => name);
      await noteTopicDeletions(context, flags, admin, deleted);
      const factors = new FactorChanges(context, admin, bytesPerSecond);
      const execution = new Execution(context, admin, changes, factors);
      if (!flags["dry-run"]) await execution.validate();
      else if (!flags["plan-only"]) await execution.askCluster();
      found.push(
        ...await topicHarms(context, admin, changes),
      );
      if (flags["plan-only"]) return ExitCode.DRIFT;
      await runChange(context, admin, flags, {
        // That new topics stay is worth a warning only if the user relies on an undo file.
        undo: async () =>
          joinUndos([
            await planUndo(
              admin,
              flags["undo-file"] === undefined
                ? changes.filter(({ step }) => step.type !== "createTopic")
                : changes,
            ),
            await factors.undo(flags.throttle),
          ]),
        isCompound: changes.length > 1,
        harms: { found, flag: flags.prune ? "force" : "yes" },
        confirm: async () => {
          if (!changes.some(({ prunes }) => prunes)) return;
          await requireConfirmation(
            context,
            flags.yes,
            "The plan deletes from the cluster. Apply it?",
          );
        },
        run: async (isDryRun, effects) => {
          if (isDryRun) return;
          const users = changes.filter(({ kind }) => kind === "user");
          await execution.apply(
            effects,
            await bootstrapUpdater(context, flags, admin, users),
          );
        },
      });
      if (flags["dry-run"]) return ExitCode.DRIFT;
      await awaitVisible(admin, file);
      note(
        `${changes.length} ${
          changes.length === 1 ? "change" : "changes"
        } applied`,
      );
    });
  },
});

/**
 * Setting the nodes' password only gets a warning, because it is usually the same as before.
 *
 * @throws {ExitError} If the plan deletes a credential of the nodes' user.
 */
async function checkNodeUser(
  { note }: CommandContext,
  admin: Admin,
  changes: readonly Change[],
  updatePasswords: boolean,
): Promise<void> {
  const risky = changes.filter(({ kind, action }) =>
    kind === "user" &&
    (action === "delete" || (action === "update" && updatePasswords))
  );
  if (risky.length === 0) return;
  const nodeUser = await nodeUserOf(admin);
  for (const { name, action } of risky) {
    if (name !== nodeUser) continue;
    if (action === "delete") throw nodeUserError(name);
    note(
      `warning: the nodes authenticate to each other as ${
        JSON.stringify(name)
      }: a different password locks them out`,
    );
  }
}
