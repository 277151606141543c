// The environment of `kq sql server`: the cluster, a schema registry, and its own
// directory.

import { decodeUtf8Lossy, encodeUtf8 } from "../../core/platform/base/bytes.ts";
import type { CommandContext } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { ExitError, UsageError } from "../../core/tools/cli/usage_error.ts";
import type { Admin } from "../../core/client/admin.ts";
import { type Disk, HostError } from "../../core/platform/host/host.ts";
import { nodeDatabases } from "../../core/platform/host/node/databases.ts";
import { replaceFileUnsynced } from "../../core/platform/host/replace_file.ts";
import { tooOld } from "../../core/platform/rpc/too_old.ts";
import { Applications } from "../../core/processing/sql/server/applications.ts";
import type { ServerWorld } from "../../core/processing/sql/server/world.ts";
import { readableStateWarning } from "../../core/processing/streams/state/instance_state.ts";
import { initProducerIdRequest } from "../../core/platform/wire/kafka/messages/init_producer_id.ts";
import { openRegistry } from "../../core/tools/sql_shell/http_clients.ts";
import type { SqlTopics } from "../../core/tools/sql_shell/topics.ts";

interface WorldFlags {
  readonly "service-id": string;
  readonly "state-dir": string;
  readonly "schema-registry": string | undefined;
}

export async function worldOf(
  context: CommandContext,
  topics: SqlTopics,
  flags: WorldFlags,
): Promise<ServerWorld> {
  const { host, note } = context;
  const serviceId = flags["service-id"];
  if (!/^\w[\w.-]{0,59}$/.test(serviceId)) {
    throw new UsageError(
      `--service-id must be at most 60 letters, digits, ".", "_" and "-"`,
    );
  }
  const directory = `${flags["state-dir"]}/${serviceId}`;
  if (host.disk.hasReadableFiles?.(directory, ".sql")) {
    note(readableStateWarning(directory));
  }
  const databases = nodeDatabases();
  const { admin, config } = topics;
  return {
    serviceId,
    directory,
    databases,
    note,
    cluster: topics,
    clock: host.clock,
    registry: await openRegistry(context, flags["schema-registry"], topics),
    runner: new Applications({
      host: { ...host, databases },
      admin,
      cluster: topics,
      config,
      serviceId,
      directory,
      note,
    }),
    keepScript: (text) =>
      keepScript(context, `${directory}/statements.sql`, text),
  };
}

/** A file with more content than the command topic is all that is left of an earlier topic, so it is kept. */
function keepScript(
  { host, note }: CommandContext,
  path: string,
  text: string,
): void {
  try {
    if (
      host.disk.stat(path) !== null &&
      !text.startsWith(decodeUtf8Lossy(host.readFile(path)))
    ) {
      const aside = `${path}.${host.clock.wallMs()}`;
      host.disk.rename(path, aside);
      note(
        "the command topic is missing statements from an earlier run; they " +
          `are saved in ${aside}`,
      );
    }
    replaceFileUnsynced(host.disk, path, encodeUtf8(text));
  } catch (error) {
    if (!(error instanceof HostError)) throw error;
    note(`${path} is not up to date: ${error.message}`);
  }
}

export function lockState(disk: Disk, directory: string): { release(): void } {
  disk.makeDirectory(directory);
  try {
    return disk.lock(`${directory}/.lock`);
  } catch (error) {
    if (!(error instanceof HostError) || error.kind !== "locked") throw error;
    throw new ExitError(
      ExitCode.FAILED,
      `another server is using ${directory}; give each its own --state-dir`,
    );
  }
}

/** @throws {TooOldError} For brokers before Kafka 0.11, on which no query can run. */
export async function checkRelease(admin: Admin): Promise<void> {
  for (const { node, apis, error } of await admin.apiVersions()) {
    if (
      error !== null ||
      apis.some(({ key }) => key === initProducerIdRequest.key)
    ) continue;
    const broker = {
      address: `${node.host}:${node.port}`,
      apis: new Map(apis.map((api) => [api.key, api])),
    };
    throw tooOld(broker, initProducerIdRequest, {
      purpose: "support a SQL server",
    });
  }
}
