// Tracks the requests of one changing call, so that its errors can tell "not done" from "unknown".

import {
  markNotDone,
  reportsNoChange,
  withUnknownOutcome,
} from "../platform/base/change_outcome.ts";
import type { ClientHost } from "../platform/host/host.ts";
import type { ApiName } from "../platform/wire/kafka/api_keys.ts";
import { KafkaError } from "../platform/wire/kafka/errors.ts";
import { CHANGE_ADVICE } from "./change_advice.ts";
import { isNetworkFailure, isUnsupported } from "./client_error.ts";
import {
  type ErrorFields,
  type ResultItem,
  UNCERTAIN_ERRORS,
  UncertainItems,
} from "./uncertain_items.ts";

/**
 * Brokers return these errors before they change anything. "Not found" is not among them: it is
 * also the response to the retry of a deletion that has taken effect.
 */
const REJECTIONS: ReadonlySet<string> = new Set([
  "CLUSTER_AUTHORIZATION_FAILED",
  "GROUP_AUTHORIZATION_FAILED",
  "GROUP_SUBSCRIBED_TO_TOPIC",
  "INVALID_CONFIG",
  "INVALID_PARTITIONS",
  "INVALID_RECORD",
  "INVALID_REPLICA_ASSIGNMENT",
  "INVALID_REPLICATION_FACTOR",
  "INVALID_REQUEST",
  "INVALID_TIMESTAMP",
  "INVALID_TOPIC_EXCEPTION",
  "MESSAGE_TOO_LARGE",
  "NON_EMPTY_GROUP",
  "OFFSET_METADATA_TOO_LARGE",
  "POLICY_VIOLATION",
  "REASSIGNMENT_IN_PROGRESS",
  "RECORD_LIST_TOO_LARGE",
  "SECURITY_DISABLED",
  "THROTTLING_QUOTA_EXCEEDED",
  "TOPIC_AUTHORIZATION_FAILED",
  "TOPIC_DELETION_DISABLED",
  "UNKNOWN_MEMBER_ID",
  "UNSUPPORTED_VERSION",
]);

export function isDefiniteRejection(error: unknown): boolean {
  return error instanceof Error && "errorName" in error &&
    REJECTIONS.has(String(error.errorName));
}

/** Whether a request that ended with this error may have taken effect. */
export function isUncertain(error: unknown): boolean {
  return error instanceof KafkaError && UNCERTAIN_ERRORS.has(error.errorName) &&
    !reportsNoChange(error.message);
}

/** Whether an error of `KafkaConnection.send` came after the request was sent. */
export function isLostResponse(error: unknown): error is KafkaError {
  return error instanceof KafkaError && !isUnsupported(error);
}

/** The options that a changing call passes to each of its requests. */
export interface ChangeCall {
  readonly deadlineMs: number;
  readonly attempts: ChangeAttempts;
}

export class ChangeAttempts {
  /** Of the last changing request; `null` before the first. */
  #advice: string | null = null;
  #inFlightCount = 0;
  #hasResponse = false;
  readonly #uncertain = new UncertainItems();
  #lost: KafkaError | null = null;
  #isUnknown = false;

  /** Whether an error of the call has got the outcome "unknown". */
  get isUnknown(): boolean {
    return this.#isUnknown;
  }

  /** Why a response was lost; `null` if none was. */
  get lost(): KafkaError | null {
    return this.#lost;
  }

  /** The advice for a caller that stops waiting now; `null` if nothing can have changed. */
  get pendingAdvice(): string | null {
    return this.#inFlightCount > 0 || this.#hasResponse || this.#lost !== null
      ? this.#advice
      : null;
  }

  /** Notes a request on an open connection. It must see the response before the caller does. */
  watch(api: string, request: object, response: Promise<object>): void {
    const advice = CHANGE_ADVICE[api as ApiName];
    if (advice === undefined) return;
    if ("validateOnly" in request && request.validateOnly) return;
    this.#advice = advice;
    this.#inFlightCount++;
    response.then((body) => {
      this.#inFlightCount--;
      this.#hasResponse = true;
      this.#uncertain.add(body);
    }, (error) => {
      this.#inFlightCount--;
      if (isLostResponse(error)) this.#lost = error;
    });
  }

  /** Notes that an item's error describes its state before the call, so that no attempt has changed it. */
  noteUnchanged(name: string): void {
    this.#uncertain.exclude(name);
  }

  /**
   * Adds the outcome to an error of the call. After a lost response, even a rejection may be the
   * first attempt's effect.
   *
   * @param item The result that has the error, if the error is not that of the whole call.
   */
  withOutcome<E extends Error>(error: E, item: ResultItem = {}): E {
    const isUnknown = this.#lost !== null || this.#inFlightCount > 0 ||
      (this.#uncertain.covers(item) && !isDefiniteRejection(error));
    return isUnknown ? this.#unknown(error) : markNotDone(error);
  }

  /** As `withOutcome`, for an error that ends the whole call. It hides the results of earlier responses. */
  thrownWithOutcome(thrown: unknown): unknown {
    if (!(thrown instanceof Error)) return thrown;
    const hidesResults = this.#hasResponse && isNetworkFailure(thrown) &&
      !reportsNoChange(thrown.message);
    return hidesResults ? this.#unknown(thrown) : this.withOutcome(thrown);
  }

  #unknown<E extends Error>(error: E): E {
    this.#isUnknown = true;
    return withUnknownOutcome(error, this.#advice!);
  }

  /** Adds the outcome to each error in a list of results, or in a list of errors. */
  resultsWithOutcome<T>(results: T): T {
    if (!Array.isArray(results)) return results;
    return results.map((each) => {
      if (each instanceof Error) return this.withOutcome(each);
      if (!(each?.error instanceof Error)) return each;
      return { ...each, error: this.withOutcome(each.error, each) };
    }) as T;
  }

  /** Adds the outcome to a raw response's message, from which the caller makes its error. */
  responseWithOutcome<T>(response: T): T {
    const { errorCode, errorMessage } = response as ErrorFields;
    if (!errorCode || errorMessage === undefined) return response;
    const { message } = this.withOutcome(
      KafkaError.ofCode(errorCode, errorMessage),
    );
    return this.#lost === null && !this.#uncertain.covers({})
      ? response
      : { ...response, errorMessage: message };
  }
}

/** Runs a changing call. It passes `attempts` to its requests, and its errors get their outcome. */
export async function trackChange<T>(
  { changes }: ClientHost,
  call: (attempts: ChangeAttempts) => Promise<T>,
): Promise<T> {
  const attempts = new ChangeAttempts();
  changes?.calls.add(attempts);
  try {
    return attempts.resultsWithOutcome(await call(attempts));
  } catch (error) {
    throw attempts.thrownWithOutcome(error);
  } finally {
    if (!attempts.isUnknown) changes?.calls.delete(attempts);
  }
}
