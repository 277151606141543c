// Compares the in-sync replicas of the partitions that this broker leads, one partition
// after another, at a limited rate.

import { stackOf } from "../../../platform/logging/logger.ts";
import { MINUTE_MS } from "../../../platform/base/units.ts";
import { HostError } from "../../../platform/host/host.ts";
import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import {
  checkReplicas,
  describeUnerased,
} from "../../../replication/replicas/compare/check_replicas.ts";
import {
  type BrokerCalls,
  remoteChecksums,
  reportFaults,
} from "../../../replication/replicas/compare/requests.ts";
import type { Partition } from "../../../replication/replicas/partition.ts";
import type { BrokerView } from "../../api/broker.ts";

/** Also the delay after a start, and before the retry of a partition that could not be checked. */
const POLL_MAX_MS = 10 * MINUTE_MS;
/** A read of a few bytes still costs a request and a seek. */
const READ_COST_MIN_BYTES = 16 * 1024;
const NO_MAJORITY =
  "no majority shows which replica is right (kq cluster verify --repair keeps the leader's records)";

export class BackgroundCheck {
  /** Both count from the broker's start. */
  checkedBytes = 0;
  checkedPartitionCount = 0;
  readonly #broker: BrokerView<"partitions">;
  readonly #peers: BrokerCalls;
  /** When each partition was last found to be good, or beyond repair. */
  readonly #checkedMs = new WeakMap<Partition, number>();
  readonly #timers = new Set<() => void>();
  #isStopped = false;

  constructor(broker: BrokerView<"partitions">, peers: BrokerCalls) {
    this.#broker = broker;
    this.#peers = peers;
    void this.#run();
  }

  stop(): void {
    this.#isStopped = true;
    for (const cancel of this.#timers) cancel();
  }

  /** Compares one batch out of turn, on a follower too, unless the check is turned off. */
  async checkBatch(partition: Partition, offset: number): Promise<void> {
    const { isr, leaderId } = partition.leadership;
    if (this.#intervalMs === Infinity || leaderId < 0) return;
    if (this.#isStopped || isr.every((id) => id === this.#broker.brokerId)) {
      return;
    }
    await this.#tryCheck(partition, offset);
  }

  get #intervalMs(): number {
    return Number(this.#broker.config["replica.check.interval.ms"]) || Infinity;
  }

  async #run(): Promise<void> {
    const { host, partitions } = this.#broker;
    for (;;) {
      await this.#sleep(Math.min(this.#intervalMs, POLL_MAX_MS));
      const all = [...partitions];
      // A broker that restarts often must not check the same partitions every time.
      const first = Math.floor(host.random() * all.length);
      for (const partition of [...all.slice(first), ...all.slice(0, first)]) {
        const ageMs = host.clock.monotonicMs() -
          (this.#checkedMs.get(partition) ?? -Infinity);
        if (partition.leaderState === null || ageMs <= this.#intervalMs) {
          continue;
        }
        await this.#tryCheck(partition);
      }
    }
  }

  async #tryCheck(partition: Partition, onlyOffset?: number): Promise<void> {
    await this.#check(partition, onlyOffset).catch((error) => {
      // A replica is offline or the leader has changed, which is reported elsewhere.
      if (error instanceof KafkaError || error instanceof HostError) return;
      this.#broker.logger(
        `Cannot compare the replicas of ${partition.topic}-${partition.partition}: ${
          stackOf(error)
        }`,
      );
    });
  }

  async #check(partition: Partition, onlyOffset?: number): Promise<void> {
    const { host, brokerId } = this.#broker;
    const {
      topic,
      partition: partitionIndex,
      leadership: { leaderEpoch, leaderId, isr },
    } = partition;
    const compared = { topic, partitionIndex, currentLeaderEpoch: leaderEpoch };
    const result = await checkReplicas({
      onlyOffset,
      replicas: [...new Set([leaderId, brokerId, ...isr])],
      read: async (id, range) =>
        id === brokerId
          ? await partition.replicaLog(leaderEpoch).lookups.checksums(range)
          : await remoteChecksums(this.#peers, id, { ...compared, ...range }),
      pace: (readBytes) => {
        this.checkedBytes += readBytes;
        const rate = Number(
          this.#broker.config["replica.check.bytes.per.second"],
        );
        return this.#sleep(
          1000 * Math.max(readBytes, READ_COST_MIN_BYTES) / rate,
        );
      },
    });
    const obstacles = await reportFaults(
      this.#peers,
      compared,
      result,
      ({ isTie }) => isTie ? NO_MAJORITY : null,
    );
    if (onlyOffset !== undefined) return;
    for (const line of describeUnerased(result)) {
      this.#broker.logger(`${topic}-${partitionIndex}: ${line}`);
    }
    this.checkedPartitionCount++;
    // After a rebuild, the next poll checks the new replica, and continues with the next
    // bad one.
    if (!obstacles.includes(null)) {
      this.#checkedMs.set(partition, host.clock.monotonicMs());
    }
  }

  /** Never resolves after `stop`. */
  #sleep(durationMs: number): Promise<void> {
    return new Promise((resolve) => {
      if (this.#isStopped) return;
      const cancel = this.#broker.host.clock.after(durationMs, () => {
        this.#timers.delete(cancel);
        resolve();
      });
      this.#timers.add(cancel);
    });
  }
}
