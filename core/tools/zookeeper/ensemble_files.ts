// The files of a local ensemble: each server's ports and data directory.
//
//   DIR/1/zoo.cfg, DIR/1/version-2 …   each server's configuration and data
//
// Existing files are kept, so that the same ensemble restarts in the same directory,
// and one of its servers can be killed and restarted with its zoo.cfg.

import { encodeUtf8 } from "../../platform/base/bytes.ts";
import { readWholeFile } from "../cli/read_whole_file.ts";
import { UsageError } from "../cli/usage_error.ts";
import {
  loadCoordinatorConfig,
  type Setting,
} from "../../platform/config/coordinator/coordinator_config_load.ts";
import { parseMember } from "../../ensemble/quorum/quorum_config.ts";
import type { Disk, Host } from "../../platform/host/host.ts";
import { freePorts } from "../servers/free_ports.ts";

export interface LocalEnsemble {
  readonly count: number;
  readonly directory: string;
  /** The first server's client port; the others use the following ones. 0 picks free ports. */
  readonly clientPort: number;
  /** Where the search for free ports starts; anywhere if omitted. */
  readonly portsFrom?: number;
  /** Settings for all servers. */
  readonly keys: readonly Setting[];
}

const LOOPBACK = "127.0.0.1";

/**
 * Writes the configuration of each server that has none.
 *
 * @returns The client ports.
 */
export async function configureEnsemble(
  host: Host,
  ensemble: LocalEnsemble,
): Promise<number[]> {
  const { count, directory, clientPort } = ensemble;
  const there = configuredServers(host.disk, directory);
  if (there > 0 && there !== count) {
    throw new UsageError(
      `${directory} holds an ensemble of ${there} servers, not ${count}: use ` +
        "another --data",
    );
  }
  if (there > 0) return clientPorts(host, ensemble);
  const free = await freePorts(host, 3 * count, ensemble.portsFrom);
  const clients = Array.from(
    { length: count },
    (_, index) => clientPort > 0 ? clientPort + index : free[index],
  );
  const servers = Array.from(
    { length: count },
    (_, index) =>
      `server.${index + 1}=${LOOPBACK}:${free[count + index]}:${
        free[2 * count + index]
      };${LOOPBACK}:${clients[index]}`,
  );
  for (let index = 0; index < count; index++) {
    const keys = new Map([
      ["dataDir", `${directory}/${index + 1}`],
      // The default port would suit only one server, so each gets a free port, or none.
      ["admin.serverPort", "0"],
      ["4lw.commands.whitelist", "*"],
    ]);
    // A single server line does not form an ensemble, and is ignored.
    if (count === 1) {
      keys.set("clientPort", String(clients[0]));
      keys.set("clientPortAddress", LOOPBACK);
    }
    for (const { key, text } of ensemble.keys) keys.set(key, text);
    const lines = [...keys].map(([key, text]) => `${key}=${text}`);
    if (count > 1) lines.push(...servers);
    writeConfig(host.disk, directory, index + 1, lines);
  }
  return clients;
}

export function configPath(directory: string, id: number): string {
  return `${directory}/${id}/zoo.cfg`;
}

/** The number of servers configured in a folder. */
export function configuredServers(disk: Disk, directory: string): number {
  let count = 0;
  while (disk.stat(configPath(directory, count + 1)) !== null) count++;
  return count;
}

/** Read from the files, which a membership change may have rewritten. */
function clientPorts(
  host: Host,
  { directory, count, clientPort }: LocalEnsemble,
): number[] {
  const read = (name: string) => ({ name, bytes: readWholeFile(host, name) });
  return Array.from({ length: count }, (_, index) => {
    const path = configPath(directory, index + 1);
    const { config, servers } = loadCoordinatorConfig({
      file: read(path),
      readDynamic: read,
    });
    const id = String(index + 1);
    const line = servers.find((server) => server.id === id)?.text;
    const inLine = line === undefined ? null : parseMember(id, line).client;
    const port = inLine?.port ?? config.clientPort ?? 0;
    if (clientPort > 0 && port !== clientPort + index) {
      throw new UsageError(
        `${path} sets the client port to ${port}: omit --client-port, or ` +
          "correct the file",
      );
    }
    return port;
  });
}

function writeConfig(
  disk: Disk,
  directory: string,
  id: number,
  lines: readonly string[],
): void {
  disk.makeDirectory(`${directory}/${id}`, "public");
  const file = disk.open(configPath(directory, id), "secret");
  try {
    file.truncate(0);
    file.writeAt(encodeUtf8(`${lines.join("\n")}\n`), 0);
  } finally {
    file.close();
  }
}
