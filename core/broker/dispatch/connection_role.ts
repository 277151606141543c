// Tells other nodes and administrators from ordinary clients, also on a shared listener.
// A name only says what a connection wants to be; its permissions decide.

import type { ConnectionRole } from "../../platform/rpc/server_connection.ts";
import { CLUSTER_NAME } from "../../platform/security/acl/rule.ts";
import { apiKeys } from "../../platform/wire/kafka/api_keys.ts";
import type { ApiVersionsRequest } from "../../platform/wire/kafka/messages/api_versions.ts";
import { OWN_NAME } from "../api/api_negotiation.ts";
import type { RequestContext, ServedApi } from "../api/context.ts";
import { BROKER_CLIENT_ID } from "../auth/broker_traffic.ts";

/** The client ids of kq's brokers, and of Apache Kafka's replica fetchers. */
const BROKER_ID = /^broker-\d+(-fetcher-\d+)?$/;
/** A controller uses its broker id. */
const CONTROLLER_ID = /^\d+$/;

/** The requests with which a connection starts. */
export const OPENING_APIS: ReadonlySet<number> = new Set([
  apiKeys.ApiVersions,
  apiKeys.SaslHandshake,
  apiKeys.SaslAuthenticate,
]);

const RECORD_APIS: ReadonlySet<number> = new Set([
  apiKeys.Produce,
  apiKeys.Fetch,
  apiKeys.ShareFetch,
]);

/** The role that a request shows, on an authenticated connection. */
export function roleOf(
  api: ServedApi,
  { clientId, connection, authorizer }: RequestContext,
): ConnectionRole {
  const isNode = (api.isBetweenBrokers || namesBroker(clientId ?? "")) &&
    authorizer.sees("ClusterAction", "Cluster", CLUSTER_NAME);
  if (isNode) return "node";
  // The library has the same software name as the commands, whose client id can be changed.
  const isTool = connection.clientSoftwareName === OWN_NAME &&
    (clientId === OWN_NAME || !RECORD_APIS.has(api.key));
  return isTool && authorizer.sees("Describe", "Cluster", CLUSTER_NAME)
    ? "administrator"
    : "client";
}

/** Whether an opening request may come from a node or an administrator. */
export function mayHaveRole(
  request: unknown,
  { clientId, connection }: RequestContext,
): boolean {
  const software = (request as ApiVersionsRequest).clientSoftwareName ??
    connection.clientSoftwareName;
  return software === OWN_NAME || namesBroker(clientId ?? "") ||
    CONTROLLER_ID.test(clientId ?? "");
}

function namesBroker(clientId: string): boolean {
  return clientId === BROKER_CLIENT_ID || BROKER_ID.test(clientId);
}
