// The client side of mirror topics that keep offsets: their state, and the MirrorPartitions
// requests to their leaders.

import { byTopic } from "../../../platform/base/by_topic.ts";
import type { Admin } from "../../../client/admin.ts";
import {
  askLeaders,
  type PartitionResult,
} from "../../../client/leader_calls.ts";
import { type TopicPartition } from "../../../client/metadata.ts";
import { exchange } from "../../../platform/rpc/exchange.ts";
import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import {
  MirrorAction,
  mirrorPartitionsRequest,
  mirrorPartitionsResponse,
} from "../../../platform/wire/kafka/messages/mirror_partitions.ts";
import { changeSettings } from "../topic_settings.ts";
import { knownTopic } from "../../../client/topic_lookups.ts";
import { throwFirst, valuesOf } from "../../../client/results.ts";
import type { Settings } from "../../inventory/settings.ts";

const MIRROR = exchange(mirrorPartitionsRequest, mirrorPartitionsResponse);

/** A topic's `mirror.*` settings. Producers may write only in the states `none` and `promoted`. */
export interface MirrorState {
  readonly state: "none" | "copy" | "closed" | "promoted";
  /** `ALIAS:TOPIC:ID`. */
  readonly source: string;
  readonly promotedOffsets?: readonly number[];
}

export const NOT_MIRRORED: MirrorState = { state: "none", source: "" };

export function sourceText(
  alias: string,
  topic: { readonly name: string; readonly topicId: string },
): string {
  return `${alias}:${topic.name}:${topic.topicId}`;
}

export function sourceOf(mirrorState: MirrorState) {
  const [alias, topic, topicId] = mirrorState.source.split(":");
  return { alias, topic, topicId };
}

export function mirrorStateOf({ all }: Settings): MirrorState {
  return {
    state: (all.get("mirror.state") ?? "none") as MirrorState["state"],
    source: all.get("mirror.source") ?? "",
    promotedOffsets: all.get("mirror.promoted.offsets")?.split(",").map(Number),
  };
}

/** `null` for a setting that is not set. */
export function settingsOf(
  mirrorState: MirrorState,
): Map<string, string | null> {
  return new Map([
    ["mirror.state", mirrorState.state === "none" ? null : mirrorState.state],
    ["mirror.source", mirrorState.source || null],
    ["mirror.promoted.offsets", mirrorState.promotedOffsets?.join(",") ?? null],
  ]);
}

export function setMirrorState(
  admin: Admin,
  topic: string,
  mirrorState: MirrorState,
): Promise<void> {
  return changeSettings(admin, topic, settingsOf(mirrorState));
}

/** Whether all responding brokers are kq. */
export async function canKeepOffsets(admin: Admin): Promise<boolean> {
  const brokers = await admin.apiVersions();
  const responding = brokers.filter(({ error }) => error === null);
  if (responding.length === 0) {
    throwFirst(brokers);
    throw new KafkaError("BROKER_NOT_AVAILABLE");
  }
  return responding.every(({ apis }) =>
    apis.some(({ key }) => key === mirrorPartitionsRequest.key)
  );
}

export interface MirrorCall extends TopicPartition {
  readonly mirrorState: MirrorState;
  readonly offset?: number;
  readonly startOffset?: number;
  readonly compression?: number;
  readonly records?: Uint8Array;
}

export interface LogEnds {
  readonly startOffset: number;
  readonly endOffset: number;
  readonly openTransactions: number;
}

type Action = keyof typeof MirrorAction;

export function callLeaders(
  { cluster }: Admin,
  action: Action,
  calls: readonly MirrorCall[],
): Promise<PartitionResult<LogEnds>[]> {
  return askLeaders(cluster, calls, {
    deadlineMs: cluster.deadline(),
    ask: async (nodeId, own) => {
      const { topics } = await cluster.callNode(nodeId, MIRROR, {
        action: MirrorAction[action],
        timeoutMs: Math.ceil(cluster.settings.apiTimeoutMs / 2),
        topics: [...byTopic(own)].map(([name, partitions]) => ({
          name,
          state: partitions[0].mirrorState.state,
          source: partitions[0].mirrorState.source,
          partitions: partitions.map((each) => ({
            ...each,
            // A caller that does not know the source's log start offset lets nothing expire.
            startOffset: each.startOffset ?? (action === "describe" ? 0 : -1),
            partitionIndex: each.partition,
          })),
        })),
      }, { deadlineMs: cluster.deadline(cluster.settings.requestTimeoutMs) });
      return topics.flatMap(({ name, partitions }) =>
        partitions.map((value) => ({
          ...value,
          topic: name,
          partition: value.partitionIndex,
          value,
        }))
      );
    },
  });
}

/** Whether a leader has a different mirror state for the topic. */
export function isStateMismatch(error: Error | null): boolean {
  return error instanceof KafkaError && error.errorName === "POLICY_VIOLATION";
}

/** Like `callLeaders`, but waits until the leaders have applied a mirror state that was just set. */
export async function callWhenApplied(
  admin: Admin,
  action: Action,
  calls: readonly MirrorCall[],
): Promise<LogEnds[]> {
  const deadlineMs = admin.cluster.deadline();
  for (let attempt = 1;; attempt++) {
    const results = await callLeaders(admin, action, calls);
    const isEarly = results.some(({ error }) => isStateMismatch(error));
    if (!isEarly || !await admin.cluster.pause(attempt, deadlineMs)) {
      return valuesOf(results);
    }
  }
}

/** Sets a mirror state, and sends a request to the leaders of all partitions once they have applied it. */
export async function applyMirrorState(
  admin: Admin,
  topic: string,
  mirrorState: MirrorState,
  action: "describe" | "abort" = "describe",
): Promise<LogEnds[]> {
  await setMirrorState(admin, topic, mirrorState);
  const { partitions } = knownTopic(admin, topic)!;
  return await callWhenApplied(
    admin,
    action,
    partitions.map(({ partition }) => ({ topic, partition, mirrorState })),
  );
}
