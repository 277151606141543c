// The settings that a command gives its share group before it joins. Kafka's defaults skip waiting
// jobs, deliver aborted records and discard failed jobs. A setting that a user has written stays.

import { commandLine } from "../../platform/base/command_call.ts";
import type { CommandContext } from "../cli/command.ts";
import { ExitCode } from "../cli/exit_code.ts";
import { errorText } from "../cli/item_errors.ts";
import { ExitError, UsageError } from "../cli/usage_error.ts";
import { type Admin, ConfigResourceType } from "../../client/admin.ts";
import { settingOnBroker } from "../../client/admin/configs.ts";
import { type ConfigEntry, ConfigSource } from "../../client/admin/types.ts";
import { isRetriable } from "../../client/client_error.ts";
import { findCoordinators } from "../../client/coordinator_calls.ts";
import { shareGroupHeartbeatRequest } from "../../platform/wire/kafka/messages/share_group_heartbeat.ts";
import { hasName } from "../inventory/read_errors.ts";
import { DEAD_LETTER_TOPIC, USUAL_PREFIX } from "./dead_letters.ts";

const OFFSET_RESET = "share.auto.offset.reset";
const ISOLATION_LEVEL = "share.isolation.level";
const COPIES_RECORD = "errors.deadletterqueue.copy.record.enable";
const DEAD_LETTER_OPT_IN = "errors.deadletterqueue.group.enable";
const DEAD_LETTER_PREFIX = "errors.deadletterqueue.topic.name.prefix";

export interface ShareGroupSetup {
  readonly config: ReadonlyMap<string, string>;
  readonly group: string;
  readonly topics: readonly string[];
  /** Sets `share.auto.offset.reset=earliest` on the group. */
  readonly fromBeginning: boolean;
  /** Sets `share.isolation.level=read_committed`, unless the group or the client has chosen a level. */
  readonly skipsAborted?: boolean;
  /** For a queue, whose new group starts at the oldest job: what becomes of failed jobs. */
  readonly failedJobs?: "keep" | "discard";
}

/** A group's settings by name; empty if they cannot be read. */
type Settings = ReadonlyMap<string, ConfigEntry>;

/**
 * @param isNew Whether the group does not exist yet.
 * @throws {ExitError} If the group would skip, discard or falsify records, and cannot be changed.
 */
export async function setUpShareGroup(
  context: CommandContext,
  admin: Admin,
  setup: ShareGroupSetup,
  isNew: boolean,
): Promise<void> {
  const { group, topics, failedJobs } = setup;
  const resource = { type: ConfigResourceType.group, name: group };
  const [{ entries, error }] = await admin.describeConfigs([resource], {
    keys: [
      OFFSET_RESET,
      ISOLATION_LEVEL,
      DEAD_LETTER_TOPIC,
      COPIES_RECORD,
    ],
  });
  if (error !== null) {
    // A release without share groups rejects the request as malformed. This throws the real cause.
    await findCoordinators(admin.cluster, [group], {
      deadlineMs: admin.cluster.deadline(),
      request: shareGroupHeartbeatRequest,
    });
  }
  const settings = new Map(entries.map((entry) => [entry.name, entry]));
  checkIsolationLevel(context, setup, settings);
  const isNewQueue = isNew && failedJobs !== undefined;
  if (isNewQueue && error !== null) {
    throw new ExitError(
      ExitCode.FAILED,
      `cannot check that the new group ${group} runs the waiting jobs and keeps failed ones, which needs DescribeConfigs on it: ${
        errorText(error)
      }` + (hasName(error, "GROUP_AUTHORIZATION_FAILED")
        ? "; grant DescribeConfigs and AlterConfigs on the group" +
          (failedJobs === "keep"
            ? `, and Create and Write on topic ${USUAL_PREFIX}${topics[0]}`
            : "")
        : ""),
    );
  }
  const changes = readingChanges(setup, settings, isNewQueue);
  if (
    isNew && failedJobs === "keep" &&
    settings.get(DEAD_LETTER_TOPIC)?.source !== ConfigSource.group
  ) {
    if (!settings.has(DEAD_LETTER_TOPIC)) {
      throw new ExitError(
        ExitCode.FAILED,
        `this cluster has no dead-letter topics, so group ${group} would discard failed jobs; --discard accepts that`,
      );
    }
    changes.set(
      DEAD_LETTER_TOPIC,
      await provideDeadLetterTopic(admin, topics[0]),
    );
    if (hasDefault(settings, COPIES_RECORD)) changes.set(COPIES_RECORD, "true");
  }
  if (changes.size > 0) await changeSettings(admin, setup, changes);
  if (changes.has(DEAD_LETTER_TOPIC)) {
    context.note(
      `new group ${group} keeps failed jobs in topic ${
        changes.get(DEAD_LETTER_TOPIC)
      }`,
    );
  }
  if (changes.has(OFFSET_RESET)) {
    if (!isNew) await noteStartedTopics(context, admin, setup);
  } else if (isNew && settings.get(OFFSET_RESET)?.value === "latest") {
    context.note(
      `new group ${group} starts at the end of the topic; ${
        context.scriptPath
          ? `${OFFSET_RESET}=earliest on the group`
          : "--from-beginning"
      } would include older records`,
    );
  }
}

