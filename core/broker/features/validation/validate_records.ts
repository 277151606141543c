// Validates the records that a producer sends to one partition against their schemas.

import { parseTopicPattern } from "../../../coordinators/groups/consumer/topic_pattern.ts";
import { type Clock, HostError } from "../../../platform/host/host.ts";
import { Turn } from "../../../platform/host/turns.ts";
import {
  batchesIn,
  eachRecordOfBatch,
} from "../../../platform/record/record_stream.ts";
import {
  checkBatchSize,
  RejectedRecordsError,
} from "../../../platform/record/validate_checks.ts";
import {
  SchemaError,
  SchemaMismatchError,
  shortened,
} from "../../../processing/schemas/errors.ts";
import { schemaIdOf } from "../../../processing/schemas/framing.ts";
import type { LinearPattern } from "../../../processing/schemas/schema.ts";
import {
  CostlySchemaError,
  type FindSchema,
  type SubjectOf,
  SubjectValidators,
} from "../../../processing/schemas/registry/subject_validators.ts";
import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import { KIB, MIB } from "../../../platform/base/units.ts";
import type { RecordsToReview } from "../../append/admission.ts";
import { RegistryError } from "../../../processing/schemas/registry/registry_rules.ts";
import type { TimeShare } from "../../../processing/schemas/registry/time_share.ts";

interface Limits {
  /** Of a batch, decompressed. */
  readonly batchBytes: number;
  /** Of a key or value, which is validated in one step. */
  readonly valueBytes: number;
  readonly totalMs: number;
}

/** What exceeds these is validated again on the registry's thread. */
export const MAIN_THREAD_LIMITS: Limits = {
  batchBytes: MIB,
  valueBytes: 8 * KIB,
  totalMs: 5000,
};

export const THREAD_LIMITS: Omit<Limits, "valueBytes"> = {
  batchBytes: 32 * MIB,
  totalMs: 30_000,
};

const SETTINGS = [
  "max.message.bytes",
  "confluent.key.schema.validation",
  "confluent.key.subject.name.strategy",
  "confluent.value.schema.validation",
  "confluent.value.subject.name.strategy",
] as const;

type Settings = Pick<RecordsToReview["config"], typeof SETTINGS[number]>;

export type RecordsToValidate = Omit<RecordsToReview, "config"> & {
  readonly config: Settings;
};

/** The settings of a topic that validation reads. */
export function validationSettings(config: Settings): Settings {
  return Object.fromEntries(
    SETTINGS.map((name) => [name, config[name]]),
  ) as Settings;
}

export class RecordValidator {
  readonly schemas: SubjectValidators;
  /** One for all batches, because a request may have thousands of them. */
  readonly #turn: Turn;

  constructor(
    find: FindSchema,
    private readonly clock: Clock,
    private readonly limits: Limits,
    cacheBytes: number,
  ) {
    this.schemas = new SubjectValidators(
      find,
      clock,
      { compilePattern },
      cacheBytes,
    );
    this.#turn = new Turn(clock);
  }

  /** @returns The error for the first invalid record, or `null` if all are valid. */
  async validate(
    { principal, topic, config, bytes }: RecordsToValidate,
    share?: TimeShare,
  ): Promise<unknown> {
    const { clock, limits } = this;
    const sender = { principal, share };
    const parts = (["key", "value"] as const)
      .filter((part) => config[`confluent.${part}.schema.validation`])
      .map((part) => ({
        part,
        subjectOf: subjectNaming(
          config[`confluent.${part}.subject.name.strategy`],
          topic,
          part,
        ),
      }));
    const startMs = clock.monotonicMs();
    let lastMs = startMs;
    let [batchIndex, currentPart] = [0, ""];
    try {
      for (const span of batchesIn(bytes)) {
        checkBatchSize(bytes.subarray(0, span.sizeBytes), {
          maxMessageBytes: Math.min(
            config["max.message.bytes"],
            limits.batchBytes,
          ),
        });
        const records = eachRecordOfBatch(bytes, span, {
          maxDecompressedBytes: limits.batchBytes,
        });
        for (const record of records) {
          for (const { part, subjectOf } of parts) {
            const framed = record[part];
            if (framed === null) continue;
            if (framed.length > limits.valueBytes) {
              return KafkaError.withoutStack(
                "MESSAGE_TOO_LARGE",
                `A validated ${part} has at most ${limits.valueBytes} bytes; send a smaller one, or give the broker more memory.`,
              );
            }
            currentPart = part;
            const id = schemaIdOf(framed);
            if (id === null) {
              throw new SchemaMismatchError(
                "it does not begin with a schema id",
              );
            }
            const fetching = this.schemas.validate(
              id,
              framed,
              subjectOf,
              sender,
            );
            if (fetching !== undefined) await fetching;
          }
          batchIndex++;
          const usedMs = clock.monotonicMs() - lastMs;
          lastMs += usedMs;
          if (!this.#turn.use(usedMs)) continue;
          await this.#turn.next();
          lastMs = clock.monotonicMs();
          if (lastMs - startMs > limits.totalMs) {
            return new KafkaError(
              "MESSAGE_TOO_LARGE",
              `Schema validation of the batch took more than ${limits.totalMs} ms; send smaller batches.`,
            );
          }
        }
      }
      return null;
    } catch (error) {
      if (
        error instanceof SchemaMismatchError || error instanceof SchemaError
      ) {
        const message =
          `Schema validation failed for the ${currentPart} of record ${batchIndex} in the batch: ${error.message}.`;
        return new RejectedRecordsError("INVALID_RECORD", message, [
          { batchIndex, message },
        ]);
      }
      return rejectionOf(error);
    } finally {
      // A rejected batch has taken time too.
      if (this.#turn.use(clock.monotonicMs() - lastMs)) await this.#turn.next();
    }
  }
}

/** Whether a result of `validate` might differ under higher limits. */
export function exceedsLimits(error: unknown): boolean {
  return error instanceof CostlySchemaError ||
    error instanceof KafkaError && error.errorName === "MESSAGE_TOO_LARGE";
}

/** What is not a `KafkaError` afterwards is a bug: the broker logs it, and responds with UNKNOWN_SERVER_ERROR. */
export function rejectionOf(error: unknown): unknown {
  if (!(error instanceof HostError || error instanceof RegistryError)) {
    return error;
  }
  // Producers of all versions retry this error.
  return new KafkaError(
    "NOT_ENOUGH_REPLICAS",
    `The records cannot be validated, because the schema registry is unavailable: ${error.message}.`,
  );
}

/** JavaScript's own engine backtracks, so one record could block the broker for hours. */
export function compilePattern(text: string): LinearPattern {
  // RE2 spells JavaScript's \u0041 as \x{0041}.
  const re2 = text.replace(
    /\\(?:u([\da-fA-F]{4})|.)/g,
    (escape, hex) => hex ? `\\x{${hex}}` : escape,
  );
  const parsed = parseTopicPattern(`(?s:.*)(?:${re2})(?s:.*)`);
  if (parsed.kind === "pattern") return parsed.pattern;
  throw new SchemaError(
    `the pattern ${shortened(text)} is not in RE2 syntax: ${parsed.reason}`,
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
