// kq acl add

import { command } from "../../core/tools/cli/command.ts";
import {
  connectionFlags,
  dryRunFlags,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import { printRows } from "../../core/tools/cli/formats/rows.ts";
import {
  operations,
  patternTypes,
  permissions,
  resourceTypes,
} from "../../core/platform/security/acl/rule.ts";
import {
  aclSubject,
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
import { errorField, reportItems } from "../../core/tools/cli/item_errors.ts";
import { withAdmin } from "../../core/tools/connection/connect.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import { aclMistake, aclName, readAcls } from "../../core/tools/access/acls.ts";
import { noteDryRun } from "../../core/tools/cli/dry_run.ts";
import { requireAlterCluster } from "../../core/tools/access/permissions.ts";
import { runChange, undoFlags } from "../../core/tools/change/change.ts";
import { joinUndos, undoOf } from "../../core/tools/change/undo.ts";
import type { AclEntry } from "../../core/client/admin/acls_and_quotas.ts";
import { aclUndo } from "../../core/tools/access/acl_undo.ts";

export default command({
  details: `
    Adds ACLs that allow an operation, or deny it with --deny: one ACL for each operation and
    resource. Existing ACLs are not changed.`,
  args: [WHO_ARGUMENT, {
    name: "OPERATION",
    flag: "operation",
    doc: "read, write, create, describe, … or all",
    many: true,
  }],
  flags: {
    ...resourceFlags,
    prefix: PREFIX_FLAG,
    deny: {
      kind: "switch",
      doc: "Deny the operation; a deny ACL overrides any allow ACL",
    },
    host: {
      kind: "text",
      default: "*",
      doc: "Apply only to clients from this address or CIDR range",
    },
    ...dryRunFlags,
    ...undoFlags,
    ...outputFlags,
    ...connectionFlags,
  },
  permissions: { needs: "Alter Cluster" },
  examples: [
    "kq acl add alice write --topic orders",
    "kq acl add billing read --topic orders --group billing",
    "kq acl add bob read --topic app- --prefix --deny",
  ],
  run: (context, { flags, args: [who, ...names] }) => {
    const resources = neededResources(flags);
    const entries = names.flatMap((name) => {
      const operation = operationOf(name, resources);
      return resources.map((resource) => ({
        resourceType: resourceTypes[resource.type],
        resourceName: resource.name,
        resourcePatternType:
          patternTypes[flags.prefix ? "Prefixed" : "Literal"],
        principal: principalOf(who),
        host: flags.host,
        operation: operations[operation],
        permissionType: permissions[flags.deny ? "Deny" : "Allow"],
      }));
    });
    for (const entry of entries) {
      const mistake = aclMistake(entry);
      if (mistake !== null) {
        throw new UsageError(`this ACL can never match: ${mistake}`);
      }
    }
    return withAdmin(context, flags, async (admin) => {
      const newEntries = async (): Promise<AclEntry[]> => {
        await requireAlterCluster(admin);
        const existing = new Set(
          (await readAcls(admin, { principalFilter: principalOf(who) })).map(
            aclName,
          ),
        );
        return entries.filter((entry) => !existing.has(aclName(entry)));
      };
      const errors = await runChange(context, admin, flags, {
        undo: async () =>
          joinUndos(
            (await newEntries()).map((entry) =>
              undoOf(aclSubject(entry), aclUndo("remove", entry))
            ),
          ),
        isCompound: entries.length > 1,
        run: async (isDryRun, effects) => {
          if (!isDryRun) {
            return await effects.track(
              entries.map(aclSubject),
              () => admin.createAcls(entries),
              (errors) => errors,
            );
          }
          const added = await newEntries();
          for (const entry of entries) {
            noteDryRun(
              context,
              `${
                added.includes(entry) ? "add the" : "keep the existing"
              } ACL "${ruleText(entry)}"`,
            );
          }
          return entries.map(() => null);
        },
      });
      const hasErrorField = ["json", "ndjson", "yaml"].includes(flags.output);
      await printRows(context.out, flags.output, {
        ...RULE_SHAPE,
        rows: entries.map((entry, index) => ({
          ...ruleRow(entry),
          ...errorField(errors[index]),
        })).filter((_, index) => errors[index] === null || hasErrorField),
      });
      return reportItems(
        context,
        entries.map((entry, index) => ({
          name: ruleText(entry),
          error: errors[index],
        })),
      );
    });
  },
});
