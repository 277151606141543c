// kq schema register

import { command } from "../../core/tools/cli/command.ts";
import {
  checkSchemaFile,
  printResult,
  schemaFileSyntax,
  schemaOfFile,
  subjectPath,
  withApi,
} from "./_api.ts";
import { RegistryError } from "../../core/processing/schemas/registry/registry_rules.ts";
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
    const body = await schemaOfFile(context, path, flags);
    const request = `POST ${subjectPath(subject)}`;
    const { id, isNew } = await withApi(context, flags, async (call) => {
      // The registration reports what is wrong with the schema.
      const known = await call<{ id: number; version: number }>(request, body)
        .catch((error) => {
          if (error instanceof RegistryError) return null;
          throw error;
        });
      const { id } = await call<{ id: number }>(`${request}/versions`, body);
      if (id !== known?.id) return { id, isNew: true };
      context.note(
        `note: this schema is already registered, as version ${known.version} of ${subject}; no version was added`,
      );
      return { id, isNew: false };
    });
    await printResult(context, flags.output, [String(id)], {
      id,
      subject,
      isNew,
    });
  },
});
