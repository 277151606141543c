// Starts and stops servers for Kafka's and ZooKeeper's scripts.
//
// A server that a script starts holds a lock on the file `KIND-PID` in a directory of its
// user. The stop scripts signal only processes that hold their lock, so never one that
// merely has the pid of an earlier server.

import { decodeUtf8, encodeUtf8 } from "../../core/platform/base/bytes.ts";
import type { CommandContext } from "../../core/tools/cli/command.ts";
import { run } from "../../core/tools/cli/run.ts";
import { prepareDaemonOutput } from "../../core/tools/servers/script_logs.ts";
import { HostError } from "../../core/platform/host/host.ts";
import {
  readWhole,
  writeFileUnsynced,
} from "../../core/platform/host/replace_file.ts";

type ServerKind = "broker" | "coordinator";

/** A running server that a script has started. */
interface StartedServer {
  readonly pid: number;
  /** What the start script recorded, such as its configuration file. */
  readonly labels: Readonly<Record<string, string>>;
}

/** Holds the lock files and the output of daemons. */
function runDirectory({ process: own }: CommandContext): string {
  const home = own.env("HOME");
  const cache = own.env("XDG_CACHE_HOME") || (home && `${home}/.cache`) ||
    own.workingDirectory;
  return own.env("KQ_RUN_DIR") || `${cache}/kq/run`;
}

/** Runs `kq KIND start WORDS` in this process. */
export async function runServer(
  context: CommandContext,
  kind: ServerKind,
  words: readonly string[],
  labels: StartedServer["labels"],
): Promise<number> {
  const { host: { disk }, process: own } = context;
  const path = `${runDirectory(context)}/${kind}-${own.id}`;
  let lock: { release(): void } | null = null;
  try {
    disk.makeDirectory(runDirectory(context), "public");
    writeFileUnsynced(disk, `${path}.json`, encodeUtf8(JSON.stringify(labels)));
    lock = disk.lock(path);
  } catch (error) {
    if (!(error instanceof HostError)) throw error;
    context.note(
      `The stop script will not find this server (set KQ_RUN_DIR): ${error.message}`,
    );
  }
  try {
    return await run([kind, "start", ...words], context);
  } finally {
    lock?.release();
  }
}

/** Starts a script again, without a terminal. @returns Its pid and the file with its output. */
export function startDaemon(
  context: CommandContext,
  words: readonly string[],
  outputName: string,
  directory = context.process.env("LOG_DIR"),
): { readonly pid: number; readonly path: string } {
  directory ||= runDirectory(context);
  context.host.disk.makeDirectory(directory, "public");
  const path = `${directory}/${outputName}`;
  prepareDaemonOutput(context, path);
  return { pid: context.process.startDaemon(words, path), path };
}

/** Also removes the files of servers that have ended. */
export function startedServers(
  context: CommandContext,
  kind: ServerKind,
): StartedServer[] {
  const { disk } = context.host;
  const directory = runDirectory(context);
  if (disk.stat(directory) === null) return [];
  return disk.list(directory).filter((name) =>
    new RegExp(`^${kind}-\\d+$`).test(name)
  ).flatMap((name) => {
    const path = `${directory}/${name}`;
    try {
      disk.lock(path).release();
    } catch (error) {
      if (!(error instanceof HostError && error.kind === "locked")) throw error;
      const labels = JSON.parse(
        decodeUtf8(readWhole(disk, `${path}.json`) ?? encodeUtf8("{}")),
      );
      return [{ pid: Number(name.slice(kind.length + 1)), labels }];
    }
    for (const each of [path, `${path}.json`]) {
      if (disk.stat(each) !== null) disk.remove(each);
    }
    return [];
  });
}
