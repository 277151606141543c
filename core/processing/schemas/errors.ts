// The errors of schemas and of the values that they describe.

import { HostError } from "../../platform/host/host.ts";

/** The registry is unreachable or overloaded, so a retry may succeed. */
export class RegistryUnavailableError extends HostError {
  /** Whether an HTTP status has said so. The URL is then right, so even a first lookup is worth a retry. */
  isBusy = false;
}

/** A schema is invalid, or exceeds a limit. */
export class SchemaError extends Error {
  override readonly name = "SchemaError";
}

/** Returns a function that counts steps, and throws a `SchemaError` once they exceed the limit. */
export function stepLimit(
  stepsMax: number,
  message: string,
): (count: number) => void {
  let stepsLeft = stepsMax;
  return (count) => {
    if ((stepsLeft -= count) < 0) throw new SchemaError(message);
  };
}

const PATH_STEPS_SHOWN = 12;

/** A value, or its encoded form, does not match its schema. The message names the field. */
export class SchemaMismatchError extends Error {
  override readonly name = "SchemaMismatchError";
  /** Field names, map keys and array indexes, outermost first. */
  readonly path: (string | number)[] = [];

  constructor(readonly reason: string) {
    super(reason);
  }

  /** Adds the enclosing field, map key or array index to the path. */
  within(step: string | number): this {
    this.path.unshift(step);
    const shown = this.path.slice(0, PATH_STEPS_SHOWN).map((each, index) =>
      typeof each === "number"
        ? `[${each}]`
        : `${index === 0 ? "" : "."}${shortened(each)}`
    );
    const more = this.path.length > shown.length ? "…" : "";
    this.message = `field ${shown.join("")}${more}: ${this.reason}`;
    return this;
  }
}

/** A valid value cannot be read as the schema or column of its reader without changing it. */
export class UnresolvedError extends SchemaMismatchError {}

/** Returns `error` for rethrowing, with `step` added to its path if it is a mismatch. */
export function within(error: unknown, step: string | number): unknown {
  return error instanceof SchemaMismatchError ? error.within(step) : error;
}

/** Limits user text that is quoted in an error message. */
export function shortened(text: string, lengthMax = 80): string {
  return text.length <= lengthMax ? text : `${text.slice(0, lengthMax)}…`;
}
