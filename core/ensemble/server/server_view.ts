// The state of a server that is exposed to operators. The four-letter commands and the
// admin server print it in their own formats.

import type { CoordinatorConfig } from "../../platform/config/coordinator/coordinator_config.ts";
import { sessionTimeouts } from "../../platform/config/coordinator/coordinator_config_load.ts";
import type { Address, Host } from "../../platform/host/host.ts";
import type { Program } from "../../platform/monitor/process_mbeans.ts";
import type { LeaderRole } from "../quorum/leader_role.ts";
import type { Peer } from "../quorum/peer.ts";
import type { QuorumConfig } from "../quorum/quorum_config.ts";
import { ROOT } from "../../platform/wire/zookeeper/znode_path.ts";
import type { ZnodeStore } from "../storage/znode_store.ts";
import type { ClientConnection } from "./client_connection.ts";
import type { ClientService } from "./client_service.ts";
import type { ReplicaRole } from "./replica.ts";
import type { ServerKeys } from "../../platform/security/tls/server_keys.ts";

/** A view of a server's state for diagnostics and monitoring. */
export interface ServerView {
  readonly host: Host;
  readonly config: CoordinatorConfig;
  /** kq's release. */
  readonly release: string;
  /** On the monotonic clock. */
  readonly startedMs: number;
  readonly clientAddress: Address | null;
  readonly certificates: readonly ServerKeys[];
  readonly service: ClientService;
  readonly store: ZnodeStore;
  /** `null` for a standalone server. */
  readonly peer: Peer | null;
  /** 0 for a standalone server. */
  readonly selfId: number;
  readonly members: () => QuorumConfig | null;
  readonly residentBytes: () => number;
  /** `null` under simulation. */
  readonly program: Program | null;
}

/** The ZooKeeper release whose protocol kq implements: clients use it to decide which requests they may send. */
export const PROTOCOL_RELEASE = "3.8.4";
/** Its release date: programs that parse the line expect a date in this format. */
const PROTOCOL_BUILT = "02/12/2024 22:16 UTC";

/** `3.8.4-kq0.1.0, built on MM/DD/YYYY HH:MM TZ`. */
export function versionLine({ release }: Pick<ServerView, "release">): string {
  // Parsers of this line expect only letters, digits, dots and dashes.
  return `${PROTOCOL_RELEASE}-kq${
    release.replace("+", "-")
  }, built on ${PROTOCOL_BUILT}`;
}

/** The role in which a server serves; `null` while it does not. */
export function roleOf({ service }: ServerView): ReplicaRole | null {
  return service.replica()?.role ?? null;
}

/** ZooKeeper's name for a role: `read-only` for `readOnly`. */
export function modeOf(view: ServerView): string | null {
  const role = roleOf(view);
  return role === "readOnly" ? "read-only" : role;
}

/** The leader role of a server that currently leads. */
export function leaderRoleOf({ peer }: ServerView): LeaderRole | null {
  const role = peer?.role ?? null;
  return role?.role === "leader" ? role : null;
}

/** The leader's id, as far as this server knows; `null` while there is no leader. */
export function leaderIdOf({ peer }: ServerView): number | null {
  const role = peer?.role ?? null;
  if (role === null) return null;
  return role.role === "leader" ? role.serverId : role.leaderId;
}

/** Requests of all clients that have no response yet. */
export function outstandingCount({ service }: ServerView): number {
  let count = 0;
  for (const connection of service.connections()) {
    count += connection.outstandingCount;
  }
  return count;
}

/** The minimum interval between counts of all znodes, which are slow on a large tree. */
const SIZE_EVERY_MS = 10_000;
const measuredSizes = new WeakMap<
  ZnodeStore,
  { atMs: number; bytes: number }
>();

/** Bytes of data and paths of all znodes. */
export function approximateDataBytes({ store, host }: ServerView): number {
  const nowMs = host.clock.monotonicMs();
  const before = measuredSizes.get(store);
  const isFew = store.tree.nodeCount < 10_000;
  if (before !== undefined && !isFew && nowMs < before.atMs + SIZE_EVERY_MS) {
    return before.bytes;
  }
  // The root counts by its name, which is empty here.
  let bytes = 1;
  for (const [path, { data }] of store.tree.nodes()) {
    bytes += (path === ROOT ? 0 : path.length) + (data?.length ?? 0);
  }
  measuredSizes.set(store, { atMs: nowMs, bytes });
  return bytes;
}

/** What `conf` and the admin server's `configuration` report. */
export function configurationFacts(view: ServerView) {
  return {
    clientPort: view.clientAddress?.port ?? -1,
    directory: view.store.files,
    logDirectory: view.store.logs,
    sizes: directorySizes(view),
    timeouts: sessionTimeouts(view.config),
  };
}

/** The sizes in bytes of the snapshot folder and the log folder, which may be the same. */
export function directorySizes(
  { host, store }: ServerView,
): { readonly snapshots: number; readonly logs: number } {
  const sizeOf = (folder: string) =>
    host.disk.list(folder).reduce(
      (sum, name) =>
        sum + (host.disk.stat(`${folder}/${name}`)?.sizeBytes ?? 0),
      0,
    );
  return { snapshots: sizeOf(store.files), logs: sizeOf(store.logs) };
}

/** Connections with or without a session, oldest first. */
export function connectionsOf({ service }: ServerView): ClientConnection[] {
  return [...service.connections()];
}

/** `0x` and hex, as 64 bits without a sign. */
export function hex(value: bigint): string {
  return `0x${BigInt.asUintN(64, value).toString(16)}`;
}

/** The names under which the HTTP ports of a server may be requested. */
export function httpHostNames(
  { config, members, selfId }: ServerView,
): string[] {
  return [
    config["admin.serverAddress"],
    config["metricsProvider.httpHost"],
    members()?.members.get(selfId)?.quorum.host ?? "localhost",
    ...config["http.host.names"],
  ];
}

/** The response to a four-letter command while the server has no state to report. */
export const NOT_SERVING =
  "This ZooKeeper instance is not currently serving requests\n";
