// kq schema list

import { outputFlags } from "../../core/tools/cli/args/flags.ts";
import { command } from "../../core/tools/cli/command.ts";
import { printRows } from "../../core/tools/cli/formats/rows.ts";
import type { SchemaVersion } from "../../core/processing/schemas/registry/registry.ts";
import { apiFlags, SUBJECT, subjectPath, withApi } from "./_api.ts";

const COLUMNS = ["subject", "version", "id", "type"].map((field) => ({
  field,
}));

export default command({
  details: `
    Lists the latest version of each subject. JSON and YAML include the schemas.`,
  args: [{
    ...SUBJECT,
    doc: "List this subject's versions instead",
    optional: true,
  }],
  flags: {
    deleted: {
      kind: "switch",
      doc: "Include soft-deleted subjects and versions",
    },
    ...outputFlags,
    ...apiFlags,
  },
  permissions: { needs: "Read Topic _schemas" },
  examples: ["kq schema list", "kq schema list -o name"],
  run: async (context, { flags, args: [subject] }) => {
    const query = `?deleted=${flags.deleted}`;
    const versions = await withApi(context, flags, async (call) => {
      if (subject === undefined) {
        return await call<SchemaVersion[]>(
          `GET schemas${query}&latestOnly=true`,
        );
      }
      const path = `${subjectPath(subject)}/versions`;
      const found: SchemaVersion[] = [];
      for (const version of await call<number[]>(`GET ${path}${query}`)) {
        found.push(await call(`GET ${path}/${version}${query}`));
      }
      return found;
    });
    await printRows(context.out, flags.output, {
      columns: COLUMNS,
      nameField: subject === undefined ? "subject" : "version",
      rows: versions.map(({ subject, version, id, schemaType, schema }) => ({
        subject,
        version,
        id,
        type: schemaType ?? "AVRO",
        schema,
      })),
    });
  },
});
