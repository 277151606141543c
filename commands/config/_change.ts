// Shared code of `config set` and `config unset`: the change, the effective value
// before and after it, and which entities override it.

import { isDenied } from "../../core/tools/inventory/read_errors.ts";
import type { CommandContext } from "../../core/tools/cli/command.ts";
import type { OutputFormat } from "../../core/tools/cli/args/flags.ts";
import { printRows, type RowShape } from "../../core/tools/cli/formats/rows.ts";
import type { Admin } from "../../core/client/admin.ts";
import {
  type ConfigChange,
  type ConfigResource,
  ConfigResourceType,
  ConfigSource,
  type ConfigSynonym,
} from "../../core/client/admin/types.ts";
import {
  changedText,
  listItems,
  ownSource,
} from "../../core/client/admin/legacy_alter_configs.ts";
import { sleep } from "../../core/platform/host/host.ts";
import { withAdmin } from "../../core/tools/connection/connect.ts";
import { entityName } from "../../core/tools/configs/config_entity.ts";
import { checkDeletedConfigs } from "../../core/tools/configs/unknown_configs.ts";
import {
  type ConfigView,
  configView,
  type KeyState,
  type Override,
  sourceName,
  stateOf,
} from "./_view.ts";
import { type ChangeFlags, runChange } from "../../core/tools/change/change.ts";
import {
  missingUnitHarms,
  retentionHarms,
} from "../../core/tools/configs/retention_cost.ts";
import {
  configUndo,
  settingsOf,
} from "../../core/tools/configs/config_undo.ts";
import { throwFirst } from "../../core/client/results.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import { bestEffort } from "../../core/tools/change/best_effort.ts";
import { valueAfterUnset } from "../../core/tools/configs/inherited_configs.ts";
import { errorsOf } from "../../core/tools/change/effects.ts";
import { skippedTopics } from "../../core/tools/topics/missing_topics.ts";

type Flags = ChangeFlags & {
  readonly output: OutputFormat;
  readonly "skip-missing": boolean;
  readonly yes: boolean;
  /** The new settings as the user wrote them. */
  readonly typed?: readonly string[];
};

interface Outcome {
  readonly before: ConfigView;
  readonly after: ConfigView;
  readonly isSettled: boolean;
}

/** How long to wait for the queried broker to report a change. */
const SETTLE_MAX_MS = 2000;
const POLL_MS = 25;

/** The maximum number of overriding entities listed per setting; the rest are counted. */
const NAMED_MAX = 5;

const SHAPE: RowShape = {
  columns: [
    { field: "name" },
    { field: "oldValue", isSetting: true },
    { field: "newValue", isSetting: true },
    { field: "source" },
    { field: "operation", wide: true },
    { field: "oldSource", wide: true },
  ],
  nameField: "name",
};

const UNKNOWN: KeyState = stateOf([], false);

/** The changes that reset settings, given as names or lists of names. */
export function deletionsOf(keys: readonly string[]): ConfigChange[] {
  return keys.flatMap((text) => text.split(",")).map((name) => {
    if (name.includes("=")) {
      throw new UsageError(
        `expected a setting name without a value, got ${JSON.stringify(name)}`,
      );
    }
    return { name, operation: "delete", value: null };
  });
}

