// Mirrors the settings of groups, including those that they inherit from their brokers.

import {
  INTERNAL_GROUP_SETTINGS,
  isStreamsSetting,
  KQ_GROUP_SETTINGS,
} from "../../platform/config/group/group_config.ts";
import type { Admin } from "../../client/admin.ts";
import { hasName, ifSupported, isDenied } from "../inventory/read_errors.ts";
import {
  listConfiguredGroups,
  readGroupSettings,
  readGroupTypes,
} from "../inventory/groups.ts";
import type { Direction } from "./direction.ts";
import { canKeepOffsets } from "./sink/mirror_calls.ts";
import type { Flow } from "./flows.ts";
import { intervalMs } from "./flow_config.ts";
import { tryAll } from "./clients.ts";
import { changeSettings } from "./topic_settings.ts";

export interface GroupDifference {
  readonly key: string;
  readonly value: string;
  /** The receiving cluster's value; `undefined` if it does not have the setting. */
  readonly present: string | undefined;
}

/** The groups with settings; `null` if the cluster cannot list them, and none if it denies that. */
function configuredGroups(admin: Admin): Promise<string[] | null> {
  return ifSupported(listConfiguredGroups(admin)).catch((error) => {
    if (isDenied(error)) return [];
    throw error;
  });
}

/** By chosen group, the settings whose effective values differ. */
export async function groupDifferences(
  { flow, from, to, isBack }: Direction,
): Promise<Map<string, GroupDifference[]>> {
  const configured = await configuredGroups(from);
  if (configured === null) return new Map();
  const types = await readGroupTypes(from, flow.names);
  // No setting applies to the classic protocol.
  const affected = [...types.keys()].filter((group) =>
    ["share", "consumer", "streams"].includes(types.get(group)!)
  );
  const groups = [
    ...new Set([...configured.filter(flow.names.choosesGroup), ...affected]),
  ];
  if (groups.length === 0) return new Map();
  const originals = await readGroupSettings(from, groups);
  const copies = await configuredGroups(to) === null
    ? []
    : await readGroupSettings(to, groups);
  const takesDefaults = !isBack &&
    flow.config["use.defaults.from"] === "source";
  // kq shows these settings only if they are set.
  const unset = await canKeepOffsets(to)
    ? [...KQ_GROUP_SETTINGS, ...INTERNAL_GROUP_SETTINGS]
    : [];
  return new Map(originals.map(({ group, settings: { all, own } }, index) => [
    group,
    [...all].flatMap(([key, value]) => {
      const present = copies[index]?.settings.all.get(key) ??
        (unset.includes(key) ? "" : undefined);
      const applies = own.has(key) ||
        (takesDefaults && present !== undefined &&
          key.startsWith(`${types.get(group)}.`));
      return applies && present !== value ? [{ key, value, present }] : [];
    }),
  ]));
}

export function copiesGroupSettings({ config }: Flow): boolean {
  return config["mirror.all"] &&
    intervalMs(config, "sync.topic.configs") !== null;
}

/** @throws The first failure, once all groups were tried. */
export async function copyGroupSettings(direction: Direction): Promise<void> {
  const { flow, to } = direction;
  if (!copiesGroupSettings(flow)) return;
  await tryAll([...await groupDifferences(direction)], ([group, own]) => {
    const changes = own
      .filter(({ key, present }) =>
        present !== undefined && flow.names.choosesSetting(key)
      )
      .map(({ key, value }) => [key, value] as const);
    return changeGroupSettings(to, group, changes);
  });
}

/** If the cluster rejects a streams setting, copies the other settings before it throws. */
async function changeGroupSettings(
  admin: Admin,
  group: string,
  changes: readonly (readonly [key: string, value: string])[],
): Promise<void> {
  const isRejected = (error: unknown): boolean =>
    hasName(error, "INVALID_CONFIG");
  let rejection: unknown;
  try {
    return await changeSettings(admin, group, new Map(changes), "group");
  } catch (error) {
    if (!isRejected(error)) throw error;
  }
  const required = changes.filter(([key]) => !isStreamsSetting(key));
  await changeSettings(admin, group, new Map(required), "group");
  for (const change of changes.filter(([key]) => isStreamsSetting(key))) {
    await changeSettings(admin, group, new Map([change]), "group").catch(
      (error) => {
        if (!isRejected(error)) throw error;
        // The comparison lists these as not transferable.
        if (!INTERNAL_GROUP_SETTINGS.includes(change[0])) rejection ??= error;
      },
    );
  }
  if (rejection !== undefined) throw rejection;
}
