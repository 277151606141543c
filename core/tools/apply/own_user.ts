// Keeps `kq apply --prune` from deleting the credential that it authenticates with.

import { ExitCode } from "../cli/exit_code.ts";
import { ExitError } from "../cli/usage_error.ts";
import { parseJaasLine } from "../../platform/security/sasl/jaas.ts";
import type { Change } from "./plan.ts";

const JAAS_KEY = "sasl.jaas.config";

/**
 * @param config The client settings of the command.
 * @throws {ExitError} If a change deletes the SCRAM credential of those settings.
 */
export function checkKeepsOwnUser(
  changes: readonly Change[],
  config: ReadonlyMap<string, string>,
): void {
  if (!/^\s*SASL_/i.test(config.get("security.protocol") ?? "")) return;
  const mechanism =
    (config.get("sasl.mechanisms") ?? config.get("sasl.mechanism"))?.trim()
      .toUpperCase();
  for (const { name, step } of changes) {
    if (
      step.type === "deleteUser" &&
      step.user.credentials.some((each) => each.mechanism === mechanism) &&
      name === userOf(config)
    ) {
      throw new ExitError(
        ExitCode.REFUSED,
        `--prune would delete the ${mechanism} credential of ${name}, which this command ` +
          "authenticates with: list it under users or keepUsers, or run the command as another user",
      );
    }
  }
}

function userOf(config: ReadonlyMap<string, string>): string | undefined {
  const line = config.get(JAAS_KEY);
  return config.has("sasl.password") && config.has("sasl.username") || !line
    ? config.get("sasl.username")
    : parseJaasLine(line, JAAS_KEY).options.get("username");
}
