// The errors of a backup that cannot be read.

import { ExitCode } from "../cli/exit_code.ts";
import { ExitError, UsageError } from "../cli/usage_error.ts";

/** An object of a backup is missing, truncated or altered. */
export class CorruptBackupError extends ExitError {
  constructor(
    readonly problem: string,
    advice = "kq backup verify --all shows which backups are intact, " +
      "--backup-id selects one, and kq backup create --full writes a new one",
  ) {
    super(ExitCode.FAILED, `${problem}: ${advice}`);
  }
}

/** The backups have another encryption key than the given one, or none. */
export class WrongKeyError extends UsageError {}
