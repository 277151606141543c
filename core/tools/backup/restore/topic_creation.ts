// Creates a restored topic, with its settings adapted to the target cluster.

import type { Admin } from "../../../client/admin.ts";
import { replicasAt } from "../../mirror/sink/producing.ts";
import { explained } from "../../mirror/topic_errors.ts";
import { changeSettings } from "../../mirror/topic_settings.ts";
import { type Job, RetryError, retrying } from "../../transfer/retries.ts";
import type { Settings, TopicDefinition } from "../snapshot.ts";
import type { PlannedTopic, RestoreTarget } from "./target.ts";
import { knownTopic, refresh } from "../../../client/topic_lookups.ts";
import { NO_TOPIC_ID } from "../../../client/metadata.ts";
import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import { hasName } from "../../inventory/read_errors.ts";

const MIN_ISR = "min.insync.replicas";
/** Leaves room for a suffix in a topic name. */
const CHECKED_NAME_LENGTH_MAX = 230;

export interface TopicOptions {
  /** By default the source's, but at most the number of brokers. */
  readonly replicationFactor?: number;
  /** Replaces settings of every topic. */
  readonly configs: Settings;
}

/** How a topic is created in the target cluster. */
export interface TopicCreation {
  readonly replicationFactor: number;
  /** The topic's own settings after the restore. */
  readonly settings: Settings;
  /** Its settings while the records are written. */
  readonly initial: Settings;
}

/**
 * Adapts the topic to the cluster, and changes nothing.
 *
 * @throws If the cluster would reject the topic.
 */
export async function planCreation(
  job: Job,
  admin: Admin,
  target: RestoreTarget,
  topic: PlannedTopic,
  options: TopicOptions,
): Promise<TopicCreation> {
  const { name, source } = topic;
  // Brokers validate nothing for a name that is taken.
  const exists = topic.action !== "create" || topic.replacedId !== undefined;
  const checked = exists
    ? `${name.slice(0, CHECKED_NAME_LENGTH_MAX)}-restore-check`
    : name;
  const { error, ...creation } = await adaptTopic(job, admin, {
    name,
    checked,
    source,
    partitionCount: source.partitions.length,
    initialOf: (settings) => target.creationSettings(topic, settings),
  }, options);
  // Other errors may be due to the substitute name, or to the topic that exists.
  const isRejected = !exists || hasName(error, "INVALID_CONFIG") ||
    (topic.action === "overwrite" &&
      (hasName(error, "INVALID_REPLICATION_FACTOR") ||
        hasName(error, "POLICY_VIOLATION")));
  if (error && isRejected && !hasName(error, "TOPIC_ALREADY_EXISTS")) {
    throw explained(error, `cannot create topic ${name}`);
  }
  return creation;
}

export interface TopicToAdapt {
  readonly name: string;
  /** The unused name with which the cluster validates the settings. */
  readonly checked: string;
  readonly source: Pick<
    TopicDefinition,
    "replicationFactor" | "configs" | "defaults"
  >;
  readonly partitionCount: number;
  /** The settings that differ while the records are written. */
  readonly initialOf: (settings: Settings) => Settings;
}

