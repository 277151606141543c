// The part of a Produce request that validates and recompresses its batches ahead of the
// append, on worker threads if that is worth it. It reads only the topic's config, and the
// append ignores a result whose config has been replaced.
//
// A small compressed batch can hide any amount of work, so the main thread decompresses
// only within a budget, and passes the rest to the threads.

import { KIB, MIB } from "../../platform/base/units.ts";
import type { TopicConfig } from "../../platform/config/topic/topic_config.ts";
import { LONG_WORK_US } from "../../platform/host/worker_pool.ts";
import {
  type InspectedAppend,
  validateOptions,
} from "../../log/prepare_append.ts";
import { batchMagic, batchSize } from "../../platform/record/batch_header.ts";
import { inspectProduced } from "../../platform/record/validate.ts";
import type { ValidateOptions } from "../../platform/record/validate_options.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import type { ProduceRequest } from "../../platform/wire/kafka/messages/produce.ts";
import type { HandlerContext } from "../api/context.ts";
import {
  compressionIdOf,
  costUsMax,
  type InspectionCost,
  inspectionCost,
} from "../workers/inspection_cost.ts";
import { errorOf } from "../workers/record_jobs.ts";
import type { RecordWorkers } from "../workers/record_workers.ts";
import { DECOMPRESSED_BYTES_MAX } from "../../platform/record/decompress.ts";

type Uses = "budgets" | "partitions" | "workers";

/** By the records of a partition. The append validates those that are missing. */
export type Inspections = ReadonlyMap<Uint8Array, InspectedAppend>;

/** A partition with less than this share of the pool's minimum is not worth a job. */
const JOB_SHARE_MIN = 1 / 20;

/** The budget for a batch never drops below this. */
const INLINE_BYTES_MIN = 4 * KIB;

/** Batches that expand further are checked one at a time, so memory does not grow with the threads. */
const PARALLEL_BYTES_MAX = 16 * MIB;

/** The last such check of each broker. */
const lastLargeJobs = new WeakMap<RecordWorkers, Promise<unknown>>();

interface Candidate {
  readonly records: Uint8Array;
  readonly config: TopicConfig;
  readonly options: ValidateOptions;
  readonly cost: InspectionCost;
}

/** @returns `null` if all is left to the append. The promise never rejects. */
export function inspectRequest(
  request: ProduceRequest,
  context: HandlerContext<Uses>,
): Inspections | Promise<Inspections> | null {
  const { workers } = context.broker;
  const { costUsMin } = workers;
  if (!workers.isEnabled || isCheap(request, context, costUsMin)) return null;
  const candidates = candidatesOf(request, context);
  const isAccepted = workers.accepts(
    candidates.reduce((sum, { cost }) => sum + cost.totalUs, 0),
  );
  const inspections = new Map<Uint8Array, InspectedAppend>();
  const jobs: Promise<void>[] = [];
  let budgetUs = LONG_WORK_US;
  for (const candidate of candidates) {
    const { records, config, cost } = candidate;
    if (!isAccepted || cost.totalUs < costUsMin * JOB_SHARE_MIN) {
      if (compressionIdOf(records) === 0) continue;
      const outcome = inspectWithin(budgetUs, candidate);
      budgetUs = outcome instanceof Error || !outcome
        ? 0
        : budgetUs - outcome.contentBytes * cost.byteUs;
      if (outcome !== undefined) {
        inspections.set(records, { config, outcome });
        continue;
      }
    }
    const costUs = isAccepted ? cost.totalUs : LONG_WORK_US;
    jobs.push(inspectOnThread(candidate, costUs, context, inspections));
  }
  if (jobs.length === 0) return inspections;
  return (jobs.length === 1 ? jobs[0] : Promise.all(jobs))
    .then(() => inspections);
}

/** The only cost for most uncompressed requests. */
function isCheap(
  { topicData }: ProduceRequest,
  { broker: { partitions } }: HandlerContext<Uses>,
  costUsMin: number,
): boolean {
  let totalUs = 0;
  for (const { name, partitionData } of topicData) {
    const config = partitions.configOf(name, partitionData);
    const mayRebuild = config?.["compression.type"] !== "producer";
    for (const { records } of partitionData) {
      if (records === null) continue;
      totalUs += costUsMax(records, mayRebuild);
      if (totalUs >= costUsMin) return false;
    }
  }
  return true;
}

/** Leaves out what the append is going to reject unread. */
function candidatesOf(
  { topicData }: ProduceRequest,
  { broker, authorizer, apiVersion }: HandlerContext<Uses>,
): Candidate[] {
  const append = {
    leaderEpoch: 0,
    nowMs: broker.host.clock.wallMs(),
    origin: "client",
    produceVersion: apiVersion,
  } as const;
  const candidates: Candidate[] = [];
  for (const { name, partitionData } of topicData) {
    if (!authorizer.sees("Write", "Topic", name)) continue;
    for (const { index, records } of partitionData) {
      const partition = broker.partitions.find(name, index);
      const config = partition?.isLeader ? partition.log?.config : undefined;
      if (records === null || config === undefined) continue;
      const options = validateOptions(0, config, append);
      const exceedsLimit = batchMagic(records) === 2 &&
        batchSize(records) > options.maxMessageBytes;
      if (exceedsLimit) continue;
      const cost = inspectionCost(records, options);
      candidates.push({ records, config, options, cost });
    }
  }
  return candidates;
}

/** @returns `undefined` if the records may need more time than that. */
function inspectWithin(
  budgetUs: number,
  { records, options, cost }: Candidate,
): InspectedAppend["outcome"] | undefined {
  const maxDecompressedBytes = Math.max(
    INLINE_BYTES_MIN,
    Math.floor(budgetUs / cost.byteUs),
  );
  try {
    return inspectProduced(records, { ...options, maxDecompressedBytes });
  } catch (error) {
    return isTooLarge(error) ? undefined : error as Error;
  }
}

function isTooLarge(outcome: unknown): boolean {
  return outcome instanceof KafkaError &&
    outcome.errorName === "MESSAGE_TOO_LARGE";
}

function inspectOnThread(
  { records, config, options }: Candidate,
  costUs: number,
  context: HandlerContext<Uses>,
  inspections: Map<Uint8Array, InspectedAppend>,
): Promise<void> {
  const { workers } = context.broker;
  const note = (outcome: InspectedAppend["outcome"]) =>
    void inspections.set(records, { config, outcome });
  const run = (options: ValidateOptions) =>
    workers
      .run("inspect", records, options, { costUs, owner: context.connection })
      .then(({ value, bytes, busyMs }) => {
        context.workerMs = (context.workerMs ?? 0) + busyMs;
        if (value !== null && "errorName" in value) note(errorOf(value));
        else note(value && { ...value, rebuilt: bytes });
      }, note);
  return run({ ...options, maxDecompressedBytes: PARALLEL_BYTES_MAX }).then(
    () => {
      if (!isTooLarge(inspections.get(records)?.outcome)) return;
      const maxDecompressedBytes = Math.min(
        DECOMPRESSED_BYTES_MAX,
        context.broker.budgets.decompressedBytes,
      );
      const job = Promise.resolve(lastLargeJobs.get(workers)).then(() =>
        run({ ...options, maxDecompressedBytes })
      );
      lastLargeJobs.set(workers, job);
      return job;
    },
  );
}
