// kq schema get

import { command } from "../../core/tools/cli/command.ts";
import { apiFlags, callApi, SUBJECT, subjectPath } from "./_api.ts";

export default command({
  args: [SUBJECT, {
    name: "VERSION",
    doc: "The version (default: the latest)",
    optional: true,
  }],
  flags: apiFlags,
  examples: ["kq schema get orders-value"],
  run: async (context, { flags, args: [subject, version = "latest"] }) => {
    const { schema } = await callApi<{ schema: string }>(
      context,
      flags,
      `GET ${subjectPath(subject)}/versions/${encodeURIComponent(version)}`,
    );
    await context.out.line(schema.trimEnd());
  },
});
