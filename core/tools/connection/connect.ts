// Opens and closes the admin client of a command.

import type { CommandContext } from "../cli/command.ts";
import { clientConfig, type ConnectionFlags } from "../cli/connection.ts";
import { type Admin, createAdmin } from "../../client/admin.ts";
import { sayingWaits } from "./wait_reporter.ts";

/** Runs `use` with an admin client, and closes its connections. */
export async function withAdmin<T>(
  context: CommandContext,
  flags: ConnectionFlags,
  use: (admin: Admin) => Promise<T>,
): Promise<T> {
  return await withAdminOf(context, await clientConfig(context, flags), use);
}

/** Like `withAdmin`, for a command that has already resolved its client settings. */
export async function withAdminOf<T>(
  context: CommandContext,
  config: Map<string, string>,
  use: (admin: Admin) => Promise<T>,
): Promise<T> {
  const admin = createAdmin(context.host, config);
  try {
    return await sayingWaits(context, admin.cluster, () => use(admin));
  } finally {
    admin.close();
  }
}
