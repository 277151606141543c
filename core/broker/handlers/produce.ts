// Produce (key 0): appends what producers send, partition by partition.
//
//   acks    the response is sent
//   0       never; an error closes the connection, the only way to report it
//   1       when the leader has written it
//   -1      when every in-sync replica has it on its disk
//
// `durabilityOf` in `core/log/journal/` has the settings that change this. While a disk has a backlog, a
// connection that writes to it is not read until its records are written. While its queue is
// full, appends wait.
//
// Records in a transaction are appended once its coordinator knows of the
// partition (see `verify_transaction.ts`).
//
// Source: Kafka protocol guide; KIP-467 (errors of single records), KIP-951
// (the new leader in the answer), KIP-890 (verification).

import { KIB, MIB } from "../../platform/base/units.ts";
import { giveWay } from "../../platform/host/host.ts";
import { RejectedRecordsError } from "../../platform/record/validate_checks.ts";
import { FrameError } from "../../platform/rpc/frame_reader.ts";
import { ErrorCode, KafkaError } from "../../platform/wire/kafka/errors.ts";
import {
  type ProduceRequest,
  produceRequest,
  produceResponse,
} from "../../platform/wire/kafka/messages/produce.ts";
import type { InferInput } from "../../platform/wire/kafka/schema.ts";
import { type HandlerContext, serve } from "../api/context.ts";
import { nameOrId } from "../dispatch/topic_ids.ts";
import { dropDuplicatePartitions } from "./produce_duplicates.ts";
import { CurrentLeaders } from "../fetch/current_leaders.ts";
import { failureOf, rejectionOf } from "../common/error_response.ts";
import { countAppended, countRejected } from "../monitor/traffic.ts";
import type {
  Appended,
  Partition,
} from "../../replication/replicas/partition.ts";
import {
  CoordinatorBusyError,
  type ProducedTransaction,
  verifyProduced,
} from "./transactions/produce_transactions.ts";
import {
  isOnAllReplicas,
  ReplicationWait,
} from "../../replication/replicas/leader/await_replication.ts";
import { produceOrder } from "../api/request_order.ts";
import { type Inspections, inspectRequest } from "./inspect_request.ts";
import type { AppendSource, Reviews } from "../append/admission.ts";
import { hasFullQueue, queueWait } from "../append/write_queue.ts";
import {
  describeRejection,
  noteRejectedAppend,
  noteUnconfirmedAppend,
  unconfirmedFailure,
} from "../common/request_events.ts";
import type { TopicWrites } from "../common/topic_writes.ts";

type Uses =
  | "admission"
  | "budgets"
  | "logDirs"
  | "metrics"
  | "partitions"
  | "producerIds"
  | "purgatory"
  | "remoteCoordinators"
  | "transactions"
  | "workers";

type Response = InferInput<typeof produceResponse>;
type PartitionData =
  ProduceRequest["topicData"][number]["partitionData"][number];
type TopicResponse = Response["responses"][number];
type PartitionResponse = TopicResponse["partitionResponses"][number];

/** Errors for records that reached the log; their responses include the log start offset. */
const JUDGED_BY_LOG: ReadonlySet<number> = new Set([
  ErrorCode.INVALID_RECORD,
  ErrorCode.INVALID_TIMESTAMP,
  ErrorCode.UNSUPPORTED_COMPRESSION_TYPE,
  ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
  ErrorCode.INVALID_PRODUCER_EPOCH,
  ErrorCode.NOT_ENOUGH_REPLICAS,
]);

/** Errors of a transaction's verification, after which the log itself rejects later batches as out of order. */
const UNVERIFIED: ReadonlySet<number> = new Set([
  ErrorCode.TRANSACTION_ABORTABLE,
  ErrorCode.INVALID_TXN_STATE,
]);

/** First version whose response names the current leader. */
const LEADERS_SINCE = 10;

