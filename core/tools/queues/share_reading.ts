// Shared code of the commands that read as a member of a share group.

import type { CommandContext } from "../cli/command.ts";
import { ExitError, UsageError } from "../cli/usage_error.ts";
import { Admin } from "../../client/admin.ts";
import {
  asError,
  isRetriable,
  isTransient,
} from "../../client/client_error.ts";
import {
  createShareConsumer,
  type ShareConsumer,
  type ShareRecord,
} from "../../client/share/share_consumer.ts";
import { NOT_FOR_SHARE_GROUPS } from "../../client/share/share_settings.ts";
import { INT_MAX } from "../../platform/config/row.ts";
import { errorText } from "../cli/item_errors.ts";
import { SHARE } from "../groups/group_positions.ts";
import { partitionsOf } from "../topics/topic_partitions.ts";
import { LAST_WAIT_MS, sayingWaits } from "../connection/wait_reporter.ts";
import { ExitCode } from "../cli/exit_code.ts";
import { partitionKey } from "../../client/metadata.ts";
import { setUpShareGroup, type ShareGroupSetup } from "./share_group_setup.ts";

/** How long no record must have arrived before the remaining lag is reported. */
const REPORT_LAG_MS = 10_000;
/** How long no record must have arrived before the lag is checked. */
const QUIET_MS = 500;
/** A partition that has no start offset after this long has no records for the group. */
const NO_START_MS = 5000;

export interface ShareReading extends ShareGroupSetup {
  /** How long `isEmpty` waits for an unavailable partition or coordinator. Default: forever. */
  readonly patienceMs?: number;
}

/** A share consumer with explicit acknowledgements, a strict record limit and lock renewal. */
export class ShareReader {
  readonly consumer: ShareConsumer;
  readonly #context: CommandContext;
  readonly #reading: ShareReading;
  readonly #admin: Admin;
  /** The time since which partitions have been assigned and no record has arrived. */
  #quietSinceMs: number;
  /** Since when the cluster cannot tell whether records are left. */
  #blockedSinceMs: number | null = null;
  #hasReportedObstacle = false;
  #isFailing = false;
  #hasReportedLag = false;

  constructor(context: CommandContext, reading: ShareReading) {
    this.#context = context;
    this.#reading = reading;
    // A profile may have settings for consumer groups.
    const config = [...reading.config].filter(([key]) =>
      !(key in NOT_FOR_SHARE_GROUPS)
    );
    this.consumer = createShareConsumer(
      context.host,
      new Map([
        ["allow.auto.create.topics", "false"],
        ["max.poll.interval.ms", `${INT_MAX}`],

        ...config,
        ["group.id", reading.group],
        ["share.acknowledgement.mode", "explicit"],
        ["share.acquire.mode", "record_limit"],
      ]),
    );
    this.#admin = new Admin(this.consumer.cluster);
    this.#quietSinceMs = context.host.clock.monotonicMs();
  }

