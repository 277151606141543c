// Cluster health as any broker can report it: what is offline, and what that affects.

import type { Admin } from "../../client/admin.ts";
import type { DescribedPartition } from "../../client/admin/types.ts";
import { isNetworkFailure } from "../../client/client_error.ts";
import type { ClusterNode } from "../../client/metadata.ts";
import {
  type BadReplica,
  brokerReports,
  judgeDataHealth,
  withheldChecks,
} from "./data_health.ts";
import {
  describeTolerance,
  type FaultTolerance,
  faultTolerance,
} from "./fault_tolerance.ts";
import { quorumHealth, type Voter } from "./quorum_health.ts";
import {
  type ReplicaFacts,
  replicaFacts,
  type Trouble,
  troublesOf,
} from "../topics/replica_status.ts";
import {
  minIsrBounds,
  uncertainTopics,
  uncheckedMinIsr,
} from "./min_isr_bounds.ts";
import { hiddenByAcls } from "../access/visibility.ts";
import { voterFindings } from "./voters.ts";
import { nodesOf } from "../../replication/metadata/failure_domains.ts";
import { brokerList } from "../../replication/metadata/replica_logs.ts";
import {
  CHECK_NETWORK,
  type DemotedBroker,
  linkHealth,
} from "./link_health.ts";
import {
  CHECK_PROCESS,
  hiddenFromClient,
  probeBrokers,
  type RunningBrokers,
} from "./running_nodes.ts";
import { blockedLine, type BlockedVoter } from "./voter_views.ts";
import { type NotChecked, notChecked } from "../cli/check_result.ts";
import { SAFE_REPLICATION_FACTOR } from "../../platform/config/broker/replication_defaults.ts";
import { nameList } from "../cli/item_errors.ts";
import { majorityOf } from "../../replication/metadata/quorum_voters.ts";

export interface ClusterHealth {
  /** True if ACLs hide topics from this user. */
  readonly isPartial: boolean;
  readonly facts: ReplicaFacts;
  readonly brokers: readonly ClusterNode[];
  /** Empty unless the cluster has a KRaft-style quorum. */
  readonly voters: readonly Voter[];
  readonly tolerance: FaultTolerance;
  readonly topicCount: number;
  readonly partitions: readonly DescribedPartition[];
  /** The brokers that report their own state to this user. */
  readonly reportingBrokers: readonly number[];
  /** The brokers that have responded to this client. */
  readonly reachedBrokers: readonly number[];
  /** Online brokers, and offline ones that host replicas or are voters. */
  readonly brokerCount: number;
  /** Whether the metadata can change, and each partition has a leader that accepts `acks=all`. */
  readonly isAvailable: boolean;
  /** Brokers that host replicas and are offline. */
  readonly missingBrokers: readonly number[];
  /** Maintenance is deliberate, so it is not a problem. */
  readonly maintenanceBrokers: readonly number[];
  readonly demotedBrokers: readonly DemotedBroker[];
  /** Whether a node is offline or unresponsive, and nothing shows that it is running. */
  readonly isNodeDown: boolean;
  /** Whether a node accepts connections, but does not respond in time. */
  readonly isNodeUnresponsive: boolean;
  /** Partitions by problem; `atMinIsr` does not count as unhealthy. */
  readonly troubled: Readonly<Record<Trouble, readonly DescribedPartition[]>>;
  /** One line each; none if the cluster is healthy. */
  readonly problems: readonly string[];
  /** The line of `problems` that is about this user's permissions, and not about the cluster. */
  readonly hiddenTopics: string | null;
  /** Lost records and logs set aside; waiting does not repair these. */
  readonly dataProblems: readonly string[];
  readonly badReplicas: readonly BadReplica[];
  /** Warnings, which fail no check. */
  readonly caveats: readonly string[];
  /** Topics with one replica on a larger cluster, which no user has chosen. They fail no check. */
  readonly unreplicatedTopics: readonly string[];
  /** Why the lists of problems, and `tolerance`, may be too optimistic. */
  readonly notChecked: readonly NotChecked[];
}