/** Other clients are served after this much of a request is appended. */
const SLICE_BYTES = 8 * MIB;
/** An append costs about as much as copying this many bytes. */
const APPEND_BYTES = 16 * KIB;

const ACKS_NONE = 0;
const ACKS_ALL = -1;

/** The outcome for one partition's records. */
type Outcome =
  | {
    readonly kind: "appended";
    readonly partition: Partition;
    readonly appended: Appended;
  }
  | {
    /** The records were appended, but the wait for the disk or the replicas failed. They may stay. */
    readonly kind: "unconfirmed";
    readonly appended: Appended;
    readonly error: unknown;
  }
  | { readonly kind: "refused"; readonly error: unknown };

interface PartitionResult {
  readonly topic: string;
  readonly index: number;
  outcome: Outcome;
}

export const produce = serve(produceRequest, produceResponse, {
  versions: [0, 13],
  borrowsFrame: true,
  requires: "each",
  handle: (request, context: HandlerContext<Uses>) => {
    dropDuplicatePartitions(request);
    const isValid = areAcksValid(request);
    // It starts at once, while earlier requests of the connection still wait.
    const inspections = isValid ? inspectRequest(request, context) : null;
    return produceOrder.pass(
      context.connection,
      () =>
        isValid
          ? append(request, context, prepare(request, context, inspections))
          : rejectAcks(request),
      (results) => respondByAcks(request, context, results),
    );
  },
  failure: (failure, request, context) => {
    if (request === null || request.acks === ACKS_NONE) return null;
    const error = KafkaError.ofCode(failure.errorCode, failure.errorMessage);
    const { rejected } = context.broker.admission;
    for (const { name, partitionData } of request.topicData) {
      for (const { index, records } of partitionData) {
        rejected.add(nameOrId(name), index, records, error);
      }
    }
    return respond(context, rejectAll(request, error));
  },
});

/** The results of the checks that a request may have to wait for before its append. */
interface Checks {
  readonly inspections: Inspections | null;
  readonly reviews: Reviews | null;
  readonly transaction: ProducedTransaction | null;
}

const UNCHECKED: Checks = {
  inspections: null,
  reviews: null,
  transaction: null,
};

function prepare(
  request: ProduceRequest,
  context: HandlerContext<Uses>,
  inspections: Inspections | Promise<Inspections> | null,
): Checks | Promise<Checks> {
  if (inspections instanceof Promise) {
    return inspections.then((done) => prepare(request, context, done));
  }
  const reviewing = context.broker.admission.review(
    request.topicData,
    context.authorizer,
  );
  return reviewing === null
    ? verify(request, context, inspections, null)
    : reviewing.then((reviews) =>
      verify(request, context, inspections, reviews)
    );
}

function verify(
  request: ProduceRequest,
  context: HandlerContext<Uses>,
  inspections: Inspections | null,
  reviews: Reviews | null,
): Checks | Promise<Checks> {
  const transaction = verifyProduced(request, context);
  if (transaction instanceof Promise) {
    return transaction.then((done) => ({
      inspections,
      reviews,
      transaction: done,
    }));
  }
  return (inspections ?? reviews ?? transaction) === null
    ? UNCHECKED
    : { inspections, reviews, transaction };
}

function areAcksValid({ acks }: ProduceRequest): boolean {
  return acks >= ACKS_ALL && acks <= 1;
}

function respondByAcks(
  request: ProduceRequest,
  context: HandlerContext<Uses>,
  results: readonly PartitionResult[],
): Response | null | Promise<Response | null> {
  context.resources?.releaseFrame();
  if (request.acks === ACKS_NONE) return endWithoutResponse(context, results);
  return request.acks === ACKS_ALL
    ? respondWhenReplicated(request, context, results)
    : respondWhenDurable(context, results);
}

function markUnconfirmed(result: PartitionResult, error: unknown): void {
  if (result.outcome.kind !== "appended") return;
  const { appended } = result.outcome;
  result.outcome = { kind: "unconfirmed", appended, error };
}

