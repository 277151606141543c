// Changes the settings of one resource, for kafka-configs.sh and kafka-topics.sh.

import type { Admin } from "../../core/client/admin.ts";
import type {
  ConfigChange,
  ConfigResource,
} from "../../core/client/admin/types.ts";
import type { CommandContext } from "../../core/tools/cli/command.ts";
import { retentionHarms } from "../../core/tools/configs/retention_cost.ts";
import { checkDeletedConfigs } from "../../core/tools/configs/unknown_configs.ts";
import { expectAll } from "./_script.ts";

/** @param values `null` deletes a setting. */
export async function alterConfigs(
  context: CommandContext,
  admin: Admin,
  resource: ConfigResource,
  values: ReadonlyMap<string, string | null>,
): Promise<void> {
  const changes = [...values].map(([name, value]): ConfigChange => ({
    name,
    value,
    operation: value === null ? "delete" : "set",
  }));
  await checkDeletedConfigs(context, admin, [resource], changes);
  await retentionHarms(context, admin, [{ resource, changes }]);
  expectAll(await admin.incrementalAlterConfigs([{ resource, changes }]));
}
