// `produce --dry-run`: checks the input, the topic and the permissions, without creating the topic.

import type { Admin } from "../../client/admin.ts";
import { isInternalTopic } from "../../replication/metadata/topic_name.ts";
import { withAdminOf } from "../connection/connect.ts";
import {
  requireOnTopics,
  requireTransactionalId,
} from "../access/permissions.ts";
import { partitionsOf } from "../topics/topic_partitions.ts";
import { untilInterrupted } from "../connection/wait_reporter.ts";
import type { CommandContext } from "../cli/command.ts";
import {
  BadRecordError,
  checkSource,
  type RecordCheck,
  recordCheck,
  type Target,
} from "./check.ts";
import { ExpiryCheck } from "./expiry.ts";
import type { PlainJsonCheck } from "./plain_json.ts";
import { noteDryRun } from "../cli/dry_run.ts";
import { ExitCode } from "../cli/exit_code.ts";
import { ExitError, UsageError } from "../cli/usage_error.ts";
import type { RecordSource } from "./record_source.ts";
import { configsToCheck } from "../topics/configs_to_check.ts";

export async function preview(
  context: CommandContext,
  config: Map<string, string>,
  target: Target,
  sources: AsyncIterable<RecordSource>,
  plainJson: PlainJsonCheck,
): Promise<void> {
  const check = await untilInterrupted(
    context,
    withAdminOf(
      context,
      config,
      (admin) => checkTopic(context, admin, config, target),
    ),
  );
  const expiry = new ExpiryCheck(context, config, target);
  let count = 0;
  for await (const source of sources) {
    count += await checkSource(context, source, check, expiry, plainJson).catch(
      (error) => {
        if (!(error instanceof BadRecordError)) throw error;
        throw error.isRejected
          ? new ExitError(ExitCode.FAILED, error.message)
          : new UsageError(error.message);
      },
    );
  }
  noteDryRun(
    context,
    `send ${count} record${count === 1 ? "" : "s"} to ${target.topic}`,
  );
}

async function checkTopic(
  context: CommandContext,
  admin: Admin,
  config: Map<string, string>,
  target: Target,
): Promise<RecordCheck> {
  const { topic } = target;
  const { length } = await partitionsOf(admin, [{ topic, partitions: null }]);
  await requireOnTopics(admin, "Write", [topic]);
  const id = config.get("transactional.id");
  if (id !== undefined) await requireTransactionalId(admin, id);
  if (isInternalTopic(topic)) {
    throw new ExitError(
      ExitCode.FAILED,
      `cannot write to the internal topic ${topic}`,
    );
  }
  const [described] = await configsToCheck(
    context,
    admin,
    [topic],
    "whether the topic's configs reject a record",
  );
  return recordCheck(context, config, target, {
    partitionCount: length,
    entries: described?.entries ?? [],
  });
}
