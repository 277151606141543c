// Brokers write dead letters, schemas and audit events, and read schemas, with ordinary
// Produce, Fetch and ListOffsets requests. They also ask a group coordinator for a share
// group's topics. Like replication, these requests need only ClusterAction and no quota
// applies to them. A reserved client id tells them from a client's.

import { AUDIT_TOPIC } from "../../platform/base/audit_event.ts";
import { CLUSTER_NAME } from "../../platform/security/acl/rule.ts";
import { apiKeys } from "../../platform/wire/kafka/api_keys.ts";
import { SCHEMAS_TOPIC } from "../../processing/schemas/registry/registry.ts";
import type {
  ClusterImage,
  TopicImage,
} from "../../replication/metadata/cluster_image.ts";
import { Authorizer } from "./authorizer.ts";

export const BROKER_CLIENT_ID = "__kq_broker";
export const DEAD_LETTER_OPT_IN = "errors.deadletterqueue.group.enable";

const BROKER_APIS: readonly number[] = [
  apiKeys.Produce,
  apiKeys.Fetch,
  apiKeys.ListOffsets,
  apiKeys.DescribeShareGroupOffsets,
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
  return clientId === BROKER_CLIENT_ID && BROKER_APIS.includes(apiKey) &&
    authorizer.may("ClusterAction", "Cluster", CLUSTER_NAME);
}

export function acceptsDeadLetters(topic: TopicImage | undefined): boolean {
  return topic?.config.get(DEAD_LETTER_OPT_IN)?.trim().toLowerCase() === "true";
}

/** A Produce request that names any other topic is a client's, whatever its client id. */
export function isWrittenByBrokers(name: string, image: ClusterImage): boolean {
  return name === AUDIT_TOPIC || name === SCHEMAS_TOPIC ||
    acceptsDeadLetters(image.topics.get(name));
}
