// Protects the SCRAM user with which the nodes of a KRaft-style cluster authenticate to each other.

import { ExitCode } from "../cli/exit_code.ts";
import { ExitError } from "../cli/usage_error.ts";

/** The error for a change that would lock the nodes out. */
export function nodeUserError(name: string): ExitError {
  return new ExitError(
    ExitCode.REFUSED,
    `the nodes authenticate to each other as ${
      JSON.stringify(name)
    }, so this would cause an outage; ` +
      `move them to a second user first ("Rotate the nodes' password" in docs/operate/security.md), or pass --force`,
  );
}
