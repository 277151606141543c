// Keeps secrets out of a bundle. Brokers hide the settings that they know to be secret, so this
// covers what they do not know of: other vendors' settings, URLs, and what applications store.

import {
  type ConfigError,
  formatPosition,
} from "../../platform/config/config_error.ts";
import { hideUrlSecrets } from "../../platform/base/url_secrets.ts";

const HIDDEN = "[hidden]";
/** The last word decides: `ssl.key.password` is a secret, and `password.encoder.iterations` is not. */
const SECRET_NAME =
  /(password|passphrase|secret|token|credentials?|jaas\.config|user\.info|[._]key(\.id)?)$/i;
/** The line of a private key that lacks its backslash is read as the name of a setting. */
const SETTING_NAME = /^[a-z][\w-]*(\.[\w-]+)+$/;

interface Setting {
  readonly name: string;
  readonly value: string | null;
  readonly isSensitive: boolean;
}

/** By name, in alphabetical order. */
export function shownSettings(
  settings: readonly Setting[],
): Record<string, string | null> {
  return Object.fromEntries(
    settings.filter(({ name, isSensitive }) =>
      !isSensitive || SETTING_NAME.test(name)
    )
      .toSorted((a, b) => a.name < b.name ? -1 : 1)
      .map((
        { name, value, isSensitive },
      ) => [name, isSensitive ? HIDDEN : value]),
  );
}

/** A text about a configuration file, without the unknown names that may be a part of a secret. */
export function withoutStrayLines(
  text: string,
  unknown: readonly string[],
): string {
  return unknown.filter((name) => name !== "" && !SETTING_NAME.test(name))
    .sort((a, b) => b.length - a.length)
    .reduce((rest, name) => rest.replaceAll(name, HIDDEN), text);
}

/** The message of an error in a configuration file, unless it may quote a secret. */
export function shownRejection(
  { key, position, message }: ConfigError,
): string {
  if (key && SETTING_NAME.test(key) && !SECRET_NAME.test(key)) return message;
  return `${
    position ? `${formatPosition(position)} ` : ""
  }the configuration is invalid; kq doctor without --bundle shows why`;
}

/** A replacer for `JSON.stringify`, which every file of a bundle passes through. */
export function withoutSecrets(name: string, value: unknown): unknown {
  if (typeof value !== "string" || value === "") return value;
  // An application can store anything in the metadata of a committed offset.
  if (name === "metadata" || SECRET_NAME.test(name)) return HIDDEN;
  return hideUrlSecrets(value);
}
