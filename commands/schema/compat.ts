// kq schema compat

import { command } from "../../core/tools/cli/command.ts";
import { apiFlags, callApi, printResult, SUBJECT } from "./_api.ts";
import { dryRunFlags, outputFlags } from "../../core/tools/cli/args/flags.ts";
import { noteDryRun } from "../../core/tools/cli/dry_run.ts";
import { LEVELS } from "../../core/processing/schemas/registry/registry_rules.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";

export default command({
  args: [{
    ...SUBJECT,
    doc: "The subject (default: the global level)",
    optional: true,
  }],
  flags: {
    set: {
      kind: "text",
      value: "LEVEL",
      doc:
        "NONE, BACKWARD, FORWARD, FULL, or one of the last three with _TRANSITIVE",
    },
    ...dryRunFlags,
    ...outputFlags,
    ...apiFlags,
  },
  permissions: {
    needs: "Read Topic _schemas, Write Topic _schemas",
    note: "through a registry's REST API, as in the routes below",
  },
  noUndo: "note the current level before you set another",
  examples: ["kq schema compat orders-value --set FULL"],
  run: async (context, { flags, args: [subject] }) => {
    const path = subject === undefined
      ? "config"
      : `config/${encodeURIComponent(subject)}`;
    if (flags.set !== undefined && !flags["dry-run"]) {
      await callApi(context, flags, `PUT ${path}`, {
        compatibility: flags.set,
      });
    }
    const { compatibilityLevel } = await callApi<
      { compatibilityLevel: string }
    >(context, flags, `GET ${path}?defaultToGlobal=true`);
    if (flags.set !== undefined && flags["dry-run"]) {
      const level = flags.set.toUpperCase();
      if (!LEVELS.includes(level)) {
        throw new UsageError(
          `--set: the compatibility level must be one of ${LEVELS.join(", ")}`,
        );
      }
      noteDryRun(
        context,
        `change the compatibility level from ${compatibilityLevel} to ${level}`,
      );
    }
    await printResult(context, flags.output, [compatibilityLevel], {
      compatibilityLevel,
    });
  },
});
