// The undo of changing the settings of topics, groups and brokers.

import type { Admin } from "../../client/admin.ts";
import {
  changedText,
  ownSource,
} from "../../client/admin/legacy_alter_configs.ts";
import {
  type ConfigChange,
  type ConfigDescription,
  type ConfigEntry,
  type ConfigResource,
  ConfigResourceType,
} from "../../client/admin/types.ts";
import {
  cannotRestore,
  joinUndos,
  type Undo,
  undoBy,
  undoOf,
} from "../change/undo.ts";
import { withUnit } from "../cli/expressions/setting_units.ts";
import { entityName, entityWords } from "./config_entity.ts";
import { configItems } from "./config_items.ts";
import type { CallFlags } from "../../platform/base/command_call.ts";

const PASSWORD_IN_URL = /:\/\/[^/\s]*:[^/\s]*@/;

/** The subject of a change of settings. */
export function settingsOf(resource: ConfigResource): string {
  return `the settings of ${entityName(resource)}`;
}

interface ConfigUndoOptions {
  readonly subjectOf?: (resource: ConfigResource) => string;
  /** Whether an entity that is deleted later must not stop other steps. By default, if there are several. */
  readonly skipsMissing?: boolean;
}

/** Restores the entities' own values, and unsets the settings that they inherit now. */
export async function configUndo(
  admin: Admin,
  resources: readonly ConfigResource[],
  changes: readonly ConfigChange[],
  { subjectOf = settingsOf, skipsMissing = resources.length > 1 }:
    ConfigUndoOptions = {},
): Promise<Undo> {
  if (resources.length === 0 || changes.length === 0) return undoBy();
  const described = await admin.describeConfigs(resources, {
    keys: changes.map(({ name }) => name),
    includeSynonyms: true,
  });
  return joinUndos(
    described.map((each) =>
      undoOf(
        subjectOf(each.resource),
        entityUndo(
          each,
          changes,
          skipsMissing ? { "skip-missing": true } : {},
        ),
      )
    ),
  );
}

function entityUndo(
  { resource, entries, error }: ConfigDescription,
  changes: readonly ConfigChange[],
  flags: CallFlags,
): Undo {
  if (error !== null) throw error;
  const items: string[] = [];
  const inherited: string[] = [];
  const parts: Undo[] = [];
  for (const change of changes) {
    const { name } = change;
    const entry = entries.find((each) => each.name === name);
    const value = entry && ownValue(resource, entry);
    const lose = (reason: string): void => {
      parts.push(
        cannotRestore(`${name} of ${entityName(resource)}, because ${reason}`),
      );
    };
    if (value === undefined) {
      if (change.operation !== "delete") inherited.push(name);
    } else if (
      value === null || entry?.isSensitive || PASSWORD_IN_URL.test(value)
    ) {
      lose("its value is secret");
    } else if (configItems(`${name}=${value}`)[0] !== `${name}=${value}`) {
      lose(`kq config set cannot write the value ${JSON.stringify(value)}`);
    } else if (changedText(change, value) !== value) {
      items.push(`${name}=${withUnit(name, value)}`);
    }
  }
  const entity = entityWords(resource);
  // One request: the old policy with the new retention could delete records.
  if (items.length > 0) {
    parts.push(
      undoBy({
        command: "config set",
        args: [...entity, ...items],
        flags: inherited.length > 0
          ? { ...flags, unset: inherited.join() }
          : flags,
      }),
    );
  } else if (inherited.length > 0) {
    parts.push(
      undoBy({
        command: "config unset",
        args: [...entity, ...inherited],
        flags,
      }),
    );
  }
  return joinUndos(parts);
}

/** `undefined` if the entity inherits the setting, and `null` if the broker hides the value. */
function ownValue(
  resource: ConfigResource,
  entry: ConfigEntry,
): string | null | undefined {
  // Brokers do not report whether a logger inherits its level.
  if (resource.type === ConfigResourceType.brokerLogger) return entry.value;
  const values = entry.synonyms.length > 0 ? entry.synonyms : [entry];
  return values.find(({ name, source }) =>
    name === entry.name && source === ownSource(resource)
  )?.value;
}