/** Waits for the writes, the fsyncs and the replicas, no longer than the request says. */
function respondWhenReplicated(
  { timeoutMs }: ProduceRequest,
  context: HandlerContext<Uses>,
  results: readonly PartitionResult[],
): Response | Promise<Response> {
  let wait: ReplicationWait<PartitionResult> | null = null;
  for (const result of results) {
    if (result.outcome.kind !== "appended") continue;
    const { partition, appended } = result.outcome;
    if (isOnAllReplicas(partition, appended)) continue;
    wait ??= new ReplicationWait({
      purgatory: context.broker.purgatory,
      timeoutMs: Math.max(0, timeoutMs),
    }, markUnconfirmed);
    wait.add(partition, appended, result);
  }
  if (wait === null) return respond(context, results);
  context.resources?.onCancel(() => wait.expire());
  return new Promise<void>((done) => wait.start(done))
    .then(() => respond(context, results));
}

/** Waits for the writes and the fsyncs of this broker. */
function respondWhenDurable(
  context: HandlerContext<Uses>,
  results: readonly PartitionResult[],
): Response | Promise<Response> {
  let waiting: Promise<void>[] | null = null;
  for (const result of results) {
    if (result.outcome.kind !== "appended") continue;
    const { durable } = result.outcome.appended;
    if (durable === null) continue;
    if (results.length === 1) {
      // The usual request of a small producer needs only one promise.
      return durable.then(() => respond(context, results), (error) => {
        markUnconfirmed(result, error);
        return respond(context, results);
      });
    }
    (waiting ??= []).push(
      durable.catch((error) => markUnconfirmed(result, error)),
    );
  }
  if (waiting === null) return respond(context, results);
  return Promise.all(waiting).then(() => respond(context, results));
}

function rejectAcks(request: ProduceRequest): PartitionResult[] {
  return rejectAll(
    request,
    new KafkaError(
      "INVALID_REQUIRED_ACKS",
      `acks is 0, 1 or -1 (all), not ${request.acks}.`,
    ),
  );
}

function append(
  request: ProduceRequest,
  context: HandlerContext<Uses>,
  checks: Checks | Promise<Checks>,
): PartitionResult[] | Promise<PartitionResult[]> {
  if (checks instanceof Promise) {
    return checks.then((done) => append(request, context, done));
  }
  const costBytes = requestCostBytes(request);
  return costBytes > SLICE_BYTES || hasFullQueue(context.broker, costBytes)
    ? appendInSlices(request, context, checks)
    : appendAll(request, context, checks);
}

function appendAll(
  request: ProduceRequest,
  context: HandlerContext<Uses>,
  checks: Checks,
): PartitionResult[] {
  const options = appendOptions(request, context, checks);
  let count = 0;
  for (const topic of request.topicData) count += topic.partitionData.length;
  const results = new Array<PartitionResult>(count);
  let position = 0;
  for (const { name, partitionData } of request.topicData) {
    for (const data of partitionData) {
      const outcome = appendOne(name, data, options, position);
      results[position++] = { topic: name, index: data.index, outcome };
    }
  }
  return results;
}

function appendCostBytes({ records }: PartitionData): number {
  return APPEND_BYTES + (records?.length ?? 0);
}

function requestCostBytes({ topicData }: ProduceRequest): number {
  let costBytes = 0;
  for (const { partitionData } of topicData) {
    for (const data of partitionData) costBytes += appendCostBytes(data);
  }
  return costBytes;
}

