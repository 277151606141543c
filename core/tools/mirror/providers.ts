// Secrets that a mirror's file only references: `${file:PATH:KEY}`, `${dir:PATH:NAME}`
// and `${env:NAME}`, under the names that `config.providers` gives them.
//
// Source: Kafka documentation, "Configuration Providers".

import { decodeUtf8Lossy } from "../../platform/base/bytes.ts";
import { ConfigError } from "../../platform/config/config_error.ts";
import {
  parseProperties,
  type Properties,
} from "../../platform/config/properties.ts";

interface Surroundings {
  readonly readFile: (path: string) => Uint8Array;
  readonly env: (name: string) => string | undefined;
}

type Provider = (
  world: Surroundings,
  path: string,
  key: string,
) => string | undefined;

const PACKAGE = "org.apache.kafka.common.config.provider";
const PROVIDERS = new Map<string, Provider>([
  [
    `${PACKAGE}.FileConfigProvider`,
    (world, path, key) =>
      parseProperties(world.readFile(path), path).texts.get(key),
  ],
  [
    `${PACKAGE}.DirectoryConfigProvider`,
    (world, path, key) => decodeUtf8Lossy(world.readFile(`${path}/${key}`)),
  ],
  [`${PACKAGE}.EnvVarConfigProvider`, (world, _path, key) => world.env(key)],
]);
const POINTER = /\$\{([^}:]*):(?:([^}:]*):)?([^}]*)\}/g;

/** @throws {ConfigError} If what is pointed to is missing. */
export function withProvided(
  { texts, positions }: Properties,
  world: Surroundings,
): Properties {
  const filled = (key: string, text: string) =>
    text.replace(POINTER, (whole, name, path, entry) => {
      const className = texts.get(`config.providers.${name}.class`)?.trim();
      if (className === undefined) return whole;
      const provider = PROVIDERS.get(className);
      const value = provider?.(world, path ?? "", entry);
      if (value !== undefined) return value;
      throw new ConfigError(
        provider === undefined
          ? `${key}: kq cannot run ${className}: it has Apache Kafka's providers of files, directories and the environment`
          : `${key}: ${whole} is not set`,
        { key, position: positions.get(key) },
      );
    });
  return {
    positions,
    texts: new Map([...texts].map(([key, text]) => [key, filled(key, text)])),
  };
}