/** Whether the broker has the setting, and no user has written it. */
function hasDefault(settings: Settings, name: string): boolean {
  return settings.has(name) &&
    settings.get(name)!.source !== ConfigSource.group;
}

function levelOf(config: ReadonlyMap<string, string>): string | undefined {
  return config.get("isolation.level")?.trim().toLowerCase();
}

function readingChanges(
  { config, fromBeginning, skipsAborted }: ShareGroupSetup,
  settings: Settings,
  isNewQueue: boolean,
): Map<string, string> {
  const changes = new Map<string, string>();
  if (
    fromBeginning
      ? settings.get(OFFSET_RESET)?.value !== "earliest"
      : isNewQueue && hasDefault(settings, OFFSET_RESET)
  ) changes.set(OFFSET_RESET, "earliest");
  if (
    skipsAborted && levelOf(config) !== "read_uncommitted" &&
    hasDefault(settings, ISOLATION_LEVEL)
  ) changes.set(ISOLATION_LEVEL, "read_committed");
  return changes;
}

/** @throws {UsageError} If the client asks for committed records, and the group delivers others. */
function checkIsolationLevel(
  context: CommandContext,
  { config, group, skipsAborted }: ShareGroupSetup,
  settings: Settings,
): void {
  const ofGroup = settings.get(ISOLATION_LEVEL)?.value ?? null;
  if (
    levelOf(config) !== "read_committed" || ofGroup === "read_committed" ||
    skipsAborted && hasDefault(settings, ISOLATION_LEVEL)
  ) return;
  const problem = "isolation.level does not apply to a share group";
  const fix = setCommand(group, new Map([[ISOLATION_LEVEL, "read_committed"]]));
  if (ofGroup !== null) {
    throw new UsageError(
      `${problem}, so ${group} would receive aborted records: run ${fix}`,
    );
  }
  context.note(
    `${problem}, and the settings of ${group} cannot be read; it needs ${fix}`,
  );
}

function reasonOf(error: Error): string {
  return errorText(error).replace(/\.$/, "");
}

function setCommand(
  group: string,
  changes: ReadonlyMap<string, string>,
): string {
  const pairs = [...changes].map(([name, value]) => `${name}=${value}`);
  return commandLine({
    command: "config set",
    args: ["group", group, ...pairs],
  });
}

