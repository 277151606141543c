// Chooses a command's schema registry, with the credentials from its client configuration.

import { parseHttpUrls } from "../../platform/base/http_urls.ts";
import { parseJaasLine } from "../../platform/security/sasl/jaas.ts";
import type { CommandContext } from "../cli/command.ts";
import { UsageError } from "../cli/usage_error.ts";

type Config = ReadonlyMap<string, string>;

/** As `registryUrls`, with `--schema-registry` or else `KQ_SCHEMA_REGISTRY`. */
export function commandRegistryUrls(
  context: CommandContext,
  flag: string | undefined,
  config: Config,
): URL[] | null {
  return registryUrls(
    flag ?? (context.process.env("KQ_SCHEMA_REGISTRY") || undefined),
    config,
  );
}

/**
 * @param given From the flag or the environment. It wins over `schema.registry.url`.
 * @returns `null` for the topic `_schemas`.
 * @throws {UsageError} Without repeating a value, which may contain a password.
 */
export function registryUrls(
  given: string | undefined,
  config: Config,
): URL[] | null {
  const configured = config.get("schema.registry.url");
  const text = given ?? configured;
  if (!text) return null;
  const urls = parseHttpUrls(text);
  if (urls === null) {
    throw new UsageError(
      `${
        given ? "--schema-registry" : "schema.registry.url"
      } takes http://HOST:PORT or https://USER:PASSWORD@HOST:PORT, or several separated by commas`,
    );
  }
  // The credentials of one registry are never sent to another.
  const owners = configured ? parseHttpUrls(configured) ?? [] : urls;
  for (const url of urls) {
    if (
      url.username !== "" || !owners.some(({ origin }) => origin === url.origin)
    ) continue;
    const credentials = basicCredentials(config);
    if (credentials !== null) {
      [url.username, url.password] = credentials.map(encodeURIComponent);
    }
  }
  return urls;
}

function basicCredentials(
  config: Config,
): [user: string, password: string] | null {
  const setting = (name: string): string | undefined =>
    (config.get(`basic.auth.${name}`) ??
      config.get(`schema.registry.basic.auth.${name}`))?.trim();
  const info = setting("user.info");
  // Files for clients other than Java's name no source.
  const source = setting("credentials.source")?.toUpperCase() ||
    (info ? "USER_INFO" : "URL");
  if (source === "URL") return null;
  if (source === "USER_INFO") {
    const match = /^([^:]+):(.*)$/.exec(info ?? "");
    if (match !== null) return [match[1], match[2]];
    throw new UsageError(
      "basic.auth.user.info: expected USER:PASSWORD, or the registry's API key as KEY:SECRET",
    );
  }
  if (source !== "SASL_INHERIT") {
    throw new UsageError(
      "basic.auth.credentials.source: expected USER_INFO, URL or SASL_INHERIT",
    );
  }
  const line = config.get("sasl.jaas.config");
  const options = line ? parseJaasLine(line, "sasl.jaas.config").options : null;
  const user = config.get("sasl.username") ?? options?.get("username");
  const password = config.get("sasl.password") ?? options?.get("password");
  if (user && password) return [user, password];
  throw new UsageError(
    "basic.auth.credentials.source: SASL_INHERIT needs a SASL user name and password; use USER_INFO",
  );
}
