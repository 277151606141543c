// Finds the errors that a caller is likely to drop.
//
// Callers of a lookup handle the errors that are part of normal operation, such as a denial or a
// missing topic, and often skip an item that has any error. Nothing awaits the response to a
// leave or to most acknowledgements. So any other error in these responses is reported here.

import type { ClientHost } from "../platform/host/host.ts";
import {
  errorByCode,
  ErrorCode,
  KafkaError,
} from "../platform/wire/kafka/errors.ts";

const WATCHED_API =
  /Describe|^List|^(Metadata|OffsetFetch|FindCoordinator|ReadMbeans|LeaveGroup|ShareFetch|ShareAcknowledge)$/;
/** Results are made of the items of these responses. The others add details or advice. */
const ESSENTIAL_API =
  /^(Metadata|OffsetFetch|ListOffsets|Describe(TopicPartitions|ShareGroupOffsets|Transactions))$/;

/** Permanent errors that are part of normal operation. */
const EXPECTED: readonly RegExp[] = [
  /AUTHORIZATION_FAILED$/,
  // Something does not exist, or is offline.
  /^UNKNOWN_|_NOT_(FOUND|AVAILABLE)$|^INVALID_(TOPIC_EXCEPTION|GROUP_ID|REPLICATION_FACTOR)$/,
  // The broker lacks a feature.
  /^UNSUPPORTED_|_DISABLED$|^INVALID_REQUEST$|^MISMATCHED_ENDPOINT_TYPE$/,
  // The client's state is out of date.
  /^(FENCED|STALE)_|^INVALID_RECORD_STATE$|^REBOOTSTRAP_REQUIRED$/,
];

/** Whether a code is a permanent error that is not part of normal operation. */
export function isUnexpected(code: number): boolean {
  if (code === ErrorCode.NONE) return false;
  const { name, retriable } = errorByCode(code);
  return !retriable && !EXPECTED.some((pattern) => pattern.test(name));
}

/** Reports each unexpected error of an API once. */
export class UnexpectedErrors {
  readonly #host: ClientHost;
  readonly #reported = new Set<string>();

  constructor(host: ClientHost) {
    this.#host = host;
  }

  /** Checks a response before the caller gets it. */
  watch(
    api: string,
    address: string,
    request: object,
    response: Promise<object>,
  ): void {
    // Creating a topic can fail in many ways, and its callers report them all.
    const createsTopics = "allowAutoTopicCreation" in request &&
      request.allowAutoTopicCreation;
    if (createsTopics || !WATCHED_API.test(api)) return;
    response.then((body) => this.#check(api, address, body), () => {});
  }

  #check(api: string, address: string, struct: object): void {
    const fields = struct as Record<string, unknown>;
    for (const name in fields) {
      const value = fields[name];
      if (Array.isArray(value) && typeof value[0] === "object") {
        for (const item of value) this.#check(api, address, item);
      } else if (name === "errorCode" || name === "acknowledgeErrorCode") {
        if (!isUnexpected(value as number)) continue;
        const message = fields[name.replace("Code", "Message")] as
          | string
          | null
          | undefined;
        this.#report(
          api,
          address,
          KafkaError.ofCode(value as number, message || null),
        );
      }
    }
  }

  #report(
    api: string,
    address: string,
    { errorName, message }: KafkaError,
  ): void {
    const key = `${api} ${errorName}`;
    if (this.#reported.has(key)) return;
    this.#reported.add(key);
    const line = `${api} failed on ${address}: ${message} (${errorName})`;
    reportError(this.#host, line, ESSENTIAL_API.test(api));
  }
}

/** Reports an error that no call throws: to the command, or as a warning of the library. */
export function reportError(
  host: ClientHost,
  line: string,
  isEssential = false,
): void {
  if (host.onUnexpectedError) host.onUnexpectedError(line, isEssential);
  else host.warn?.(line);
}
