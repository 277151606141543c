// Runs a capture: claims it, copies tables, follows the stream, and starts over after a failure.
//
// A copy happens at a point of the stream: the capture writes all changes before a snapshot, then
// the rows that still differ in that snapshot, and then the later changes.

import { createAdmin } from "../../client/admin.ts";
import { isTransient } from "../../client/client_error.ts";
import {
  AbortableTransactionError,
  FatalTransactionError,
} from "../../client/producer.ts";
import { backoffMs } from "../../platform/base/backoff.ts";
import { encodeHex } from "../../platform/base/bytes.ts";
import { withDeadline } from "../../platform/host/deadline.ts";
import { sleep } from "../../platform/host/host.ts";
import {
  type Lsn,
  PostgresError,
  type Snapshot,
} from "../../platform/host/postgres.ts";
import { WARN } from "../../platform/logging/logger.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import { requireOnTopics } from "../access/permissions.ts";
import { ExitCode } from "../cli/exit_code.ts";
import { ExitError } from "../cli/usage_error.ts";
import { LAST_WAIT_MS } from "../connection/wait_reporter.ts";
import { ensureTopic } from "../mirror/sink/producing.ts";
import { lostChangesError } from "./checks.ts";
import { copyTables } from "./copier.ts";
import { DivergedError } from "./cursor.ts";
import { Follower } from "./follower.ts";
import type { CaptureJob } from "./job.ts";
import { checkOwner, inspectChecked } from "./preflight.ts";
import { formatLsn } from "./sql_text.ts";
import { readState } from "./state.ts";
import { type Clients, Tracker } from "./tracker.ts";
import { CaptureWriter } from "./writer.ts";

const BACKOFF = { firstMs: 1000, maxMs: 10_000 };
/** An attempt that lasts this long resets the backoff. */
const HEALTHY_MS = 30_000;
/** With `--until-end`, about a minute of an outage. */
const FAILURE_COUNT_MAX = 9;
/** PostgreSQL writes an asynchronous commit within three times `wal_writer_delay`. */
const FLUSH_WAIT_MS = 600;
const SLOW_SNAPSHOT_MS = 5000;

/** Kafka's errors after which a new producer can continue. A timeout fences a producer too. */
const OF_LOST_PRODUCER =
  /^(PRODUCER_FENCED|INVALID_PRODUCER_|INVALID_TXN_STATE|TRANSACTION_ABORTABLE|UNKNOWN_PRODUCER_ID|OUT_OF_ORDER_SEQ)/;

function isRetriable(error: unknown): boolean {
  if (
    error instanceof AbortableTransactionError ||
    error instanceof FatalTransactionError
  ) return isRetriable(error.cause);
  // The checks of the next attempt tell a lasting problem of the database from an outage.
  return error instanceof PostgresError ||
    error instanceof KafkaError && OF_LOST_PRODUCER.test(error.errorName) ||
    error instanceof Error && isTransient(error);
}

export class Capture {
  readonly #job: CaptureJob;
  readonly #instance: string;
  #hasClaimed = false;
  #endLsn: Lsn | null = null;

  constructor(job: CaptureJob) {
    this.#job = job;
    this.#instance = encodeHex(job.host.randomBytes(8));
  }

  /** Runs until it is interrupted, or has reached its end. @returns Whether it has reached its end. */
  async run(): Promise<boolean> {
    const { host, interrupted, log, counts, isUntilEnd, names } = this.#job,
      { clock } = host;
    for (let failureCount = 0; !interrupted.aborted;) {
      const startMs = clock.monotonicMs();
      try {
        return await this.#attempt();
      } catch (error) {
        if (error instanceof DivergedError) {
          throw lostChangesError(
            "the database was restored: its WAL differs from what was captured",
            names,
          );
        }
        counts.errorCount++;
        if (
          !isRetriable(error) ||
          isUntilEnd && counts.errorCount >= FAILURE_COUNT_MAX
        ) throw error;
        if (interrupted.aborted) break;
        failureCount = clock.monotonicMs() - startMs >= HEALTHY_MS
          ? 1
          : failureCount + 1;
        const delayMs = backoffMs(BACKOFF, failureCount);
        log(
          `${(error as Error).message.replace(/\.$/, "")}; retrying in ${
            delayMs / 1000
          } s`,
          WARN,
        );
        await this.#untilStopped(sleep(clock, delayMs), 0);
      }
    }
    return false;
  }