/** Changes the settings of one entity atomically, and prints them. */
export async function changeConfig(
  context: CommandContext,
  flags: Flags,
  resource: ConfigResource,
  changes: readonly ConfigChange[],
): Promise<void> {
  if (flags["skip-missing"] && resource.type === ConfigResourceType.topic) {
    const skipped = await withAdmin(
      context,
      flags,
      (admin) => skippedTopics(context, admin, [resource.name]),
    );
    if (skipped.size > 0) {
      return await printRows(context.out, flags.output, { ...SHAPE, rows: [] });
    }
  }
  const keys = changes.map(({ name }) => name);
  const { before, after, isSettled } = await withAdmin(
    context,
    flags,
    async (admin) => {
      const before = await configView(admin, resource, keys);
      const unknown = changes.filter(({ name }) => !before.keys.has(name));
      await checkDeletedConfigs(context, admin, [resource], unknown);
      const requests = [{ resource, changes }];
      const [{ error }] = await admin.incrementalAlterConfigs(requests, {
        validateOnly: true,
      });
      // A denied change is still sent, because the audit log omits validations.
      if (error !== null && (flags["dry-run"] || !isDenied(error))) {
        throw withDynamicNames(error, resource, keys);
      }
      const found = error !== null ? [] : [
        ...await retentionHarms(context, admin, requests),
        ...missingUnitHarms(context, flags.typed ?? []),
      ];
      const foreseen = foresee(before, resource, changes);
      return await runChange<Outcome>(context, admin, flags, {
        state: () => ({
          subject: settingsOf(resource),
          facts: factsOf(resource, keys, before),
        }),
        factsAfter: ({ after }) => factsOf(resource, keys, after),
        undo: () => configUndo(admin, [resource], changes),
        harms: { found, flag: "yes" },
        run: async (isDryRun, effects) => {
          if (isDryRun) {
            return {
              before,
              after: await withDefaults(admin, resource, foreseen),
              isSettled: true,
            };
          }
          throwFirst(
            await effects.track(
              [settingsOf(resource)],
              () => admin.incrementalAlterConfigs(requests),
              errorsOf,
            ),
          );
          return {
            before,
            ...await settle(context, admin, { resource, foreseen }),
          };
        },
      });
    },
  );
  await printRows(context.out, flags.output, {
    ...SHAPE,
    rows: changes.map((change) => rowOf(change, before, after)),
  });
  if (!isSettled) {
    context.note(
      `${entityName(resource)}: stored, but not yet applied after ` +
        `${SETTLE_MAX_MS / 1000} s`,
    );
  }
  for (const { name } of changes) {
    noteOverrides(context, name, after.overrides.get(name) ?? []);
  }
}

function factsOf(
  resource: ConfigResource,
  keys: readonly string[],
  view: ConfigView,
): unknown {
  const values = keys.toSorted().map((key) => {
    const { value, source } = view.keys.get(key) ?? UNKNOWN;
    return [key, value, source];
  });
  return [entityName(resource), values];
}

/** Brokers read these settings only at startup, but each has a dynamic form in milliseconds. */
const STATIC_TIME =
  /^(log\.(?:retention|roll|roll\.jitter))\.(?:hours|minutes)$/;

function withDynamicNames(
  error: Error,
  { type }: ConfigResource,
  keys: readonly string[],
): Error {
  if (type !== ConfigResourceType.broker || isDenied(error)) return error;
  for (const key of keys.filter((key) => STATIC_TIME.test(key))) {
    error.message += `; without a restart, use ${
      key.replace(STATIC_TIME, "$1.ms")
    }, which overrides ${key}`;
  }
  return error;
}

function rowOf(change: ConfigChange, before: ConfigView, after: ConfigView) {
  const { name, operation } = change;
  const was = before.keys.get(name) ?? UNKNOWN;
  const is = after.keys.get(name) ?? UNKNOWN;
  return {
    name,
    operation,
    value: was.isSensitive ? null : change.value,
    oldValue: was.value,
    oldSource: sourceName(was.source),
    newValue: is.value,
    source: sourceName(is.source),
    overriddenBy: (after.overrides.get(name) ?? []).map((each) => ({
      ...each,
    })),
  };
}

function noteOverrides(
  context: CommandContext,
  key: string,
  overrides: readonly Override[],
): void {
  for (const { entity, name, value } of overrides.slice(0, NAMED_MAX)) {
    context.note(
      `${key}: ${entity} overrides it with ` +
        `${name === key ? "its own value" : name}: ${value ?? "[hidden]"}`,
    );
  }
  const more = overrides.length - NAMED_MAX;
  if (more > 0) context.note(`${key}: ${more} more override it`);
}

