// The fetching half of a ShareFetch: acquires records from the partitions of a session,
// and waits for some if there are none.

import type { WaitList } from "../../../replication/replicas/purgatory.ts";
import { Acquisition } from "../../../coordinators/share/acquisition.ts";
import type {
  SessionPartition,
  ShareSession,
} from "../../../coordinators/share/share_sessions.ts";
import { ErrorCode } from "../../../platform/wire/kafka/errors.ts";
import type { ShareFetchRequest } from "../../../platform/wire/kafka/messages/share_fetch.ts";
import { rejectionOf } from "../../common/error_response.ts";
import { quotaUserOf, waitBeforeFetch } from "../../quotas/client_throttle.ts";
import type { SharePartitionLeader } from "../../share_partitions/share_partition_leader.ts";
import type { ShareRequest } from "./share_request.ts";

const RECORD_LIMIT_MODE = 1;
/** Errors are slow. Further partitions that the broker lacks get theirs once the client has dropped these. */
const FAILURES_MAX = 1000;

export class SessionFetch {
  readonly #request: ShareFetchRequest;
  readonly #share: ShareRequest;
  readonly #session: ShareSession;
  readonly #partitions: readonly SessionPartition[];
  readonly #maxBytes: number;
  /** The leaders that the last attempt visited. */
  #leaders: SharePartitionLeader[] = [];
  /** Whether there is something to send now. */
  #isDone = false;

  constructor(
    request: ShareFetchRequest,
    share: ShareRequest,
    session: ShareSession,
  ) {
    this.#request = request;
    this.#share = share;
    this.#session = session;
    // Each request starts at another partition, so that a busy one starves no other.
    const partitions = [...session.partitions.values()];
    this.#partitions = [
      ...partitions.splice(session.epoch % partitions.length),
      ...partitions,
    ];
    const { config, responseBudgetBytes } = share.context.broker;
    this.#maxBytes = Math.min(
      request.maxBytes,
      config["fetch.max.bytes"],
      responseBudgetBytes(),
    );
  }

  /**
   * Fills the request's results.
   *
   * @param hasNewPartitions Whether the request added partitions to the session.
   * @returns `null` if that is done already.
   */
  run(hasNewPartitions: boolean): Promise<void> | null {
    const { maxWaitMs } = this.#request;
    if (this.#partitions.length === 0 || this.#attempt(maxWaitMs <= 0)) {
      return null;
    }
    this.#share.flush();
    for (const leader of this.#leaders) leader.verify(hasNewPartitions);
    if (maxWaitMs <= 0) return null;
    const lists = this.#leaders.flatMap((
      leader,
    ): WaitList[] => [leader.waiters, leader.partition.readers]);
    return new Promise((resolve, reject) => {
      const finish = (isLast: boolean): boolean => {
        try {
          if (!this.#attempt(isLast) && !isLast) return false;
          resolve();
        } catch (error) {
          reject(error);
        }
        return true;
      };
      const { broker, resources } = this.#share.context;
      const wait = broker.purgatory.add(
        {
          wake: () => finish(false),
          expire: () => finish(true),
        },
        lists,
        maxWaitMs,
      );
      resources?.onPollEnd(() => wait.expire());
    });
  }

  /** Returns whether the response is due. The last attempt ignores `minBytes`. */
  #attempt(isLast: boolean): boolean {
    if (!this.#session.isOpen || !this.#share.context.connection.isReading) {
      return true;
    }
    const { rules, context } = this.#share, { quotas } = context.broker;
    // Acquired records cannot be withheld afterwards, so the quota is checked first.
    if (waitBeforeFetch(context, 0) > 0) return true;
    const user = quotas.has("consumer_byte_rate") ? quotaUserOf(context) : null;
    const maxBytes = Math.min(
      this.#maxBytes,
      user === null ? Infinity : quotas.fetchBytesLeft(user),
    );
    const minBytes = Math.min(this.#request.minBytes, maxBytes);
    if (minBytes > 1 && !isLast) {
      let availableBytes = 0;
      this.#eachLeader((leader) =>
        availableBytes += leader.availableBytes(
          this.#acquisition(1),
          rules,
          minBytes,
        )
      );
      if (availableBytes < minBytes) return this.#isDone;
    }
    let recordsLeft = this.#request.maxRecords;
    let sizeBytes = 0;
    this.#eachLeader((leader, { topicId, partition }) => {
      if (recordsLeft <= 0) return;
      const acquisition = this.#acquisition(recordsLeft);
      const found = leader.acquire(acquisition, rules, {
        maxBytes: maxBytes - sizeBytes,
        minOneBatch: sizeBytes === 0,
      });
      this.#isDone ||= found?.isInterrupted === true;
      if (found === null || acquisition.recordCount === 0) return;
      const { records, writer } = found;
      const result = this.#share.resultOf(topicId, partition);
      result.delivery = { records, acquired: acquisition.acquired };
      // The locks were lost with the state; the consumer simply fetches again.
      this.#share.dependOn(writer, () => result.delivery = null);
      this.#share.context.broker.metrics.fetched(
        leader.partition.topic,
        records.sizeBytes,
      );
      recordsLeft -= acquisition.recordCount;
      sizeBytes += records.sizeBytes;
      this.#isDone = true;
    });
    // The response waits for a write, during which the user's other connections fetch too.
    if (user !== null) quotas.use("consumer_byte_rate", user, sizeBytes);
    return this.#isDone;
  }

  /** Visits the partitions that this broker leads, and notes the errors of all. */
  #eachLeader(
    visit: (leader: SharePartitionLeader, wanted: SessionPartition) => unknown,
  ): void {
    const share = this.#share;
    const { broker } = share.context;
    const { groupId } = share.caller;
    this.#leaders = [];
    let failureCount = 0;
    for (const wanted of this.#partitions) {
      const { topicId, partition } = wanted;
      if (
        failureCount >= FAILURES_MAX &&
        broker.partitions.findById(topicId, partition) === undefined
      ) continue;
      try {
        const leader = broker.shares.leaderOf(
          groupId,
          share.partitionOf(topicId, partition),
        );
        this.#leaders.push(leader);
        visit(leader, wanted);
        if (wanted.errorCode === ErrorCode.NONE || leader.state === null) {
          continue;
        }
        wanted.errorCode = ErrorCode.NONE;
        share.resultOf(topicId, partition).fetchFailure = null;
      } catch (error) {
        failureCount++;
        const failure = rejectionOf(
          error,
          broker,
          `fetch for share group "${groupId}"`,
        );
        const result = share.resultOf(topicId, partition);
        if (result.fetchFailure === null) {
          broker.metrics.share.failedFetchRequests.count++;
        }
        result.fetchFailure = failure;
        // A lasting error must not make the consumer spin.
        this.#isDone ||= failure.errorCode !== wanted.errorCode;
        wanted.errorCode = failure.errorCode;
      }
    }
  }

  #acquisition(maxRecords: number): Acquisition {
    return new Acquisition({
      memberId: this.#share.caller.memberId,
      nowMs: this.#share.context.broker.host.clock.monotonicMs(),
      maxRecords,
      batchSize: this.#request.batchSize,
      isStrict: this.#request.shareAcquireMode === RECORD_LIMIT_MODE,
    });
  }
}
