// kq schema check

import { command } from "../../core/tools/cli/command.ts";
import { checkSchemaFile, schemaFileSyntax } from "./_api.ts";

export default command({
  details: `
    Prints each field that breaks compatibility. Exits with 3 if the schema is invalid or
    incompatible.`,
  ...schemaFileSyntax,
  permissions: { needs: "Read Topic _schemas" },
  examples: ["kq schema check orders-value order.avsc"],
  run: (context, { flags, args: [subject, path] }) =>
    checkSchemaFile(context, flags, subject, path),
});
