// Reports the variables that the replaced image does not read. kq only infers that image,
// and its own release 0.1.0 read all variables. So if a wrong guess could lose data or
// drop protection, the start stops until the operator states the image.

import { brokerConfig } from "../broker/broker_config.ts";
import type { LoadedBrokerConfig } from "../broker/broker_config_load.ts";
import { baseKey } from "../broker/listener_keys.ts";
import type { Setting } from "../coordinator/coordinator_config_load.ts";
import type { ConfigValue } from "../row.ts";
import { formatValue } from "../value.ts";
import type { ContainerSetup } from "./container_setup.ts";
import { IMAGE_NAMES, REPLACES } from "./replaced_image.ts";
import { variableError } from "./variables.ts";

const RETENTION =
  /retention\.(ms|minutes|hours|bytes)$|^log\.(cleanup|cleaner\.(enable|m\w+\.compaction)|message\.timestamp)|^delete\.topic\./;
const DURABILITY =
  /^(metadata\.)?log\.dirs?$|^log\.flush\.|^unclean\.|min\.(insync|isr)|replication\.factor$|^(zookeeper\.connect|process\.roles|(node|broker)\.id|controller\.quorum\.(voters|bootstrap\.servers))$/;
const SECURITY =
  /(^|\.)(ssl|sasl|security|authorizer|principal|acl|policy|reauth|delegation|password)(\.|$)|^(super\.users|listeners|inter\.broker\.listener\.name|controller\.listener\.names)$/;

/**
 * @returns A warning for each ignored variable that would change a setting.
 * @throws {ConfigError} If it is about retention, durability or security, and the image is not stated.
 */
export function checkIgnoredVariables(
  { image, ignored, settings }: ContainerSetup,
  loaded: LoadedBrokerConfig,
): string[] {
  return ignored.flatMap((variable) => {
    const { key, text, source } = variable;
    const effective = effectiveText(key, loaded);
    if (isSame(variable, effective)) return [];
    const isSecret = (brokerConfig.row(baseKey(key))?.type ?? "password") ===
      "password";
    const shown = (value: string | null) =>
      value === null ? "not set" : isSecret ? "hidden" : JSON.stringify(value);
    const winner = settings.findLast((each) => each.key === key);
    const origin = winner && winner.text === effective
      ? ` (${winner.source})`
      : "";
    const difference = `is ${shown(text)}, but ${
      IMAGE_NAMES[image.name]
    } ignores it: there ${key} is ${shown(effective)}${origin}`;
    const isCritical = [RETENTION, DURABILITY, SECURITY]
      .some((pattern) => pattern.test(key));
    if (image.isStated || !isCritical) {
      return [`${source} ${difference}. kq ignores it too`];
    }
    throw variableError(
      source,
      `${difference}. Remove the variable, or state the image that kq replaces, ` +
        `such as ${REPLACES}=${image.name}`,
    );
  });
}

function effectiveText(
  key: string,
  { texts, config }: LoadedBrokerConfig,
): string | null {
  const base = baseKey(key);
  const row = brokerConfig.row(base);
  const value: ConfigValue = config[base as keyof typeof config];
  return texts.get(key) ?? texts.get(base) ??
    (row === undefined ? null : formatValue(row, value));
}

function isSame({ key, text }: Setting, effective: string | null): boolean {
  const isBoolean = brokerConfig.row(baseKey(key))?.type === "boolean";
  const plain = (value: string) =>
    isBoolean ? value.trim().toLowerCase() : value.trim();
  return plain(text) === plain(effective ?? "");
}
