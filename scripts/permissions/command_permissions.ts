// The permissions that the commands declare, sorted by command name.

import { commands } from "../../commands/mod.ts";
import type { Permissions } from "../../core/tools/cli/permissions.ts";

export const COMMAND_PERMISSIONS: Readonly<Record<string, Permissions | null>> =
  Object.fromEntries(
    await Promise.all(
      commands.toSorted((a, b) => a.name < b.name ? -1 : 1).map(async (
        { name, load },
      ) => [name, (await load()).default.permissions]),
    ),
  );
