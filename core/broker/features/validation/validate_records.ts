// Validates the records that a producer sends to one partition against their schemas.

import { type Clock, HostError, sleep } from "../../../platform/host/host.ts";
import {
  batchesIn,
  recordsOfBatch,
} from "../../../platform/record/record_stream.ts";
import {
  checkBatchSize,
  RejectedRecordsError,
} from "../../../platform/record/validate_checks.ts";
import {
  SchemaError,
  SchemaMismatchError,
} from "../../../processing/schemas/errors.ts";
import { schemaIdOf } from "../../../processing/schemas/framing.ts";
import type {
  SubjectOf,
  SubjectValidators,
} from "../../../processing/schemas/registry/subject_validators.ts";
import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import { MIB } from "../../../platform/base/units.ts";
import type { RecordsToReview } from "../../append/admission.ts";
import { RegistryError } from "../../../processing/schemas/registry/registry_rules.ts";

/** Validation yields to other requests after this time. */
const SLICE_MS = 5;
const TOTAL_MS_MAX = 30_000;
const DECOMPRESSED_BYTES_MAX = 32 * MIB;

/** @returns The error for the first invalid record, or `null` if all are valid. */
export async function validateRecords(
  { topic, config, bytes }: RecordsToReview,
  validators: SubjectValidators,
  clock: Clock,
): Promise<unknown> {
  const parts = ([
    [
      "key",
      config["confluent.key.schema.validation"],
      config["confluent.key.subject.name.strategy"],
    ],
    [
      "value",
      config["confluent.value.schema.validation"],
      config["confluent.value.subject.name.strategy"],
    ],
  ] as const).filter(([, isOn]) => isOn).map(([part, , strategy]) => ({
    part,
    subjectOf: subjectNaming(strategy, topic, part),
  }));
  const startMs = clock.monotonicMs();
  let sliceMs = startMs;
  let [batchIndex, currentPart] = [0, ""];
  try {
    for (const span of batchesIn(bytes)) {
      checkBatchSize(bytes.subarray(0, span.sizeBytes), {
        maxMessageBytes: config["max.message.bytes"],
      });
      const records = recordsOfBatch(bytes, span, {
        maxDecompressedBytes: DECOMPRESSED_BYTES_MAX,
      });
      for (const record of records) {
        for (const { part, subjectOf } of parts) {
          const framed = record[part];
          if (framed === null) continue;
          currentPart = part;
          const id = schemaIdOf(framed);
          if (id === null) {
            throw new SchemaMismatchError("it does not begin with a schema id");
          }
          const fetching = validators.validate(id, framed, subjectOf);
          if (fetching !== undefined) await fetching;
        }
        batchIndex++;
        if (clock.monotonicMs() - sliceMs < SLICE_MS) continue;
        await sleep(clock, 0);
        sliceMs = clock.monotonicMs();
        if (sliceMs - startMs > TOTAL_MS_MAX) {
          return new KafkaError(
            "MESSAGE_TOO_LARGE",
            `Schema validation of the batch took more than ${TOTAL_MS_MAX} ms; send smaller batches.`,
          );
        }
      }
    }
    return null;
  } catch (error) {
    if (error instanceof KafkaError) return error;
    const { message: reason } = error as Error;
    if (error instanceof SchemaMismatchError || error instanceof SchemaError) {
      const message =
        `Schema validation failed for the ${currentPart} of record ${batchIndex} in the batch: ${reason}.`;
      return new RejectedRecordsError("INVALID_RECORD", message, [
        { batchIndex, message },
      ]);
    }
    const isUnavailable = error instanceof HostError ||
      error instanceof RegistryError;
    // Anything else is a bug: the response is UNKNOWN_SERVER_ERROR, and the broker logs it.
    return isUnavailable ? cannotValidate(reason) : error;
  }
}

function cannotValidate(reason: string): KafkaError {
  // Producers of all versions retry this error.
  return new KafkaError(
    "NOT_ENOUGH_REPLICAS",
    `The records cannot be validated, because the schema registry is unavailable: ${reason}.`,
  );
}

function subjectNaming(
  strategy: string,
  topic: string,
  part: "key" | "value",
): SubjectOf {
  if (strategy.endsWith("TopicRecordNameStrategy")) {
    return (recordName) => `${topic}-${recordName()}`;
  }
  if (strategy.endsWith("RecordNameStrategy")) {
    return (recordName) => recordName();
  }
  const subject = `${topic}-${part}`;
  return () => subject;
}
