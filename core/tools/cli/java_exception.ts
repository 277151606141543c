// Errors as Apache Kafka's tools print them. Scripts search that output for the class of the
// exception and for its key words, so both come first, and kq's own explanation follows.
//
// Source: observed, the tools of Apache Kafka 4.4.0.

import { ClusterUnreachableError } from "../../client/client_error.ts";
import {
  type ErrorName,
  errorTable,
  KafkaError,
} from "../../platform/wire/kafka/errors.ts";
import { exitCodeOf } from "./exit_code.ts";
import { ExitError } from "./usage_error.ts";

type ByError = { readonly [name in ErrorName]?: string };

/** The classes whose name does not follow from the name of the error code. */
const CLASSES: ByError = {
  CORRUPT_MESSAGE: "CorruptRecordException",
  DELEGATION_TOKEN_AUTH_DISABLED: "DelegationTokenDisabledException",
  DELEGATION_TOKEN_REQUEST_NOT_ALLOWED: "UnsupportedByAuthenticationException",
  DUPLICATE_SEQUENCE_NUMBER: "DuplicateSequenceException",
  FEATURE_UPDATE_FAILED: "FeatureUpdateFailedException",
  GROUP_DELETION_FAILED: "GroupDeletionFailedException",
  INVALID_CONFIG: "InvalidConfigurationException",
  INVALID_PRODUCER_ID_MAPPING: "InvalidPidMappingException",
  INVALID_REGULAR_EXPRESSION: "InvalidRegularExpression",
  INVALID_TRANSACTION_TIMEOUT: "InvalidTxnTimeoutException",
  MESSAGE_TOO_LARGE: "RecordTooLargeException",
  NON_EMPTY_GROUP: "GroupNotEmptyException",
  OFFSET_METADATA_TOO_LARGE: "OffsetMetadataTooLarge",
  OUT_OF_ORDER_SEQUENCE_NUMBER: "OutOfOrderSequenceException",
  PRINCIPAL_DESERIALIZATION_FAILURE: "PrincipalDeserializationException",
  RECORD_LIST_TOO_LARGE: "RecordBatchTooLargeException",
  REQUEST_TIMED_OUT: "TimeoutException",
  STALE_CONTROLLER_EPOCH: "ControllerMovedException",
  STREAMS_TOPOLOGY_DESCRIPTION_UPDATE_FAILED:
    "StreamsTopologyDescriptionUpdateFailedException",
  TOPIC_ALREADY_EXISTS: "TopicExistsException",
};

const KEY_WORDS: ByError = {
  CLUSTER_AUTHORIZATION_FAILED: "Cluster authorization failed.",
  GROUP_AUTHORIZATION_FAILED: "Group authorization failed.",
  GROUP_ID_NOT_FOUND: "The group id does not exist.",
  GROUP_SUBSCRIBED_TO_TOPIC:
    "The consumer group is actively subscribed to the topic.",
  NON_EMPTY_GROUP: "The group is not empty.",
  NOT_ENOUGH_REPLICAS: "There are fewer in-sync replicas than required.",
  OFFSET_OUT_OF_RANGE:
    "The requested offset is not within the range of the log.",
  TOPIC_AUTHORIZATION_FAILED: "Topic authorization failed.",
  TRANSACTIONAL_ID_AUTHORIZATION_FAILED:
    "Transactional Id authorization failed.",
  UNKNOWN_TOPIC_OR_PARTITION: "This server does not host this topic-partition.",
};

/** An error whose class and words are particular to one tool. */
export class JavaException extends Error {
  override readonly name = "JavaException";
  constructor(
    readonly className: string,
    message: string,
    options?: ErrorOptions,
  ) {
    super(message, options);
  }
}

/** The full name of the exception for an error code. */
export function exceptionClass(errorName: ErrorName): string {
  const name = CLASSES[errorName] ??
    errorName.replace(/(_FAILED|_EXCEPTION|_ERROR)?$/, "_EXCEPTION")
      .toLowerCase()
      .replaceAll(/(?:^|_)(.)/g, (_, first) => first.toUpperCase());
  return `org.apache.kafka.common.${
    errorName === "INVALID_RECORD" ? "" : "errors."
  }${name}`;
}

/** The error code that a Java client reports for this error or its cause; `null` for none. */
export function errorNameOf(error: unknown): ErrorName | null {
  if (error instanceof KafkaError) return error.errorName;
  if (!(error instanceof Error)) return null;
  const cause = errorNameOf(error.cause);
  return error instanceof ClusterUnreachableError &&
      cause !== "SASL_AUTHENTICATION_FAILED"
    ? "REQUEST_TIMED_OUT"
    : cause;
}

/** Gives an error the key words that one tool has for its code, if `words` has any. */
export function withKeyWords(error: Error, words: ByError): Error {
  const name = errorNameOf(error);
  if (
    name === null || words[name] === undefined || error instanceof JavaException
  ) return error;
  return new JavaException(
    exceptionClass(name),
    error.message === errorTable[name].text
      ? words[name]
      : error.message.includes(words[name])
      ? error.message
      : `${words[name]} (${error.message})`,
    { cause: error },
  );
}

/** The message of the exception, without its class. */
export function exceptionMessage(error: Error): string {
  return withKeyWords(
    error,
    error instanceof ClusterUnreachableError
      ? { REQUEST_TIMED_OUT: "Timed out waiting for a node assignment." }
      : KEY_WORDS,
  ).message;
}

/** The class and the message; only the message if Kafka has no such exception. */
export function exceptionText(error: Error): string {
  if (error instanceof JavaException) {
    return `${error.className}: ${error.message}`;
  }
  const name = errorNameOf(error);
  return name === null
    ? error.message
    : `${exceptionClass(name)}: ${exceptionMessage(error)}`;
}

/** What a script that ends with this error reports on standard error. */
export function asScriptError(error: unknown): unknown {
  if (!(error instanceof Error)) return error;
  const text = exceptionText(error);
  return text === error.message
    ? error
    : Object.assign(new ExitError(exitCodeOf(error), text), {
      stack: error.stack,
    });
}
