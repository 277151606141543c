// kq user create

import { command } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { dryRunFlags, outputFlags } from "../../core/tools/cli/args/flags.ts";
import { ExitError } from "../../core/tools/cli/usage_error.ts";
import {
  credentialsOf,
  newPassword,
  passwordFlags,
  printLogin,
  requireDone,
  requirePasswordReader,
  userFlags,
  userNameIn,
  withUsers,
} from "./_users.ts";
import { noteDryRun } from "../../core/tools/cli/dry_run.ts";

export default command({
  details: `
    Creates a SCRAM user and prints the password once; only a hash is stored. If the cluster
    requires authentication, create its first user before the first broker starts, with --zookeeper
    or --data.`,
  args: [{ name: "USER", doc: "A user name" }],
  flags: {
    ...passwordFlags,
    "if-not-exists": {
      kind: "switch",
      doc: "Do not fail if the user exists; keep its password",
    },
    ...dryRunFlags,
    ...outputFlags,
    ...userFlags,
  },
  permissions: { needs: "Alter Cluster" },
  noUndo: "kq user delete deletes the user",
  examples: [
    "kq user create alice",
    "kq user create admin --data kq-data",
    "kq user create billing --password-file - < secret.txt",
  ],
  run: async (context, { flags, args: [text] }) => {
    const credentials = credentialsOf(flags);
    const { password, shown } = await newPassword(
      context,
      flags["password-file"],
    );
    await withUsers(context, flags, async (users) => {
      const all = await users.list();
      const name = userNameIn(all, text);
      const found = all.find((user) => user.name === name);
      if (found !== undefined) {
        if (flags["if-not-exists"]) return;
        throw new ExitError(
          ExitCode.REFUSED,
          `user ${JSON.stringify(name)} already exists: use kq user rotate ` +
            "to change its password",
        );
      }
      if (flags["dry-run"]) {
        await users.requirePermission?.();
        return noteDryRun(
          context,
          `create user ${name} with ${
            credentials.map(({ mechanism }) => mechanism).join(", ")
          }`,
        );
      }
      requirePasswordReader(context, shown);
      requireDone(await users.setPasswords([{ name, password, credentials }]));
      await printLogin(context, flags.output, {
        user: name,
        shown,
        credentials,
      });
    }, { mayCreate: true });
  },
});
