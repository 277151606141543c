// What ShareFetch and ShareAcknowledge have in common: the member, its acknowledgements,
// and the results by partition.

import type { Partition } from "../../../replication/replicas/partition.ts";
import {
  type AcknowledgementBatch,
  parseAcknowledgements,
} from "../../../coordinators/share/acknowledgements.ts";
import type { AcquiredRecords } from "../../../coordinators/share/acquisition.ts";
import type { DeliveryRules } from "../../../coordinators/share/delivery_rules.ts";
import {
  partitionKey,
  type SessionCaller,
} from "../../../coordinators/share/share_sessions.ts";
import { ErrorCode, KafkaError } from "../../../platform/wire/kafka/errors.ts";
import type { RecordSource } from "../../../platform/wire/writer.ts";
import type { HandlerContext } from "../../api/context.ts";
import { type Failure, rejectionOf } from "../../common/error_response.ts";
import { CurrentLeaders } from "../../fetch/current_leaders.ts";
import { responseBufferBytes } from "../../fetch/response_size.ts";
import { isFenced } from "../../share_partitions/share_partition_leader.ts";
import type { StateWriter } from "../../share_partitions/state_writer.ts";

export type ShareUses =
  | "metrics"
  | "partitions"
  | "shares"
  | "purgatory"
  | "quotas"
  | "responseBudgetBytes";

/** The fields that both requests have. */
interface MemberRequest {
  readonly groupId: string | null;
  readonly memberId: string | null;
  readonly isRenewAck: boolean;
  readonly wantsRefunds?: boolean;
  readonly topics: readonly {
    readonly topicId: string;
    readonly partitions: readonly {
      readonly partitionIndex: number;
      readonly acknowledgementBatches: readonly AcknowledgementBatch[];
    }[];
  }[];
}

/** The response fields of one partition. */
export interface PartitionResult {
  readonly topicId: string;
  readonly partitionIndex: number;
  fetchFailure: Failure | null;
  acknowledgeFailure: Failure | null;
  delivery: {
    readonly records: RecordSource;
    readonly acquired: readonly AcquiredRecords[];
  } | null;
}

const NO_LEADER = { leaderId: -1, leaderEpoch: -1 };

export class ShareRequest {
  readonly context: HandlerContext<ShareUses>;
  readonly caller: SessionCaller;
  readonly rules: DeliveryRules;
  readonly #request: MemberRequest;
  readonly #results = new Map<string, PartitionResult>();
  /** For each writer with unconfirmed changes, what to undo in the response if it fails. */
  readonly #unconfirmed = new Map<
    StateWriter,
    ((failure: Failure) => void)[]
  >();
  readonly #confirmations: Promise<void>[] = [];

  /** @throws {KafkaError} UNSUPPORTED_VERSION, INVALID_REQUEST, GROUP_AUTHORIZATION_FAILED. */
  constructor(request: MemberRequest, context: HandlerContext<ShareUses>) {
    const { groupId, memberId } = request;
    const { broker: { shares }, authorizer, connection } = context;
    shares.checkEnabled();
    if (!groupId || !memberId) {
      throw new KafkaError(
        "INVALID_REQUEST",
        "The request needs a group id and a member id.",
      );
    }
    authorizer.need("Read", "Group", groupId);
    this.#request = request;
    this.context = context;
    this.caller = { groupId, memberId, connectionId: connection.id };
    this.rules = shares.rulesOf(groupId);
  }

  /** Adds a partition to the response. */
  resultOf(topicId: string, partitionIndex: number): PartitionResult {
    const key = partitionKey(topicId, partitionIndex);
    let result = this.#results.get(key);
    if (result === undefined) {
      result = {
        topicId,
        partitionIndex,
        fetchFailure: null,
        acknowledgeFailure: null,
        delivery: null,
      };
      this.#results.set(key, result);
    }
    return result;
  }

  /** @throws {KafkaError} UNKNOWN_TOPIC_ID, UNKNOWN_TOPIC_OR_PARTITION, TOPIC_AUTHORIZATION_FAILED. */
  partitionOf(topicId: string, index: number): Partition {
    const { broker, authorizer } = this.context;
    const partition = broker.partitions.getById(topicId, index);
    authorizer.need("Read", "Topic", partition.topic);
    return partition;
  }

