// Decides which brokers can take new replicas. Pure. The controller, the planners, self-repair
// and the space checks each read a broker's status in their own way, and share this rule.

export interface BrokerStatus {
  readonly id: number;
  readonly isOnline: boolean;
  /** `kq broker remove` has begun or finished. */
  readonly isRemoved: boolean;
  /** `kq broker drain` has begun or finished. */
  readonly isDrained: boolean;
  /** `cordoned.log.dirs` covers all its log directories. */
  readonly isCordoned: boolean;
  /** It is offline and has no replicas, so it may never return. */
  readonly isGone: boolean;
}

/** A new partition uses each of these only if those before it have too few brokers. */
const PREFERENCE = ["eligible", "offline", "gone", "drained"] as const;

export type Eligibility = typeof PREFERENCE[number] | "excluded";

export function eligibilityOf(broker: BrokerStatus): Eligibility {
  if (broker.isRemoved || broker.isCordoned) return "excluded";
  if (broker.isDrained) return broker.isOnline ? "drained" : "excluded";
  if (broker.isOnline) return "eligible";
  return broker.isGone ? "gone" : "offline";
}

/**
 * Whether a reassignment may add replicas to a broker.
 *
 * @param isNamed The user has chosen this broker, which overrides an earlier drain or removal.
 */
export function canTakeReplicas(
  broker: BrokerStatus,
  isNamed: boolean = false,
): boolean {
  return eligibilityOf(
    isNamed ? { ...broker, isDrained: false, isRemoved: false } : broker,
  ) === "eligible";
}

/**
 * The brokers for the replicas of a new partition, the best first. They can be fewer than the
 * replication factor, and there are none unless one of them is online.
 */
export function placementCandidates<B extends BrokerStatus>(
  brokers: readonly B[],
  replicationFactor: number,
): B[] {
  const candidates: B[] = [];
  const hasLeader = (): boolean => candidates.some(({ isOnline }) => isOnline);
  for (const eligibility of PREFERENCE) {
    candidates.push(
      ...brokers.filter((each) => eligibilityOf(each) === eligibility),
    );
    if ((hasLeader() ? candidates.length : 0) >= replicationFactor) break;
  }
  return hasLeader() ? candidates : [];
}
