// kq user list

import { command } from "../../core/tools/cli/command.ts";
import { outputFlags } from "../../core/tools/cli/args/flags.ts";
import { printRows } from "../../core/tools/cli/formats/rows.ts";
import { userFlags, withUsers } from "./_users.ts";

export default command({
  details: `
    Lists SCRAM users. PLAIN users are defined in the brokers' configuration files.`,
  args: [],
  flags: { ...outputFlags, ...userFlags },
  permissions: { needs: "Describe Cluster" },
  examples: ["kq user list", "kq user list -o json"],
  run: (context, { flags }) =>
    withUsers(context, flags, async (users) => {
      await printRows(context.out, flags.output, {
        columns: [{ field: "user" }, { field: "mechanisms" }, {
          field: "iterations",
          wide: true,
        }],
        nameField: "user",
        rows: (await users.list()).map(({ name, credentials }) => ({
          user: name,
          mechanisms: credentials.map(({ mechanism }) => mechanism),
          iterations: credentials.map(({ iterations }) => iterations),
        })),
      });
    }),
});