/** Predicts the effective values if the cluster accepts the changes. */
function foresee(
  before: ConfigView,
  resource: ConfigResource,
  changes: readonly ConfigChange[],
): ConfigView {
  const own = ownSource(resource);
  const keys = new Map(before.keys);
  for (const change of changes) {
    const { synonyms, isSensitive } = keys.get(change.name) ?? UNKNOWN;
    const isOwn = ({ name, source }: ConfigSynonym) =>
      source === own && name === change.name;
    const rest = synonyms.filter((each) => !isOwn(each));
    const text = changedText(
      change,
      (synonyms.find(isOwn) ?? rest[0])?.value,
    );
    // A group's source has the highest number, but nothing overrides it.
    const narrower = own === ConfigSource.group
      ? []
      : rest.filter(({ source }) => source < own);
    const wider = rest.filter((each) => !narrower.includes(each));
    const set = text === null ? [] : [{
      name: change.name,
      value: isSensitive ? null : text,
      source: own,
    }];
    keys.set(
      change.name,
      stateOf([...narrower, ...set, ...wider], isSensitive),
    );
  }
  return { keys, overrides: before.overrides };
}

/** Adds the values that a topic would inherit, where its own description lacks them. */
async function withDefaults(
  admin: Admin,
  resource: ConfigResource,
  view: ConfigView,
): Promise<ConfigView> {
  if (resource.type !== ConfigResourceType.topic) return view;
  const keys = new Map(view.keys);
  for (const [name, { synonyms, isSensitive }] of keys) {
    if (synonyms.length > 0) continue;
    const value = await bestEffort(
      admin,
      () => valueAfterUnset(admin, { name, synonyms }),
    );
    if (value === undefined || value instanceof Error) continue;
    // Brokers report a value without synonyms as a default.
    keys.set(name, { ...stateOf([], isSensitive), value: value.value });
  }
  return { ...view, keys };
}

/** Waits until the brokers report the change; the last reported values are printed. */
async function settle(
  { host: { clock } }: CommandContext,
  admin: Admin,
  { resource, foreseen }: {
    readonly resource: ConfigResource;
    readonly foreseen: ConfigView;
  },
): Promise<{ readonly after: ConfigView; readonly isSettled: boolean }> {
  const keys = [...foreseen.keys.keys()];
  const deadlineMs = clock.monotonicMs() + SETTLE_MAX_MS;
  for (;;) {
    const after = await configView(admin, resource, keys);
    // Loggers change at once, and do not report the source of a level.
    const isSettled = resource.type === ConfigResourceType.brokerLogger ||
      keys.every((key) =>
        isSame(key, resource, {
          foreseen: foreseen.keys.get(key),
          reported: after.keys.get(key),
        })
      );
    if (isSettled || clock.monotonicMs() >= deadlineMs) {
      return { after, isSettled };
    }
    await sleep(clock, POLL_MS);
  }
}

/** Whether an entity's own value of a setting is as predicted, ignoring the broker's formatting. */
function isSame(
  key: string,
  resource: ConfigResource,
  { foreseen, reported }: {
    readonly foreseen: KeyState | undefined;
    readonly reported: KeyState | undefined;
  },
): boolean {
  const own = ownSource(resource);
  const ownText = (state: KeyState | undefined) =>
    plain(state?.synonyms.find(({ source }) => source === own)?.value);
  const isOwn = (state: KeyState | undefined) =>
    state?.synonyms.some(({ source }) => source === own) ?? false;
  if (isOwn(foreseen) !== isOwn(reported)) return false;
  if (ownText(foreseen) !== ownText(reported)) return false;
  // A broker may report a stored value shortly before it applies it.
  const [first] = reported?.synonyms ?? [];
  return first === undefined || first.name !== key ||
    plain(first.value) === plain(reported?.value);
}

/** Normalizes numbers and lists, which a broker may format differently. */
function plain(text: string | null | undefined): string {
  const listed = listItems(text).join(",");
  return /^[+-]?\d{1,15}(\.\d+)?$/.test(listed)
    ? String(Number(listed))
    : listed.toLowerCase();
}
