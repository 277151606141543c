// Leader hints: newer response versions name the current leader of a partition that
// this broker does not lead, and its endpoint.
//
// Source: KIP-951.

import { ErrorCode } from "../../platform/wire/kafka/errors.ts";
import { brokersFor, type NodeEndpoint } from "../api/broker_endpoints.ts";
import type { HandlerContext } from "../api/context.ts";
import type { Partition } from "../../replication/replicas/partition.ts";

/** Collects the leaders that one response names. */
export class CurrentLeaders {
  readonly #context: HandlerContext;
  readonly #isWanted: boolean;
  #leaderIds: Set<number> | null = null;

  /** @param sinceVersion The first response version that has fields for them. */
  constructor(context: HandlerContext, sinceVersion: number) {
    this.#context = context;
    this.#isWanted = context.apiVersion >= sinceVersion;
  }

  /** `currentLeader` of one partition; nothing if the error is not about leaders. */
  of(
    errorCode: number,
    partition: Partition | undefined,
  ): { readonly leaderId: number; readonly leaderEpoch: number } | undefined {
    const isAboutLeader = errorCode === ErrorCode.NOT_LEADER_OR_FOLLOWER ||
      errorCode === ErrorCode.FENCED_LEADER_EPOCH;
    if (!this.#isWanted || !isAboutLeader || partition === undefined) return;
    const { leaderId, leaderEpoch } = partition.leadership;
    if (leaderId >= 0) (this.#leaderIds ??= new Set()).add(leaderId);
    return { leaderId, leaderEpoch };
  }

  /** A partition's response fields, with `currentLeader` added. */
  namedIn<F extends { readonly errorCode: number }>(
    fields: F,
    partition: Partition | undefined,
  ): F {
    const currentLeader = this.of(fields.errorCode, partition);
    return currentLeader === undefined ? fields : { ...fields, currentLeader };
  }

  /** The addresses of all leaders named so far. */
  endpoints(): readonly NodeEndpoint[] | undefined {
    if (this.#leaderIds === null) return;
    const { broker, connection } = this.#context;
    return brokersFor(broker, connection.listenerName)
      .filter(({ nodeId }) => this.#leaderIds!.has(nodeId));
  }
}
