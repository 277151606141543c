// Throttles the replication of the replicas that a topic lists, on the leader's or the
// follower's side. Out-of-sync replicas wait while the broker exceeds its rate. In-sync
// replicas are never held back, so a throttle cannot make them lag.
//
// Source: KIP-73; Kafka documentation, "Limiting Bandwidth Usage during Data Migration".

import type { BrokerConfig } from "../../../platform/config/broker/broker_config.ts";
import type { Clock } from "../../../platform/host/host.ts";
import { ByteRate } from "./byte_rate.ts";
import type { Partition } from "../partition.ts";

const KEYS = {
  leader: {
    rate: "leader.replication.throttled.rate",
    replicas: "leader.replication.throttled.replicas",
  },
  follower: {
    rate: "follower.replication.throttled.rate",
    replicas: "follower.replication.throttled.replicas",
  },
} as const;

interface ReplicationThrottleOptions {
  readonly side: keyof typeof KEYS;
  readonly clock: Clock;
  /** Of this broker. */
  readonly brokerId: number;
  readonly config: () => BrokerConfig;
}

/** Enforces the leader or follower replication throttle of a broker. */
export class ReplicationThrottle {
  readonly #options: ReplicationThrottleOptions;
  readonly #rate = new ByteRate();
  /** The topics' lists of throttled replicas, as sets for lookup. */
  readonly #named = new WeakMap<readonly string[], ReadonlySet<string>>();

  constructor(options: ReplicationThrottleOptions) {
    this.#options = options;
  }

  /** How long a partition must wait if it is behind; 0 if it may continue. */
  waitMs(partition: Partition): number {
    if (!this.#isNamed(partition)) return 0;
    const { side, clock, config } = this.#options;
    const limit = config()[KEYS[side].rate];
    return this.#rate.msUntil(limit, clock.monotonicMs(), this.#windows);
  }

  /** Records replicated bytes. */
  copied(partition: Partition, byteCount: number): void {
    if (byteCount === 0 || !this.#isNamed(partition)) return;
    const { clock } = this.#options;
    this.#rate.add(byteCount, clock.monotonicMs(), this.#windows);
  }

  get #windows() {
    const config = this.#options.config();
    return {
      count: config["replication.quota.window.num"],
      sizeMs: config["replication.quota.window.size.seconds"] * 1000,
    };
  }

  #isNamed({ log, partition }: Partition): boolean {
    const { side, brokerId } = this.#options;
    const list = log?.config[KEYS[side].replicas] ?? [];
    if (list.length === 0) return false;
    let named = this.#named.get(list);
    if (named === undefined) this.#named.set(list, named = new Set(list));
    return named.has("*") || named.has(`${partition}:${brokerId}`);
  }
}
