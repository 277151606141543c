// The error for an invalid command line.

/** Incorrect usage of a command, with one line that states what was expected. Exit code 2. */
export class UsageError extends Error {
  override readonly name = "UsageError";
}

/** Ends a command with an exit code and no further explanation. */
export class ExitError extends Error {
  override readonly name = "ExitError";
  /** @param message One line for stderr; `""` to print nothing. */
  constructor(readonly exitCode: number, message = "", options?: ErrorOptions) {
    super(message, options);
  }
}

/** A plan has failed a check. `runChange` drops the claim if an earlier step has changed something. */
export class RejectedPlanError extends ExitError {
  constructor(exitCode: number, readonly reason: string) {
    super(exitCode, `${reason}; nothing was changed`);
  }
}

/** The reader of standard output has closed the pipe; the command itself has not failed. */
export class BrokenPipeError extends Error {
  override readonly name = "BrokenPipeError";
}