/** @returns The name of the dead-letter topic for a queue. */
async function provideDeadLetterTopic(
  admin: Admin,
  queue: string,
): Promise<string> {
  const { cluster } = admin;
  const [nodeId] = cluster.metadata.nodes.keys();
  // Few workers may read a broker's settings.
  const prefix = await settingOnBroker(
    cluster,
    nodeId,
    { type: ConfigResourceType.broker, name: `${nodeId}` },
    DEAD_LETTER_PREFIX,
    { deadlineMs: cluster.deadline() },
  ).catch(() => null);
  const name = `${prefix || USUAL_PREFIX}${queue}`;
  const failure = (reason: string): ExitError =>
    new ExitError(
      ExitCode.FAILED,
      `cannot keep failed jobs in topic ${name}: ${reason}; set ${DEAD_LETTER_TOPIC} on the group, or pass --discard`,
    );
  const [{ error }] = await admin.createTopics([{
    name,
    configs: { [DEAD_LETTER_OPT_IN]: "true" },
  }]);
  if (error === null) return name;
  // Another worker may have created it a moment ago, or an administrator for a user who may not.
  const isTaken = hasName(error, "TOPIC_ALREADY_EXISTS");
  if (!isTaken && !hasName(error, "TOPIC_AUTHORIZATION_FAILED")) {
    throw failure(reasonOf(error));
  }
  const [existing] = await admin.describeConfigs(
    [{ type: ConfigResourceType.topic, name }],
    { keys: [DEAD_LETTER_OPT_IN] },
  );
  if (existing.entries[0]?.value === "true") return name;
  if (existing.error === null) {
    throw failure(`it lacks ${DEAD_LETTER_OPT_IN}=true`);
  }
  if (isTaken && hasName(existing.error, "UNKNOWN_TOPIC_OR_PARTITION")) {
    return name;
  }
  throw failure(reasonOf(isTaken ? existing.error : error));
}

async function changeSettings(
  admin: Admin,
  { group }: ShareGroupSetup,
  changes: ReadonlyMap<string, string>,
): Promise<void> {
  const { cluster } = admin;
  const resource = { type: ConfigResourceType.group, name: group };
  const [{ error }] = await admin.incrementalAlterConfigs([{
    resource,
    changes: [...changes].map(([name, value]) => ({
      name,
      operation: "set",
      value,
    })),
  }]);
  if (isRetriable(error)) throw error;
  if (error !== null) {
    const isOnlyLevel = changes.size === 1 && changes.has(ISOLATION_LEVEL);
    throw new ExitError(
      ExitCode.FAILED,
      `cannot change the settings of group ${group}: ${
        reasonOf(error)
      }; have an administrator run ${setCommand(group, changes)}` +
        (isOnlyLevel
          ? ", or accept aborted records with -X isolation.level=read_uncommitted"
          : ""),
    );
  }
  // The first fetch fixes the start offset, so each broker must have the settings by then.
  const [[name, wanted]] = changes;
  const deadlineMs = cluster.deadline();
  for (const nodeId of cluster.metadata.nodes.keys()) {
    for (let attempt = 1;; attempt++) {
      // An offline broker reads the settings when it starts.
      const value = await settingOnBroker(cluster, nodeId, resource, name, {
        deadlineMs,
      }).catch(() => wanted);
      if (value === wanted || !await cluster.pause(attempt, deadlineMs)) break;
    }
  }
}

/** `share.auto.offset.reset` does not move a start offset. */
async function noteStartedTopics(
  context: CommandContext,
  admin: Admin,
  { group, topics }: ShareGroupSetup,
): Promise<void> {
  const [{ value }] = await admin.listShareGroupOffsets([group]);
  for (const topic of topics) {
    if (value?.some((each) => each.topic === topic && each.startOffset > 0)) {
      context.note(
        `--from-beginning does not move the start offsets of group ${group}; ` +
          `${
            commandLine({
              command: "offset reset",
              args: [group],
              flags: { topic, "to-earliest": true },
            })
          } previews a reset`,
      );
    }
  }
}
