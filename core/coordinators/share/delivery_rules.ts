// The settings of a group that decide how its records are delivered.

import type { Backoff } from "../../platform/base/backoff.ts";
import type { GroupConfig } from "../../platform/config/group/group_config.ts";

export interface DeliveryRules {
  readonly lockDurationMs: number;
  readonly deliveryCountLimit: number;
  readonly recordLocksMax: number;
  readonly isRenewEnabled: boolean;
  readonly isReadCommitted: boolean;
  readonly hasDeadLetterTopic: boolean;
  /** The delay before a redelivery; `null` for none. */
  readonly backoff: Backoff | null;
  /** The header with a record's earliest delivery time; `null` for none. */
  readonly deliveryTimeHeader: string | null;
}

/** A partition of a group that delays records delivers no new ones while this many wait. */
export const WAITING_RECORDS_MAX = 10_000;

export function deliveryRulesOf(config: GroupConfig): DeliveryRules {
  const firstMs = config["share.redelivery.backoff.ms"];
  const maxMs = Math.max(firstMs, config["share.redelivery.backoff.max.ms"]);
  return {
    lockDurationMs: config["share.record.lock.duration.ms"],
    deliveryCountLimit: config["share.delivery.count.limit"],
    recordLocksMax: config["share.partition.max.record.locks"],
    isRenewEnabled: config["share.renew.acknowledge.enable"],
    isReadCommitted: config["share.isolation.level"] === "read_committed",
    hasDeadLetterTopic: Boolean(config["errors.deadletterqueue.topic.name"]),
    backoff: firstMs === 0 ? null : { firstMs, maxMs },
    deliveryTimeHeader: config["share.delivery.time.header"] || null,
  };
}
