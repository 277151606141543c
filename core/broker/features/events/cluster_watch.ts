// Records the changes of the cluster's image. Partitions that change together for one
// reason become one event. Every broker keeps these events, and the controller logs them.

import type { ClusterEvent } from "../../../platform/base/event_kinds.ts";
import { EventTopics, logEvent } from "../../../platform/base/events.ts";
import { WARN } from "../../../platform/base/logger.ts";
import { SECOND_MS } from "../../../platform/base/units.ts";
import {
  type ClusterImage,
  topicsDelta,
} from "../../../replication/metadata/cluster_image.ts";
import { departureLevel } from "../../../replication/metadata/departure.ts";
import type { BrokerView } from "../../api/broker.ts";
import {
  brokerEvents,
  type PartitionChange,
  partitionChanges,
  startEvent,
} from "./image_changes.ts";

/** Also gives this broker the time to notice why another has dropped out. */
const BATCH_MS = 2 * SECOND_MS;
const BATCH_PARTITIONS_MAX = 2500;

interface Batch extends PartitionChange {
  readonly atMs: number;
  readonly topics: EventTopics;
  /** Why the broker dropped out, if that was known at once. */
  readonly reason: string | null;
}

export class ClusterWatch {
  readonly #broker: BrokerView<"monitoring">;
  readonly #batches = new Map<string, Batch>();
  readonly #stopFollowing: () => void;
  #cancelFlush: (() => void) | null = null;

  constructor(broker: BrokerView<"monitoring">) {
    const { cluster } = this.#broker = broker;
    // The log has its own line for this.
    broker.monitoring.parts.events.add(
      startEvent({ id: cluster.brokerId, epoch: cluster.brokerEpoch }),
    );
    this.#stopFollowing = cluster.onChange((after, before) =>
      this.#changed(before, after)
    );
  }

  stop(): void {
    this.#stopFollowing();
    this.#flush();
  }

  #changed(before: ClusterImage, after: ClusterImage): void {
    const hasFailed = (id: number): boolean =>
      this.#failureOf(id) !== null || departureLevel(before, id) === WARN;
    for (const event of brokerEvents(before, after, hasFailed)) {
      this.#report(event);
    }
    for (const topic of topicsDelta(before, after).changed) {
      for (const old of topic.before.partitions) {
        const next = topic.after.partitions[old.index];
        if (next === undefined || next === old) continue;
        for (const change of partitionChanges(old, next)) {
          const { topics } = this.#batchOf(change);
          topics.add(
            topic.after.name,
            next.index,
            change.kind.startsWith("isr")
              ? next.partitionEpoch
              : next.leaderEpoch,
          );
          if (topics.partitionCount >= BATCH_PARTITIONS_MAX) this.#flush();
        }
      }
    }
  }

  #batchOf(change: PartitionChange): Batch {
    const { clock } = this.#broker.host;
    let batch = this.#batches.get(change.cause);
    if (batch === undefined) {
      batch = {
        ...change,
        atMs: clock.monotonicMs(),
        topics: new EventTopics(),
        reason: this.#failureOf(change.brokerId),
      };
      this.#batches.set(change.cause, batch);
    }
    this.#cancelFlush ??= clock.after(BATCH_MS, () => this.#flush());
    return batch;
  }

  #flush(): void {
    const { host: { clock }, cluster } = this.#broker;
    this.#cancelFlush?.();
    this.#cancelFlush = null;
    for (
      const { kind, brokerId, cause, unknownReason, reason, topics, atMs }
        of this.#batches.values()
    ) {
      const why = unknownReason &&
        (reason ?? this.#failureOf(brokerId) ??
          (cluster.image.brokers.has(brokerId) ? unknownReason : "it stopped"));
      this.#report({
        kind,
        brokerId,
        cause: why ? `${cause}: ${why}` : cause,
        topics: topics.list(),
        ageMs: clock.monotonicMs() - atMs,
      });
    }
    this.#batches.clear();
  }

  /** Why a broker is unreachable now; `null` if this broker has seen no failure. */
  #failureOf(id: number): string | null {
    const latest = this.#broker.monitoring.parts.events.entries("cluster")
      .findLast(({ event: { kind, brokerId } }) =>
        brokerId === id &&
        (kind === "broker-unreachable" || kind === "broker-reachable" ||
          kind === "broker-started")
      )?.event;
    return latest?.kind === "broker-unreachable" ? latest.cause : null;
  }

  #report(event: ClusterEvent): void {
    const { cluster, logger, monitoring } = this.#broker;
    if (cluster.isController) logEvent(logger, event);
    else monitoring.parts.events.add(event);
  }
}
