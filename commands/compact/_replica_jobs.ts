// Compacts each replica of some partitions up to the current high watermark.

import { Admin } from "../../core/client/admin.ts";
import type { CommandContext } from "../../core/tools/cli/command.ts";
import type { CompactionDescription } from "../../core/client/admin/compaction.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { ExitError } from "../../core/tools/cli/usage_error.ts";
import { KafkaError } from "../../core/platform/wire/kafka/errors.ts";
import type { PartitionResult } from "../../core/client/leader_calls.ts";
import {
  partitionKey,
  type TopicPartition,
} from "../../core/client/metadata.ts";
import { asError } from "../../core/client/client_error.ts";
import { boundsOf } from "../../core/tools/groups/groups.ts";
import {
  BACKGROUND_BACKOFF_MS,
  nextBackoffMs,
} from "../../core/platform/base/backoff.ts";
import { servedByKq } from "./_compaction.ts";
import { sleep } from "../../core/platform/host/host.ts";
import { StatusLine } from "../../core/tools/cli/status_line.ts";

/** The compaction of one replica. */
export interface ReplicaJob extends TopicPartition {
  readonly broker: number;
  readonly isLeader: boolean;
  /** The replica must be compacted below this offset. */
  readonly goalOffset: number;
  /** 0 while no request is in progress. */
  requestId: number;
  attemptCount: number;
  retryAtMs: number;
  description: CompactionDescription | null;
  error: Error | null;
  isOver: boolean;
}

/** The cleaner skips a segment with uncommitted records, and a follower's high watermark lags by one fetch. */
const ATTEMPTS_MAX = 3;
const PROGRESS_EVERY_MS = 1000;

/** One job for each replica. Those that cannot run have their error already. */
export async function planJobs(
  admin: Admin,
  partitions: readonly TopicPartition[],
): Promise<ReplicaJob[]> {
  const wanted = new Set(partitions.map(partitionKey));
  const [{ nodes }, topics] = await Promise.all([
    admin.describeCluster(),
    admin.describeTopics([...new Set(partitions.map(({ topic }) => topic))]),
  ]);
  for (const { error } of topics) if (error !== null) throw error;
  const described = topics.flatMap((topic) => topic.partitions).filter((each) =>
    wanted.has(partitionKey(each))
  );
  servedByKq(
    await admin.describeCompaction(
      described.filter(({ leader }) => leader >= 0).slice(0, 1),
    ),
  );
  const bounds = await boundsOf(
    admin,
    described.filter(({ leader }) => leader >= 0),
  );
  return described.flatMap(({ topic, partition, leader, replicas }) => {
    const found = bounds.get(partitionKey({ topic, partition }));
    return replicas.map((broker): ReplicaJob => {
      const error = !nodes.some(({ id }) => id === broker)
        ? new KafkaError(
          "BROKER_NOT_AVAILABLE",
          "the broker is offline, and its replica keeps the old records",
        )
        : found === undefined
        ? new KafkaError("LEADER_NOT_AVAILABLE", "the partition has no leader")
        : found.error;
      return {
        topic,
        partition,
        broker,
        isLeader: broker === leader,
        goalOffset: found?.end ?? 0,
        requestId: 0,
        attemptCount: 0,
        retryAtMs: 0,
        description: null,
        error,
        isOver: error !== null,
      };
    });
  });
}

/** For a dry run: fails the jobs that the brokers would reject because of `cleanup.policy`. */
export async function failUncompacted(
  admin: Admin,
  jobs: readonly ReplicaJob[],
): Promise<void> {
  const open = jobs.filter(({ isOver }) => !isOver);
  for (const [brokerId, own] of Map.groupBy(open, ({ broker }) => broker)) {
    const described = await admin.describeCompaction(own, { brokerId });
    described.forEach(({ error, value }, index) => {
      if (value?.isCompacted) return;
      end(
        own[index],
        error ?? new KafkaError(
          "POLICY_VIOLATION",
          `the topic's cleanup.policy does not include "compact"`,
        ),
      );
    });
  }
}

