// Sends the records of one request through the producer that all requests of its user share.

import {
  type ProducerRecord,
  type RecordMetadata,
  throttledUntilMs,
} from "../../client/producer.ts";
import { RejectedWithBatchError } from "../../client/producer/produce_call.ts";
import { isLoginFailure } from "../../client/sasl_authentication.ts";
import { SECOND_MS } from "../../platform/base/units.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import type { RestRequest } from "./request.ts";
import { overQuota, RestError, restErrorOf } from "./rest_error.ts";

/** A shorter wait for the quota delays a request, as it delays a Kafka client. */
const THROTTLE_MS_MAX = SECOND_MS;
const ATTEMPTS_MAX = 20;

export type SendResult = RecordMetadata | Error;

/**
 * Resolves when all in-sync replicas have each record, or the record has failed.
 *
 * @throws {RestError} 429, before any record is sent.
 */
export function sendRecords(
  { client, metrics }: RestRequest,
  records: readonly ProducerRecord[],
): Promise<SendResult[]> {
  const { producer } = client;
  const waitMs = throttledUntilMs(producer) -
    producer.cluster.host.clock.monotonicMs();
  if (waitMs > THROTTLE_MS_MAX) throw overQuota("produce", waitMs);
  return new Promise((resolve) => {
    const results = new Array<SendResult>(records.length);
    let openCount = records.length;
    const finish = (index: number, result: SendResult): void => {
      if (result instanceof Error) metrics.failedCount++;
      else metrics.writtenCount++;
      if (needsNewProducer(result)) client.replaceProducer(producer);
      results[index] = result instanceof Error ? explained(result) : result;
      if (--openCount === 0) resolve(results);
    };
    const send = (index: number, attempt: number): void =>
      void producer.sendNoWait(records[index], (error, metadata) => {
        if (!(error instanceof RejectedWithBatchError)) {
          return finish(index, error ?? metadata!);
        }
        // The invalid record of the batch may be from another request.
        if (attempt < ATTEMPTS_MAX) {
          return queueMicrotask(() => send(index, attempt + 1));
        }
        finish(index, new RestError(503, error.message));
      });
    for (let index = 0; index < records.length; index++) send(index, 1);
  });
}

/** The producer's errors are about a batch, which holds the records of several requests. */
function explained(error: Error): RestError {
  const failure = restErrorOf(error);
  const reason = failure.message.replace(/^\d+ record\(s\)/, "the records");
  return new RestError(
    failure.code,
    failure.status === 503
      ? `the record is not stored: ${reason}; retry later, or check kq cluster health`
      : reason,
    failure.details,
  );
}

function needsNewProducer(result: SendResult): boolean {
  return isLoginFailure(result) ||
    result instanceof KafkaError &&
      result.errorName.endsWith("_AUTHORIZATION_FAILED");
}
