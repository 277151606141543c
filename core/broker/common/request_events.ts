// The events of failed Produce and Fetch requests. Only their error paths call this.

import type { EventClient } from "../../platform/logging/event_kinds.ts";
import { logEvent } from "../../platform/logging/events.ts";
import type { Logger } from "../../platform/logging/logger.ts";
import { errorByCode, ErrorCode } from "../../platform/wire/kafka/errors.ts";
import type {
  Appended,
  Partition,
} from "../../replication/replicas/partition.ts";
import type { Failure } from "./error_response.ts";
import type { TopicWrites } from "./topic_writes.ts";

/** The context of one request. */
interface Sender {
  readonly broker: { readonly logger: Logger };
  readonly connection: {
    readonly principal: string;
    readonly peerHost: string;
    readonly produced?: ReadonlyMap<string, TopicWrites>;
  };
  readonly clientId: string | null;
}

export const FENCED_PRODUCER = "its producer epoch was outdated";

/** Clients recover from these by themselves. */
const RETRIED: ReadonlySet<number> = new Set([
  ErrorCode.NOT_LEADER_OR_FOLLOWER,
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ErrorCode.CONCURRENT_TRANSACTIONS,
]);

/** Another event reports these. */
const DENIED: ReadonlySet<number> = new Set([
  ErrorCode.TOPIC_AUTHORIZATION_FAILED,
  ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
]);

/** The messages of other errors may quote a record, or name another resource. */
const SAFE_MESSAGES: ReadonlySet<number> = new Set([
  ErrorCode.MESSAGE_TOO_LARGE,
  ErrorCode.RECORD_LIST_TOO_LARGE,
  ErrorCode.NOT_ENOUGH_REPLICAS,
]);

const TOPICS_PER_REQUEST_MAX = 20;
/** By request: the topics that have an event. */
const reportedTopics = new WeakMap<Sender, Set<string>>();

/** Whether to report a topic. A request can fail for thousands of partitions, and must stay cheap. */
function takeReport(sender: Sender, topic: string): boolean {
  const topics = reportedTopics.get(sender) ?? new Set<string>();
  if (topics.has(topic) || topics.size >= TOPICS_PER_REQUEST_MAX) return false;
  reportedTopics.set(sender, topics.add(topic));
  return true;
}

export function eventClient(
  { connection, clientId }: Omit<Sender, "broker">,
): EventClient {
  return {
    host: connection.peerHost,
    principal: connection.principal,
    clientId: clientId || undefined,
  };
}

/** Why an append failed, without any content of its records. */
export function describeRejection(
  { errorCode, errorMessage }: Failure,
): string {
  const { name, text } = errorByCode(errorCode);
  if (errorCode === ErrorCode.INVALID_RECORD) {
    return `${describeInvalidRecord(errorMessage)} (${name})`;
  }
  return `${
    (SAFE_MESSAGES.has(errorCode) ? errorMessage : text).replace(/\.$/, "")
  } (${name})`;
}

/** One error code covers all these checks, so only the message tells them apart. */
function describeInvalidRecord(message: string): string {
  if (/^One or more records [^:]*: record \d+: Compacted topic/.test(message)) {
    return "A record has no key, which a compacted topic requires";
  }
  if (message.startsWith("The record batch ")) return message.slice(0, -1);
  const check = message.startsWith("Schema ")
    ? "schema validation"
    : "validation";
  return `A record failed ${check}; the response to the producer has the details`;
}

/** @param hasResponse `false` with acks=0, where the producer gets no error and does not retry. */
export function noteRejectedAppend(
  sender: Sender,
  topic: string,
  failure: Failure,
  hasResponse = true,
): void {
  const { errorCode } = failure;
  if (DENIED.has(errorCode) || (hasResponse && RETRIED.has(errorCode))) return;
  if (!takeReport(sender, topic)) return;
  const loss = hasResponse
    ? ""
    : "; with acks=0, the producer gets no error, and the records are lost";
  const isFenced = errorCode === ErrorCode.INVALID_PRODUCER_EPOCH;
  logEvent(sender.broker.logger, {
    kind: isFenced ? "producer-fenced" : "produce-rejected",
    topic,
    client: eventClient(sender),
    cause: isFenced ? FENCED_PRODUCER : describeRejection(failure) + loss,
  });
}

/** Why an append was not acknowledged, by error code. */
const UNCONFIRMED_CAUSES: ReadonlyMap<number, string> = new Map([
  [
    ErrorCode.REQUEST_TIMED_OUT,
    "the request timed out, or this broker shut down, before the ISR had replicated them",
  ],
  [ErrorCode.NOT_LEADER_OR_FOLLOWER, "this broker then stopped leading"],
  [ErrorCode.KAFKA_STORAGE_ERROR, "the disk did not confirm the write"],
]);

function describeUnconfirmed(
  errorCode: number,
  { baseOffset, endOffset }: Appended,
): string {
  return `were appended at offsets ${baseOffset} to ${endOffset - 1}, but ${
    UNCONFIRMED_CAUSES.get(errorCode) ?? "they were not acknowledged"
  }`;
}

/** A timeout's own message does not tell that the records are in the log. */
export function unconfirmedFailure(
  failure: Failure,
  appended: Appended,
): Failure {
  const { errorCode } = failure;
  if (errorCode !== ErrorCode.REQUEST_TIMED_OUT) return failure;
  const errorMessage = `The records ${
    describeUnconfirmed(errorCode, appended)
  }.`;
  return { errorCode, errorMessage };
}

/** Reports a write that failed after its append, so that its records may stay in the log. */
export function noteUnconfirmedAppend(
  sender: Sender,
  { topic, index }: { readonly topic: string; readonly index: number },
  appended: Appended,
  { errorCode }: Failure,
): void {
  const isIdempotent =
    (sender.connection.produced?.get(topic)?.producerId ?? -1) >= 0;
  // Every leader change does that to an idempotent producer, and its retry is harmless.
  if (isIdempotent && errorCode === ErrorCode.NOT_LEADER_OR_FOLLOWER) return;
  if (!takeReport(sender, topic)) return;
  logEvent(sender.broker.logger, {
    kind: "produce-unconfirmed",
    topic,
    client: eventClient(sender),
    cause: `records for partition ${index} ${
      describeUnconfirmed(errorCode, appended)
    } (${errorByCode(errorCode).name}); they may stay in the log, and ${
      isIdempotent
        ? "the producer is idempotent, so its own retry is safe"
        : "the producer is not idempotent, so a retry may duplicate them"
    }`,
  });
}

export function noteOffsetOutOfRange(
  sender: Sender,
  { topic, partition, log }: Partition,
  offset: number,
): void {
  if (log === null || !takeReport(sender, topic)) return;
  const { earliestOffset, logEndOffset } = log;
  const problem = offset < earliestOffset
    ? `but the records before offset ${earliestOffset} are deleted`
    : offset > logEndOffset
    ? `beyond the log end offset ${logEndOffset}`
    : "which this replica cannot serve";
  logEvent(sender.broker.logger, {
    kind: "offset-out-of-range",
    identity: `${partition}`,
    topic,
    client: eventClient(sender),
    cause:
      `it fetched offset ${offset} of partition ${partition}, ${problem}; its auto.offset.reset decides where it continues`,
  });
}
