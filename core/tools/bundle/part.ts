// The parts of an incident bundle.

import { asError } from "../../client/client_error.ts";
import { errorText } from "../cli/item_errors.ts";

/** One file of the archive, or the reason for its absence. */
export interface Part {
  /** The file is `NAME.json`. */
  readonly name: string;
  /** `undefined` if nothing could be read. */
  readonly content?: unknown;
  /** Why all or some of it is missing. */
  readonly problem?: string;
  /** True if the problem is no failure, because this cluster has no such thing. */
  readonly isUnsupported?: boolean;
  /** What its command has printed on standard error. */
  readonly notes?: readonly string[];
}

/** Reads a part, and turns any error into its problem. */
export async function partOf(
  name: string,
  read: () => Promise<Omit<Part, "name">> | Omit<Part, "name">,
): Promise<Part> {
  try {
    return { name, ...await read() };
  } catch (error) {
    return { name, problem: errorText(asError(error)) };
  }
}