/** Requests all topics, including internal ones. */
export async function clusterHealth(admin: Admin): Promise<ClusterHealth> {
  const topics = await admin.listTopics({ includeInternal: true });
  const names = topics.map(({ name }) => name);
  const [described, { nodes: brokers, controllerId }] = await Promise.all([
    admin.describeTopics(names),
    admin.describeCluster(),
  ]);
  const bounds = await minIsrBounds(
    admin,
    names,
    await replicaFacts(admin, names),
  );
  const { minInSyncMax } = bounds;
  // A topic that was deleted in the meantime has none.
  const partitions = await refreshUnderReplicated(
    admin,
    described.flatMap((topic) => topic.partitions),
    bounds.facts,
  );
  const { liveBrokers } = bounds.facts;
  const hidden = await hiddenByAcls(admin, "topics");
  const [reports, views] = await Promise.all([
    brokerReports(admin, liveBrokers),
    voterFindings(admin),
  ]);
  const missing = new Set(
    partitions.flatMap(({ replicas }) => replicas)
      .filter((id) => !liveBrokers.has(id)),
  );
  const [unreachable, probed] = await Promise.all([
    hiddenFromClient(admin, reports),
    probeBrokers(admin, reports, [...missing, ...views.absent]),
  ]);
  const { cutOff } = probed;
  const unresponsive = probed.unresponsive.difference(unreachable);
  const failedBrokers = reports.filter(({ id, error }) =>
    isNetworkFailure(error) && !unreachable.has(id)
  ).map(({ id }) => id);
  const running = views.running.union(unreachable).union(cutOff);
  const data = judgeDataHealth(reports, unreachable);
  const nodeIds = sharedNodeIds(brokers);
  const links = linkHealth(
    reports,
    liveBrokers.difference(new Set(failedBrokers)).union(cutOff),
    nodeIds,
  );
  // Last, because a request that waits for a quorum delays all others on its connection.
  const { voters, isQuorumDown, problems: quorumProblems } = await quorumHealth(
    admin,
    { ...views, running },
    { unresponsive, diskFailures: data.diskFailures },
  );
  const facts = unreachable.has(controllerId)
    ? { ...bounds.facts, controllerId }
    : bounds.facts;
  const blocked = views.blocked.filter(({ isHarmless }) => !isHarmless);
  const blockedLines = (list: readonly BlockedVoter[]): Set<string> =>
    new Set(
      list.map((each) =>
        blockedLine({
          ...each,
          nodeId: nodeIds.get(each.nodeId) ?? each.nodeId,
        })
      ),
    );
  const troubled = {
    unavailable: [] as DescribedPartition[],
    underMinIsr: [] as DescribedPartition[],
    underReplicated: [] as DescribedPartition[],
    atMinIsr: [] as DescribedPartition[],
  };
  for (const partition of partitions) {
    for (const trouble of troublesOf(partition, facts)) {
      troubled[trouble].push(partition);
    }
  }
  const missingBrokers = [...missing].sort((a, b) => a - b);
  const minInSyncAtWorst = new Map([...facts.minInSync, ...minInSyncMax]);
  const fragile = [...data.growingTopics].filter((name) =>
    faultTolerance({
      brokers,
      voters: [],
      partitions: partitions.filter(({ topic }) => topic === name),
      minInSync: minInSyncAtWorst,
    }).nodes?.failureCount === 0
  );
  const toleranceWith = (
    minInSync: ReadonlyMap<string, number>,
  ): FaultTolerance =>
    faultTolerance({
      brokers,
      voters,
      isQuorumDown: isQuorumDown || data.lacksCoordinator,
      partitions,
      minInSync,
      closedBrokers: data.closedBrokers,
      failedBrokers,
      faultyLinks: links.faulty,
      blocked,
    });
  const tolerance = toleranceWith(facts.minInSync);
  const uncertain = uncertainTopics(partitions, bounds);
  const isToleranceCertain = uncertain.length === 0 ||
    survivesAsMany(toleranceWith(minInSyncAtWorst), tolerance);
  const unchecked = uncertain.filter((name) =>
    !isToleranceCertain || minInSyncMax.get(name) === Infinity
  );
  const withheld = withheldChecks(reports);
  const isVoterStateUnknown = views.isUnreported && voters.length > 1 &&
    reports.some(({ mbeans }) => mbeans.length > 0);
  const hasQuorum = !isQuorumDown && !data.lacksCoordinator &&
    (voters.length === 0 ||
      voters.filter(({ isOnline }) => isOnline).length >=
        majorityOf(voters.length));
  // Without a controller, the metadata still lists dead brokers as leaders and in ISRs.
  const responding = liveBrokers.difference(new Set(failedBrokers));
  const acceptsWrites = (
    { topic, leader, replicas, isr }: DescribedPartition,
  ): boolean =>
    responding.has(leader) &&
    isr.filter((id) => responding.has(id)).length >=
      Math.min(facts.minInSync.get(topic) ?? 1, replicas.length);
  return {
    reachedBrokers: reports.filter(({ error }) => !isNetworkFailure(error))
      .map(({ id }) => id),
    brokerCount: liveBrokers.union(missing).union(probed.fenced).size,
    isAvailable: hasQuorum && responding.has(facts.controllerId) &&
      troubled.underMinIsr.length === 0 && partitions.every(acceptsWrites),
    notChecked: [
      ...withheld,
      ...isVoterStateUnknown
        ? [notChecked("the voters' metadata", "no broker reports it")]
        : [],
      ...unchecked.length === 0 ? [] : [uncheckedMinIsr(unchecked)],
    ],
    isPartial: hidden !== null,
    hiddenTopics: hidden,
    facts,
    brokers,
    voters,
    tolerance: {
      ...tolerance,
      isUpperBound: !isToleranceCertain || hidden !== null ||
        reports.some(({ withheld }) => withheld === "denied"),
    },
    topicCount: described.filter(({ error }) => error === null).length,
    partitions,
    reportingBrokers: reports.filter(({ withheld }) => !withheld).map((
      { id },
    ) => id),
    missingBrokers,
    troubled,
    problems: [
      ...problemsOf({ facts, missingBrokers, troubled }, probed),
      ...fragile.map((name) =>
        `${name} survives no node failure until the controller has added its replicas (kq reassign status)`
      ),
      ...quorumProblems,
      ...blockedLines(blocked),
      ...links.problems,
      ...sharedAddresses(brokers),
      ...data.problems,
      ...hidden === null ? [] : [hidden],
    ],
    dataProblems: [
      ...data.dataProblems,
      ...data.clockProblems,
      ...views.differences,
    ],
    maintenanceBrokers: data.maintenanceBrokers,
    demotedBrokers: links.demoted,
    isNodeDown: [
      ...missing,
      ...views.absent,
      ...voters.filter(({ isOnline }) => !isOnline).map(({ id }) => id),
      ...failedBrokers,
    ].some((id) =>
      // A running node starts its further brokers by itself.
      !running.has(id) && !running.has(nodeIds.get(id) ?? id) &&
      !unresponsive.has(id)
    ),
    isNodeUnresponsive: unresponsive.size > 0,
    badReplicas: data.badReplicas,
    unreplicatedTopics: names.filter((name) =>
      data.unreplicatedTopics.has(name)
    ),
    caveats: [
      ...lacksThirdVoter({ brokers, voters })
        ? [
          `only nodes ${voters[0].id} and ${
            voters[1].id
          } are voters, so the metadata quorum stops if either fails (add a third controller, or read its log to see why it has not joined)`,
        ]
        : [],
      ...blockedLines(views.blocked).difference(blockedLines(blocked)),
      ...views.warnings,
    ],
  };
}

