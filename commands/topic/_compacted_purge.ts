// Purges compacted topics. Brokers delete records only if `cleanup.policy` includes `delete`,
// so the policy is changed for a moment. Retention is turned off in the same request: it would
// delete records that the purge keeps, above all if the command is killed halfway.

import { commandLine } from "../../core/platform/base/command_call.ts";
import type { Admin } from "../../core/client/admin.ts";
import type { RecordsToDelete } from "../../core/client/admin/partitions.ts";
import {
  type ConfigChange,
  ConfigResourceType,
  ConfigSource,
} from "../../core/client/admin/types.ts";
import { asError } from "../../core/client/client_error.ts";
import { KafkaError } from "../../core/platform/wire/kafka/errors.ts";
import type { CommandContext } from "../../core/tools/cli/command.ts";
import { configsToCheck } from "../../core/tools/topics/configs_to_check.ts";

const DURING_PURGE: readonly ConfigChange[] = [
  { name: "cleanup.policy", operation: "set", value: "compact,delete" },
  { name: "retention.ms", operation: "set", value: "-1" },
  { name: "retention.bytes", operation: "set", value: "-1" },
];

/** Compacted topics, each with the changes that restore its settings. */
type Compacted = ReadonlyMap<string, readonly ConfigChange[]>;

/** @param isRequired Fails for a topic whose settings this user may not read, instead of skipping it. */
export async function compactedTopics(
  context: CommandContext,
  admin: Admin,
  names: readonly string[],
  isRequired: boolean,
): Promise<Compacted> {
  const described = await configsToCheck(
    context,
    admin,
    names,
    "whether a topic is compacted",
  );
  const found = new Map<string, ConfigChange[]>();
  for (const { resource, entries, error } of described) {
    if (error !== null && isRequired) throw error;
    const entryOf = (key: string) => entries.find(({ name }) => name === key);
    if (entryOf("cleanup.policy")?.value?.trim() !== "compact") continue;
    found.set(
      resource.name,
      DURING_PURGE.map(({ name }) => {
        const entry = entryOf(name);
        return entry?.source === ConfigSource.dynamicTopic
          ? { name, operation: "set", value: entry.value }
          : { name, operation: "delete", value: null };
      }),
    );
  }
  return found;
}

/** @throws {KafkaError} If the brokers would reject the change of the policy. */
export async function checkPolicyChange(
  admin: Admin,
  compacted: Compacted,
): Promise<void> {
  for (const name of compacted.keys()) {
    await alter(admin, name, DURING_PURGE, true);
  }
}

/** Like `deleteRecords`, also for the compacted topics among the targets. */
export async function purgeRecords(
  context: CommandContext,
  admin: Admin,
  targets: readonly RecordsToDelete[],
  compacted: Compacted,
): ReturnType<Admin["deleteRecords"]> {
  try {
    for (const name of compacted.keys()) {
      context.note(
        `${name}: setting cleanup.policy=compact,delete with unlimited retention until the purge is done`,
      );
      await alter(admin, name, DURING_PURGE);
    }
    const deadlineMs = admin.cluster.deadline();
    for (let attempt = 1;; attempt++) {
      const results = await admin.deleteRecords(targets);
      // Leaders learn of the new policy a moment later.
      const isEarly = results.some(({ topic, error }) =>
        compacted.has(topic) && error instanceof KafkaError &&
        error.errorName === "POLICY_VIOLATION"
      );
      if (!isEarly || !await admin.cluster.pause(attempt, deadlineMs)) {
        return results;
      }
    }
  } finally {
    for (const [name, changes] of compacted) {
      await alter(admin, name, changes).catch((error) =>
        context.incomplete(
          `cannot restore the settings of ${name} (${
            asError(error).message
          }); run ${
            commandLine({
              command: "config set",
              args: ["topic", name, "cleanup.policy=compact"],
            })
          }`,
        )
      );
    }
  }
}

async function alter(
  admin: Admin,
  name: string,
  changes: readonly ConfigChange[],
  validateOnly = false,
): Promise<void> {
  const resource = { type: ConfigResourceType.topic, name };
  const [{ error }] = await admin.incrementalAlterConfigs([{
    resource,
    changes,
  }], { validateOnly });
  if (error !== null) throw error;
}
