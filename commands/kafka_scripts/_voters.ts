// kafka-metadata-quorum.sh add-controller and remove-controller

import { namedBrokerConfig } from "../../core/tools/servers/broker_config.ts";
import type { FlagValues } from "../../core/tools/cli/args/flags.ts";
import type { CommandContext } from "../../core/tools/cli/command.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import { kraftSettings } from "../../core/platform/config/broker/kraft_settings.ts";
import { metadataDirectory } from "../../core/broker/kraft/storage.ts";
import { readMetaProperties } from "../../core/log/directories/meta_properties.ts";
import { exchange } from "../../core/platform/rpc/exchange.ts";
import {
  addRaftVoterRequest,
  addRaftVoterResponse,
} from "../../core/platform/wire/kafka/messages/add_raft_voter.ts";
import {
  removeRaftVoterRequest,
  removeRaftVoterResponse,
} from "../../core/platform/wire/kafka/messages/remove_raft_voter.ts";
import { quorumLossByCut } from "../../core/tools/nodes/voter_removal.ts";
import {
  expectSuccess,
  nodeFlags,
  withNodes,
  withQuorum,
} from "./_controllers.ts";
import { on, required, text, whole } from "./_script.ts";
import { ZERO_UUID } from "../../core/platform/wire/kafka/schema.ts";
import { keysOf } from "./_actions.ts";
import {
  rejectFlags,
  warnIgnored,
} from "../../core/tools/cli/args/ignored_flags.ts";

const ADD_VOTER = exchange(addRaftVoterRequest, addRaftVoterResponse);
const REMOVE_VOTER = exchange(removeRaftVoterRequest, removeRaftVoterResponse);
const ADD_TIMEOUT_MS = 30_000;

export const voterFlags = {
  "controller-id": {
    ...whole("With remove-controller: its node id"),
    short: "i",
    min: 0,
  },
  "controller-directory-id": {
    ...text("With remove-controller: its directory id"),
    short: "d",
  },
  "dry-run": on("Only print what add-controller or remove-controller would do"),
  ...nodeFlags,
} as const;

type Flags = FlagValues<typeof voterFlags>;

/** `--command-config` is the `server.properties` of the new controller, as in Kafka. */
export async function addController(
  context: CommandContext,
  flags: Flags,
): Promise<void> {
  const file = required(flags, "command-config");
  const { config } = namedBrokerConfig(context, file, {
    "override": [],
    "from-env": false,
  });
  const settings = kraftSettings(config);
  if (!settings?.isController) {
    throw new UsageError(
      "--command-config: expected the server.properties of the new controller",
    );
  }
  const directory = metadataDirectory(config);
  const identity = readMetaProperties(context.host.disk, directory);
  if (identity === null) {
    throw new Error(
      `"${directory}" has no meta.properties; run this on the new controller, after it has started`,
    );
  }
  // Unformatted storage has no directory id; kq identifies a voter by its node id.
  const { directoryId = ZERO_UUID } = identity;
  const own = {
    "controller-id": settings.nodeId,
    "controller-directory-id": directoryId,
  };
  rejectFlags(
    flags,
    keysOf(own).filter((name) => flags[name] !== own[name]),
    "with add-controller",
    `${file} belongs to controller ${settings.nodeId} with directory id ${directoryId}; pass the new controller's file as --command-config`,
  );
  warnIgnored(context, flags, keysOf(own), "with add-controller");
  const listeners = settings.listeners.map((listener) => {
    const { host, port } = listener.advertised ?? listener;
    return { name: listener.name, host: host || "localhost", port };
  });
  if (!flags["dry-run"]) {
    await withQuorum(
      context,
      flags,
      async (cluster, clusterId) =>
        expectSuccess(
          await cluster.callAny(ADD_VOTER, {
            clusterId,
            timeoutMs: ADD_TIMEOUT_MS,
            voterId: settings.nodeId,
            voterDirectoryId: directoryId,
            listeners,
          }, { deadlineMs: cluster.deadline() }),
        ),
    );
  }
  const endpoints = listeners.map(({ name, host, port }) =>
    `${name}://${host.includes(":") ? `[${host}]` : host}:${port}`
  );
  await context.out.line(
    `${
      flags["dry-run"] ? "DRY RUN of adding" : "Added"
    } controller ${settings.nodeId} with directory id ${directoryId} and endpoints: ${
      endpoints.join(", ")
    }`,
  );
}

export async function removeController(
  context: CommandContext,
  flags: Flags,
): Promise<void> {
  const voterId = required(flags, "controller-id");
  const voterDirectoryId = required(flags, "controller-directory-id");
  if (!/^[\w-]{22}$/.test(voterDirectoryId)) {
    throw new UsageError(
      "--controller-directory-id: expected the id that describe --replication shows",
    );
  }
  if (!flags["dry-run"]) {
    // Only brokers report their links to the voters.
    if (flags["bootstrap-controller"] === undefined) {
      const loss = await withNodes(
        context,
        flags,
        (admin) => quorumLossByCut(admin, voterId),
      );
      if (loss !== null) context.note(`warning: ${loss}`);
    }
    await withQuorum(
      context,
      flags,
      async (cluster, clusterId) =>
        expectSuccess(
          await cluster.callAny(
            REMOVE_VOTER,
            { clusterId, voterId, voterDirectoryId },
            { deadlineMs: cluster.deadline() },
          ),
        ),
    );
  }
  await context.out.line(
    `${
      flags["dry-run"] ? "DRY RUN of removing" : "Removed"
    } KRaft controller ${voterId} with directory id ${voterDirectoryId}`,
  );
}
