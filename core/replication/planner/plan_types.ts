// The inputs and the result of reassignment planning.

/** A broker that holds replicas, or may. */
export interface PlannedBroker {
  readonly id: number;
  /** The failure domain: equal for the brokers of one rack, or else of one machine. */
  readonly place: string;
  /** Equal for the brokers of one `brokers.per.machine`; omitted for a broker that runs alone. */
  readonly node?: string;
  /** An offline broker keeps its replicas, and gets no new ones. */
  readonly isLive: boolean;
  /** It becomes the preferred leader only of a partition that has no other replica. */
  readonly isInMaintenance?: boolean;
  /** The free space on its disks; `Infinity` if unknown. */
  readonly spaceBytes: number;
}

/** A partition with its current placement. */
export interface PlacedPartition {
  readonly topic: string;
  readonly partition: number;
  /** Broker ids, the preferred leader first. */
  readonly replicas: readonly number[];
  readonly isr: readonly number[];
  /** -1 if there is none. */
  readonly leader: number;
  readonly sizeBytes: number;
  /** It stays as it is and counts at this placement, because it is already being reassigned there. */
  readonly isFixed?: boolean;
}

export interface MoveGoal {
  /** The brokers that may hold replicas; the replicas of other brokers move to these. */
  readonly holders: readonly number[];
  /** Replicas of each partition; `null` keeps its current number. */
  readonly replicationFactor: number | null;
  /**
   * The brokers to balance: all holders, or these, which are filled up from the others.
   * An empty list (`[]`) means that only necessary moves are made.
   */
  readonly even: "all" | readonly number[];
  /** True if `even: "all"` must not balance the preferred leaders as well. */
  readonly keepsLeaders?: boolean;
  /** True if the brokers that are filled up get their share of each topic, and of its leaders. */
  readonly evenTopics?: boolean;
  /** With `evenTopics`: true if any partition may change, to separate its replicas or to even out its topic's leaders. */
  readonly rebalances?: boolean;
  /** True if additional replicas may move, until brokers hold about the same number of bytes. */
  readonly evenBytes?: boolean;
}

/** A partition that changes: `to` is its new list, the preferred leader first. */
export interface PlannedMove {
  readonly topic: string;
  readonly partition: number;
  readonly from: readonly number[];
  readonly to: readonly number[];
  readonly sizeBytes: number;
}

export interface MovePlan {
  /** By topic and partition; a move that only reorders the replicas transfers no data. */
  readonly moves: readonly PlannedMove[];
  /** Replicas that are copied to a broker which has none of that partition. */
  readonly copiedReplicas: number;
  readonly copiedBytes: number;
  readonly brokers: readonly {
    readonly id: number;
    readonly before: BrokerLoad;
    readonly after: BrokerLoad;
  }[];
}

/** A broker's load from the planned partitions. */
export interface BrokerLoad {
  readonly replicas: number;
  /** The partitions of which it is the preferred leader. */
  readonly leaders: number;
  readonly bytes: number;
}

/** No plan is possible; the message says why. */
export class PlanError extends Error {
  override readonly name = "PlanError";
}
