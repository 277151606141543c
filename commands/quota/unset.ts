// kq quota unset

import { command } from "../../core/tools/cli/command.ts";
import { connectionFlags } from "../../core/tools/cli/args/flags.ts";
import { withAdmin } from "../../core/tools/admin/connect.ts";
import { entityFlags, isSameEntity, neededEntity, quotaKey } from "./_quota.ts";

export default command({
  details: "Removes the given quotas of an entity, or all of them.",
  args: [{
    name: "QUOTA",
    doc: "produce, consume, requests, mutations, connections",
    optional: true,
    many: true,
  }],
  flags: { ...entityFlags, ...connectionFlags },
  examples: [
    "kq quota unset --user alice produce",
    "kq quota unset --client-defaults",
  ],
  run: (context, { flags, args }) => {
    const entity = neededEntity(flags);
    const named = args.map(quotaKey);
    return withAdmin(context, flags, async (admin) => {
      const keys = named.length > 0 ? named : (await admin.describeQuotas())
        .filter((each) => isSameEntity(each.entity, entity))
        .flatMap(({ values }) => Object.keys(values));
      if (keys.length === 0) return context.note("No matching quota");
      await admin.alterQuotas(entity, new Map(keys.map((key) => [key, null])));
    });
  },
});
