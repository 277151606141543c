// `produce --dry-run`: checks the input, the topic and the permissions, without creating the topic.
// It fails where the load would fail, and with the same exit code.

import { type Admin, ConfigResourceType } from "../../client/admin.ts";
import { isInternalTopic } from "../../replication/metadata/topic_name.ts";
import {
  requireOnTopics,
  requireTransactionalId,
} from "../access/permissions.ts";
import { BEFORE_CHANGE, notChecked } from "../cli/check_result.ts";
import type { CommandContext } from "../cli/command.ts";
import { noteDryRun } from "../cli/dry_run.ts";
import { ExitCode } from "../cli/exit_code.ts";
import { ExitError, UsageError } from "../cli/usage_error.ts";
import { withAdminOf } from "../connection/connect.ts";
import { untilInterrupted } from "../connection/wait_reporter.ts";
import { hasName } from "../inventory/read_errors.ts";
import { configsToCheck } from "../topics/configs_to_check.ts";
import { ifAvailable } from "../topics/replica_status.ts";
import { partitionsOf } from "../topics/topic_partitions.ts";
import {
  checkSource,
  newTopicFacts,
  recordCheck,
  type TopicFacts,
} from "./check.ts";
import type { RecordSources } from "./record_source.ts";
import type { Checks, Target } from "./target.ts";

export async function preview(
  context: CommandContext,
  config: Map<string, string>,
  target: Target,
  sources: RecordSources,
  checks: Checks,
): Promise<void> {
  const { topic } = target;
  const { facts, isNew } = await untilInterrupted(
    context,
    withAdminOf(
      context,
      config,
      (admin) => checkTopic(context, admin, config, topic),
    ),
  );
  const check = recordCheck(context, config, target, facts);
  let count = 0;
  try {
    for await (const source of sources.all()) {
      count += await checkSource(context, source, target, check, checks);
    }
  } catch (error) {
    // A file of lines is opened only when the load has begun.
    if (sources.mayCheck || !(error instanceof UsageError)) throw error;
    throw new ExitError(ExitCode.FAILED, error.message);
  }
  const sent = `send ${count} record${count === 1 ? "" : "s"} to`;
  noteDryRun(
    context,
    isNew ? `create topic ${topic}, and ${sent} it` : `${sent} ${topic}`,
  );
}

async function checkTopic(
  context: CommandContext,
  admin: Admin,
  config: Map<string, string>,
  topic: string,
): Promise<{ facts: TopicFacts; isNew: boolean }> {
  const [{ error }] = await admin.describeTopics([topic]);
  const isNew = hasName(error, "UNKNOWN_TOPIC_OR_PARTITION") &&
    await createsTopics(context, admin);
  const facts = isNew
    ? await newTopicFacts(admin, topic)
    : await existingTopic(context, admin, topic);
  await requireOnTopics(admin, "Write", [topic]);
  const id = config.get("transactional.id");
  if (id !== undefined) await requireTransactionalId(admin, id);
  if (isInternalTopic(topic)) {
    throw new ExitError(
      ExitCode.FAILED,
      `cannot write to the internal topic ${topic}`,
    );
  }
  const state = facts.entries.find(({ name }) => name === "mirror.state")
    ?.value;
  if (state === "copy" || state === "closed") {
    throw new ExitError(
      ExitCode.FAILED,
      `topic ${topic} rejects producers, because a mirror or a restore writes to it (mirror.state=${state})`,
    );
  }
  return { facts, isNew };
}

async function existingTopic(
  context: CommandContext,
  admin: Admin,
  topic: string,
): Promise<TopicFacts> {
  const { length } = await partitionsOf(admin, [{ topic, partitions: null }]);
  const [described] = await configsToCheck(
    context,
    admin,
    [topic],
    "whether the topic's configs reject a record",
  );
  return { partitionCount: length, entries: described?.entries ?? [] };
}

/** If the setting cannot be read, Kafka's default applies. */
async function createsTopics(
  context: CommandContext,
  admin: Admin,
): Promise<boolean> {
  const { nodes: [{ id }] } = await admin.describeCluster();
  const [described] = await ifAvailable(
    admin.describeConfigs([{
      type: ConfigResourceType.broker,
      name: `${id}`,
    }]),
  );
  const setting = described?.entries.find(({ name }) =>
    name === "auto.create.topics.enable"
  );
  if (setting !== undefined) return setting.value === "true";
  context.notChecked(
    notChecked(
      "whether the brokers create a missing topic",
      described?.error ?? "they do not describe their settings",
    ),
    BEFORE_CHANGE,
  );
  return true;
}
