// The error for a coordinator's files that are corrupt or incomplete.

import { HostError } from "../../platform/host/host.ts";

/** Its message advises a restore, which is all that helps a single server. */
export class CorruptStoreError extends HostError {
  /** The message without that advice. */
  readonly problem: string;

  /** @param problem The advice continues this text. */
  constructor(problem: string, options?: { cause?: unknown }) {
    super("io", `${problem} restore the directory from a backup`, options);
    this.problem = problem;
  }
}

/** The step with which a member of an ensemble gets the metadata from the others again. */
export function rejoinAdvice(folders: readonly string[]): string {
  const names = [...new Set(folders)].map((each) => `"${each}"`).join(" and ");
  return `move ${names} aside and restart this node while the other voters run: it then copies the metadata from them`;
}
