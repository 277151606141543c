// kq config unset

import { command } from "../../core/tools/cli/command.ts";
import {
  connectionFlags,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import { changeConfig, deletionsOf } from "./_change.ts";
import {
  configEntity,
  ENTITY_ARGUMENTS,
} from "../../core/tools/configs/config_entity.ts";
import { undoFlags } from "../../core/tools/change/change.ts";
import { retentionFlags } from "../../core/tools/configs/retention_cost.ts";
import { completeSettings } from "../../core/tools/configs/setting_names.ts";
import { skipMissingFlags } from "../../core/tools/topics/missing_topics.ts";
import { previewFlags } from "../../core/tools/cli/preview.ts";

export default command({
  details: `
    Shows the old and new value with its source.`,
  args: [
    ...ENTITY_ARGUMENTS,
    {
      name: "KEY",
      complete: completeSettings(""),
      flag: "delete-config",
      doc: "A setting to reset to its default",
      many: true,
    },
  ],
  flags: {
    "dry-run": { kind: "switch", doc: "Validate only; change nothing" },
    ...retentionFlags,
    ...skipMissingFlags,
    ...undoFlags,
    ...previewFlags,
    ...outputFlags,
    ...connectionFlags,
  },
  permissions: {
    needs: "AlterConfigs Topic",
    note: "on the group or cluster for their settings",
  },
  examples: ["kq config unset topic orders retention.ms"],
  run: (context, { flags, args: [type, name, ...keys] }) => {
    const changes = deletionsOf(keys);
    return changeConfig(context, flags, configEntity(type, name), changes);
  },
});