/** The warning for topics that a single disk failure loses, if there are any. */
export function unreplicatedWarnings(
  { unreplicatedTopics: names, brokers }: ClusterHealth,
): string[] {
  if (names.length === 0) return [];
  const factor = Math.min(
    Math.max(nodesOf(brokers).length, 2),
    SAFE_REPLICATION_FACTOR,
  );
  return [
    `only one replica, which a disk failure loses: ${nameList(names)} ` +
    `(add replicas with kq topic alter TOPIC --replication-factor ${factor}, ` +
    "or accept the risk with kq config set topic TOPIC min.insync.replicas=1)",
  ];
}

/** Whether the brokers could survive a node failure, but an incomplete quorum does not. */
export function lacksThirdVoter(
  { brokers, voters }: Pick<ClusterHealth, "brokers" | "voters">,
): boolean {
  return voters.length === 2 &&
    nodesOf(brokers).length > 2;
}

/** By broker id, the node's id, for nodes with several brokers. */
function sharedNodeIds(brokers: readonly ClusterNode[]): Map<number, number> {
  return new Map(
    nodesOf(brokers)
      .filter((node) => node.length > 1)
      .flatMap((node) => node.map(({ id }) => [id, node[0].id])),
  );
}

function survivesAsMany(a: FaultTolerance, b: FaultTolerance): boolean {
  return a.nodes?.failureCount === b.nodes?.failureCount &&
    a.domains?.failureCount === b.domains?.failureCount;
}

