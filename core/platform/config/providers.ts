// Config providers: values that a configuration file takes from elsewhere, so that it
// contains no secrets:
//
//   config.providers=file,env
//   config.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider
//   ssl.key.password=${file:/run/secrets/kafka.properties:key.password}
//
// `${config.dir}` needs no provider. It stands for the directory of the file that has it, and
// outside a file for the working directory.
//
// They apply only to the configuration given at startup. Values that arrive in requests
// are never resolved here.
//
// Source: Kafka documentation, "Configuration Providers"; KIP-297, KIP-632, KIP-887, KIP-993.

import { decodeUtf8Lossy } from "../base/bytes.ts";
import { ConfigError } from "./config_error.ts";
import { parseProperties, type Properties } from "./properties.ts";
import { withSlashes } from "../host/paths.ts";
import { escapeMatches } from "../base/escapes.ts";

/** The sources that providers read. */
export interface Provisions {
  /** Throws, with the reason, if the file cannot be read. */
  readFile(path: string): Uint8Array;
  env(name: string): string | undefined;
}

/** The settings whose value came from a provider. */
export type ProvidedSettings = ReadonlyMap<string, {
  /** The value at startup. */
  readonly text: string;
  /** @throws {ConfigError} If the provider no longer has a value. */
  reread(): string;
}>;

type Provider = (path: string, name: string) => string | undefined;

const LIST = "config.providers";
const OWN_DIRECTORY = "${config.dir}";
const PLACE = "org.apache.kafka.common.config.provider.";
const REFERENCE = /\$\{([^}:]*):(?:([^}:]*):)?([^}]*)\}/g;

/**
 * Replaces references with their values, and removes the providers' own settings.
 *
 * @param options `isOnDemand` is for a mirror's file. It needs no `config.providers` list, and
 * may define providers for Kafka Connect that no value refers to.
 * @throws {ConfigError} If a provider is not one of Kafka's three, or has no such value.
 */
export function provideValues(
  { texts, positions }: Pick<Properties, "texts" | "positions">,
  world: Provisions,
  { isOnDemand = false }: { readonly isOnDemand?: boolean } = {},
): ProvidedSettings {
  for (const [key, text] of texts) {
    const position = positions.get(key);
    if (position === undefined || !text.includes(OWN_DIRECTORY)) continue;
    const directory = /^(.*)\//.exec(position.source)?.[1] ?? ".";
    texts.set(key, text.replaceAll(OWN_DIRECTORY, () => directory));
  }
  const provided = new Map<string, { text: string; reread(): string }>();
  if (!texts.has(LIST) && !isOnDemand) return provided;
  const names = isOnDemand
    ? referencedProviders(texts)
    : itemsOf(texts.get(LIST));
  const placed = <T>(key: string, run: () => T): T => {
    try {
      return run();
    } catch (error) {
      const position = positions.get(key);
      throw new ConfigError(`${key}: ${(error as Error).message}`, {
        key,
        position,
      });
    }
  };
  const providers = new Map(
    names.map((name) => {
      const setting = (key: string) =>
        texts.get(`${LIST}.${name}.${key}`)?.trim();
      return [
        name,
        placed(`${LIST}.${name}.class`, () => providerOf(setting, world)),
      ];
    }),
  );
  for (const [key, text] of texts) {
    if (key === LIST || key.startsWith(`${LIST}.`)) {
      texts.delete(key);
      continue;
    }
    const reread = (): string => placed(key, () => filled(text, providers));
    const value = reread();
    texts.set(key, value);
    if (value !== text) provided.set(key, { text: value, reread });
  }
  return provided;
}

function referencedProviders(texts: ReadonlyMap<string, string>): string[] {
  return [...texts.values()].flatMap((text) => [...text.matchAll(REFERENCE)])
    .map(([, name]) => name)
    .filter((name) => texts.has(`${LIST}.${name}.class`));
}

function filled(
  text: string,
  providers: ReadonlyMap<string, Provider>,
): string {
  return text.replace(REFERENCE, (reference, provider, path, name) => {
    if (!providers.has(provider)) return reference;
    const value = providers.get(provider)!(path ?? "", name);
    if (value === undefined) throw new Error(`${reference} has no value`);
    return value;
  });
}

function providerOf(
  setting: (key: string) => string | undefined,
  world: Provisions,
): Provider {
  const allowed = itemsOf(setting("param.allowed.paths"));
  const read = (path: string) => {
    if (allowed.length === 0 || allowed.some((each) => isWithin(path, each))) {
      return world.readFile(path);
    }
    throw new Error(`${path} is not among the provider's allowed.paths`);
  };
  switch (setting("class")) {
    case `${PLACE}FileConfigProvider`:
      return (path, name) =>
        parseProperties(asEscapes(read(path)), path).texts.get(name);
    case `${PLACE}DirectoryConfigProvider`:
      return (path, name) => decodeUtf8Lossy(read(`${path}/${name}`));
    case `${PLACE}EnvVarConfigProvider`: {
      const names = new RegExp(
        `^(?:${setting("param.allowlist.pattern") ?? ".*"})$`,
      );
      return (_, name) => names.test(name) ? world.env(name) : undefined;
    }
    default:
      throw new Error(
        `expected ${PLACE}FileConfigProvider, DirectoryConfigProvider or ` +
          `EnvVarConfigProvider, as kq runs no Java classes, got ${
            setting("class") ?? "none"
          }`,
      );
  }
}

/** A provider's file is in UTF-8, unlike Java's other properties files. */
function asEscapes(bytes: Uint8Array): Uint8Array {
  return new TextEncoder().encode(
    escapeMatches(
      decodeUtf8Lossy(bytes),
      /[\u0080-\uffff]/g,
    ),
  );
}

function isWithin(path: string, folder: string): boolean {
  return !withSlashes(path).split("/").includes("..") &&
    `${withSlashes(path)}/`.startsWith(
      withSlashes(folder).replace(/\/*$/, "/"),
    );
}

function itemsOf(list = ""): string[] {
  return list.split(",").map((item) => item.trim()).filter((item) =>
    item !== ""
  );
}
