// kq schema delete

import type { SchemaVersion } from "../../core/processing/schemas/registry/registry.ts";
import {
  dryRunFlags,
  type FlagValues,
} from "../../core/tools/cli/args/flags.ts";
import { notChecked } from "../../core/tools/cli/check_result.ts";
import { command, type CommandContext } from "../../core/tools/cli/command.ts";
import { clientConfig } from "../../core/tools/cli/connection.ts";
import { noteDryRun } from "../../core/tools/cli/dry_run.ts";
import { acceptingFlag, confirmHarms } from "../../core/tools/cli/harm.ts";
import { findSchemaUse } from "../../core/tools/registry/schema_use.ts";
import { apiFlags, callApi, SUBJECT, subjectPath, withApi } from "./_api.ts";

const FLAGS = {
  permanent: {
    kind: "switch",
    doc: "Remove what was soft-deleted; its records become undecodable",
  },
  yes: acceptingFlag("records still use a schema, and do not look for them"),
  ...dryRunFlags,
  ...apiFlags,
} as const;

type Flags = FlagValues<typeof FLAGS>;

export default command({
  details: `
    After a soft deletion, consumers still find the schemas by their ids.

    Before a permanent deletion, the command looks for records that use a schema which no other version
    has. It reads the subject's topic whole, and the oldest and newest 1,000 offsets of every other
    partition. If it finds such a record, or cannot tell, it asks for confirmation.`,
  args: [SUBJECT, {
    name: "VERSION",
    doc: "The version (default: all)",
    optional: true,
  }],
  flags: FLAGS,
  permissions: {
    needs: "Read Topic _schemas, Write Topic _schemas",
    note:
      "through a registry's REST API, as in the routes below; with --permanent, also Read on the subject's topic, or else it asks",
  },
  noUndo: "save the schema first with kq schema get",
  examples: ["kq schema delete orders-value 1"],
  run: async (context, { flags, args: [subject, version] }) => {
    const path = version === undefined
      ? ""
      : `/versions/${encodeURIComponent(version)}`;
    const checksUse = flags.permanent && !flags.yes;
    if (checksUse || flags["dry-run"]) {
      const found = await callApi<number[] | { version: number }>(
        context,
        flags,
        `GET ${subjectPath(subject)}${
          path || "/versions"
        }?deleted=${flags.permanent}`,
      );
      const versions = Array.isArray(found) ? found : [found.version];
      if (checksUse) await confirmUse(context, flags, subject, versions);
      if (flags["dry-run"]) {
        return noteDryRun(
          context,
          `delete version ${versions.join(", ")} of ${subject}`,
        );
      }
    }
    const deleted = await callApi<number | number[]>(
      context,
      flags,
      `DELETE ${subjectPath(subject)}${path}?permanent=${flags.permanent}`,
    );
    for (const each of [deleted].flat()) await context.out.line(String(each));
  },
});

/** @throws If records may use a schema that only these versions have, and the user does not accept that. */
async function confirmUse(
  context: CommandContext,
  flags: Flags,
  subject: string,
  versions: readonly number[],
): Promise<void> {
  const ids = await lostIds(context, flags, subject, versions);
  if (ids.size === 0) return;
  const config = await clientConfig(context, flags);
  try {
    const search = { config, timeoutMs: flags.timeout, subject, ids };
    const use = await findSchemaUse(context, search);
    if (use === null) return;
    context.note(
      `warning: ${use}; registering the schema again would give it another id`,
    );
  } catch (error) {
    if (context.interrupted.aborted) throw error;
    context.notChecked(
      notChecked(`whether records use ${subject}`, error as Error),
    );
  }
  await confirmHarms(context, flags, {
    found: ["make records undecodable for good"],
    flag: "yes",
  });
}

/** The ids that no other version has, not even a soft-deleted one. */
function lostIds(
  context: CommandContext,
  flags: Flags,
  subject: string,
  versions: readonly number[],
): Promise<Set<number>> {
  return withApi(context, flags, async (call) => {
    const ids = new Set<number>();
    for (const version of versions) {
      const { id, subject: name } = await call<SchemaVersion>(
        `GET ${subjectPath(subject)}/versions/${version}?deleted=true`,
      );
      const uses = await call<Pick<SchemaVersion, "subject" | "version">[]>(
        `GET schemas/ids/${id}/versions?deleted=true&subject=${
          encodeURIComponent(subject)
        }`,
      );
      const isLost = uses.every((use) =>
        use.subject === name && versions.includes(use.version)
      );
      if (isLost) ids.add(id);
    }
    return ids;
  });
}
