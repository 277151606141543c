// What a broker knows of the quorum that stores its metadata, and the responses that
// brokers and controllers share.

import type { Connection } from "../../platform/host/host.ts";
import {
  type ControllerSetting,
  isAppliedByBrokers,
} from "../../platform/config/broker/controller_settings.ts";
import type { Voter } from "../../platform/config/broker/kraft_settings.ts";
import type { Exchange } from "../../platform/rpc/exchange.ts";
import { ErrorCode } from "../../platform/wire/kafka/errors.ts";
import type {
  DescribeQuorumRequest,
  describeQuorumResponse,
} from "../../platform/wire/kafka/messages/describe_quorum.ts";
import {
  type InferInput,
  type MessageSchema,
  ZERO_UUID,
} from "../../platform/wire/kafka/schema.ts";
import type { DescribeVotersResponse } from "../../platform/wire/kafka/messages/describe_voters.ts";
import type { ServerView } from "../../ensemble/server/server_view.ts";
import type { Failure } from "./error_response.ts";

/** The controllers of a KRaft-style node. */
export interface ControllerQuorum {
  readonly kind: "controllers";
  /** From the node's storage, its settings or a controller; `null` if none has one. */
  readonly clusterId: string | null;
  /** Of this node's metadata directory; missing if the storage was not formatted. */
  readonly directoryId?: string;
  /** If this node is the only voter, the metadata's last zxid from before this process; otherwise `null`. */
  readonly soleVoterZxid: bigint | null;
  /** Of the controller that this node last connected to; empty if that is its own. */
  readonly controllerSettings: readonly ControllerSetting[];
  /**
   * Sends a request that this broker has authorized to the quorum's leader.
   *
   * @throws {KafkaError} REQUEST_TIMED_OUT if there is no leader, or the request's error.
   */
  forward<Q extends MessageSchema, R extends MessageSchema>(
    api: Exchange<Q, R>,
    version: number,
    request: InferInput<Q>,
  ): Promise<InferInput<R>>;
  /** Queries every controller for its state; needs no leader. */
  describeVoters(
    compares: boolean,
  ): Promise<Pick<DescribeVotersResponse, "voters" | "nodeUser">>;
  /** Connects to a controller that has an admin request for this broker. */
  openRelay(controller: Voter): Promise<Connection>;
  /** The ensemble member in this process; `null` without the controller role. */
  localController(): ServerView | null;
}

/** The embedded coordinator: a quorum whose only voter is the broker. */
interface EmbeddedQuorum {
  readonly kind: "embedded";
  /** The number of changes to the metadata. */
  endOffset(): number;
}

export type MetadataQuorum = ControllerQuorum | EmbeddedQuorum;

/** The settings that a broker takes from its controller, in place of those in its file. */
export function settingsFromController(
  quorum: MetadataQuorum | null,
): Map<string, string> {
  const settings = quorum?.kind === "controllers"
    ? quorum.controllerSettings
    : [];
  return new Map(
    settings.filter(isAppliedByBrokers).map(({ name, value }) => [name, value]),
  );
}

/** How far one node has replicated the metadata. Times are since 1970, or -1. */
export interface ReplicaState {
  readonly id: number;
  readonly directoryId?: string;
  readonly endOffset: number;
  readonly fetchedMs: number;
  readonly caughtUpMs: number;
}

interface QuorumState {
  readonly leaderId: number;
  readonly leaderEpoch: number;
  readonly highWatermark: number;
  readonly listenerName: string;
  readonly voters: readonly Voter[];
  /** By node id. Those that are not voters are observers. */
  readonly replicas: ReadonlyMap<number, ReplicaState>;
}

const METADATA_TOPIC = "__cluster_metadata";
/** The first version of DescribeQuorum with the voters' addresses, and with directory ids. */
const NODES_SINCE = 2;
const UNKNOWN = { endOffset: -1, fetchedMs: -1, caughtUpMs: -1 };

export function quorumResponse(
  { topics }: DescribeQuorumRequest,
  version: number,
  state: QuorumState,
): InferInput<typeof describeQuorumResponse> {
  const { leaderId, leaderEpoch, highWatermark, voters, replicas } = state;
  const voterIds = voters.map(({ id }) => id);
  const replicaState = (replicaId: number) => {
    const { endOffset, fetchedMs, caughtUpMs } = replicas.get(replicaId) ??
      UNKNOWN;
    return {
      replicaId,
      replicaDirectoryId:
        version >= NODES_SINCE && replicas.get(replicaId)?.directoryId ||
        ZERO_UUID,
      logEndOffset: endOffset,
      lastFetchTimestamp: fetchedMs,
      lastCaughtUpTimestamp: caughtUpMs,
    };
  };
  const metadata = {
    errorCode: ErrorCode.NONE,
    leaderId,
    leaderEpoch,
    highWatermark,
    currentVoters: voterIds.map(replicaState),
    observers: [...replicas.keys()].filter((id) => !voterIds.includes(id))
      .sort((a, b) => a - b).map(replicaState),
  };
  const unknown = {
    errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
    leaderId: -1,
    leaderEpoch: -1,
    highWatermark: -1,
    currentVoters: [],
    observers: [],
  };
  return {
    errorCode: ErrorCode.NONE,
    topics: topics.map(({ topicName, partitions }) => ({
      topicName,
      partitions: partitions.map(({ partitionIndex }) => ({
        partitionIndex,
        ...topicName === METADATA_TOPIC && partitionIndex === 0
          ? metadata
          : unknown,
      })),
    })),
    nodes: version < NODES_SINCE ? [] : voters.map(({ id, host, port }) => ({
      nodeId: id,
      listeners: [{ name: state.listenerName, host, port }],
    })),
  };
}

export function describeQuorumFailure(failure: Failure) {
  return { ...failure, topics: [] };
}

/** For the responses of voter changes and of unregistering. */
export function adminFailure(failure: Failure) {
  return { throttleTimeMs: 0, ...failure };
}
