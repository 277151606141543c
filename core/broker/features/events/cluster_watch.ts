// Records the changes of the cluster's image. Partitions that change together for one
// reason become one event. Every broker keeps these events, and the controller logs them.

import type { ClusterEvent } from "../../../platform/logging/event_kinds.ts";
import { EventTopics, logEvent } from "../../../platform/logging/events.ts";
import { Serial } from "../../../platform/base/serial.ts";
import { SECOND_MS } from "../../../platform/base/units.ts";
import {
  type ClusterImage,
  topicsDelta,
} from "../../../replication/metadata/cluster_image.ts";
import { readStop } from "../../../replication/metadata/broker_stop.ts";
import type { ZnodeClient } from "../../../platform/coordination/znode_client.ts";
import type { BrokerView } from "../../api/broker.ts";
import {
  controllerEvent,
  type PartitionChange,
  partitionChanges,
  registrationsOnlyIn,
  startEvent,
  stopEvent,
} from "./image_changes.ts";

const BATCH_MS = 2 * SECOND_MS;
const BATCH_PARTITIONS_MAX = 2500;

interface Batch extends PartitionChange {
  readonly atMs: number;
  readonly topics: EventTopics;
}

export class ClusterWatch {
  readonly #broker: BrokerView<"monitoring">;
  readonly #znodes: ZnodeClient;
  /** Keeps the events of brokers in order while the cause of a stop is read. */
  readonly #brokerEvents = new Serial();
  readonly #batches = new Map<string, Batch>();
  readonly #stopFollowing: () => void;
  #cancelFlush: (() => void) | null = null;

  constructor(broker: BrokerView<"monitoring">, znodes: ZnodeClient) {
    this.#znodes = znodes;
    const { cluster } = this.#broker = broker;
    // The log has its own line for this.
    broker.monitoring.parts.events.add(
      startEvent({ id: cluster.brokerId, epoch: cluster.brokerEpoch }),
    );
    // Only the znodes have the reasons: a controller's requests do not carry them.
    let seen = cluster.storedImage;
    this.#stopFollowing = cluster.onChange(() => {
      const before = seen;
      seen = cluster.storedImage;
      this.#brokersChanged(before, seen);
      this.#partitionsChanged(before, seen);
    });
  }

  stop(): void {
    this.#stopFollowing();
    this.#flush();
    const { cluster, monitoring: { parts, failure } } = this.#broker;
    const own = { id: cluster.brokerId, epoch: cluster.brokerEpoch };
    // The log has its own lines for this.
    parts.events.add({
      ...stopEvent(own, "controlled"),
      ...failure !== null && { cause: `it stopped after ${failure}` },
    });
  }

  #brokersChanged(before: ClusterImage, after: ClusterImage): void {
    const { clock } = this.#broker.host;
    const atMs = clock.monotonicMs();
    const report = (event: ClusterEvent | Promise<ClusterEvent>): void =>
      void this.#brokerEvents.run(async () =>
        this.#report({ ...await event, ageMs: clock.monotonicMs() - atMs })
      );
    for (const broker of registrationsOnlyIn(before, after)) {
      report(
        readStop(clock, this.#znodes, broker).then((stop) =>
          stopEvent(broker, stop)
        ),
      );
    }
    for (const broker of registrationsOnlyIn(after, before)) {
      report(startEvent(broker));
    }
    if (after.controllerId >= 0 && after.controllerId !== before.controllerId) {
      report(controllerEvent(after));
    }
  }

  #partitionsChanged(before: ClusterImage, after: ClusterImage): void {
    for (const topic of topicsDelta(before, after).changed) {
      for (const old of topic.before.partitions) {
        const next = topic.after.partitions[old.index];
        if (next === undefined || next === old) continue;
        for (const change of partitionChanges(old, next)) {
          const { topics } = this.#batchOf(change);
          topics.add(topic.after.name, next.index, change.epoch);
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
      };
      this.#batches.set(change.cause, batch);
    }
    this.#cancelFlush ??= clock.after(BATCH_MS, () => this.#flush());
    return batch;
  }

  #flush(): void {
    const { clock } = this.#broker.host;
    this.#cancelFlush?.();
    this.#cancelFlush = null;
    for (
      const { kind, brokerId, cause, topics, atMs } of this.#batches.values()
    ) {
      const ageMs = clock.monotonicMs() - atMs;
      this.#report({ kind, brokerId, cause, topics: topics.list(), ageMs });
    }
    this.#batches.clear();
  }

  #report(event: ClusterEvent): void {
    const { cluster, logger, monitoring } = this.#broker;
    if (cluster.isController) logEvent(logger, event);
    else monitoring.parts.events.add(event);
  }
}
