// kq user rotate

import { command } from "../../core/tools/cli/command.ts";
import { dryRunFlags, outputFlags } from "../../core/tools/cli/args/flags.ts";
import {
  credentialsOf,
  forceFlag,
  newPassword,
  passwordFlags,
  printLogin,
  protectNodeUser,
  requireDone,
  requirePasswordReader,
  requireUser,
  userFlags,
  userNameIn,
  withUsers,
} from "./_users.ts";
import { noteDryRun } from "../../core/tools/cli/dry_run.ts";

export default command({
  details: `
    Sets a new password and prints it once. New connections need it immediately; open connections
    stay until connections.max.reauth.ms requires re-authentication.

    With the profile that kq cluster init wrote, it also replaces the password in the
    bootstrap.checkpoint files of that folder.`,
  args: [{ name: "USER", doc: "An existing user" }],
  flags: {
    ...passwordFlags,
    ...forceFlag,
    ...dryRunFlags,
    ...outputFlags,
    ...userFlags,
  },
  permissions: { needs: "Alter Cluster" },
  noUndo: "a password cannot be read back",
  examples: [
    "kq user rotate alice",
    "kq user rotate alice --password-file - < secret.txt",
  ],
  run: async (context, { flags, args: [text] }) => {
    const { password, shown } = await newPassword(
      context,
      flags["password-file"],
    );
    await withUsers(context, flags, async (users) => {
      const all = await users.list();
      const name = userNameIn(all, text);
      const former = requireUser(all, name);
      if (!flags.force) await protectNodeUser(users, [name]);
      const credentials = credentialsOf(flags, former.credentials);
      for (const { mechanism } of former.credentials) {
        if (credentials.some((each) => each.mechanism === mechanism)) continue;
        context.note(
          `warning: the old password stays valid for ${mechanism}; omit --mechanism to replace it too`,
        );
      }
      if (flags["dry-run"]) {
        await users.requirePermission?.();
        return noteDryRun(
          context,
          `set a new password for ${name} with ${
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
    });
  },
});
