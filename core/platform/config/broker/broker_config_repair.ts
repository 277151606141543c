// Broker settings for comparing replicas, and for a cluster that repairs itself.

import { DAY_MS, MIB } from "../../base/units.ts";
import type { ConfigRows } from "../row.ts";

export const brokerRowsRepair = {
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
