// The error responses of AWS services, and which of them are retried.
//
// Source: AWS SDKs and Tools Reference Guide, "Retry behavior"; Amazon S3 API Reference,
// "Error responses".

import { xmlText } from "./xml.ts";

const RETRIED_CODES: ReadonlySet<string> = new Set([
  // Throttling.
  "BandwidthLimitExceeded",
  "EC2ThrottledException",
  "LimitExceededException",
  "PriorRequestNotComplete",
  "ProvisionedThroughputExceededException",
  "RequestLimitExceeded",
  "RequestThrottled",
  "RequestThrottledException",
  "SlowDown",
  "ThrottledException",
  "Throttling",
  "ThrottlingException",
  "TooManyRequestsException",
  "TransactionInProgressException",
  // Transient.
  "BadDigest",
  "ConditionalRequestConflict",
  "IDPCommunicationError",
  "IncompleteBody",
  "InternalError",
  "InvalidIdentityToken",
  "KMS.ThrottlingException",
  "OperationAborted",
  "RequestTimeout",
  "RequestTimeoutException",
  // These pass with new credentials or a corrected clock.
  "ExpiredToken",
  "ExpiredTokenException",
  "RequestExpired",
  "RequestTimeTooSkewed",
  "TokenRefreshRequired",
]);

export function isRetried(status: number, xml: string): boolean {
  return status >= 500 || status === 408 || status === 429 ||
    RETRIED_CODES.has(xmlText(xml, "Code") ?? "");
}

/** One line for an error response. */
export function describeResponse(status: number, xml: string): string {
  const detail = [xmlText(xml, "Code"), xmlText(xml, "Message")]
    .filter((text) => text).join(": ").replace(/\p{Cc}+/gu, " ").slice(0, 300);
  return detail === "" ? `HTTP ${status}` : `HTTP ${status} ${detail}`;
}
