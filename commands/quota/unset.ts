// kq quota unset

import { command } from "../../core/tools/cli/command.ts";
import {
  connectionFlags,
  dryRunFlags,
} from "../../core/tools/cli/args/flags.ts";
import { withAdmin } from "../../core/tools/admin/connect.ts";
import { entityFlags, isSameEntity, neededEntity, quotaKey } from "./_quota.ts";
import { noteDryRun } from "../../core/tools/cli/dry_run.ts";

export default command({
  details: "Removes the given quotas of an entity, or all of them.",
  args: [{
    name: "QUOTA",
    doc: "produce, consume, requests, mutations, connections",
    optional: true,
    many: true,
  }],
  flags: { ...entityFlags, ...dryRunFlags, ...connectionFlags },
  examples: [
    "kq quota unset --user alice produce",
    "kq quota unset --client-defaults",
  ],
  run: (context, { flags, args }) => {
    const entity = neededEntity(flags);
    const named = args.map(quotaKey);
    return withAdmin(context, flags, async (admin) => {
      const existing = (await admin.describeQuotas()).filter((each) =>
        isSameEntity(each.entity, entity)
      ).flatMap(({ values }) => Object.keys(values));
      for (const key of named.filter((key) => !existing.includes(key))) {
        context.note(`warning: no matching quota ${key}`);
      }
      const keys = named.length > 0 ? named : existing;
      if (keys.length === 0) return context.note("No matching quota");
      if (flags["dry-run"]) {
        return noteDryRun(context, `remove ${keys.join(", ")}`);
      }
      await admin.alterQuotas(entity, new Map(keys.map((key) => [key, null])));
    });
  },
});