/** @throws {ExitError} If jobs are still open after `waitMs`. */
export async function runJobs(
  context: CommandContext,
  admin: Admin,
  jobs: readonly ReplicaJob[],
  waitMs: number,
): Promise<void> {
  const { clock } = context.host;
  const startMs = clock.monotonicMs();
  let reportedMs = startMs;
  const line = new StatusLine(context, PROGRESS_EVERY_MS);
  for (let backoffMs = 20;; backoffMs = nextBackoffMs(backoffMs, 500)) {
    const open = Map.groupBy(
      jobs.filter(({ isOver }) => !isOver),
      ({ broker }) => broker,
    );
    await Promise.all(
      [...open].map(([brokerId, own]) =>
        advance(admin, brokerId, own).catch((error) => {
          for (const job of own) if (!job.isOver) end(job, asError(error));
        })
      ),
    );
    if (jobs.every(({ isOver }) => isOver)) return line.end();
    const nowMs = clock.monotonicMs();
    if (nowMs - startMs >= waitMs) {
      throw new ExitError(
        ExitCode.TIMED_OUT,
        `${progressOf(jobs)}, after ${waitMs / 1000} s; compaction continues`,
      );
    }
    if (nowMs - reportedMs >= PROGRESS_EVERY_MS) {
      line.show(progressOf(jobs));
      reportedMs = nowMs;
    }
    await sleep(clock, backoffMs);
  }
}

async function advance(
  admin: Admin,
  brokerId: number,
  jobs: readonly ReplicaJob[],
): Promise<void> {
  const { clock } = admin.cluster.host;
  const due = jobs.filter(({ requestId, retryAtMs }) =>
    requestId === 0 && retryAtMs <= clock.monotonicMs()
  );
  const started = due.length === 0
    ? []
    : await admin.compactPartitions(due, { brokerId });
  started.forEach(({ error, value }, index) => {
    if (error !== null) return end(due[index], error);
    due[index].requestId = value!;
    due[index].attemptCount++;
  });
  const running = jobs.filter(({ requestId }) => requestId !== 0);
  if (running.length === 0) return;
  const described = await admin.describeCompaction(running, { brokerId });
  running.forEach((job, index) =>
    update(job, described[index], clock.monotonicMs())
  );
}

function update(
  job: ReplicaJob,
  { error, value }: PartitionResult<CompactionDescription>,
  nowMs: number,
): void {
  job.description = value;
  if (value === null) return end(job, error);
  if (value.endedRequestId < job.requestId) {
    if (value.openRequestId === 0) {
      end(
        job,
        new Error("the broker restarted or the replica was replaced: retry"),
      );
    }
    return;
  }
  const { requestError, cleanOffset } = value;
  if (
    requestError !== null || cleanOffset < 0 || cleanOffset >= job.goalOffset
  ) return end(job, requestError);
  job.requestId = 0;
  job.retryAtMs = nowMs + BACKGROUND_BACKOFF_MS;
  if (job.attemptCount < ATTEMPTS_MAX) return;
  end(
    job,
    new KafkaError(
      "OFFSET_NOT_AVAILABLE",
      `offsets ${cleanOffset} to ${
        job.goalOffset - 1
      } were not compacted: min.compaction.lag.ms or an open transaction holds them back, or the replica is not in sync`,
    ),
  );
}

function end(job: ReplicaJob, error: Error | null): void {
  job.error = error;
  job.isOver = true;
}

function progressOf(jobs: readonly ReplicaJob[]): string {
  const overCount = jobs.filter(({ isOver }) => isOver).length;
  const running = jobs.filter(({ isOver, description }) =>
    !isOver && description?.isRunning
  );
  const now = running.map(({ topic, partition, broker, description }) => {
    const { readBytes, totalBytes } = description!;
    const percent = Math.floor(100 * readBytes / Math.max(totalBytes, 1));
    return `, ${topic}:${partition} on broker ${broker} ${
      Math.min(percent, 100)
    } % of ${totalBytes} bytes`;
  });
  return `${overCount} of ${jobs.length} replicas compacted${now.join("")}`;
}
