// How commands reach a schema registry: over HTTP, or directly on the topic `_schemas`.

import type { CommandContext } from "../cli/command.ts";
import { UsageError } from "../cli/usage_error.ts";
import type { Registry } from "../../processing/schemas/registry/registry.ts";
import type { SchemaKind } from "../../processing/schemas/schema.ts";
import { setDeliveryTimeout } from "../connection/delivery_timeout.ts";
import { openRegistry } from "../sql_shell/http_clients.ts";
import { SqlTopics } from "../sql_shell/topics.ts";

export interface RegistryFlags {
  readonly "schema-registry": string | undefined;
  readonly timeout: number | undefined;
}

export async function withRegistry<T>(
  context: CommandContext,
  config: ReadonlyMap<string, string>,
  flags: RegistryFlags,
  use: (registry: Registry) => Promise<T>,
  /** See `openRegistry`. */
  busyLimitMs?: number,
): Promise<T> {
  const own = new Map(config);
  setDeliveryTimeout(own, flags.timeout);
  const topics = new SqlTopics(context, own, flags.timeout);
  try {
    return await use(
      await openRegistry(context, flags["schema-registry"], topics, {
        defaultLevel: "BACKWARD",
        busyLimitMs,
      }),
    );
  } finally {
    await topics.close();
  }
}

/** @param flag Names the kind of any other file, such as a pipe. */
export function kindOfFile(path: string, flag: string): SchemaKind {
  if (path.endsWith(".avsc")) return "AVRO";
  if (path.endsWith(".proto")) return "PROTOBUF";
  if (path.endsWith(".json")) return "JSON";
  throw new UsageError(
    `${path}: a schema file's name must end in .avsc, .proto or .json (JSON Schema); otherwise pass ${flag}`,
  );
}
