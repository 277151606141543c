// The static member name of an instance. A killed instance gets its place back as soon
// as it returns, whereas dynamic members wait for their old session to expire.
//
// Source: KIP-345.

import { decodeBase64Url, encodeHex } from "../../../../platform/base/bytes.ts";
import type { Admin } from "../../../../client/admin.ts";
import type { Cluster } from "../../../../client/cluster.ts";
import { tooOld } from "../../../../platform/rpc/too_old.ts";
import { leaveGroupRequest } from "../../../../platform/wire/kafka/messages/leave_group.ts";
import { produceRequest } from "../../../../platform/wire/kafka/messages/produce.ts";
import { txnOffsetCommitRequest } from "../../../../platform/wire/kafka/messages/txn_offset_commit.ts";
import type { InstanceState } from "../../state/instance_state.ts";
import type { TopologyPlan } from "../../topology/plan.ts";
import { OR_AT_LEAST_ONCE } from "../exactly_once.ts";
import type { StreamsSettings } from "../settings.ts";
import { topicsToRead } from "./subscription.ts";

const LEAVE_TIMEOUT_MS = 10_000;
/** The first versions with headers, offset commits that name their member, and leaving by instance id. */
const VERSIONS_MIN = { produce: 3, offsets: 3, leave: 3 } as const;

/**
 * The instance id to join with; `null` if the configuration has one, or the brokers do
 * not support it.
 *
 * @throws {KafkaError} If the brokers are too old for the application.
 */
export async function claimName(
  admin: Admin,
  settings: StreamsSettings,
  plan: TopologyPlan,
  instance: InstanceState,
): Promise<string | null> {
  const takesNames = await checkBrokers(admin.cluster, settings.isExactlyOnce);
  if (!takesNames || settings.consumer.has("group.instance.id")) return null;
  const name = uuidText(instance.id);
  // A static member gets its former tasks back, which a different program cannot use.
  const program = JSON.stringify([
    String(topicsToRead(plan, settings.applicationId)),
    plan.subtopologies.map((
      { id, nodes, stores },
    ) => [id, ...[...nodes, ...stores].map((each) => each.name)]),
    settings.config["application.server"],
    settings.config["num.standby.replicas"],
  ]);
  if (instance.noteProgram(program)) await leaveByName(admin, settings, name);
  return name;
}

/** Leaves the group, so that the other instances take over at once. */
export async function leaveByName(
  admin: Admin,
  { applicationId }: StreamsSettings,
  name: string,
): Promise<void> {
  const self = { memberId: "", instanceId: name };
  await admin.removeMembers(applicationId, [self], {
    reason: "the instance is being closed",
    timeoutMs: LEAVE_TIMEOUT_MS,
  }).catch(() => {
    // They take over when its session expires.
  });
}

/** @returns Whether members can join and leave by name. */
async function checkBrokers(
  cluster: Cluster,
  isExactlyOnce: boolean,
): Promise<boolean> {
  const broker = await anyBroker(cluster);
  const [request, versionMin, purpose] = isExactlyOnce
    ? [txnOffsetCommitRequest, VERSIONS_MIN.offsets, "serve exactly_once_v2"]
    : [produceRequest, VERSIONS_MIN.produce, "serve stream applications"];
  const version = broker.versionOf(request);
  if (version < versionMin) {
    const error = tooOld(broker, request, { versionMin, purpose });
    if (isExactlyOnce) {
      error.message += `; upgrade the brokers, ${OR_AT_LEAST_ONCE}`;
    }
    throw error;
  }
  return broker.versionOf(leaveGroupRequest) >= VERSIONS_MIN.leave;
}

async function anyBroker(cluster: Cluster) {
  const deadlineMs = cluster.deadline();
  for (let round = 1;; round++) {
    await cluster.refreshNodes(deadlineMs);
    const ids = [...cluster.metadata.nodes.keys()];
    try {
      return await cluster.connectionTo(ids[round % ids.length], {
        deadlineMs,
      });
    } catch (error) {
      if (!await cluster.pause(round, deadlineMs)) throw error;
    }
  }
}

/** As Java prints a UUID. */
export function uuidText(id: string): string {
  const hex = encodeHex(decodeBase64Url(id));
  return [[0, 8], [8, 12], [12, 16], [16, 20], [20, 32]]
    .map(([from, to]) => hex.slice(from, to)).join("-");
}
