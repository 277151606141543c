// What stops a task: the error of a serde or of a program's own code, with its
// location.

import { isBigIntMisuse } from "../../../platform/host/engine_errors.ts";
import type { Source } from "../message.ts";

/** The error that stopped a task. `cause` is what was thrown. */
export class ProcessingError extends Error {
  override readonly name = "ProcessingError";
  /** The operator that failed. */
  readonly node: string;

  constructor(node: string, from: Source | null, cause: unknown) {
    const reason = cause instanceof Error ? cause.message : String(cause);
    const place = from === null
      ? "in a timer or in init"
      : `at ${from.topic}-${from.partition}, offset ${from.offset}`;
    super(`${node}: ${reason} (${place})${bigintAdvice(cause)}`, { cause });
    this.node = node;
  }
}

/** The runtime's errors about a bigint do not say where the bigint came from. */
function bigintAdvice(cause: unknown): string {
  return isBigIntMisuse(cause)
    ? "; serdes read a long integer as a bigint: convert it with Number(), or use serdes.json({ round: true })"
    : "";
}
