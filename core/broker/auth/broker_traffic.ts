// Brokers write dead letters, schemas and audit events, and read schemas, with ordinary
// Produce, Fetch and ListOffsets requests. Like replication, these need only ClusterAction
// and no quota applies to them. A reserved client id tells them from a client's.

import { CLUSTER_NAME } from "../../platform/security/acl/rule.ts";
import { apiKeys } from "../../platform/wire/kafka/api_keys.ts";
import { Authorizer } from "./authorizer.ts";

export const BROKER_CLIENT_ID = "__kq_broker";

const RECORD_APIS: readonly number[] = [
  apiKeys.Produce,
  apiKeys.Fetch,
  apiKeys.ListOffsets,
];

/** For requests that are authorized already. */
export const ALLOW_ALL: Authorizer = new Authorizer(
  { access: null, logger: () => {} },
  { principal: "", peerHost: "" },
);

export function isBrokerTraffic(
  apiKey: number,
  clientId: string | null,
  authorizer: Authorizer,
): boolean {
  return clientId === BROKER_CLIENT_ID && RECORD_APIS.includes(apiKey) &&
    authorizer.may("ClusterAction", "Cluster", CLUSTER_NAME);
}
