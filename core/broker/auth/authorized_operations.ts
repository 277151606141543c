// The operations that a client may perform on a topic, a group or the cluster, as one
// bit per operation.
//
// Source: KIP-430; the numbers are those of the ACL operations.

import {
  CLUSTER_NAME,
  operations,
  operationsOf,
} from "../../platform/security/acl/rule.ts";
import type { Authorizer } from "./authorizer.ts";

/** The client did not request the authorized operations. */
export const OPERATIONS_NOT_ASKED = -2147483648;

export function operationsOn(
  rights: Authorizer,
  resourceType: "Topic" | "Group",
  name: string,
): number {
  return bitsOf(rights, resourceType, name);
}

/** None if the cluster may not be described. */
export function operationsOnCluster(rights: Authorizer): number {
  return rights.sees("Describe", "Cluster", CLUSTER_NAME)
    ? bitsOf(rights, "Cluster", CLUSTER_NAME)
    : 0;
}

function bitsOf(
  rights: Authorizer,
  resourceType: "Topic" | "Group" | "Cluster",
  name: string,
): number {
  let bits = 0;
  for (const operation of operationsOf[resourceType]) {
    if (rights.sees(operation, resourceType, name)) {
      bits |= 1 << operations[operation];
    }
  }
  return bits;
}
