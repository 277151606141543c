// Checks permissions before a change whose request cannot be only validated. It uses the
// authorized operations that brokers report; older brokers report none, and every check passes.

import type { Admin } from "../../client/admin.ts";
import { askCoordinators } from "../../client/coordinator_calls.ts";
import { exchange } from "../../platform/rpc/exchange.ts";
import { operations } from "../../platform/security/acl/rule.ts";
import { ErrorCode, KafkaError } from "../../platform/wire/kafka/errors.ts";
import {
  describeGroupsRequest,
  describeGroupsResponse,
} from "../../platform/wire/kafka/messages/describe_groups.ts";
import {
  initProducerIdRequest,
  initProducerIdResponse,
} from "../../platform/wire/kafka/messages/init_producer_id.ts";

/** Brokers report nothing without Describe, which all of these but the last two imply. */
type Checked =
  | "Read"
  | "Write"
  | "Delete"
  | "Alter"
  | "AlterConfigs"
  | "DescribeConfigs";

const DESCRIBE_GROUPS = exchange(describeGroupsRequest, describeGroupsResponse);
const INIT_PRODUCER_ID = exchange(
  initProducerIdRequest,
  initProducerIdResponse,
);
/** Later versions report no operations for a group that is missing or not classic. */
const DESCRIBE_GROUPS_VERSION_MAX = 5;
const NOT_REPORTED = -(2 ** 31);

function lacks(bits: number | null | undefined, operation: Checked): boolean {
  return (bits ?? NOT_REPORTED) !== NOT_REPORTED &&
    (bits! & 1 << operations[operation]) === 0;
}

/** A topic or group that is described has at least Describe, so 0 is a broker that reports nothing. */
function lacksOnDescribed(
  bits: number | null | undefined,
  operation: Checked,
): boolean {
  return bits !== 0 && lacks(bits, operation);
}

function denialText(operation: Checked | "Create", resource: string): string {
  return `this user is not authorized to ${operation} ${resource}; grant it with kq acl add`;
}

/** Adds the permission and the topic to a broker's denial, which names neither. Other errors stay as they are. */
export function explainDenial(
  error: Error,
  operation: Checked | "Create",
  topic: string,
): Error {
  return error instanceof KafkaError &&
      error.errorName === "TOPIC_AUTHORIZATION_FAILED"
    ? new KafkaError(
      error.errorName,
      denialText(operation, `the topic ${topic}`),
    )
    : error;
}

/** The error for each of these topics, which need not exist, on which the user lacks the permission. */
export async function deniedTopics(
  { cluster }: Admin,
  operation: Checked,
  names: readonly string[],
): Promise<Map<string, KafkaError>> {
  if (names.length === 0) return new Map();
  const { topics } = await cluster.fetchMetadata([...new Set(names)], {
    deadlineMs: cluster.deadline(),
    includeAuthorizedOperations: true,
  });
  return new Map(
    topics.filter(({ errorCode, topicAuthorizedOperations }) =>
      errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED ||
      lacksOnDescribed(topicAuthorizedOperations, operation)
    ).map(({ name }) => [
      name!,
      new KafkaError(
        "TOPIC_AUTHORIZATION_FAILED",
        denialText(operation, `the topic ${name}`),
      ),
    ]),
  );
}

/** The same for groups. @param onUnknown Gets the error of a coordinator that has reported nothing. */
export async function deniedGroups(
  { cluster }: Admin,
  operation: Checked,
  names: readonly string[],
  onUnknown?: (error: Error) => void,
): Promise<Map<string, KafkaError>> {
  const deadlineMs = cluster.deadline();
  const groups = names.length === 0
    ? []
    : await askCoordinators(cluster, [...new Set(names)], {
      deadlineMs,
      ask: async (nodeId, groups) =>
        (await cluster.callNode(
          nodeId,
          DESCRIBE_GROUPS,
          (version) => ({ groups, includeAuthorizedOperations: version >= 3 }),
          { deadlineMs, versionMax: DESCRIBE_GROUPS_VERSION_MAX },
        )).groups.map(({ groupId, errorCode, authorizedOperations }) => ({
          group: groupId,
          errorCode,
          value: authorizedOperations,
        })),
    });
  const unknown = groups.find(({ error }) =>
    error !== null &&
    !(error instanceof KafkaError &&
      error.errorName === "GROUP_AUTHORIZATION_FAILED")
  );
  if (unknown !== undefined) onUnknown?.(unknown.error!);
  return new Map(
    groups.filter(({ error, value }) =>
      error instanceof KafkaError &&
        error.errorName === "GROUP_AUTHORIZATION_FAILED" ||
      lacksOnDescribed(value, operation)
    ).map(({ group }) => [
      group,
      new KafkaError(
        "GROUP_AUTHORIZATION_FAILED",
        denialText(operation, `the group ${group}`),
      ),
    ]),
  );
}

/** @throws {KafkaError} TOPIC_AUTHORIZATION_FAILED. */
export async function requireOnTopics(
  admin: Admin,
  operation: Checked,
  names: readonly string[],
): Promise<void> {
  const [error] = (await deniedTopics(admin, operation, names)).values();
  if (error !== undefined) throw error;
}

/** @throws {KafkaError} GROUP_AUTHORIZATION_FAILED. */
export async function requireOnGroups(
  admin: Admin,
  operation: Checked,
  names: readonly string[],
  onUnknown?: (error: Error) => void,
): Promise<void> {
  const [error] = (await deniedGroups(admin, operation, names, onUnknown))
    .values();
  if (error !== undefined) throw error;
}

/** It is also true for a user who has the permission, but lacks Describe on the cluster. */
export async function lacksOnCluster(
  admin: Admin,
  operation: Checked,
): Promise<boolean> {
  const { authorizedOperations } = await admin.describeCluster({
    includeAuthorizedOperations: true,
  });
  return lacks(authorizedOperations, operation);
}

/** @throws {KafkaError} CLUSTER_AUTHORIZATION_FAILED. */
export async function requireAlterCluster(admin: Admin): Promise<void> {
  if (!await lacksOnCluster(admin, "Alter")) return;
  throw new KafkaError(
    "CLUSTER_AUTHORIZATION_FAILED",
    denialText("Alter", "the cluster"),
  );
}

/**
 * Brokers report no operations for a transactional id. They check the permission of
 * InitProducerId first, and then reject its timeout of 0 before they fence a producer.
 *
 * @throws {KafkaError} TRANSACTIONAL_ID_AUTHORIZATION_FAILED.
 */
export async function requireTransactionalId(
  { cluster }: Admin,
  transactionalId: string,
): Promise<void> {
  const { errorCode } = await cluster.callAny(
    INIT_PRODUCER_ID,
    { transactionalId, transactionTimeoutMs: 0 },
    { deadlineMs: cluster.deadline() },
  );
  if (errorCode !== ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED) return;
  throw new KafkaError(
    "TRANSACTIONAL_ID_AUTHORIZATION_FAILED",
    denialText("Write", `the transactional id ${transactionalId}`),
  );
}
