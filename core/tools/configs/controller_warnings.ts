// Names the settings of a controller that have no effect, because kq reads them on the brokers.

import { brokerConfig } from "../../platform/config/broker/broker_config.ts";
import {
  type ControllerSetting,
  isAppliedByBrokers,
} from "../../platform/config/broker/controller_settings.ts";
import { ConfigSource } from "../../platform/config/describe.ts";
import { quoted } from "../../platform/base/command_call.ts";

interface BrokerEntry {
  readonly name: string;
  readonly value: string | null;
  readonly source: number;
}

const FROM_FILE: readonly number[] = [
  ConfigSource.DEFAULT_CONFIG,
  ConfigSource.STATIC_BROKER_CONFIG,
];

/**
 * Lines for a broker's start and `kq doctor`: one for each setting and each other value on a broker.
 *
 * @param brokers The settings of brokers, by id.
 */
export function controllerWarnings(
  settings: readonly ControllerSetting[],
  brokers: ReadonlyMap<number, readonly BrokerEntry[]>,
): string[] {
  return settings.filter((each) => !isAppliedByBrokers(each)).flatMap(
    (setting) => {
      const differing = [...brokers].flatMap(([id, entries]) =>
        entries.filter((entry) => differs(entry, setting)).map(({ value }) => ({
          id,
          value: value || "not set",
        }))
      );
      const text = `${setting.name}=${setting.value}`;
      const remedy = brokerConfig.row(setting.name)?.dynamic === "cluster-wide"
        ? `run kq config set broker default ${quoted(text)}`
        : "add it to the configuration file of each broker";
      return [...Map.groupBy(differing, ({ value }) => value)].map((
        [value, same],
      ) =>
        `a controller sets ${text}, but kq reads it on the brokers, and it is ${value} on broker ${
          same.map(({ id }) => id).join(", ")
        }; to apply it, ${remedy}`
      );
    },
  );
}

/** A dynamic value overrides the controller's file in Kafka too. */
function differs(
  { name, value, source }: BrokerEntry,
  setting: ControllerSetting,
): boolean {
  if (name !== setting.name || !FROM_FILE.includes(source)) return false;
  // All class names select the same authorizer.
  return name === "authorizer.class.name" ? !value : value !== setting.value;
}

/** The line for the start of a dedicated controller, which cannot know the brokers' values. */
export function brokerSettingsNotes(
  settings: readonly ControllerSetting[],
): string[] {
  const names = settings.filter((each) => !isAppliedByBrokers(each)).map((
    { name },
  ) => name);
  return names.length === 0 ? [] : [
    `these settings apply to topics and clients only if the brokers have them too: ${
      names.join(", ")
    }`,
  ];
}