/** As `appendAll`, for a request that would hold the event loop, or has to wait for a disk. */
async function appendInSlices(
  request: ProduceRequest,
  context: HandlerContext<Uses>,
  checks: Checks,
): Promise<PartitionResult[]> {
  const { broker } = context;
  const requestBytes = requestCostBytes(request);
  const beganMs = broker.host.clock.monotonicMs();
  const results: PartitionResult[] = [];
  let options = appendOptions(request, context, checks);
  let costBytes = 0;
  for (const { name, partitionData } of request.topicData) {
    for (const data of partitionData) {
      for (;;) {
        const wait = costBytes >= SLICE_BYTES
          ? giveWay(broker.host.clock)
          : queueWait(
            broker.partitions.find(name, data.index)?.log?.writer,
            broker,
            {
              requestBytes,
              waitedMs: broker.host.clock.monotonicMs() - beganMs,
            },
          );
        if (wait === null) break;
        await wait;
        // With a new time, so that log append times do not go back.
        options = appendOptions(request, context, checks);
        costBytes = 0;
      }
      costBytes += appendCostBytes(data);
      const outcome = appendOne(name, data, options, results.length);
      results.push({ topic: name, index: data.index, outcome });
      // The response reports a failed write, after the other partitions.
      if (outcome.kind === "appended") {
        outcome.appended.durable?.catch(() => {});
      }
    }
  }
  return results;
}

interface AppendOptions extends Checks, AppendSource {
  readonly context: HandlerContext<Uses>;
  readonly nowMs: number;
  readonly produceVersion: number;
  readonly needsAll: boolean;
  readonly isLeaderAck: boolean;
  readonly isFromClient: boolean;
  readonly onNewProducer: (producerId: number) => void;
  /** Transactional records must belong to an open transaction. */
  readonly verification: null;
  readonly acks: number;
  /** The last topic that was recorded for the connection, and its record. */
  notedTopic: string | null;
  noted: TopicWrites | undefined;
}

function appendOptions(
  { acks }: ProduceRequest,
  context: HandlerContext<Uses>,
  { transaction, reviews, inspections }: Checks,
): AppendOptions {
  const { host, producerIds } = context.broker;
  return {
    context,
    client: context.isFromBroker ? null : context,
    peer: context.isFromBroker ? context.connection : null,
    isMirror: false,
    transaction,
    reviews,
    inspections,
    nowMs: host.clock.wallMs(),
    produceVersion: context.apiVersion,
    needsAll: acks === ACKS_ALL,
    isLeaderAck: acks === 1,
    isFromClient: !context.isFromBroker,
    onNewProducer: (producerId) => {
      producerIds.noteUsed(producerId);
      context.connection.noteNewProducer?.();
    },
    verification: null,
    acks,
    notedTopic: null,
    noted: undefined,
  };
}

/** @param position The index among all partitions of the request. */
function appendOne(
  topic: string,
  { index, records }: PartitionData,
  options: AppendOptions,
  position: number,
): Outcome {
  const { transaction, context: { broker } } = options;
  try {
    const partition = broker.admission.admit(topic, index, records, options);
    broker.admission.rejected.checkOrder(partition, records);
    const inspected = options.inspections?.get(records ?? NO_RECORDS);
    const appended = partition.append(
      records ?? NO_RECORDS,
      transaction === null && inspected === undefined ? options : {
        ...options,
        inspected,
        verification: transaction === null
          ? null
          : transaction.guardOf(position),
      },
    );
    if (appended.durable !== null) {
      const { context: { connection }, needsAll, isLeaderAck } = options;
      if (!needsAll && !isLeaderAck) {
        produceOrder.addEffect(connection, appended.durable);
      }
      if (partition.log?.writer?.isBacklogged) {
        connection.holdUntil(appended.durable);
      }
    }
    if (topic !== options.notedTopic) {
      options.notedTopic = topic;
      options.noted = options.context.connection.noteProduced?.(
        topic,
        records ?? NO_RECORDS,
        options.acks,
      );
    }
    options.noted?.noteKeys(appended);
    countAppended(broker.metrics, topic, records ?? NO_RECORDS, appended);
    return { kind: "appended", partition, appended };
  } catch (cause) {
    const { rejected } = broker.admission;
    const partition = broker.partitions.find(topic, index);
    const error = partition === undefined
      ? cause
      : rejected.errorFor(partition, records, cause);
    if (!(error instanceof KafkaError && UNVERIFIED.has(error.code))) {
      rejected.add(nameOrId(topic), index, records, error);
    }
    if (partition !== undefined) {
      countRejected(broker.metrics, topic, records ?? NO_RECORDS, error);
    }
    return { kind: "refused", error };
  }
}

