// The old and new values of changed settings, without secrets.

import { hasSecretInUrl } from "../../../platform/base/url_secrets.ts";
import { brokerConfig } from "../../../platform/config/broker/broker_config.ts";
import { groupConfig } from "../../../platform/config/group/group_config.ts";
import { topicConfig } from "../../../platform/config/topic/topic_config.ts";
import type { ConfigOverrides } from "../../../replication/metadata/cluster_image.ts";
import type { Broker } from "../../api/broker.ts";
import {
  type ConfigResource,
  resourceKey,
  ResourceType,
} from "../../handlers/configs/config_changes.ts";
import { withOwner } from "../../share_partitions/dead_letter_owner.ts";
import { type Change, valuesOf } from "./change.ts";

type Kind = "topic" | "group" | "broker" | "logger";

interface ResourceChange extends ConfigResource {
  readonly configs: readonly {
    readonly name: string;
    readonly value: string | null;
    readonly configOperation?: number;
  }[];
}

interface Results {
  readonly responses:
    readonly (ConfigResource & { readonly errorCode: number })[];
}

const KINDS: ReadonlyMap<number, Kind> = new Map([
  [ResourceType.TOPIC, "topic"],
  [ResourceType.GROUP, "group"],
  [ResourceType.BROKER_LOGGER, "logger"],
]);
const TABLES = { topic: topicConfig, group: groupConfig, broker: brokerConfig };
const [SET, DELETE] = [0, 1];

function kindOf(resourceType: number): Kind {
  return KINDS.get(resourceType) ?? "broker";
}

export function configAction(resourceType: number): string {
  return `${kindOf(resourceType)}.config`;
}

/** Only the values of known settings are shown: a misspelled one may be a password, and a URL may contain one. */
export function shownValue(
  kind: Kind,
  key: string,
  value: string | null | undefined,
): string | null {
  if (value === null || value === undefined) return null;
  if (kind === "logger") return value;
  const { rows }: { rows: Readonly<Record<string, { type: string }>> } =
    TABLES[kind];
  const name = key.replace(/^listener\.name\.[^.]+\./, "");
  const mayBeSecret = !Object.hasOwn(rows, name) ||
    rows[name].type === "password" ||
    (name.endsWith(".url") && value.includes("@")) || hasSecretInUrl(value);
  return mayBeSecret ? "[hidden]" : value;
}

function overridesOf(
  { cluster: { image }, log }: Broker,
  kind: Kind,
  name: string,
): ConfigOverrides {
  const overrides = kind === "topic"
    ? image.topics.get(name)?.config
    : kind === "group"
    ? withOwner(image.groupConfigs.get(name) ?? new Map(), null)
    : kind === "logger"
    ? log.levels
    : name === ""
    ? image.brokerDefaultConfig
    : image.brokerConfigs.get(Number(name));
  return overrides ?? new Map();
}

/** @param replacesAll Whether settings that the request does not name are removed. */
export function observeConfigs(
  broker: Broker,
  resources: readonly ResourceChange[],
  { replacesAll }: { readonly replacesAll: boolean },
): (response: Results) => Iterable<Change> {
  const observed = new Map(resources.map((resource) => {
    const kind = kindOf(resource.resourceType);
    const old = overridesOf(broker, kind, resource.resourceName);
    return [resourceKey(resource), { kind, old, configs: resource.configs }];
  }));
  return function* ({ responses }) {
    for (const { errorCode, ...resource } of responses) {
      const { kind, old, configs } = observed.get(resourceKey(resource))!;
      const now = overridesOf(broker, kind, resource.resourceName);
      const wanted = new Map<string, string | null | undefined>(
        replacesAll ? Array.from(old.keys(), (key) => [key, null]) : [],
      );
      for (const { name, value, configOperation = SET } of configs) {
        // Only the image has the result of an append or a subtraction.
        wanted.set(
          name,
          configOperation === SET
            ? value
            : configOperation === DELETE
            ? null
            : now.get(name),
        );
      }
      const shown = (values: typeof wanted | ConfigOverrides) =>
        valuesOf(
          Array.from(
            wanted.keys(),
            (key) => [key, shownValue(kind, key, values.get(key))],
          ),
        );
      yield {
        action: configAction(resource.resourceType),
        resource: resource.resourceName,
        before: shown(old),
        after: shown(wanted),
        errorCode,
      };
    }
  };
}
