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
  authorizer: Authorizer,
  resourceType: "Topic" | "Group",
  name: string,
): number {
  return bitsOf(authorizer, resourceType, name);
}

/** None if the cluster may not be described. */
export function operationsOnCluster(authorizer: Authorizer): number {
  return authorizer.sees("Describe", "Cluster", CLUSTER_NAME)
    ? bitsOf(authorizer, "Cluster", CLUSTER_NAME)
    : 0;
}

function bitsOf(
  authorizer: Authorizer,
  resourceType: "Topic" | "Group" | "Cluster",
  name: string,
): number {
  let bits = 0;
  for (const operation of operationsOf[resourceType]) {
    if (authorizer.sees(operation, resourceType, name)) {
      bits |= 1 << operations[operation];
    }
  }
  return bits;
}