/** Finds the replication factor and settings that a cluster accepts, and notes each difference from the source. */
export async function adaptTopic(
  job: Job,
  admin: Admin,
  { name, checked, source, partitionCount, initialOf }: TopicToAdapt,
  options: TopicOptions,
): Promise<TopicCreation & { readonly error: KafkaError | null }> {
  const replicationFactor = (await retrying(job, () =>
    replicasAt(
      admin,
      checked,
      options.replicationFactor ?? null,
      source.replicationFactor,
    )))!;
  if (replicationFactor !== source.replicationFactor) {
    job.note(
      `${name}: the replication factor is ${replicationFactor}, and was ${source.replicationFactor}`,
    );
  }
  const validate = (configs: Settings) =>
    requestCreation(job, admin, checked, partitionCount, {
      replicationFactor,
      configs,
      validateOnly: true,
    });
  const targetDefaults = new Map(
    (await validate({})).configs?.map(({ name, value }) => [name, value]),
  );
  const settings = {
    ...Object.fromEntries(
      Object.entries(source.defaults)
        .filter(([key, value]) => targetDefaults.get(key) !== value),
    ),
    ...source.configs,
    ...options.configs,
  };
  for (const [key, value] of Object.entries(settings)) {
    const old = source.configs[key] ?? source.defaults[key];
    if (value !== old) {
      job.note(`${name}: ${key} is ${value}, and was ${old ?? "not set"}`);
    } else if (!(key in source.configs || key in options.configs)) {
      job.note(
        `${name}: ${key}=${value} is set, because the source's brokers had that default`,
      );
    }
  }
  const minIsr = settings[MIN_ISR] ?? targetDefaults.get(MIN_ISR);
  if (Number(minIsr) > replicationFactor) {
    settings[MIN_ISR] = String(replicationFactor);
    job.note(`${name}: ${MIN_ISR} is lowered to ${replicationFactor}`);
  }
  const initial = { ...settings, ...initialOf(settings) };
  let { error } = await validate(initial);
  if (hasName(error, "INVALID_CONFIG")) {
    for (const [key, value] of Object.entries(initial)) {
      if (key in options.configs) continue;
      const { error: problem } = await validate({ [key]: value });
      if (!hasName(problem, "INVALID_CONFIG")) continue;
      delete initial[key];
      if (!(key in settings)) continue;
      job.note(
        `warning: ${name}: ${key}=${settings[key]} is left out: ` +
          problem!.message,
      );
      delete settings[key];
    }
    ({ error } = await validate(initial));
  }
  // A setting that is applied only after the records must not fail then.
  const deferred = Object.entries(options.configs).filter(([key, value]) =>
    initial[key] !== value
  );
  if (error === null && deferred.length > 0) {
    ({ error } = await validate({
      ...initial,
      ...Object.fromEntries(deferred),
    }));
  }
  return { replicationFactor, settings, initial, error };
}

/**
 * Creates the topic unless this restore has done so, and prepares it for its records.
 *
 * @returns False if another topic has the name: a client may have auto-created it.
 */
export async function createTopic(
  job: Job,
  admin: Admin,
  target: RestoreTarget,
  topic: PlannedTopic,
  { replicationFactor, settings, initial }: TopicCreation,
): Promise<boolean> {
  const { name } = topic;
  const { error } = await requestCreation(
    job,
    admin,
    name,
    topic.source.partitions.length,
    {
      replicationFactor,
      configs: initial,
      validateOnly: false,
    },
  );
  const exists = hasName(error, "TOPIC_ALREADY_EXISTS");
  if (error !== null && !exists) {
    throw explained(error, `cannot create topic ${name}`);
  }
  // A resumed restore may have been given other settings, and an unused topic has its own.
  const changes = new Map(
    Object.entries(exists ? initial : {}).filter(([key]) =>
      !key.startsWith("mirror.")
    ),
  );
  return await retrying(job, async () => {
    await refresh(admin, [name]);
    const topicId = knownTopic(admin, name)?.topicId;
    if (
      topicId === undefined ||
      topicId === topic.replacedId && topicId !== NO_TOPIC_ID
    ) {
      if (exists && topic.replacedId !== undefined) return false;
      throw new RetryError(`topic ${name} is still being created`);
    }
    if (
      exists && (await target.inspect([topic])).get(name)!.label !== topic.label
    ) return false;
    await changeSettings(admin, name, changes);
    await target.prepare(topic, settings);
    return true;
  });
}

/** @throws {KafkaError} If the user may not create these topics again. Brokers check that before the name. */
export async function requireCreate(
  admin: Admin,
  names: readonly string[],
): Promise<void> {
  if (names.length === 0) return;
  const results = await admin.createTopics(
    names.map((name) => ({ name, partitionCount: 1, replicationFactor: 1 })),
    { validateOnly: true },
  );
  const denied = results.find(({ error }) =>
    hasName(error, "TOPIC_AUTHORIZATION_FAILED")
  );
  if (denied === undefined) return;
  throw new KafkaError(
    "TOPIC_AUTHORIZATION_FAILED",
    `this user is not authorized to Create the topic ${denied.name}; grant it with kq acl add`,
  );
}

export function requestCreation(
  job: Job,
  admin: Admin,
  name: string,
  partitionCount: number,
  { replicationFactor, configs, validateOnly }: {
    replicationFactor: number;
    configs: Settings;
    validateOnly: boolean;
  },
) {
  return retrying(job, async () => {
    const [result] = await admin.createTopics(
      [{ name, partitionCount, replicationFactor, configs }],
      { validateOnly },
    );
    if (result.error?.retriable) throw result.error;
    return result;
  });
}