  /** The result of `work`; `null` if it takes longer than `graceMs` after an interruption. */
  #untilStopped<T>(work: Promise<T>, graceMs: number): Promise<T | null> {
    const { interrupted, host: { clock } } = this.#job;
    const { promise, resolve, reject } = Promise.withResolvers<T | null>();
    const stop = (): void =>
      resolve(withDeadline(clock, graceMs, work, () => null));
    if (interrupted.aborted) stop();
    interrupted.addEventListener("abort", stop);
    work.then(resolve, reject);
    return promise.finally(() =>
      interrupted.removeEventListener("abort", stop)
    );
  }

  async #attempt(): Promise<boolean> {
    const { host, config, names, openSource, counts } = this.#job;
    const writer = new CaptureWriter(host, config, names);
    const clients = {
      writer,
      admin: createAdmin(host, new Map(config)),
      source: openSource(),
    };
    try {
      return await this.#untilStopped(
        this.#claim(clients).then((tracker) => this.#work(tracker)),
        LAST_WAIT_MS,
      ) ?? false;
    } finally {
      counts.isConnected = false;
      clients.source.close();
      clients.admin.close();
      await writer.close();
    }
  }

  /** Becomes the only instance, and takes the slot. */
  async #claim(clients: Clients): Promise<Tracker> {
    const job = this.#job, { names } = job, { source, admin, writer } = clients;
    if (this.#hasClaimed) {
      const { progress } = await readState(admin, names.stateTopic, "recent");
      if (progress !== null && progress.instance !== this.#instance) {
        job.counts.hasSlot = false;
        const event = progress.isRemoved
          ? "was removed"
          : "was taken over by another instance";
        throw new ExitError(
          ExitCode.REFUSED,
          `the capture ${names.name} ${event}, so this instance stops`,
        );
      }
    }
    await ensureTopic(admin, { name: names.stateTopic, replicas: null });
    await writer.fence();
    const stored = await readState(admin, names.stateTopic, "exact");
    const inspection = await inspectChecked(job, source),
      { systemId, database, timeMs } = inspection.server;
    checkOwner(job, stored, inspection);
    const progress = stored.progress?.isRemoved === false
      ? { ...stored.progress, instance: this.#instance }
      : {
        instance: this.#instance,
        systemId,
        database,
        format: job.formatName,
        isRemoved: false,
        publicationId: null,
        position: null,
        currentMs: timeMs,
      };
    const tracker = new Tracker(
      job,
      clients,
      { ...stored, progress },
      inspection,
    );
    await tracker.commit();
    this.#hasClaimed = true;
    await source.releaseSlot(names.slot);
    await tracker.refresh();
    // A new topic is not read at first, and a later denial would leave the slot unattended.
    await requireOnTopics(admin, "Read", [...tracker.topics, names.stateTopic]);
    job.counts.isConnected = true;
    return tracker;
  }

  async #work(tracker: Tracker): Promise<boolean> {
    const { interrupted, log, names, counts } = this.#job;
    const isInterrupted = (): boolean => interrupted.aborted;
    const needsCopy = (): boolean => tracker.topicsToCopy.length > 0;
    let startLsn = tracker.inspection.slot?.confirmedLsn ?? null;
    if (tracker.progress.position === null) {
      // A slot without a position is from a start that was killed.
      const snapshot = startLsn === null
        ? await this.#snapshot(tracker, "permanent")
        : null;
      startLsn ??= snapshot!.lsn;
      counts.hasSlot = true;
      await tracker.commit({
        publicationId: tracker.inspection.publication!.id,
        position: { lsn: startLsn, last: null },
      });
      log(`Created the slot ${names.slot}`);
      if (snapshot !== null) await copyTables(tracker, snapshot);
    }
    const endLsn = this.#endLsn ??= await this.#findEnd(tracker);
    while (!isInterrupted()) {
      const follower = await Follower.open(tracker, startLsn!);
      let snapshot: Snapshot;
      try {
        if (!needsCopy()) {
          log(
            `Following the changes from ${
              formatLsn(tracker.progress.position!.lsn)
            }`,
          );
          await follower.follow(endLsn, () => isInterrupted() || needsCopy());
          if (!needsCopy()) return !isInterrupted();
        }
        // A snapshot holds back VACUUM, so the backlog comes first.
        await tracker.refresh();
        await follower.follow(
          tracker.inspection.server.flushedLsn,
          isInterrupted,
        );
        if (isInterrupted()) break;
        snapshot = await this.#snapshot(tracker, "temporary");
        await follower.follow(snapshot.lsn, isInterrupted);
      } finally {
        await follower.close();
      }
      await copyTables(tracker, snapshot);
      startLsn = tracker.progress.position!.lsn;
    }
    return false;
  }

  async #snapshot(
    { clients }: Tracker,
    kind: "permanent" | "temporary",
  ): Promise<Snapshot> {
    const { host, log, names } = this.#job;
    const cancel = host.clock.after(
      SLOW_SNAPSHOT_MS,
      () =>
        log(
          "The copy waits for transactions that were open when it began; see xact_start in pg_stat_activity",
          WARN,
        ),
    );
    return await clients.source.createSlot(names.slot, kind).finally(cancel);
  }

  /** A position after every transaction that has committed by now. */
  async #findEnd({ clients }: Tracker): Promise<Lsn> {
    const { host: { clock }, names, isUntilEnd } = this.#job;
    if (!isUntilEnd) return Infinity;
    const deadlineMs = clock.monotonicMs() + FLUSH_WAIT_MS;
    let { server } = await clients.source.inspect(names.slot, []);
    for (
      const { insertedLsn } = server;
      server.flushedLsn < insertedLsn && clock.monotonicMs() < deadlineMs;
    ) {
      await sleep(clock, 50);
      ({ server } = await clients.source.inspect(names.slot, []));
    }
    return server.flushedLsn;
  }
}