const NO_RECORDS = new Uint8Array(0);

function rejectAll(request: ProduceRequest, error: unknown): PartitionResult[] {
  const outcome: Outcome = { kind: "refused", error };
  return request.topicData.flatMap(({ name, partitionData }) =>
    partitionData.map(({ index }) => ({ topic: name, index, outcome }))
  );
}

/** @throws {FrameError} If a record was rejected: nothing else reaches the producer. */
function endWithoutResponse(
  context: HandlerContext<Uses>,
  results: readonly PartitionResult[],
): null {
  let message: string | undefined;
  for (const { topic, index, outcome } of results) {
    if (outcome.kind === "appended") continue;
    const failure = failureOf(outcome.error);
    noteRejectedAppend(context, topic, failure, false);
    message ??= `records for ${topic}:${index} with acks=0 were rejected: ` +
      describeRejection(failure);
  }
  if (message !== undefined) throw new FrameError(message);
  return null;
}

/** Each topic appears once, however often it was named. */
function respond(
  context: HandlerContext<Uses>,
  results: readonly PartitionResult[],
): Response {
  const leaders = new CurrentLeaders(context, LEADERS_SINCE);
  if (results.length === 1) {
    const partitionResponses = [responseOf(context, results[0], leaders)];
    const responses = [{ name: results[0].topic, partitionResponses }];
    return { responses, nodeEndpoints: leaders.endpoints() };
  }
  const topics = new Map<string, PartitionResponse[]>();
  const responses: TopicResponse[] = [];
  for (const result of results) {
    const response = responseOf(context, result, leaders);
    const partitions = topics.get(result.topic);
    if (partitions !== undefined) partitions.push(response);
    else {
      const partitionResponses = [response];
      topics.set(result.topic, partitionResponses);
      responses.push({ name: result.topic, partitionResponses });
    }
  }
  return { responses, nodeEndpoints: leaders.endpoints() };
}

function responseOf(
  context: HandlerContext<Uses>,
  { topic, index, outcome }: PartitionResult,
  leaders: CurrentLeaders,
): PartitionResponse {
  if (outcome.kind !== "appended") {
    return failureResponse(context, { topic, index, outcome }, leaders);
  }
  const { baseOffset, logAppendTimeMs, logStartOffset } = outcome.appended;
  const errorCode = ErrorCode.NONE;
  return { index, errorCode, baseOffset, logAppendTimeMs, logStartOffset };
}

function failureResponse(
  context: HandlerContext<Uses>,
  { topic, index, outcome }: PartitionResult & {
    readonly outcome: { readonly error: unknown };
  },
  leaders: CurrentLeaders,
): PartitionResponse {
  const { error } = outcome;
  let failure = rejectionOf(
    error,
    context.broker,
    `append to ${topic}-${index}`,
  );
  if (outcome.kind === "unconfirmed") {
    failure = unconfirmedFailure(failure, outcome.appended);
    noteUnconfirmedAppend(context, { topic, index }, outcome.appended, failure);
  } else if (!(error instanceof CoordinatorBusyError)) {
    noteRejectedAppend(context, topic, failure);
  }
  const { errorCode, errorMessage } = failure;
  const partition = context.broker.partitions.find(topic, index);
  return {
    index,
    errorCode,
    baseOffset: -1,
    logStartOffset: JUDGED_BY_LOG.has(errorCode)
      ? partition?.log?.earliestOffset ?? -1
      : -1,
    errorMessage,
    recordErrors: error instanceof RejectedRecordsError
      ? error.recordErrors.map(({ batchIndex, message }) => ({
        batchIndex,
        batchIndexErrorMessage: message,
      }))
      : [],
    currentLeader: leaders.of(errorCode, partition),
  };
}
