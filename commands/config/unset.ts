// kq config unset

import { command } from "../../core/tools/cli/command.ts";
import {
  connectionFlags,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import { changeConfig } from "./_change.ts";
import { configEntity, ENTITY_ARGUMENTS } from "../shared/config_entity.ts";

export default command({
  details: "Shows the old and new value with its source.",
  args: [
    ...ENTITY_ARGUMENTS,
    {
      name: "KEY",
      flag: "delete-config",
      doc: "A setting to reset to its default",
      many: true,
    },
  ],
  flags: {
    "dry-run": { kind: "switch", doc: "Validate only; change nothing" },
    ...outputFlags,
    ...connectionFlags,
  },
  examples: ["kq config unset topic orders retention.ms"],
  run: (context, { flags, args: [type, name, ...keys] }) => {
    const changes = keys.flatMap((text) => text.split(",")).map((key) => {
      if (key.includes("=")) {
        throw new UsageError(
          `expected a setting name without a value, got ${JSON.stringify(key)}`,
        );
      }
      return { name: key, operation: "delete" as const, value: null };
    });
    return changeConfig(context, flags, configEntity(type, name), changes);
  },
});
