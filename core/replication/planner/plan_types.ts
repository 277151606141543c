// The inputs and the result of reassignment planning.

/** A broker that holds replicas, or may. */
export interface PlannedBroker {
  readonly id: number;
  /** Brokers that are lost together have the same text: a rack, else a machine. */
  readonly place: string;
  /** One that is offline keeps what it has, and gets nothing. */
  readonly isLive: boolean;
  /** What its disks still take; `Infinity` if that is not known. */
  readonly roomBytes: number;
}

/** A partition where it is now. */
export interface PlacedPartition {
  readonly topic: string;
  readonly partition: number;
  /** Broker ids, the preferred leader first. */
  readonly replicas: readonly number[];
  readonly isr: readonly number[];
  /** -1 if there is none. */
  readonly leader: number;
  readonly sizeBytes: number;
  /** Stays as it is, and counts where it is: it is on its way there already. */
  readonly isFixed?: boolean;
}

export interface MoveGoal {
  /** Brokers that may hold replicas; whatever others have goes to these. */
  readonly holders: readonly number[];
  /** Replicas of each partition; `null` for as many as it has. */
  readonly replicationFactor: number | null;
  /**
   * Who shall hold as much as others do: all holders, or these, which are filled up
   * from the others. An empty list (`[]`) means that nothing moves which need not.
   */
  readonly even: "all" | readonly number[];
  /** True if further replicas may move, until brokers hold about as many bytes. */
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
  /** By topic and partition; those with the same replicas in another order move nothing. */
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

/** What a broker has of the partitions that were planned. */
export interface BrokerLoad {
  readonly replicas: number;
  /** Partitions that it leads by preference. */
  readonly leaders: number;
  readonly bytes: number;
}

/** There is no such plan, and why. */
export class PlanError extends Error {
  override readonly name = "PlanError";
}
