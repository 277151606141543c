// kq config get

import { command } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import {
  connectionFlags,
  outputFlags,
  type OutputFormat,
} from "../../core/tools/cli/args/flags.ts";
import { printRows } from "../../core/tools/cli/formats/rows.ts";
import { ExitError } from "../../core/tools/cli/usage_error.ts";
import {
  type ConfigEntry,
  ConfigResourceType,
  ConfigSource,
} from "../../core/client/admin/types.ts";
import { withAdmin } from "../../core/tools/connection/connect.ts";
import {
  configEntity,
  ENTITY_ARGUMENTS,
  entityName,
} from "../../core/tools/configs/config_entity.ts";
import { sourceName } from "./_view.ts";
import { completeSettings } from "../../core/tools/configs/setting_names.ts";

export default command({
  details: `
    By default shows only the settings that differ from their defaults; --all shows all.`,
  args: [
    ...ENTITY_ARGUMENTS,
    {
      name: "KEY",
      complete: completeSettings(""),
      doc: "Only these settings",
      optional: true,
      many: true,
    },
  ],
  flags: {
    all: {
      kind: "switch",
      short: "a",
      doc: "Include settings at their defaults",
    },
    ...outputFlags,
    ...connectionFlags,
  },
  permissions: {
    needs: "DescribeConfigs Topic",
    note: "on the group or cluster for their settings",
  },
  examples: [
    "kq config get topic orders",
    "kq config get broker 1 --all -o json",
    "kq config get topic orders retention.ms",
  ],
  run: async (context, { flags, args: [type, name, ...keys] }) => {
    const resource = configEntity(type, name);
    const [described] = await withAdmin(
      context,
      flags,
      (admin) =>
        admin.describeConfigs([resource], {
          keys: keys.length === 0 ? undefined : keys,
          includeSynonyms: true,
          includeDocumentation: true,
        }),
    );
    if (described.error !== null) throw described.error;
    const missing = keys.filter((key) =>
      !described.entries.some((entry) => entry.name === key)
    );
    const shown = described.entries.filter((entry) =>
      flags.all || keys.length > 0 ||
      ![ConfigSource.default, ConfigSource.unknown].includes(
        entry.source as 0 | 5,
      )
    );
    await printRows(context.out, flags.output, {
      columns: [
        { field: "name" },
        { field: "value", isSetting: true },
        { field: "source" },
        { field: "isReadOnly", wide: true },
        { field: "synonyms", wide: true },
        { field: "documentation", wide: true },
      ],
      nameField: "name",
      rows: shown.map((entry) => rowOf(entry, flags.output)).sort((a, b) =>
        a.name < b.name ? -1 : 1
      ),
    });
    if (missing.length > 0) {
      throw new ExitError(
        ExitCode.NOT_FOUND,
        resource.type === ConfigResourceType.broker && resource.name === ""
          ? `no cluster-wide default is set for ${missing.join(", ")}; kq ` +
            "config get broker ID shows a broker's value"
          : `${entityName(resource)} has no setting ${missing.join(", ")}`,
      );
    }
  },
});

/** Synonyms are objects in machine-readable formats, and short texts otherwise. */
function rowOf(entry: ConfigEntry, format: OutputFormat) {
  const isForPeople = ["table", "wide", "csv", "raw-csv"].includes(format);
  return {
    name: entry.name,
    value: entry.value,
    source: sourceName(entry.source),
    isReadOnly: entry.isReadOnly,
    isSensitive: entry.isSensitive,
    synonyms: entry.synonyms.map(({ name, value, source }) =>
      isForPeople
        ? `${sourceName(source)}:${name}=${value ?? "[hidden]"}`
        : { name, value, source: sourceName(source) }
    ),
    documentation: entry.documentation,
  };
}
