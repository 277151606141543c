// Broker settings for comparing replicas, for maintenance, and for a cluster that repairs itself.

import { DAY_MS, MIB, MINUTE_MS } from "../../base/units.ts";
import type { ConfigRows } from "../row.ts";

export const REPAIR_MODES = ["off", "dry-run", "on", "paused"] as const;

export const brokerRowsRepair = {
  "auto.repair.bytes.per.second": {
    type: "long",
    default: 30 * MIB,
    min: 1024,
    importance: "low",
    dynamic: "cluster-wide",
    doc:
      "The throttle of the reassignments that `auto.repair.mode` starts, for each broker. Specific to kq.",
  },
  "auto.repair.grace.ms": {
    type: "long",
    default: 30 * MINUTE_MS,
    min: 1000,
    importance: "medium",
    dynamic: "cluster-wide",
    doc:
      "How long a broker must be offline before its replicas are recreated elsewhere, and how long the set of brokers must be unchanged before any other repair. Specific to kq.",
  },
  "auto.repair.mode": {
    type: "string",
    default: "off",
    oneOf: REPAIR_MODES,
    importance: "medium",
    dynamic: "cluster-wide",
    doc:
      "With `on`, the controller recreates a dead broker's replicas, spreads replicas over failure domains, moves replicas off a filling disk and fills a new broker. `dry-run` only logs the next step, and `paused` starts no further step. Specific to kq.",
  },
  "maintenance.brokers": {
    type: "list",
    default: [],
    importance: "medium",
    dynamic: "cluster-wide",
    doc:
      "The ids of the brokers in maintenance, which lead only partitions that have no other in-sync replica. `kq broker demote --maintenance` adds an id, and `kq broker promote` removes it. Takes effect only as a dynamic setting of all brokers. Specific to kq.",
  },
  "removed.brokers": {
    type: "list",
    default: [],
    importance: "medium",
    dynamic: "cluster-wide",
    doc:
      "The ids of removed brokers. They get no new replicas, do not join the metadata quorum by themselves, and are not registered while they are offline. Removing or replacing a broker adds its id; `kq broker add`, or a new node with that id, removes it. Takes effect only as a dynamic setting of all brokers. Specific to kq.",
  },
  "replica.check.bytes.per.second": {
    type: "long",
    default: 4 * MIB,
    min: 1024,
    importance: "low",
    dynamic: "cluster-wide",
    doc:
      "How fast a leader reads each replica for the background check. Specific to kq.",
  },
  "replica.check.interval.ms": {
    type: "long",
    default: DAY_MS,
    min: 0,
    importance: "medium",
    dynamic: "cluster-wide",
    doc:
      "How long after comparing a partition's in-sync replicas its leader compares them again; 0 turns the background check off. A corrupt replica is rebuilt. Specific to kq.",
  },
} as const satisfies ConfigRows;
