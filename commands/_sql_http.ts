// The servers that SQL asks over HTTP: a schema registry, or an SQL server.

import type { CommandContext } from "../core/cli/command.ts";
import { UsageError } from "../core/cli/usage_error.ts";
import { readClientConfig } from "../core/client/client_settings.ts";
import { adminConfig } from "../core/config/client_config.ts";
import type { AskHttp } from "../core/host/http.ts";
import { HttpRegistry } from "../core/sql/registry/http_registry.ts";
import type { Registry } from "../core/sql/registry/registry.ts";
import { TopicRegistry } from "../core/sql/registry/topic_registry.ts";
import type { SqlTopics } from "./_sql_topics.ts";

export const registryFlags = {
  "schema-registry": {
    kind: "text",
    value: "URL",
    doc:
      "A registry to use in place of the topic _schemas (KQ_SCHEMA_REGISTRY)",
  },
} as const;

/** @throws {UsageError} Which does not repeat the text: it may hold a password. */
export function httpUrl(what: string, text: string): URL {
  const url = URL.parse(text);
  if (url !== null && /^https?:$/.test(url.protocol)) return url;
  throw new UsageError(
    `${what} takes http://HOST:PORT or https://USER:PASSWORD@HOST:PORT`,
  );
}

/** For https it shows and trusts what the `ssl.` keys of the client configuration say. */
export async function httpAsker(
  { host }: CommandContext,
  config: ReadonlyMap<string, string>,
): Promise<AskHttp> {
  const { httpClient } = await import("../core/host/node_http.ts");
  const { tlsClientOf } = await import("../core/security/tls/client_tls.ts");
  return httpClient(
    await tlsClientOf(readClientConfig(adminConfig, config), host),
  );
}

export async function openRegistry(
  context: CommandContext,
  flag: string | undefined,
  topics: SqlTopics,
): Promise<Registry> {
  const { clock } = context.host;
  const text = flag ?? context.process.env("KQ_SCHEMA_REGISTRY");
  if (!text) return new TopicRegistry(topics, clock);
  return new HttpRegistry(
    httpUrl("--schema-registry", text),
    await httpAsker(context, topics.config),
    clock,
  );
}
