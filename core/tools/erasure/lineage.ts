// Finds the topics and groups to which the records of some topics have been copied.
//
//   a share group     names its dead-letter topic in its settings; dlq.TOPIC counts without a group
//   an application    has state topics that begin with its id, and names its outputs in its commits
//   an export         marks its commits

import { type Admin, ConfigResourceType } from "../../client/admin.ts";
import { isStateTopic } from "../../platform/base/repartition_topics.ts";
import { decodeOffsetMetadata } from "../../processing/streams/runtime/offset_metadata.ts";
import { MetadataKey } from "../../processing/streams/task/event_times.ts";
import { hiddenByAcls, offlineCoordinators } from "../access/visibility.ts";
import { bestEffort } from "../change/best_effort.ts";
import { type NotChecked, notChecked } from "../cli/check_result.ts";
import { EXPORT_METADATA } from "../export/file_names.ts";
import {
  type GroupPosition,
  groupPositions,
  SHARE,
} from "../groups/group_positions.ts";
import { hasName } from "../inventory/read_errors.ts";
import { DEAD_LETTER_TOPIC, USUAL_PREFIX } from "../queues/dead_letters.ts";

export interface Application {
  readonly id: string;
  /** False for Kafka Streams and for kq before it noticed erasures: they keep their local state. */
  readonly dropsState: boolean;
  readonly isRunning: boolean;
  /** Without its own state topics. */
  readonly inputs: readonly string[];
  readonly stateTopics: readonly string[];
  readonly outputs: readonly string[];
}

export interface Lineage {
  /** Each dead-letter topic, with the topics whose records it gets. */
  readonly deadLetters: ReadonlyMap<string, ReadonlySet<string>>;
  /** Those that read the topics, or the outputs of such an application. */
  readonly applications: readonly Application[];
  /** The ids of all other applications. */
  readonly otherApplicationIds: readonly string[];
  /** The committed offsets of each export group. */
  readonly exports: ReadonlyMap<string, readonly GroupPosition[]>;
  /** Why some groups may be missing. */
  readonly gap: NotChecked | null;
}

interface Group {
  readonly name: string;
  readonly topics: ReadonlySet<string>;
  readonly positions: readonly GroupPosition[];
  readonly clientIds: readonly string[];
  readonly hasStreamsProtocol: boolean;
  readonly deadLetterTopic: string | null;
}

export async function findLineage(
  admin: Admin,
  topics: readonly string[],
): Promise<Lineage> {
  const existing = (await admin.listTopics()).map(({ name }) => name);
  const found = await bestEffort(admin, () => readGroups(admin));
  const { groups, gap } = found instanceof Error
    ? { groups: [], gap: found }
    : found;
  const all = applicationsOf(groups, existing);
  const deadLetters = new Map<string, Set<string>>();
  const applications = new Set<Application>();
  // The loop also visits what it adds.
  const reached = new Set(topics);
  for (const topic of reached) {
    const names = groups.filter((group) => group.topics.has(topic))
      .map(({ deadLetterTopic }) => deadLetterTopic);
    for (const name of [USUAL_PREFIX + topic, ...names]) {
      if (name === null || !existing.includes(name)) continue;
      deadLetters.set(name, new Set(deadLetters.get(name)).add(topic));
      reached.add(name);
    }
    for (const application of all) {
      const { inputs, stateTopics, outputs } = application;
      if (!inputs.includes(topic) && !stateTopics.includes(topic)) continue;
      applications.add(application);
      for (const output of outputs) reached.add(output);
    }
  }
  return {
    deadLetters,
    applications: [...applications],
    otherApplicationIds: all.filter((each) => !applications.has(each)).map((
      { id },
    ) => id),
    exports: new Map(
      groups.filter(({ positions }) =>
        positions.some(({ metadata }) => metadata.startsWith(EXPORT_METADATA))
      ).map(({ name, positions }) => [name, positions]),
    ),
    gap: gap === null
      ? null
      : notChecked("which queues, applications and exports have copies", gap),
  };
}

async function readGroups(
  admin: Admin,
): Promise<{ groups: Group[]; gap: string | Error | null }> {
  const names = (await admin.listGroups()).map(({ group }) => group);
  const describing = admin.describeGroups(names);
  const [described, positions] = await Promise.all([
    describing,
    groupPositions(admin, names, describing),
  ]);
  const queues = names.filter((_, at) => described[at].value?.type === SHARE);
  const settings = queues.length === 0 ? [] : await admin.describeConfigs(
    queues.map((name) => ({ type: ConfigResourceType.group, name })),
    { keys: [DEAD_LETTER_TOPIC] },
  );
  const groups = names.map((name, at): Group => {
    const { members = [], assignor, type } = described[at].value ?? {};
    const own = positions[at].value ?? [];
    const assigned = members.flatMap(({ partitions }) => partitions);
    return {
      name,
      topics: new Set([...own, ...assigned].map(({ topic }) => topic)),
      positions: own,
      clientIds: members.map(({ clientId }) => clientId),
      hasStreamsProtocol: assignor === "stream" || type === "streams",
      deadLetterTopic: settings[queues.indexOf(name)]?.entries[0]?.value ||
        null,
    };
  });
  const failed = [...described, ...positions, ...settings]
    .find(({ error }) => error && !hasName(error, "GROUP_ID_NOT_FOUND"));
  const gap = await hiddenByAcls(admin, "groups") ??
    await offlineCoordinators(admin, "groups") ?? failed?.error ?? null;
  return { groups, gap };
}

function applicationsOf(
  groups: readonly Group[],
  existing: readonly string[],
): Application[] {
  const candidates = groups.flatMap((group) => {
    const commits = group.positions.map(({ metadata }) =>
      decodeOffsetMetadata(metadata)
    );
    const keys = new Set(commits.flatMap(({ emitted }) => [...emitted.keys()]));
    const isApplication = group.hasStreamsProtocol || keys.size > 0 ||
      commits.some(({ partitionMs }) => partitionMs >= 0);
    return isApplication ? [{ ...group, keys }] : [];
  });
  // The topics of the application `shop-eu` also begin with `shop-`.
  const longestFirst = candidates.map(({ name }) => name)
    .sort((a, b) => b.length - a.length);
  const stateTopics = Map.groupBy(
    existing.filter(isStateTopic),
    (topic) => longestFirst.find((id) => topic.startsWith(`${id}-`)),
  );
  return candidates.map(({ name, topics, positions, clientIds, keys }) => {
    const own = stateTopics.get(name) ?? [];
    return {
      id: name,
      dropsState: !clientIds.some((id) => id.includes("-StreamThread-")) &&
        (keys.has(MetadataKey.followsErasures) || positions.length === 0),
      isRunning: clientIds.length > 0,
      inputs: [...topics].filter((topic) => !own.includes(topic)),
      stateTopics: own,
      outputs: [...keys].filter((key) => key.startsWith(MetadataKey.writes))
        .map((key) => key.slice(MetadataKey.writes.length))
        .filter((topic) => existing.includes(topic) && !own.includes(topic)),
    };
  });
}
