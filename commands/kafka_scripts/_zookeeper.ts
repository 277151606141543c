// The --zookeeper flag of Kafka's scripts before 3.0, which older health checks, init
// containers and Testcontainers still pass. kq looks up a broker there and sends its
// requests to that broker, so ACLs apply.

import type { FlagValues } from "../../core/tools/cli/args/flags.ts";
import type { CommandContext } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { ExitError, UsageError } from "../../core/tools/cli/usage_error.ts";
import type { Admin } from "../../core/client/admin.ts";
import type { ZnodeClient } from "../../core/platform/coordination/znode_client.ts";
import { childrenOf } from "../../core/replication/controller/metadata_recovery/snapshot.ts";
import { find } from "../../core/replication/controller/metadata_recovery/history.ts";
import { sleep } from "../../core/platform/host/host.ts";
import {
  BROKER_IDS,
  brokerPath,
  parseBroker,
} from "../../core/replication/metadata/znode_layout.ts";
import { formatAddress } from "../../core/platform/rpc/client.ts";
import { withZnodes } from "../../core/tools/zookeeper/with_znodes.ts";
import { zkTlsFlags } from "../../core/tools/zookeeper/zk_tls.ts";
import { configOf, connected, serverFlags, text } from "./_script.ts";
import { warnIgnored } from "../../core/tools/cli/args/ignored_flags.ts";

const TIMEOUT_MS = 30_000;
const RETRY_BACKOFF_MS = 500;

export const serverOrZookeeperFlags = {
  ...serverFlags,
  zookeeper: {
    ...text(
      "In place of --bootstrap-server: use the brokers that are registered there",
    ),
    value: "HOST:PORT,…[/PATH]",
  },
  ...zkTlsFlags,
} as const;

type Flags = FlagValues<typeof serverOrZookeeperFlags>;

/** As `connected`, but also by way of `--zookeeper`. */
export async function connectedByEither<T>(
  context: CommandContext,
  flags: Flags,
  use: (admin: Admin) => Promise<T>,
): Promise<T> {
  return await connected(
    context,
    await withBootstrapServer(context, flags),
    use,
  );
}

/** Sets `--bootstrap-server` to the brokers that are registered at `--zookeeper`, if that is given. */
export async function withBootstrapServer<F extends Flags>(
  context: CommandContext,
  flags: F,
): Promise<F> {
  const { zookeeper } = flags;
  if (zookeeper === undefined) {
    warnIgnored(
      context,
      flags,
      ["zk-tls-config-file"],
      "without --zookeeper",
    );
    return flags;
  }
  if (flags["bootstrap-server"] !== undefined) {
    throw new UsageError(
      "--zookeeper and --bootstrap-server are mutually exclusive",
    );
  }
  const protocol =
    (await configOf(context, flags)).get("security.protocol")?.toUpperCase() ??
      "PLAINTEXT";
  const endpoints = await withZnodes(
    context,
    zookeeper,
    flags,
    async (znodes) => {
      for (
        let waitedMs = 0;
        waitedMs < TIMEOUT_MS;
        waitedMs += RETRY_BACKOFF_MS
      ) {
        const found = await registeredEndpoints(znodes);
        if (found.length > 0) return found;
        await sleep(context.host.clock, RETRY_BACKOFF_MS);
      }
      throw new ExitError(
        ExitCode.FAILED,
        `no broker has registered at ${zookeeper} within ${
          TIMEOUT_MS / 1000
        } s. Start one, or check the chroot path`,
      );
    },
  );
  const usable = endpoints.filter((each) => each.securityProtocol === protocol);
  if (usable.length === 0) {
    throw new UsageError(
      `the brokers at ${zookeeper} have no ${protocol} listener. Pass the client settings with --command-config`,
    );
  }
  return {
    ...flags,
    "bootstrap-server": usable.map(formatAddress).join(","),
  };
}

async function registeredEndpoints(znodes: ZnodeClient) {
  const ids = await childrenOf(znodes, BROKER_IDS);
  const brokers = await Promise.all(ids.map(async (id) => {
    const path = brokerPath(Number(id));
    const found = await find(znodes, path);
    return found === null ? [] : parseBroker(path, found.data).endpoints;
  }));
  return brokers.flat();
}
