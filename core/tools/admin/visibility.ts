// Detects listings that are silently incomplete. A broker omits what the user may not
// describe, and no broker lists the groups or transactions of an offline coordinator.
//
// To find out whether ACLs hide anything, a request names the resource `*`, which only a
// wildcard ACL matches. A deny ACL on a single name cannot be detected this way.

import { Admin } from "../../client/admin.ts";
import type { CommandContext } from "../cli/command.ts";
import { ErrorCode } from "../../platform/wire/kafka/errors.ts";
import { ExitCode } from "../cli/exit_code.ts";
import { ExitError } from "../cli/usage_error.ts";
import {
  describeGroupsRequest,
  describeGroupsResponse,
} from "../../platform/wire/kafka/messages/describe_groups.ts";
import {
  describeTransactionsRequest,
  describeTransactionsResponse,
} from "../../platform/wire/kafka/messages/describe_transactions.ts";
import { exchange } from "../../platform/rpc/exchange.ts";
import { isUnsupported } from "../../client/client_error.ts";
import { operations } from "../../platform/security/acl/rule.ts";

type Listed = "topics" | "groups" | "transactional ids";

const WILDCARD = "*";
const DESCRIBE_BIT = 1 << operations.Describe;
const DESCRIBE_GROUPS = exchange(describeGroupsRequest, describeGroupsResponse);
const DESCRIBE_TRANSACTIONS = exchange(
  describeTransactionsRequest,
  describeTransactionsResponse,
);
const STATE_TOPICS = {
  "groups": "__consumer_offsets",
  "transactional ids": "__transaction_state",
};

/** Why a listing may lack some of these; `null` if the user may describe all of them. */
export async function hiddenByAcls(
  admin: Admin,
  kind: Listed,
): Promise<string | null> {
  const isDenied = await isWildcardDenied(admin, kind).catch((error) => {
    if (isUnsupported(error)) return false;
    throw error;
  });
  return isDenied
    ? `this user is not authorized to describe all ${kind}, and the brokers hide the others`
    : null;
}

/** For a command whose result is valid for the user's own part of the cluster. */
export async function warnIfHidden(
  { note }: CommandContext,
  admin: Admin,
  kind: Listed,
): Promise<void> {
  const reason = await hiddenByAcls(admin, kind);
  if (reason !== null) note(`warning: ${reason}`);
}

/** For a command whose result is a statement about the whole cluster. */
export async function incompleteIfHidden(
  context: CommandContext,
  admin: Admin,
  kind: Listed,
): Promise<void> {
  const reason = await hiddenByAcls(admin, kind);
  if (reason !== null) context.incomplete(reason);
}

/** For a change that is only safe with the whole picture. @throws {ExitError} */
export async function requireVisible(
  admin: Admin,
  kind: Listed,
): Promise<void> {
  const reason = await hiddenByAcls(admin, kind) ??
    await offlineCoordinators(admin, kind);
  if (reason !== null) throw new ExitError(ExitCode.FAILED, reason);
}

/** Reports both ways in which a listing can lack items. */
export async function checkListing(
  context: CommandContext,
  admin: Admin,
  kind: Listed,
): Promise<void> {
  await warnIfHidden(context, admin, kind);
  const reason = await offlineCoordinators(admin, kind);
  if (reason !== null) context.incomplete(reason);
}

/** Why no broker lists some of these; `null` if all their coordinators are online. */
export async function offlineCoordinators(
  admin: Admin,
  kind: Listed,
): Promise<string | null> {
  if (kind === "topics") return null;
  const { cluster } = admin;
  // Naming the topic could create it on an old broker.
  const { topics } = await cluster.fetchMetadata(null, {
    deadlineMs: cluster.deadline(),
  });
  const partitions =
    topics.find(({ name }) => name === STATE_TOPICS[kind])?.partitions ?? [];
  const count = partitions.filter(({ leaderId }) => leaderId < 0).length;
  return count === 0
    ? null
    : `${count} of ${partitions.length} partitions of ${
      STATE_TOPICS[kind]
    } have no leader, so their ${kind} are not listed (kq cluster health)`;
}

// Any broker checks the permission before it checks that it is the coordinator.
async function isWildcardDenied(admin: Admin, kind: Listed): Promise<boolean> {
  const { cluster } = admin;
  const options = { deadlineMs: cluster.deadline() };
  if (kind === "topics") {
    const [{ error }] = await admin.describeTopics([WILDCARD]);
    return error?.errorName === "TOPIC_AUTHORIZATION_FAILED";
  }
  if (kind === "transactional ids") {
    const { transactionStates } = await cluster.callAny(DESCRIBE_TRANSACTIONS, {
      transactionalIds: [WILDCARD],
    }, options);
    return transactionStates[0]?.errorCode ===
      ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
  }
  // Describe on the cluster lists all groups.
  const { authorizedOperations } = await admin.describeCluster({
    includeAuthorizedOperations: true,
  });
  if ((authorizedOperations ?? DESCRIBE_BIT) & DESCRIBE_BIT) return false;
  const { groups } = await cluster.callAny(DESCRIBE_GROUPS, {
    groups: [WILDCARD],
    includeAuthorizedOperations: false,
  }, options);
  return groups[0]?.errorCode === ErrorCode.GROUP_AUTHORIZATION_FAILED;
}
