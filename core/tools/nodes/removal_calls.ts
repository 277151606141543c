// The requests of a node's removal, apart from its reassignments. Each can be repeated.

import type { Admin } from "../../client/admin.ts";
import { describeFeatures, featureLevel } from "../../client/admin/features.ts";
import { ConfigResourceType, ConfigSource } from "../../client/admin/types.ts";
import { errorOfCode } from "../../client/client_error.ts";
import { KRAFT_VERSION } from "../../log/metadata_log/feature_levels.ts";
import { exchange } from "../../platform/rpc/exchange.ts";
import {
  unregisterBrokerRequest,
  unregisterBrokerResponse,
} from "../../platform/wire/kafka/messages/unregister_broker.ts";
import { brokerList } from "../../replication/metadata/replica_logs.ts";
import { ExitCode } from "../cli/exit_code.ts";
import { ExitError } from "../cli/usage_error.ts";
import {
  isOnline,
  knownBrokers,
  readPlacement,
} from "../reassignment/placement.ts";
import { ifAvailable } from "../topics/replica_status.ts";
import { readFencedIds } from "../reassignment/broker_status.ts";
import type { RemovalFacts, RemovalGoal } from "./removal_plan.ts";
import { probeVoters, quorumLoss, removeVoter } from "./voter_removal.ts";

const UNREGISTER = exchange(unregisterBrokerRequest, unregisterBrokerResponse);

export async function readRemovalFacts(admin: Admin): Promise<RemovalFacts> {
  const [placement, voters, features, fencedIds] = await Promise.all([
    readPlacement(admin),
    ifAvailable(probeVoters(admin)),
    describeFeatures(admin.cluster),
    readFencedIds(admin),
  ]);
  return {
    placement,
    voters,
    fencedIds,
    isQuorumDynamic: featureLevel(features, KRAFT_VERSION) > 0,
  };
}

/** Checks the quorum again, because hours may have passed since the plan. @throws {ExitError} */
export async function leaveQuorum(admin: Admin, id: number): Promise<void> {
  const problem = quorumLoss(await probeVoters(admin), [id]);
  if (problem !== null) {
    throw new ExitError(
      ExitCode.FAILED,
      `cannot remove voter ${id}: ${problem}`,
    );
  }
  const error = await removeVoter(admin, id);
  if (error !== null && error.errorName !== "VOTER_NOT_FOUND") throw error;
}

/** @returns False if the broker was not registered. */
export async function unregisterBroker(
  { cluster }: Admin,
  brokerId: number,
): Promise<boolean> {
  const { errorCode, errorMessage } = await cluster.callAny(UNREGISTER, {
    brokerId,
  }, { deadlineMs: cluster.deadline() });
  const error = errorOfCode(errorCode, errorMessage);
  if (error !== null && error.errorName !== "BROKER_ID_NOT_REGISTERED") {
    throw error;
  }
  return error === null;
}

/** A warning if too few brokers would remain for a new topic. It needs DescribeConfigs, and is `null` without. */
export async function replicationFactorWarning(
  admin: Admin,
  { placement, fencedIds }: RemovalFacts,
  { ids, successors }: RemovalGoal,
): Promise<string | null> {
  const remaining = [
    ...new Set([...knownBrokers(placement), ...fencedIds ?? []]),
  ]
    .filter((id) =>
      successors.includes(id) ||
      !ids.includes(id) && !placement.removed.ids.includes(id)
    );
  const key = "default.replication.factor";
  const [{ entries }] = await admin.describeConfigs([{
    type: ConfigResourceType.broker,
    name: `${remaining.find((id) => isOnline(placement, id))}`,
  }], { keys: [key] });
  const entry = entries.find(({ name }) => name === key);
  const factor = Number(entry?.value);
  // The default follows the size of the cluster.
  return entry?.source !== ConfigSource.default && factor > remaining.length
    ? `warning: ${key} is ${factor}, so new topics will fail with only ${
      brokerList(remaining)
    }; lower it, or add a broker`
    : null;
}
