// The jobs that a broker gives to its worker threads. A thread loads only this module's
// imports, so they must stay few.

import { freeBuffer } from "../../platform/base/free_buffer.ts";
import type { JobOutput } from "../../platform/host/worker_jobs.ts";
import {
  downConvert,
  type DownConvertOptions,
} from "../../platform/record/convert.ts";
import type { OldMagic } from "../../platform/record/message_set.ts";
import {
  type Inspection,
  inspectProduced,
} from "../../platform/record/validate.ts";
import {
  type RecordError,
  RejectedRecordsError,
} from "../../platform/record/validate_checks.ts";
import type { ValidateOptions } from "../../platform/record/validate_options.ts";
import {
  type ErrorName,
  KafkaError,
} from "../../platform/wire/kafka/errors.ts";

/** A `KafkaError` as plain data. */
export interface Rejection {
  readonly errorName: ErrorName;
  readonly message: string;
  readonly recordErrors: readonly RecordError[] | null;
}

export interface ConversionInput extends DownConvertOptions {
  readonly magic: OldMagic;
}

export const recordJobs = {
  /** The output's bytes are the rebuilt batch. */
  inspect(
    bytes: Uint8Array,
    options: ValidateOptions,
  ): JobOutput<Inspection | Rejection | null> {
    try {
      const inspection = inspectProduced(bytes, options);
      return {
        value: inspection && { ...inspection, rebuilt: null },
        bytes: inspection?.rebuilt ?? null,
      };
    } catch (error) {
      return rejected(error);
    }
  },

  downConvert(
    bytes: Uint8Array,
    input: ConversionInput,
  ): JobOutput<Rejection | null> {
    try {
      const options = { ...input, free: freeBuffer };
      const converted = downConvert(bytes, input.magic, options);
      const ownsBytes = converted.buffer !== bytes.buffer;
      return { value: null, bytes: converted, ownsBytes };
    } catch (error) {
      return rejected(error);
    }
  },
};

function rejected(error: unknown): JobOutput<Rejection> {
  if (!(error instanceof KafkaError)) throw error;
  const { errorName, message } = error;
  const recordErrors = error instanceof RejectedRecordsError
    ? error.recordErrors
    : null;
  return { value: { errorName, message, recordErrors }, bytes: null };
}

export function errorOf(
  { errorName, message, recordErrors }: Rejection,
): KafkaError {
  return recordErrors === null
    ? new KafkaError(errorName, message)
    : new RejectedRecordsError(
      errorName as "INVALID_RECORD" | "INVALID_TIMESTAMP",
      message,
      recordErrors,
    );
}
