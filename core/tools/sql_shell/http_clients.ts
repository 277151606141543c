// HTTP clients for the servers that SQL uses: a schema registry or a SQL server.

import type { CommandContext } from "../cli/command.ts";
import { UsageError } from "../cli/usage_error.ts";
import { HttpRegistry } from "../../processing/schemas/registry/http_registry.ts";
import type { Registry } from "../../processing/schemas/registry/registry.ts";
import { TopicRegistry } from "../../processing/sql/registry/topic_registry.ts";
import type { SqlTopics } from "./topics.ts";
import { printable } from "../cli/formats/rows.ts";
import { httpAsker } from "../connection/http_connections.ts";
import { waitLimits } from "../connection/wait_reporter.ts";
import { waitingForRegistry } from "./registry_outage.ts";
import { commandRegistryUrls } from "../connection/registry_urls.ts";

export { registryFlags } from "../cli/args/registry_flags.ts";

/** @throws {UsageError} Without repeating the text, which may contain a password. */
export function httpUrl(what: string, text: string): URL {
  const url = URL.parse(text);
  if (url !== null && /^https?:$/.test(url.protocol)) return url;
  throw new UsageError(
    `${what} takes http://HOST:PORT or https://USER:PASSWORD@HOST:PORT`,
  );
}

/** Each request waits for a busy registry, as long as a command waits for the cluster. */
export async function openRegistry(
  context: CommandContext,
  flag: string | undefined,
  topics: SqlTopics,
  { defaultLevel, busyLimitMs = waitLimits(topics.timeoutMs, true).clusterMs }:
    { defaultLevel?: string; busyLimitMs?: number } = {},
): Promise<Registry> {
  const { clock, changes } = context.host;
  const urls = commandRegistryUrls(context, flag, topics.config);
  if (urls === null) {
    return new TopicRegistry(
      topics,
      clock,
      defaultLevel,
      (line) => context.note(printable(line)),
    );
  }
  return new HttpRegistry(
    urls,
    await httpAsker(context, topics.config),
    clock,
    changes,
    (send) => waitingForRegistry(context, busyLimitMs, send, true),
  );
}
