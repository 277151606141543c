// kq schema register

import { command } from "../../core/tools/cli/command.ts";
import { postSchemaFile, schemaFileSyntax, subjectPath } from "./_api.ts";

export default command({
  details:
    "Prints the schema's id. Exits with 3 if the schema is invalid or incompatible.",
  ...schemaFileSyntax,
  examples: ["kq schema register orders-value order.avsc"],
  run: async (context, { flags, args: [subject, path] }) => {
    const target = `${subjectPath(subject)}/versions`;
    const { id } = await postSchemaFile<{ id: number }>(
      context,
      flags,
      target,
      path,
    );
    await context.out.line(String(id));
  },
});
