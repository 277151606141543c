// The file of profiles: clusters by name, each with its client configuration.
//
//   current = "staging"
//   [profiles.staging]
//   "bootstrap.servers" = "staging-1:9092,staging-2:9092"
//   "client.id" = "me"

import { parse, TomlError } from "smol-toml";
import { decodeText, EncodingError } from "../../platform/base/decode_text.ts";
import { ConfigError } from "../../platform/config/config_error.ts";
import { didYouMean } from "../../platform/config/did_you_mean.ts";

export interface ProfileFile {
  /** The profile that is used when none is named. */
  readonly current: string | null;
  readonly profiles: ReadonlyMap<string, ReadonlyMap<string, string>>;
}

const KEYS = ["current", "profiles"];

/** @throws {ConfigError} If the file is not of this form. */
export function parseProfiles(bytes: Uint8Array, path: string): ProfileFile {
  const position = { source: path };
  let document: { [key: string]: unknown };
  try {
    document = parse(decodeText(bytes).replaceAll(/\r\n?/g, "\n"));
  } catch (error) {
    if (error instanceof EncodingError) {
      throw new ConfigError(error.message, {
        position: { source: path, line: error.line },
      });
    }
    // The rest of the message is a multi-line excerpt of the file.
    const [reason] = String((error as Error).message).split("\n");
    const line = error instanceof TomlError ? error.line : undefined;
    throw new ConfigError(
      `is not valid TOML: ${reason.replace("Invalid TOML document: ", "")}`,
      { position: { ...position, line } },
    );
  }
  for (const key of Object.keys(document)) {
    if (KEYS.includes(key)) continue;
    throw new ConfigError(
      `${key}: expected current and profiles alone${didYouMean(key, KEYS)}`,
      { position },
    );
  }
  const { current = null, profiles = {} } = document;
  if (current !== null && typeof current !== "string") {
    throw new ConfigError("current: expected a profile's name", { position });
  }
  if (!isTable(profiles)) {
    throw new ConfigError("profiles: expected tables by name", { position });
  }
  const byName = new Map<string, Map<string, string>>();
  for (const [name, profile] of Object.entries(profiles)) {
    if (!isTable(profile)) {
      throw new ConfigError(`profiles.${name}: expected keys and values`, {
        position,
      });
    }
    byName.set(name, new Map(flatten(profile, "")));
  }
  return { current, profiles: byName };
}

function isTable(value: unknown): value is { [key: string]: unknown } {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

// An unquoted `bootstrap.servers` parses as a nested table, so restore the dots.
function* flatten(
  table: { [key: string]: unknown },
  prefix: string,
): Iterable<[string, string]> {
  for (const [key, value] of Object.entries(table)) {
    if (isTable(value)) yield* flatten(value, `${prefix}${key}.`);
    else yield [prefix + key, String(value)];
  }
}
