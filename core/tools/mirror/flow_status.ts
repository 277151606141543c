// The status of a flow's topics, determined from the clusters alone: no mirror process
// has to run, and the source may be down.

import { asError } from "../../client/client_error.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import { SHARD_COUNT, shardOf, StateStore } from "./state_store.ts";
import type { FlowClients } from "./clients.ts";
import { knownNames, knownTopic, refresh } from "../../client/topic_lookups.ts";
import { describe } from "../inventory/topics.ts";
import { probeSource } from "./failover/source_probe.ts";
import { Heartbeats } from "./heartbeats.ts";
import { isDenied, orThrow } from "../inventory/read_errors.ts";
import { MirroredTopic } from "./mirrored_topic.ts";

export interface FlowStatus {
  /** Why the source could not be reached; `null` if it was. */
  readonly sourceError: Error | null;
  readonly topics: readonly MirroredTopic[];
}

/**
 * @param only Topics by their names on either cluster; empty for all.
 * @param isUrgent Whether to give up early on a source that is stopped.
 * @throws {ClusterUnreachableError} If the target is unreachable.
 */
export async function survey(
  clients: FlowClients,
  only: readonly string[] = [],
  isUrgent = false,
): Promise<FlowStatus> {
  const { source, target, flow: { names } } = clients;
  const readSource = async (): Promise<void> => {
    if (isUrgent) await probeSource(source.cluster);
    await refresh(source, null);
  };
  const [sourceError] = await Promise.all([
    readSource().then(() => null, asError),
    refresh(target, null),
  ]);
  const stores = Array.from(
    { length: SHARD_COUNT },
    (_, shard) => new StateStore(target, names.stateTopic, shard),
  );
  if (knownTopic(target, names.stateTopic) !== null) {
    await Promise.all(stores.map((store) => store.read()));
  }
  await new Heartbeats(clients).classify();
  const chosen = [
    ...new Set([
      ...knownNames(source).filter((topic) => names.choosesTopic(topic)),
      ...knownNames(target).flatMap((copy) => names.originalOf(copy) ?? []),
    ]),
  ].filter((topic) =>
    only.length === 0
      ? !names.isOwnTopic(topic)
      : only.includes(topic) || only.includes(names.copyOf(topic))
  ).sort();
  const [originals, copies] = await Promise.all([
    describe(source, sourceError === null ? chosen : []),
    describe(target, chosen.map((topic) => names.copyOf(topic))),
  ]);
  const topics = chosen.map((topic, index) =>
    new MirroredTopic(
      clients,
      stores[shardOf(topic)],
      topic,
      orThrow(originals[index] ?? null),
      orThrow(copies[index]),
    )
  );
  return {
    sourceError,
    topics: topics.filter((each) => each.original !== null || each.isCopied),
  };
}

/**
 * With translated offsets, only the state topic identifies a mirror topic.
 *
 * @returns What is unknown because ACLs hide the state topic; `null` if nothing.
 */
export async function hiddenStateTopic(
  { target, flow }: FlowClients,
  topics: readonly MirroredTopic[],
): Promise<string | null> {
  const { stateTopic } = flow.names;
  const unknown = topics.find((each) => each.copy !== null && !each.isCopied);
  if (unknown === undefined || knownTopic(target, stateTopic) !== null) {
    return null;
  }
  const [{ error }] = await target.describeTopics([stateTopic]);
  return isDenied(error)
    ? `cannot tell whether ${unknown.copyName} on ${flow.target.alias} is a mirror topic: this user needs Read on topic ${stateTopic} there`
    : null;
}

/** @throws {KafkaError} If a topic was named that no flow has. */
export function checkNamed(
  only: readonly string[],
  topics: readonly MirroredTopic[],
): void {
  const missing = only.find((name) =>
    !topics.some(({ topic, copyName }) => name === topic || name === copyName)
  );
  if (missing === undefined) return;
  throw new KafkaError(
    "UNKNOWN_TOPIC_OR_PARTITION",
    `the mirror has no topic ${missing}`,
  );
}
