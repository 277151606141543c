// kq acl remove

import { command } from "../../core/tools/cli/command.ts";
import {
  connectionFlags,
  dryRunFlags,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import { printRows } from "../../core/tools/cli/formats/rows.ts";
import {
  aclSubject,
  filterOf,
  neededResources,
  operationOf,
  PREFIX_FLAG,
  principalOf,
  resourceFlags,
  RULE_SHAPE,
  ruleRow,
  ruleText,
  WHO_ARGUMENT,
} from "./_acl.ts";
import {
  errorField,
  nameList,
  reportItems,
} from "../../core/tools/cli/item_errors.ts";
import { requireConfirmation } from "../../core/tools/cli/confirmation.ts";
import { withAdmin } from "../../core/tools/connection/connect.ts";
import type { AclEntry } from "../../core/client/admin/acls_and_quotas.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { ExitError } from "../../core/tools/cli/usage_error.ts";
import { noteDryRun } from "../../core/tools/cli/dry_run.ts";
import { openedResourceHarms } from "../../core/tools/access/access_settings.ts";
import { requireAlterCluster } from "../../core/tools/access/permissions.ts";
import { runChange, undoFlags } from "../../core/tools/change/change.ts";
import {
  joinUndos,
  lossWarning,
  undoOf,
} from "../../core/tools/change/undo.ts";
import { aclUndo } from "../../core/tools/access/acl_undo.ts";
import { previewFlags } from "../../core/tools/cli/preview.ts";

export default command({
  details: `
    Removes a user's allow ACLs on a resource, for the given operations or for all; with --deny, the
    deny ACLs instead. Exits with 4 if none matches. Asks for confirmation on a terminal; otherwise
    needs --yes.`,
  args: [WHO_ARGUMENT, {
    name: "OPERATION",
    flag: "operation",
    doc: "Only ACLs for this operation",
    optional: true,
    many: true,
  }],
  flags: {
    ...resourceFlags,
    prefix: PREFIX_FLAG,
    yes: { kind: "switch", short: "y", doc: "Do not ask for confirmation" },
    deny: { kind: "switch", doc: "Remove deny ACLs instead of allow ACLs" },
    host: {
      kind: "text",
      doc: "Only ACLs with exactly this host (default: any)",
    },
    "if-exists": { kind: "switch", doc: "Do not fail if no ACL matches" },
    force: {
      kind: "switch",
      doc:
        "Remove the last ACL of a resource even if that may open it to everyone",
    },
    ...dryRunFlags,
    ...undoFlags,
    ...previewFlags,
    ...outputFlags,
    ...connectionFlags,
  },
  permissions: {
    needs: "Alter Cluster",
    note:
      "for a resource's last ACL, also DescribeConfigs on the cluster, or --force",
  },
  examples: [
    "kq acl remove alice write --topic orders --yes",
    "kq acl remove alice --topic orders",
  ],
  run: (context, { flags, args: [who, ...names] }) => {
    const resources = neededResources(flags);
    const wanted = names.length === 0
      ? [undefined]
      : names.map((name) => operationOf(name, resources));
    const filters = resources.flatMap((resource) =>
      wanted.map((operation) =>
        filterOf({
          resource,
          operation,
          isPrefix: flags.prefix,
          principal: principalOf(who),
          host: flags.host,
          permission: flags.deny ? "Deny" : "Allow",
        })
      )
    );
    return withAdmin(context, flags, async (admin) => {
      const matches: AclEntry[][] = [];
      for (const filter of filters) {
        const entries = await admin.describeAcls(filter);
        if (entries.length === 0 && !flags["if-exists"]) {
          const others = names.length === 0 ? [] : await admin.describeAcls({
            ...filter,
            operation: filterOf({}).operation,
          });
          throw new ExitError(
            ExitCode.NOT_FOUND,
            `no ${flags.deny ? "deny" : "allow"} ACL of ${
              principalOf(who)
            } matches ${JSON.stringify(filter.resourceNameFilter)}` +
              `${
                names.length > 1
                  ? " for one of the operations"
                  : names.length === 1
                  ? ` for the operation ${names[0]}`
                  : ""
              }, so nothing was removed (${
                others.length > 0
                  ? `there is: ${nameList(others.map(ruleText))}`
                  : "kq acl list shows all that apply"
              })`,
          );
        }
        matches.push(entries);
      }
      const found = matches.flat();
      if (found.length === 0) context.note("No matching ACL");
      // The harm is part of the state that --expect names.
      const harms = flags.force && flags.expect === undefined
        ? []
        : await openedResourceHarms(context, admin, {
          removed: found,
          isDryRun: flags["dry-run"],
        });
      if (flags["dry-run"]) await requireAlterCluster(admin);
      const question = found.length === 1
        ? `Remove the ACL "${ruleText(found[0])}"?`
        : `Remove ${found.length} ACLs?`;
      const removed = await runChange(context, admin, flags, {
        state: () => ({
          subject: `the ACLs of ${principalOf(who)}`,
          facts: found.map(ruleText).sort(),
        }),
        undo: () =>
          joinUndos(
            found.map((entry) =>
              undoOf(aclSubject(entry), aclUndo("add", entry))
            ),
          ),
        harms: { found: harms, flag: "force" },
        confirm: async () => {
          if (found.length > 0) {
            await requireConfirmation(context, flags.yes, question);
          }
        },
        isCompound: found.length > 1,
        run: async (isDryRun, effects) => {
          if (isDryRun) noteDryRun(context, "remove these ACLs");
          if (isDryRun || found.length === 0) {
            return found.map((entry) => ({ entry, error: null }));
          }
          const results: { entry: AclEntry; error: Error | null }[] = [];
          for (const [index, filter] of filters.entries()) {
            const planned = matches[index].map(aclSubject);
            const deleted = await effects.track(
              planned,
              () => admin.deleteAcls(filter),
              (all) =>
                planned.map((subject) =>
                  all.find(({ entry }) => aclSubject(entry) === subject)
                    ?.error ?? null
                ),
            );
            for (
              const subject of deleted.map(({ entry }) => aclSubject(entry))
            ) {
              if (planned.includes(subject)) continue;
              context.note(
                lossWarning(
                  `${subject}, which was added while this command ran`,
                ),
              );
            }
            // A retry does not list the ACLs that an attempt without a response has deleted.
            results.push(
              ...deleted.length > 0
                ? deleted
                : matches[index].filter((entry) =>
                  !results.some((each) =>
                    aclSubject(each.entry) === aclSubject(entry)
                  )
                ).map((entry) => ({ entry, error: null })),
            );
          }
          return results;
        },
      });
      await printRows(context.out, flags.output, {
        ...RULE_SHAPE,
        rows: removed.map(({ entry, error }) => ({
          ...ruleRow(entry),
          ...errorField(error),
        })),
      });
      return reportItems(
        context,
        removed.map(({ entry, error }) => ({ name: ruleText(entry), error })),
      );
    });
  },
});
