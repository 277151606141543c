// kq schema get

import { command } from "../../core/tools/cli/command.ts";
import {
  apiFlags,
  callApi,
  printResult,
  SUBJECT,
  subjectPath,
} from "./_api.ts";
import { outputFlags } from "../../core/tools/cli/args/flags.ts";

export default command({
  args: [SUBJECT, {
    name: "VERSION",
    doc: "The version (default: the latest)",
    optional: true,
  }],
  flags: { ...outputFlags, ...apiFlags },
  permissions: { needs: "Read Topic _schemas" },
  examples: ["kq schema get orders-value"],
  run: async (context, { flags, args: [subject, version = "latest"] }) => {
    const found = await callApi<
      { schema: string; version: number; id: number; schemaType?: string }
    >(
      context,
      flags,
      `GET ${subjectPath(subject)}/versions/${encodeURIComponent(version)}`,
    );
    const { schema, id, schemaType: type = "AVRO" } = found;
    await printResult(context, flags.output, [schema.trimEnd()], {
      subject,
      version: found.version,
      id,
      type,
      schema,
    });
  },
});
