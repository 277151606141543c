// The REST server of a test cluster. It runs in the cluster's process, and outlasts a stopped broker.

import type { Host, Process } from "../../platform/host/host.ts";
import { TopicRegistry } from "../../processing/sql/registry/topic_registry.ts";
import { RestServer } from "../rest/rest_server.ts";
import {
  STANDALONE_MEMORY_BYTES,
  standaloneAccess,
} from "../rest/standalone.ts";
import { SqlTopics } from "../sql_shell/topics.ts";
import { LOOPBACK, reservePort } from "./ports.ts";
import type { ClusterInfo } from "./types.ts";

/** Starts the server, and returns its URL. */
export async function startRest(
  { host, process, log: logger }: {
    readonly host: Host;
    readonly process: Process;
    readonly log: (line: string) => void;
  },
  { clientConfig, sasl }: ClusterInfo,
): Promise<string> {
  const topics = new SqlTopics(
    { host, note: logger, interrupted: new AbortController().signal },
    new Map(Object.entries(clientConfig)),
    undefined,
  );
  const server = new RestServer({
    ...standaloneAccess({
      host,
      logger,
      topics,
      registry: new TopicRegistry(topics, host.clock, "BACKWARD"),
      mechanism: sasl ? "SCRAM-SHA-512" : null,
    }),
    host,
    logger,
    memoryBytes: STANDALONE_MEMORY_BYTES,
    hostNames: () => [],
    origins: [],
  });
  const port = await reservePort(host, process.env("KQ_PORTS") || undefined);
  return await server.listen({ host: LOOPBACK, port }, null);
}