  /** Applies the acknowledgements of each partition, and adds all listed partitions to the response. */
  acknowledge(): void {
    const { broker } = this.context;
    const { groupId, memberId } = this.caller;
    for (const { topicId, partitions } of this.#request.topics) {
      for (const { partitionIndex, acknowledgementBatches } of partitions) {
        const result = this.resultOf(topicId, partitionIndex);
        if (acknowledgementBatches.length === 0) continue;
        try {
          const partition = this.partitionOf(topicId, partitionIndex);
          broker.metrics.share.acknowledgeRequests.count++;
          const acknowledgements = parseAcknowledgements(
            acknowledgementBatches,
            this.#request.isRenewAck,
          );
          const writer = broker.shares.leaderOf(groupId, partition).acknowledge(
            memberId,
            acknowledgements,
            this.rules,
          );
          this.dependOn(
            writer,
            (failure) => result.acknowledgeFailure = failure,
          );
        } catch (error) {
          broker.metrics.share.failedAcknowledgeRequests.count++;
          result.acknowledgeFailure = rejectionOf(
            error,
            broker,
            `acknowledge records of share group "${groupId}"`,
          );
        }
      }
    }
  }

  /** Makes a part of the response depend on the next `flush`. */
  dependOn(writer: StateWriter, onFailure: (failure: Failure) => void): void {
    const known = this.#unconfirmed.get(writer);
    if (known === undefined) this.#unconfirmed.set(writer, [onFailure]);
    else known.push(onFailure);
  }

  /** Starts one write for each share partition that the request has changed. */
  flush(): void {
    for (const [writer, callbacks] of this.#unconfirmed) {
      const written = writer.flush()?.catch((error) => {
        const failure = isFenced(error)
          ? {
            errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER,
            errorMessage: error.message,
          }
          : rejectionOf(
            error,
            this.context.broker,
            "store the state of a share partition",
          );
        for (const onFailure of callbacks) onFailure(failure);
      });
      if (written !== undefined) this.waitFor(written);
    }
    this.#unconfirmed.clear();
  }

  /** Delays the response until a promise resolves. */
  waitFor(promise: Promise<void>): void {
    this.#confirmations.push(promise);
  }

  /** Builds the response once all changes are confirmed, with `fieldsOf` for each partition. */
  respond<F extends object>(fieldsOf: (result: PartitionResult) => F) {
    this.flush();
    const build = () => {
      const reserved = this.#reserveResponse();
      return reserved instanceof Promise
        ? reserved.then(() => this.#response(fieldsOf))
        : this.#response(fieldsOf);
    };
    return this.#confirmations.length === 0
      ? build()
      : Promise.all(this.#confirmations).then(build);
  }

  /** Records that are not sent from their files wait for a buffer. They stay acquired meanwhile. */
  #reserveResponse(): boolean | Promise<boolean> {
    const { connection, resources } = this.context;
    const sizeBytes = responseBufferBytes(
      [...this.#results.values()],
      ({ delivery }) => delivery?.records,
      connection.sendsFiles,
    );
    return sizeBytes === 0 || (resources?.reserveResponse(sizeBytes) ?? true);
  }

  #response<F extends object>(fieldsOf: (result: PartitionResult) => F) {
    const leaders = new CurrentLeaders(this.context, 0);
    const leaderOf = (
      { topicId, partitionIndex, fetchFailure, acknowledgeFailure }:
        PartitionResult,
    ) => {
      const failure = fetchFailure ?? acknowledgeFailure;
      if (failure === null) return NO_LEADER;
      return leaders.of(
        failure.errorCode,
        this.context.broker.partitions.findById(topicId, partitionIndex),
      ) ?? NO_LEADER;
    };
    const responses = Array.from(
      Map.groupBy(this.#results.values(), ({ topicId }) => topicId),
      ([topicId, results]) => ({
        topicId,
        partitions: results.map((result) =>
          Object.assign(fieldsOf(result), { currentLeader: leaderOf(result) })
        ),
      }),
    );
    return {
      throttleTimeMs: 0,
      errorCode: ErrorCode.NONE,
      acquisitionLockTimeoutMs: this.rules.lockDurationMs,
      refundsUnseen: this.#request.wantsRefunds === true,
      responses,
      nodeEndpoints: leaders.endpoints() ?? [],
    };
  }
}

/** The response of both APIs to an error of the whole request. */
export function shareFailure(failure: Failure) {
  return {
    ...failure,
    throttleTimeMs: 0,
    acquisitionLockTimeoutMs: 0,
    responses: [],
    nodeEndpoints: [],
  };
}
