// kq user delete

import { command } from "../../core/tools/cli/command.ts";
import { dryRunFlags, outputFlags } from "../../core/tools/cli/args/flags.ts";
import { printRows } from "../../core/tools/cli/formats/rows.ts";
import { KafkaError } from "../../core/platform/wire/kafka/errors.ts";
import { errorField, reportItems } from "../../core/tools/cli/item_errors.ts";
import { requireConfirmation } from "../../core/tools/cli/confirmation.ts";
import {
  forceFlag,
  protectNodeUser,
  userFlags,
  userNameIn,
  withUsers,
} from "./_users.ts";

export default command({
  details: `
    Deletes users' SCRAM credentials. Their quotas and ACLs are kept, and their delegation tokens
    work until they expire or a super user ends them. Asks for confirmation on a terminal;
    otherwise needs --yes.`,
  args: [{ name: "USER", doc: "An existing user", many: true }],
  flags: {
    yes: { kind: "switch", short: "y", doc: "Do not ask for confirmation" },
    "if-exists": {
      kind: "switch",
      doc: "Do not fail if a user does not exist",
    },
    ...forceFlag,
    ...dryRunFlags,
    ...outputFlags,
    ...userFlags,
  },
  permissions: { needs: "Alter Cluster" },
  noUndo: "a password cannot be read back",
  examples: ["kq user delete alice --yes"],
  run: (context, { flags, args }) =>
    withUsers(context, flags, async (users) => {
      const all = await users.list();
      const names = [...new Set(args.map((text) => userNameIn(all, text)))];
      const known = new Map(all.map((user) => [user.name, user]));
      const found = names.flatMap((name) => known.get(name) ?? []);
      if (!flags.force) {
        await protectNodeUser(
          users,
          found.map(({ name }) => name),
        );
      }
      if (flags["dry-run"]) await users.requirePermission?.();
      const question = `Delete ${names.join(", ")}?`;
      const deletes = found.length > 0 && !flags["dry-run"];
      if (deletes) await requireConfirmation(context, flags.yes, question);
      const results = deletes ? await users.delete(found) : [];
      const errors = new Map(results.map(({ name, error }) => [name, error]));
      const items = names.flatMap((name) => {
        if (known.has(name)) return [{ name, error: errors.get(name) ?? null }];
        const error = new KafkaError("RESOURCE_NOT_FOUND", "no such user");
        return flags["if-exists"] ? [] : [{ name, error }];
      });
      await printRows(context.out, flags.output, {
        columns: [{ field: "user" }, { field: "deleted" }],
        nameField: "user",
        rows: items.map(({ name, error }) => ({
          user: name,
          deleted: error === null && deletes,
          ...errorField(error),
        })),
      });
      return reportItems(context, items);
    }),
});
