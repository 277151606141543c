// kq config set

import { command } from "../../core/tools/cli/command.ts";
import {
  connectionFlags,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import type { ConfigOperation } from "../../core/client/admin/types.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import { changeConfig, deletionsOf } from "./_change.ts";
import { configItems } from "../../core/tools/configs/config_items.ts";
import {
  configEntity,
  ENTITY_ARGUMENTS,
} from "../../core/tools/configs/config_entity.ts";
import { undoFlags } from "../../core/tools/change/change.ts";
import { retentionFlags } from "../../core/tools/configs/retention_cost.ts";
import { completeSettings } from "../../core/tools/configs/setting_names.ts";
import { MAINTENANCE_KEY } from "../../core/replication/metadata/maintenance.ts";
import { skipMissingFlags } from "../../core/tools/topics/missing_topics.ts";
import { quoted } from "../../core/platform/base/command_call.ts";
import { previewFlags } from "../../core/tools/cli/preview.ts";

const OPERATIONS: { readonly [sign: string]: ConfigOperation } = {
  "=": "set",
  "+=": "append",
  "-=": "subtract",
};

export default command({
  details: `
    Shows the old and new value with its source, and lists the brokers and topics that override it.
    KEY+=VALUE appends to a list, and KEY-=VALUE removes from it. Times and sizes take units: 30m
    (minutes), 12h, 7d, 5MB, 1GiB.`,
  args: [
    ...ENTITY_ARGUMENTS,
    {
      name: "KEY=VALUE",
      complete: completeSettings("="),
      flag: "add-config",
      doc: "A setting and its new value",
      many: true,
    },
  ],
  flags: {
    unset: {
      kind: "text",
      many: true,
      value: "KEY",
      complete: completeSettings(""),
      doc: "Reset this setting to its default in the same request",
    },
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
  examples: [
    "kq config set topic orders retention.ms=7d max.message.bytes=5MB",
    "kq config set broker default log.cleaner.threads=2",
    "kq config set group mailers share.delivery.count.limit=3",
    "kq config set topic orders cleanup.policy+=compact",
  ],
  run: async (context, { flags, args: [type, name, ...items] }) => {
    const changes = items.flatMap(configItems).map((item) => {
      const match = /^([\w.-]+?)(=|\+=|-=)(.*)$/s.exec(item);
      if (match === null) {
        throw new UsageError(
          `expected KEY=VALUE, got ${JSON.stringify(item)}`,
        );
      }
      const [, key, sign, value] = match;
      return { name: key, operation: OPERATIONS[sign], value };
    });
    const entity = configEntity(type, name);
    await changeConfig(context, { ...flags, typed: items }, entity, [
      ...changes,
      ...deletionsOf(flags.unset),
    ]);
    // This is how the undo of `kq broker demote --maintenance` ends a maintenance.
    for (const { name, operation, value } of changes) {
      if (
        name === MAINTENANCE_KEY && operation === "subtract" &&
        !flags["dry-run"]
      ) {
        context.note(
          `to let broker ${value} also lead its share of the partitions created during the maintenance, run kq broker promote ${
            quoted(value)
          }`,
        );
      }
    }
  },
});
