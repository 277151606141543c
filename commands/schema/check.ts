// kq schema check

import { command } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { printable } from "../../core/tools/cli/formats/rows.ts";
import { postSchemaFile, schemaFileSyntax, subjectPath } from "./_api.ts";

interface Verdict {
  readonly is_compatible: boolean;
  readonly messages?: readonly string[];
}

export default command({
  details:
    "Prints each field that breaks compatibility. Exits with 3 if the schema is invalid or\nincompatible.",
  ...schemaFileSyntax,
  examples: ["kq schema check orders-value order.avsc"],
  run: async (context, { flags, args: [subject, path] }) => {
    const target = `compatibility/${
      subjectPath(subject)
    }/versions?verbose=true`;
    const result = await postSchemaFile<Verdict>(context, flags, target, path);
    await context.out.line(
      result.is_compatible ? "compatible" : "incompatible",
    );
    for (const message of result.messages ?? []) {
      await context.out.line(printable(message));
    }
    return result.is_compatible ? ExitCode.DONE : ExitCode.REFUSED;
  },
});
