// kafka-metadata-quorum.sh

import { command } from "../../core/tools/cli/command.ts";
import { ZERO_UUID } from "../../core/replication/metadata/uuid.ts";
import { exchange } from "../../core/platform/rpc/exchange.ts";
import {
  describeQuorumRequest,
  type DescribeQuorumResponse,
  describeQuorumResponse,
} from "../../core/platform/wire/kafka/messages/describe_quorum.ts";
import { expectSuccess, nodeFlags, withQuorum } from "./_controllers.ts";
import { on, table } from "./_script.ts";
import { addController, removeController, voterFlags } from "./_voters.ts";
import { actionOfWord, keysOf, oneOf } from "./_actions.ts";
import { warnIgnored } from "../../core/tools/cli/args/ignored_flags.ts";

const DESCRIBE_QUORUM = exchange(describeQuorumRequest, describeQuorumResponse);
const REQUEST = {
  topics: [{
    topicName: "__cluster_metadata",
    partitions: [{ partitionIndex: 0 }],
  }],
};

type Quorum = DescribeQuorumResponse["topics"][number]["partitions"][number];

const ACTION_FLAGS = {
  "describe": {
    uses: [...keysOf(nodeFlags), "status", "replication", "human-readable"],
  },
  "add-controller": { uses: keysOf(voterFlags) },
  "remove-controller": { uses: keysOf(voterFlags) },
} as const;

export default command({
  args: [{
    name: "ACTION",
    doc: "describe, add-controller or remove-controller",
  }],
  flags: {
    "status": on("Show the leader, the voters and the observers"),
    "replication": on("Show the offset and lag of each node"),
    "human-readable": on("With --replication: show times as ages"),
    ...voterFlags,
  },
  examples: [
    "kq kafka-metadata-quorum.sh --bootstrap-server localhost:9092 describe --status",
  ],
  run(context, { flags, args: [word] }) {
    const action = actionOfWord(context, flags, ACTION_FLAGS, word);
    if (action === "add-controller") return addController(context, flags);
    if (action === "remove-controller") return removeController(context, flags);
    const view = oneOf(flags, ["status", "replication"]);
    if (view === "status") {
      warnIgnored(context, flags, ["human-readable"], "with --status");
    }
    return withQuorum(context, flags, async (cluster, clusterId) => {
      const response = await cluster.callAny(DESCRIBE_QUORUM, REQUEST, {
        deadlineMs: cluster.deadline(),
      });
      expectSuccess(response);
      const [quorum] = response.topics[0].partitions;
      expectSuccess(quorum);
      const nowMs = flags["human-readable"]
        ? context.host.clock.wallMs()
        : null;
      await context.out.text(
        view === "status"
          ? statusOf(clusterId, quorum, response.nodes)
          : replicationOf(quorum, nowMs),
      );
    });
  },
});

function statusOf(
  clusterId: string,
  quorum: Quorum,
  nodes: DescribeQuorumResponse["nodes"],
): string {
  const { leaderId, leaderEpoch, highWatermark, currentVoters, observers } =
    quorum;
  const leader = currentVoters.find(({ replicaId }) => replicaId === leaderId)!;
  const slowest = currentVoters.reduce(
    (last, each) => each.logEndOffset < last.logEndOffset ? each : last,
    leader,
  );
  const isTimed = slowest.lastCaughtUpTimestamp >= 0 &&
    leader.lastCaughtUpTimestamp >= 0;
  const listOf = (replicas: Quorum["observers"]) =>
    `[${
      replicas.map(({ replicaId, replicaDirectoryId }) => {
        const endpoints = nodes.find(({ nodeId }) => nodeId === replicaId)
          ?.listeners.map(({ name, host, port }) =>
            `"${name}://${host}:${port}"`
          );
        return `{"id": ${replicaId}${
          replicaDirectoryId === ZERO_UUID
            ? ""
            : `, "directoryId": "${replicaDirectoryId}"`
        }` +
          `${
            endpoints?.length ? `, "endpoints": [${endpoints.join(", ")}]` : ""
          }}`;
      }).join(", ")
    }]`;
  return table([23, 0], [
    ["ClusterId:", clusterId],
    ["LeaderId:", leaderId],
    ["LeaderEpoch:", leaderEpoch],
    ["HighWatermark:", highWatermark],
    ["MaxFollowerLag:", leader.logEndOffset - slowest.logEndOffset],
    [
      "MaxFollowerLagTimeMs:",
      slowest === leader
        ? 0
        : isTimed
        ? leader.lastCaughtUpTimestamp - slowest.lastCaughtUpTimestamp
        : -1,
    ],
    ["CurrentVoters:", listOf(currentVoters)],
    ["CurrentObservers:", listOf(observers)],
  ]);
}

/** @param nowMs `null` prints timestamps. */
function replicationOf(
  { leaderId, currentVoters, observers }: Quorum,
  nowMs: number | null,
): string {
  const leader = currentVoters.find(({ replicaId }) => replicaId === leaderId)!;
  const time = (ms: number) =>
    nowMs === null || ms < 0
      ? ms
      : `${Math.max(0, Math.round(nowMs - ms))} ms ago`;
  const rows = [
    leader,
    ...currentVoters.filter((each) => each !== leader),
    ...observers,
  ].map((each) => [
    each.replicaId,
    each.replicaDirectoryId,
    each.logEndOffset,
    leader.logEndOffset - each.logEndOffset,
    time(each.lastFetchTimestamp),
    time(each.lastCaughtUpTimestamp),
    each === leader
      ? "Leader"
      : observers.includes(each)
      ? "Observer"
      : "Follower",
  ]);
  const head = [
    "NodeId",
    "DirectoryId",
    "LogEndOffset",
    "Lag",
    "LastFetchTimestamp",
    "LastCaughtUpTimestamp",
    "Status",
  ];
  return table(head.map(() => 1), [head, ...rows], "\t").replaceAll(
    "\n",
    "\t\n",
  );
}
