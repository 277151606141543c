// The schema registry of a test cluster. It runs in the cluster's process, and ends with it.

import type { Host, Process } from "../../platform/host/host.ts";
import {
  respondFrom,
  serveRegistry,
} from "../../processing/schemas/registry/registry_server.ts";
import { TopicRegistry } from "../../processing/sql/registry/topic_registry.ts";
import { SqlTopics } from "../sql_shell/topics.ts";
import { LOOPBACK, reservePort } from "./ports.ts";

/** Starts the registry, and returns its URL. */
export async function startRegistry(
  { host, process, log }: {
    readonly host: Host;
    readonly process: Process;
    readonly log: (line: string) => void;
  },
  clientConfig: Readonly<Record<string, string>>,
): Promise<string> {
  const topics = new SqlTopics(
    { host, note: log, interrupted: new AbortController().signal },
    new Map(Object.entries(clientConfig)),
    undefined,
  );
  const port = await reservePort(host, process.env("KQ_PORTS") || undefined);
  const address = { host: LOOPBACK, port };
  const registry = new TopicRegistry(topics, host.clock, "BACKWARD");
  await registry.withState(() => {});
  await serveRegistry({
    address,
    tls: null,
    hostNames: () => [],
    respond: (exchange, user) => respondFrom(registry, exchange, user),
    authenticate: null,
  });
  return `http://${LOOPBACK}:${port}`;
}
