// kq schema delete

import { command } from "../../core/tools/cli/command.ts";
import { apiFlags, callApi, SUBJECT, subjectPath } from "./_api.ts";

export default command({
  details:
    "After a soft deletion, consumers still find the schemas by their ids.",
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
    ...apiFlags,
  },
  examples: ["kq schema delete orders-value 1"],
  run: async (context, { flags, args: [subject, version] }) => {
    const path = version === undefined
      ? ""
      : `/versions/${encodeURIComponent(version)}`;
    const deleted = await callApi<number | number[]>(
      context,
      flags,
      `DELETE ${subjectPath(subject)}${path}?permanent=${flags.permanent}`,
    );
    for (const each of [deleted].flat()) await context.out.line(String(each));
  },
});
