// By default, a server responds to other machines only with `srvr`, which has neither its id nor
// the ensemble's members. A session shows both: its id begins with the server's id, and every
// client may read /zookeeper/config.

import { serverText } from "../../client/zookeeper/connect_string.ts";
import { QuorumConfig } from "../../ensemble/quorum/quorum_config.ts";
import type { ServerStatus } from "../../ensemble/server_status.ts";
import { CONFIG_PATH } from "../../ensemble/tree/znode_tree.ts";
import { ConfigError } from "../../platform/config/config_error.ts";
import { type Address, HostError } from "../../platform/host/host.ts";
import { ZkError } from "../../platform/wire/zookeeper/errors.ts";
import type { CommandContext } from "../cli/command.ts";
import { ExitError, UsageError } from "../cli/usage_error.ts";
import {
  askServers,
  DEFAULT_TIMEOUT_MS,
  type ServersFlags,
} from "./ensemble_servers.ts";
import { withZooKeeper } from "./zk.ts";

interface SessionFlags extends ServersFlags {
  readonly auth?: string | undefined;
}

/** Like `askServers`, and opens a session on each member that does not report the members. */
export function identifyServers(
  context: CommandContext,
  argument: string | undefined,
  flags: SessionFlags,
): Promise<ServerStatus[]> {
  return askServers(context, argument, flags, async (server) => {
    const isMember = ["leader", "follower", "observer"].includes(
      server.mode ?? "",
    );
    if (!isMember || server.members !== null) return server;
    return { ...server, ...await readIdentity(context, server.address, flags) };
  });
}

/** @returns `null` if the server denies the session, or does not publish its members. */
export async function readIdentity(
  context: CommandContext,
  address: Address,
  flags: SessionFlags,
): Promise<Pick<ServerStatus, "id" | "members"> | null> {
  const { auth, timeout = DEFAULT_TIMEOUT_MS } = flags;
  try {
    return await withZooKeeper(context, {
      ...flags,
      auth,
      timeout,
      zookeeper: serverText(address),
    }, async (client) => ({
      id: Number(BigInt.asUintN(64, client.sessionId) >> 56n),
      members: QuorumConfig.read((await client.get(CONFIG_PATH)).data),
    }));
  } catch (error) {
    // Credentials that kq cannot use, such as Kerberos, must not fail a command that works without any.
    const isDenied = error instanceof ZkError || error instanceof HostError ||
      error instanceof ExitError ||
      error instanceof UsageError || error instanceof ConfigError;
    if (isDenied) return null;
    throw error;
  }
}