  /** Checks the topics and the group, and subscribes. */
  start(): Promise<void> {
    const { group, topics } = this.#reading;
    const admin = this.#admin;
    return sayingWaits(this.#context, admin.cluster, async () => {
      await partitionsOf(
        admin,
        topics.map((topic) => ({ topic, partitions: null })),
      );
      const [{ value }] = await admin.describeGroups([group]);
      if (value !== null && value.type !== SHARE) {
        throw new UsageError(
          `${group} is a consumer group, not a share group: choose another name`,
        );
      }
      await setUpShareGroup(
        this.#context,
        admin,
        this.#reading,
        value === null,
      );
      this.consumer.subscribe(topics);
    });
  }

  /** Like the consumer's `poll`, but it tolerates an unavailable cluster. */
  async poll(timeoutMs: number, maxRecords: number): Promise<ShareRecord[]> {
    let records: ShareRecord[] = [];
    try {
      records = await this.consumer.poll(timeoutMs, { maxRecords });
    } catch (error) {
      if (!isRetriable(error)) throw error;
      if (!this.#isFailing) {
        this.#context.note(`waiting: ${errorText(asError(error))}`);
      }
      this.#isFailing = true;
    }
    if (records.length > 0) {
      this.#isFailing = false;
      this.#blockedSinceMs = null;
    }
    if (records.length > 0 || this.consumer.assignment.length === 0) {
      this.#quietSinceMs = this.#context.host.clock.monotonicMs();
    }
    return records;
  }

  /** Why records may be missing although none arrive; `null` if the cluster is available. */
  async obstacle(): Promise<string | null> {
    const { group, topics } = this.#reading;
    if (this.consumer.assignment.length === 0) {
      return `the coordinator of group ${group} has assigned no partitions`;
    }
    try {
      const offline = (await this.#admin.describeTopics(topics))
        .flatMap(({ partitions }) => partitions).filter(({ leader }) =>
          leader < 0
        );
      if (offline.length > 0) {
        return `no leader for ${offline.map(partitionKey).join(", ")}`;
      }
      const [{ error }] = await this.#admin.listShareGroupOffsets([group]);
      if (error !== null) throw error;
      return null;
    } catch (error) {
      if (!isRetriable(error)) throw error;
      return errorText(asError(error));
    }
  }

  /**
   * Whether the group has finished all records of the topics, by any of its members.
   *
   * @throws {ExitError} If that has been unknown for `patienceMs`.
   */
  async isEmpty(): Promise<boolean> {
    const { group, topics } = this.#reading;
    const quietMs = this.#context.host.clock.monotonicMs() - this.#quietSinceMs;
    if (quietMs < QUIET_MS && this.consumer.assignment.length > 0) return false;
    // The group has no offsets in a partition that was offline from the start.
    if (await this.#isBlocked()) return false;
    const [{ error, value }] = await this.#admin.listShareGroupOffsets([group])
      .catch((error) => [{ error: asError(error), value: null }]);
    if (isRetriable(error)) return false;
    if (error !== null) throw error;
    const own = value!.filter(({ topic }) => topics.includes(topic));
    for (const { error } of own) {
      if (error !== null && !isTransient(error)) throw error;
    }
    const lag = own.reduce((sum, { lag }) => sum + Math.max(0, lag ?? 0), 0);
    if (lag > 0 && quietMs >= REPORT_LAG_MS && !this.#hasReportedLag) {
      this.#hasReportedLag = true;
      this.#context.note(
        `waiting for a lag of ${lag}: the records are locked by other members or delayed, or the broker cannot read them or write them to the dead-letter topic (kq doctor)`,
      );
    }
    return own.length > 0 &&
      own.every(({ startOffset, lag, error }) =>
        error === null &&
        (lag === 0 || (startOffset < 0 && quietMs >= NO_START_MS))
      );
  }

  close(): Promise<void> {
    return this.consumer.close({ timeoutMs: LAST_WAIT_MS });
  }

  async #isBlocked(): Promise<boolean> {
    const { patienceMs = Infinity } = this.#reading;
    const reason = await this.obstacle();
    const nowMs = this.#context.host.clock.monotonicMs();
    if (reason === null) {
      // A partition that is back needs time for its first fetch.
      const wasBlocked = this.#blockedSinceMs !== null;
      if (wasBlocked) this.#quietSinceMs = nowMs;
      this.#blockedSinceMs = null;
      return wasBlocked;
    }
    const blockedMs = nowMs - (this.#blockedSinceMs ??= nowMs);
    if (blockedMs >= patienceMs) {
      throw new ExitError(
        ExitCode.TIMED_OUT,
        `the result is incomplete: gave up after ${patienceMs} ms: ${reason}`,
      );
    }
    if (blockedMs >= REPORT_LAG_MS && !this.#hasReportedObstacle) {
      this.#hasReportedObstacle = true;
      this.#context.note(`waiting: ${reason}`);
    }
    return true;
  }
}
