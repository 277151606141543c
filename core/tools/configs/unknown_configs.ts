// Brokers accept the deletion of any config name, so a misspelled one would change nothing.

import type { Admin } from "../../client/admin.ts";
import {
  type ConfigChange,
  type ConfigResource,
  ConfigResourceType,
} from "../../client/admin/types.ts";
import { didYouMean, nearMiss } from "../../platform/config/did_you_mean.ts";
import type { CommandContext } from "../cli/command.ts";
import { ExitCode } from "../cli/exit_code.ts";
import { ExitError } from "../cli/usage_error.ts";

/**
 * Warns of each config to delete that none of the resources has. Resources that cannot be
 * described are skipped: the change itself reports their errors.
 *
 * @throws {ExitError} If the name is a misspelled topic config. Brokers have valid names that
 *   they describe only while they are set, such as those of a listener.
 */
export async function checkDeletedConfigs(
  { note }: CommandContext,
  admin: Admin,
  resources: readonly ConfigResource[],
  changes: readonly ConfigChange[],
): Promise<void> {
  const deleted = changes.filter(({ operation }) => operation === "delete");
  if (deleted.length === 0 || resources.length === 0) return;
  const described = (await admin.describeConfigs(resources))
    .filter(({ error }) => error === null);
  if (described.length === 0) return;
  const known = new Set(
    described.flatMap(({ entries }) => entries.map(({ name }) => name)),
  );
  const isTopic = resources[0].type === ConfigResourceType.topic;
  for (const { name } of deleted.filter(({ name }) => !known.has(name))) {
    const message = `there is no config "${name}" to delete${
      didYouMean(name, known)
    }`;
    if (isTopic && nearMiss(name, known) !== null) {
      throw new ExitError(ExitCode.NOT_FOUND, message);
    }
    note(`warning: ${message}`);
  }
}
