// kq acl remove

import { command } from "../../core/tools/cli/command.ts";
import {
  connectionFlags,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import { printRows } from "../../core/tools/cli/formats/rows.ts";
import {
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
  reportItems,
  requireConfirmation,
  withAdmin,
} from "../../core/tools/admin/connect.ts";

export default command({
  details: "Removes a user's ACLs on a resource, for the given operations or " +
    "for all. Other\n" +
    "users' ACLs are kept. Asks for confirmation on a terminal; otherwise " +
    "needs --yes.",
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
    ...outputFlags,
    ...connectionFlags,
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
        })
      )
    );
    return withAdmin(context, flags, async (admin) => {
      const found = [];
      for (const filter of filters) {
        found.push(...await admin.describeAcls(filter));
      }
      if (found.length === 0) context.note("No matching ACL");
      else {
        const question = found.length === 1
          ? `Remove the ACL "${ruleText(found[0])}"?`
          : `Remove ${found.length} ACLs?`;
        await requireConfirmation(context, flags.yes, question);
      }
      const removed = [];
      for (const filter of found.length === 0 ? [] : filters) {
        removed.push(...await admin.deleteAcls(filter));
      }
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
