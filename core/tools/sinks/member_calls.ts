// The calls of an export or a loader to its group coordinator and its store, with retries through an outage.

import { isExpulsion } from "../../client/group/membership.ts";
import type {
  CommittedOffset,
  GroupConsumer,
  OffsetToCommit,
} from "../../client/group_consumer.ts";
import type { TopicPartition } from "../../client/metadata.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import type { CommandContext } from "../cli/command.ts";
import { isTransient, type Job, retrying } from "../transfer/retries.ts";

export interface MemberOptions {
  readonly group: string;
  /** Whether the partitions are assigned manually, without joining the group. */
  readonly isByHand: boolean;
  readonly retryTimeoutMs: number;
}

export class MemberCalls {
  /** True from a call that the group rejected until the consumer has given up its partitions. */
  isExpelled = false;
  readonly group: string;
  readonly #interrupted: AbortSignal;
  readonly #job: Job;
  readonly #isByHand: boolean;

  constructor(
    { host, note, interrupted }: CommandContext,
    readonly consumer: GroupConsumer,
    { group, isByHand, retryTimeoutMs }: MemberOptions,
  ) {
    this.group = group;
    this.#isByHand = isByHand;
    this.#interrupted = interrupted;
    this.#job = {
      clock: host.clock,
      note,
      // After an interrupt, each call still gets one attempt.
      interrupted: new AbortController().signal,
      retryTimeoutMs,
    };
  }

  retrying<T>(call: () => Promise<T>): Promise<T> {
    return retrying(
      this.#job,
      call,
      (error) =>
        isTransient(error) && !this.#interrupted.aborted &&
        // The consumer has already retried until its timeout, so the topic is gone.
        !(error instanceof KafkaError &&
          error.errorName === "UNKNOWN_TOPIC_OR_PARTITION"),
    );
  }

  /** @returns False if other members may own the partitions by now. */
  async commit(offsets: readonly OffsetToCommit[]): Promise<boolean> {
    return await this.#asMember(() => this.consumer.commitSync(offsets)) !==
      null;
  }

  /** @returns `null` if other members may own the partitions by now. */
  committed(
    partitions: readonly TopicPartition[],
  ): Promise<CommittedOffset[] | null> {
    return this.#asMember(() => this.consumer.committed(partitions));
  }

  async #asMember<T>(call: () => Promise<T>): Promise<T | null> {
    if (this.isExpelled) return null;
    try {
      return await this.retrying(call);
    } catch (error) {
      // Without a membership, no rebalance follows.
      if (this.#isByHand) throw error;
      if (!(error instanceof KafkaError && isExpulsion(error))) throw error;
      this.isExpelled = true;
      return null;
    }
  }
}
