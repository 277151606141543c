// kq schema delete

import { command } from "../../core/tools/cli/command.ts";
import { apiFlags, callApi, SUBJECT, subjectPath } from "./_api.ts";
import { dryRunFlags } from "../../core/tools/cli/args/flags.ts";
import { noteDryRun } from "../../core/tools/cli/dry_run.ts";

export default command({
  details: `
    After a soft deletion, consumers still find the schemas by their ids.`,
  args: [SUBJECT, {
    name: "VERSION",
    doc: "The version (default: all)",
    optional: true,
  }],
  flags: {
    permanent: {
      kind: "switch",
      doc: "Remove what was soft-deleted; its records become undecodable",
    },
    ...dryRunFlags,
    ...apiFlags,
  },
  permissions: {
    needs: "Read Topic _schemas, Write Topic _schemas",
    note: "through a registry's REST API, as in the routes below",
  },
  noUndo: "save the schema first with kq schema get",
  examples: ["kq schema delete orders-value 1"],
  run: async (context, { flags, args: [subject, version] }) => {
    const path = version === undefined
      ? ""
      : `/versions/${encodeURIComponent(version)}`;
    if (flags["dry-run"]) {
      const found = await callApi<number[] | { version: number }>(
        context,
        flags,
        `GET ${subjectPath(subject)}${
          path || "/versions"
        }?deleted=${flags.permanent}`,
      );
      return noteDryRun(
        context,
        `delete version ${
          Array.isArray(found) ? found.join(", ") : found.version
        } of ${subject}`,
      );
    }
    const deleted = await callApi<number | number[]>(
      context,
      flags,
      `DELETE ${subjectPath(subject)}${path}?permanent=${flags.permanent}`,
    );
    for (const each of [deleted].flat()) await context.out.line(String(each));
  },
});
