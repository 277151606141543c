// `--backup`: the flags with which `consume` and `sql` read a backup instead of a cluster.

import type { OfflineFlags } from "./read_offline.ts";
import type { AnyCommand } from "../cli/command.ts";
import { UsageError } from "../cli/usage_error.ts";

export const keyFileFlags = {
  "key-file": {
    kind: "text",
    value: "FILE",
    doc: "Key of encrypted backups (KQ_BACKUP_KEY_FILE)",
  },
} as const;

export const backupIdFlags = {
  "backup-id": {
    kind: "text",
    value: "ID",
    doc: "A backup from kq backup list (default: the newest)",
  },
} as const;

/** Adds `--backup` to a command that has the connection flags and `--until-end`. */
export function withBackupSource(command: AnyCommand): AnyCommand {
  return {
    ...command,
    flags: {
      ...command.flags,
      backup: {
        kind: "text",
        value: "DIR|URL",
        doc: "Read the committed records of a backup, without a broker",
      },
      ...backupIdFlags,
      ...keyFileFlags,
    },
    run: async (context, input) => {
      const { flags } = input;
      if (flags.backup === undefined) {
        const stray = ["backup-id", "key-file"].find((name) => flags[name]);
        if (stray) throw new UsageError(`--${stray} needs --backup`);
        return await command.run(context, input);
      }
      const { readOffline } = await import(
        "./read_offline.ts"
      );
      return await readOffline(
        context,
        flags as typeof flags & OfflineFlags,
        (context, flags) => command.run(context, { ...input, flags }),
      );
    },
  };
}
