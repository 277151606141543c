// kq schema register

import { command } from "../../core/tools/cli/command.ts";
import {
  checkSchemaFile,
  postSchemaFile,
  printResult,
  schemaFileSyntax,
  subjectPath,
} from "./_api.ts";
import { dryRunFlags } from "../../core/tools/cli/args/flags.ts";

export default command({
  details: `
    Prints the schema's id. Exits with 3 if the schema is invalid or incompatible.`,
  ...schemaFileSyntax,
  flags: { ...dryRunFlags, ...schemaFileSyntax.flags },
  permissions: {
    needs: "Read Topic _schemas, Write Topic _schemas",
    note: "through a registry's REST API, as in the routes below",
  },
  noUndo: "records may use the new schema at once",
  examples: ["kq schema register orders-value order.avsc"],
  run: async (context, { flags, args: [subject, path] }) => {
    if (flags["dry-run"]) {
      return await checkSchemaFile(context, flags, subject, path);
    }
    const target = `${subjectPath(subject)}/versions`;
    const { id } = await postSchemaFile<{ id: number }>(
      context,
      flags,
      target,
      path,
    );
    await printResult(context, flags.output, [String(id)], { id, subject });
  },
});
