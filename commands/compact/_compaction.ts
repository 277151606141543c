// Shared code of the `kq compact` commands.

import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import type { Row } from "../../core/tools/cli/formats/rows.ts";
import { ExitError } from "../../core/tools/cli/usage_error.ts";
import {
  type CompactionOutcome,
  isNotServed,
} from "../../core/client/admin/compaction.ts";

/** Returns the results unchanged. @throws {ExitError} If a broker is not a kq broker. */
export function servedByKq<T extends { readonly error: Error | null }>(
  results: readonly T[],
): readonly T[] {
  if (!results.some(({ error }) => isNotServed(error))) return results;
  throw new ExitError(
    ExitCode.REFUSED,
    "the broker does not support compaction requests: it is not a kq broker " +
      "(Apache Kafka compacts only in the background)",
  );
}

/** What a run did, as fields of a row. */
export function runFields(run: CompactionOutcome | null): Row {
  return {
    bytesBefore: run?.bytesBefore ?? null,
    bytesAfter: run?.bytesAfter ?? null,
    recordsBefore: run?.recordsBefore ?? null,
    recordsAfter: run?.recordsAfter ?? null,
    elapsedMs: run?.elapsedMs ?? null,
  };
}
