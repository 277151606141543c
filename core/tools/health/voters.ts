// The voters of a KRaft-style quorum: whether their metadata is equal, and the histories
// that they have set aside.

import type { Admin } from "../../client/admin.ts";
import {
  asError,
  errorOfCode,
  isNetworkFailure,
  isUnsupported,
} from "../../client/client_error.ts";
import { exchange } from "../../platform/rpc/exchange.ts";
import {
  describeVotersRequest,
  type DescribeVotersResponse,
  describeVotersResponse,
} from "../../platform/wire/kafka/messages/describe_voters.ts";
import { ifAvailable } from "../topics/replica_status.ts";

/** A broker waits up to 2 s for a voter that does not respond. */
const HEALTH_TIMEOUT_MS = 5000;
const SECOND_TIMEOUT_MS = 3000;
const DESCRIBE_VOTERS = exchange(describeVotersRequest, describeVotersResponse);

export type VoterReport = Pick<DescribeVotersResponse, "voters" | "nodeUser">;

/**
 * @param compare Whether to compare the digests now, not report the last comparison.
 * @returns `null` for Apache Kafka, an earlier release, or a cluster without controllers.
 * @throws {KafkaError} CLUSTER_AUTHORIZATION_FAILED without Describe on the cluster.
 */
export async function describeVoters(
  { cluster }: Pick<Admin, "cluster">,
  { compare, timeoutMs, brokerId }: {
    /** Any broker if omitted. */
    readonly brokerId?: number;
    readonly compare: boolean;
    readonly timeoutMs?: number;
  },
): Promise<VoterReport | null> {
  try {
    const options = { deadlineMs: cluster.deadline(timeoutMs) };
    const response = await (brokerId === undefined
      ? cluster.callAny(DESCRIBE_VOTERS, { compare }, options)
      : cluster.callNode(brokerId, DESCRIBE_VOTERS, { compare }, options));
    const error = errorOfCode(response.errorCode, response.errorMessage);
    if (error !== null) {
      throw error;
    }
    return response;
  } catch (error) {
    if (isUnsupported(error)) return null;
    throw error;
  }
}

/** One line for each difference and each history that is set aside. */
export function voterDifferences({ voters }: VoterReport): string[] {
  return voters.flatMap(({ id, state, setAside }) => [
    ...state === "different"
      ? [`voter ${id} holds other metadata than the quorum's leader`]
      : [],
    ...setAside.map(({ path, reason }) =>
      `voter ${id} has set aside its metadata in "${path}": ${reason}`
    ),
  ]);
}

export interface VoterFindings {
  /** As `voterDifferences`, by the last background comparison. */
  readonly differences: readonly string[];
  /** The voters that are unreachable, or follow no leader. */
  readonly absent: readonly number[];
  /** Set if the first broker could not reach voters that this one reaches. */
  readonly brokerId?: number;
}

/** What the voters report about themselves. Never rejects. */
export async function voterFindings(admin: Admin): Promise<VoterFindings> {
  const options = { compare: false, timeoutMs: HEALTH_TIMEOUT_MS };
  try {
    const [report] = await ifAvailable(
      describeVoters(admin, options).then((found) => [found]),
    );
    if (!report) return { differences: [], absent: [] };
    const first = findingsOf(report);
    const hasLeader = report.voters.some(({ state }) => state === "leader");
    if (hasLeader && first.absent.length === 0) return first;
    return await bestFindings(admin, report);
  } catch (error) {
    // The caller reports brokers that do not respond.
    const differences = isNetworkFailure(error)
      ? []
      : [`the voters cannot be compared: ${asError(error).message}`];
    return { differences, absent: [] };
  }
}

function findingsOf(report: VoterReport): VoterFindings {
  return {
    differences: voterDifferences(report),
    absent: report.voters.filter(({ state }) =>
      state === "unreachable" || state === "joining"
    ).map(({ id }) => id),
  };
}

/** A broker that is cut off sees working voters as absent, so the broker that reaches the most voters counts. */
async function bestFindings(
  admin: Admin,
  first: VoterReport,
): Promise<VoterFindings> {
  const presentCount = (report: VoterReport): number =>
    report.voters.length - findingsOf(report).absent.length;
  const { nodes } = await admin.describeCluster();
  let best: { report: VoterReport; brokerId?: number } = { report: first };
  await Promise.all(nodes.map(async ({ id: brokerId }) => {
    // The caller reports brokers that do not respond.
    const report = await describeVoters(admin, {
      compare: false,
      timeoutMs: SECOND_TIMEOUT_MS,
      brokerId,
    }).catch(() => null);
    if (report !== null && presentCount(report) > presentCount(best.report)) {
      best = { report, brokerId };
    }
  }));
  return { ...findingsOf(best.report), brokerId: best.brokerId };
}

/** The SCRAM user that nodes need to reach the controllers; `null` if none is known, or on a single node. */
export async function nodeUserOf(admin: Admin): Promise<string | null> {
  const [report] = await ifAvailable(
    describeVoters(admin, { compare: false }).then((found) => [found]),
  );
  if (!report) return null;
  const { nodes } = await admin.describeCluster();
  const ids = new Set([...nodes, ...report.voters].map(({ id }) => id));
  return ids.size > 1 ? report.nodeUser : null;
}
