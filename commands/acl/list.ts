// kq acl list

import { command } from "../../core/tools/cli/command.ts";
import {
  connectionFlags,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import { printRows, type Row } from "../../core/tools/cli/formats/rows.ts";
import {
  filterOf,
  MATCH,
  principalOf,
  resourceFlags,
  resourcesOf,
  RULE_SHAPE,
  ruleRow,
  WHO_ARGUMENT,
} from "./_acl.ts";
import { withAdmin } from "../../core/tools/connection/connect.ts";

export default command({
  details: `
    Lists ACLs: all of them, those of one user, or those that apply to a resource (literal, prefixed
    and wildcard).`,
  args: [{ ...WHO_ARGUMENT, optional: true }],
  flags: { ...resourceFlags, ...outputFlags, ...connectionFlags },
  permissions: { needs: "Describe Cluster" },
  examples: ["kq acl list", "kq acl list alice", "kq acl list --topic orders"],
  run: (context, { flags, args: [who] }) =>
    withAdmin(context, flags, async (admin) => {
      const principal = who === undefined ? undefined : principalOf(who);
      const resources = resourcesOf(flags);
      const filters = resources.length === 0
        ? [filterOf({ principal })]
        : resources.map((resource) => ({
          ...filterOf({ resource, principal }),
          patternTypeFilter: MATCH,
        }));
      const rows: Row[] = [];
      for (const filter of filters) {
        rows.push(...(await admin.describeAcls(filter)).map(ruleRow));
      }
      const keyOf = (row: Row) =>
        `${row.resourceType} ${row.name} ${row.principal} ${row.operation}`;
      rows.sort((a, b) => keyOf(a) < keyOf(b) ? -1 : 1);
      await printRows(context.out, flags.output, { ...RULE_SHAPE, rows });
    }),
});
