// Client errors, and whether they are retriable.

import { HostError, type HostErrorKind } from "../platform/host/host.ts";
import { KafkaError } from "../platform/wire/kafka/errors.ts";

/** No broker of the cluster could be reached in time. */
export class ClusterUnreachableError extends HostError {
  constructor(
    /** The brokers that were tried, as `host:port`; all known ones if no time was left to try any. */
    readonly addresses: readonly string[],
    readonly timeoutMs: number,
    last: Error | null,
  ) {
    const kind: HostErrorKind = last instanceof HostError
      ? last.kind
      : "timedOut";
    const reason = last === null ? "no answer" : last.message;
    super(
      kind,
      `Cannot reach a Kafka broker at ${addresses.join(", ")} within ` +
        `${Math.round(timeoutMs)} ms: ${reason}`,
      { cause: last ?? undefined },
    );
  }
}

/** A healthy broker that is distant or busy may need this long for a lookup. */
const LOOKUP_MS = 1000;

/**
 * True if a lookup timed out with too little time to show that the cluster is unreachable.
 * A call whose retry ends like this reports the failure that it was retrying.
 */
export function isCutShort(error: unknown): boolean {
  return error instanceof ClusterUnreachableError &&
    error.kind === "timedOut" && error.timeoutMs < LOOKUP_MS;
}

/** True if the same call may succeed later, or on another broker. */
export function isRetriable(error: unknown): boolean {
  if (error instanceof KafkaError) {
    // Metadata may name a leader that it does not list among the brokers yet.
    return error.retriable || error.errorName === "BROKER_NOT_AVAILABLE";
  }
  return error instanceof HostError;
}

/**
 * True if a reader's retry may get a different response: brokers have no error code for
 * some transient failures.
 */
export function isTransient(error: Error): boolean {
  return isRetriable(error) ||
    (error instanceof KafkaError && error.errorName === "UNKNOWN_SERVER_ERROR");
}

/** True if the connection failed rather than the request. */
export function isNetworkFailure(error: unknown): boolean {
  if (error instanceof HostError) return true;
  return error instanceof KafkaError &&
    (error.errorName === "NETWORK_EXCEPTION" ||
      error.errorName === "REQUEST_TIMED_OUT");
}

/** True if the broker is too old, or too new, for the request. */
export function isUnsupported(error: unknown): boolean {
  return error instanceof KafkaError &&
    error.errorName === "UNSUPPORTED_VERSION";
}

/** The error that a code in a response stands for; `null` for 0. */
export function errorOfCode(
  code: number,
  message?: string | null,
): KafkaError | null {
  if (code === 0) return null;
  // Apache Kafka's controller puts a dump of the whole request into its denials.
  const denial =
    /^Request Request\(.*(?:needs (\w+) permission|is not authorized)\.?$/s
      .exec(message ?? "");
  const text = denial === null
    ? message
    : `this user is not authorized: the request needs ${
      denial[1] ?? "a"
    } permission on the cluster`;
  return KafkaError.ofCode(code, text);
}

/** Anything thrown, as an `Error`. */
export function asError(thrown: unknown): Error {
  return thrown instanceof Error ? thrown : new Error(String(thrown));
}