/**
 * Describes under-replicated partitions again. A reassignment may have completed before
 * `facts` were read, and its new replicas would then seem to be out of sync.
 */
async function refreshUnderReplicated(
  admin: Admin,
  partitions: readonly DescribedPartition[],
  facts: ReplicaFacts,
): Promise<DescribedPartition[]> {
  const suspects = new Set(
    partitions.filter((each) => troublesOf(each, facts).has("underReplicated")),
  );
  if (suspects.size === 0) return [...partitions];
  const names = new Set(suspects.values().map(({ topic }) => topic));
  const keyOf = ({ topic, partition }: DescribedPartition): string =>
    `${topic}:${partition}`;
  const latest = new Map(
    (await admin.describeTopics([...names]))
      .flatMap((topic) => topic.partitions).map((each) => [keyOf(each), each]),
  );
  return partitions.map((each) =>
    suspects.has(each) ? latest.get(keyOf(each)) ?? each : each
  );
}

function sharedAddresses(brokers: readonly ClusterNode[]): string[] {
  return [...Map.groupBy(brokers, ({ host, port }) => `${host}:${port}`)]
    .filter(([, sharing]) => sharing.length > 1)
    .map(([address, sharing]) =>
      `brokers ${
        sharing.map(({ id }) => id).sort((a, b) => a - b).join(", ")
      } advertise the same address ${address}: ` +
      "clients reach only one of them (correct advertised.listeners)"
    );
}

function problemsOf(
  { facts, missingBrokers, troubled }: Pick<
    ClusterHealth,
    "facts" | "missingBrokers" | "troubled"
  >,
  { cutOff, unresponsive }: RunningBrokers,
): string[] {
  const problems: string[] = [];
  if (!facts.liveBrokers.has(facts.controllerId)) {
    problems.push("there is no controller: topics and leaders cannot change");
  }
  const offline = missingBrokers.filter((id) =>
    !cutOff.has(id) && !unresponsive.has(id)
  );
  if (offline.length > 0) {
    problems.push(
      `${brokerList(offline)} ${offline.length === 1 ? "is" : "are"} offline`,
    );
  }
  for (const id of missingBrokers.filter((id) => cutOff.has(id))) {
    problems.push(
      `broker ${id} is running, but has no session with the metadata quorum (${CHECK_NETWORK})`,
    );
  }
  for (const id of missingBrokers.filter((id) => unresponsive.has(id))) {
    problems.push(
      `broker ${id} does not respond, and has lost its session (${CHECK_PROCESS})`,
    );
  }
  const { unavailable, underMinIsr, underReplicated } = troubled;
  const rejecting = underMinIsr.filter((each) => !unavailable.includes(each));
  const say = (
    partitions: readonly DescribedPartition[],
    what: string,
    flag: string,
  ) => {
    if (partitions.length === 0) return;
    problems.push(
      `${what}: ${someNames(partitions)} (kq topic describe --${flag})`,
    );
  };
  say(unavailable, "without a leader", "unavailable");
  say(rejecting, "rejecting acks=all", "under-min-isr");
  say(underReplicated, "under-replicated", "under-replicated");
  return problems;
}

const NAMES_MAX = 3;

/** Such as `12 partitions, orders:0, orders:1, orders:2 …`. */
export function someNames(partitions: readonly DescribedPartition[]): string {
  const names = partitions.slice(0, NAMES_MAX)
    .map(({ topic, partition }) => `${topic}:${partition}`).join(", ");
  const count = partitions.length;
  if (count <= NAMES_MAX) return names;
  return `${count} partitions, ${names} …`;
}

/** Output lines about redundancy. They are not problems, and a single broker has none. */
export function toleranceLines(
  { tolerance, brokers }: ClusterHealth,
): string[] {
  const { sharingDomain, domainKind } = tolerance;
  const summary = brokers.length > 1 ? describeTolerance(tolerance) : null;
  return [
    ...summary === null ? [] : [summary],
    ...sharingDomain.length === 0 ? [] : [
      `replicas share a ${domainKind}: ${
        someNames(sharingDomain)
      } (kq reassign plan)`,
    ],
  ];
}
