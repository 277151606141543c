// What a controller learns from the other controllers outside the ensemble's protocol: newer
// voters, new addresses, and why it has to wait for a leader.

import { QuorumConfig } from "../../ensemble/quorum/quorum_config.ts";
import { ConfigError } from "../../platform/config/config_error.ts";
import {
  type Voter,
  voterPortMismatch,
} from "../../platform/config/broker/kraft_settings.ts";
import { memberOf } from "./channels.ts";
import type { ControllerState } from "./controller_api.ts";
import {
  type ControllerReport,
  holdsQuorum,
  isOtherOrigin,
  twoClustersText,
} from "./controller_report.ts";
import { ANY_NODE } from "./quorum_net.ts";

/** Queries the configured controllers and the known voters, except this node. */
export async function surveyControllers(
  { net, voters, context: { settings } }: ControllerState,
): Promise<ControllerReport[]> {
  const { nodeId, staticVoters, servers } = settings;
  const targets = staticVoters ?? [
    ...servers.map((address) => ({ ...address, id: ANY_NODE })),
    ...voters ?? [],
  ];
  const reports = await net.survey(targets.filter(({ id }) => id !== nodeId));
  return reports.filter((report) => report.nodeId !== nodeId);
}

/** The voters that a controller reported, with their version. */
export function reportedVoters(
  { voters, status }: ControllerReport,
): QuorumConfig {
  return new QuorumConfig(voters!.map(memberOf), BigInt(status.votersVersion));
}

/**
 * Adopts a newer voter set: this node may have been restored from a snapshot in which it
 * was a majority by itself.
 *
 * @throws {ConfigError} If this node has founded a second cluster.
 */
export function learnFrom(
  controller: ControllerState,
  reports: readonly ControllerReport[],
): void {
  const { net, view, context: { settings } } = controller;
  for (const report of reports.filter(holdsQuorum)) {
    const { nodeId, voters, status: { originMs } } = report;
    if (!isOtherOrigin(net.originMs(), originMs)) {
      view!.peer!.learnConfig(nodeId, reportedVoters(report));
    } else if (hasVoter(voters!, settings.nodeId)) {
      rejectSecondCluster(controller, { nodeId, originMs });
    }
  }
}

/**
 * Stops a node that has founded a cluster of its own although it is a voter of an older one.
 *
 * @param other A controller that counts this node among its voters.
 * @throws {ConfigError}
 */
export function rejectSecondCluster(
  { net, voters, context: { settings } }: ControllerState,
  other: { readonly nodeId: number; readonly originMs: number },
): void {
  const originMs = net.originMs();
  if (originMs < other.originMs || hasVoter(voters!, other.nodeId)) return;
  throw new ConfigError(
    `This node is a voter of another quorum, so it stops; ${
      twoClustersText(
        { name: `node ${settings.nodeId}`, originMs },
        { name: `node ${other.nodeId}`, originMs: other.originMs },
      )
    }`,
    { key: "log.dirs" },
  );
}

/**
 * Stops the only voter of a cluster if an older cluster, with any id, has this node as a
 * voter. A new disk and no other bootstrap server cause that, and the node cannot tell by
 * itself: its start looks like the first start of a single node.
 *
 * @param other A controller that counts this node among its voters.
 * @throws {ConfigError}
 */
export function rejectLoneSecondCluster(
  { net, voters, context: { settings: { nodeId } } }: ControllerState,
  other: { readonly nodeId: number; readonly originMs: number },
): void {
  const originMs = net.originMs();
  const isOnlyVoter = voters?.length === 1 && hasVoter(voters, nodeId);
  const isNewer = other.originMs !== 0 && originMs > other.originMs;
  if (!isOnlyVoter || !isNewer || other.nodeId === nodeId) return;
  throw new ConfigError(
    `Node ${nodeId} stops: it created a cluster of its own at ${
      new Date(originMs).toISOString()
    }, but controller ${other.nodeId} counts it as a voter of an older cluster. ` +
      "Nothing was deleted. To rejoin that cluster, move this node's data directories aside and list all voters in " +
      `controller.quorum.bootstrap.servers; to keep the new cluster, stop the older one or remove this voter there (preview: kq kraft remove-voter ${nodeId} --dry-run)`,
    { key: "log.dirs" },
  );
}

/** Why there is no leader, and what to do about it. */
export function waitReason(
  controller: ControllerState,
  reports: readonly ControllerReport[],
): string {
  const mismatch = voterPortMismatch(controller.context.settings);
  const reason = missingVotersReason(controller, reports);
  return mismatch === null ? reason : `${mismatch}. Also, ${reason}`;
}

function missingVotersReason(
  { net, view, voters, context: { settings } }: ControllerState,
  reports: readonly ControllerReport[],
): string {
  const ids = idsOf(voters!);
  const other = reports.find((report) =>
    holdsQuorum(report) && idsOf(report.voters!) !== ids
  );
  if (other !== undefined && settings.staticVoters !== null) {
    return `controller ${other.nodeId} holds a cluster whose voters are ${
      idsOf(other.voters!)
    }, not ${ids}; ` +
      "to add voters, replace controller.quorum.voters with controller.quorum.bootstrap.servers " +
      "on every node, and run kafka-metadata-quorum add-controller";
  }
  const problems = net.problems.size > 0 ? ` (${net.problemText()})` : "";
  if (!view!.peer!.isMute || !hasVoter(voters!, settings.nodeId)) {
    return `a majority of the controllers ${ids} must run with their metadata, or all of them, and reach each other${problems}`;
  }
  return `this controller has no metadata, so all of the controllers ${ids} must run and reach each other: ` +
    `a missing one may hold the cluster${problems}. If one is gone for good, create the file ` +
    `"${
      view!.config.dataDir
    }/initialize" and restart this node; what only the lost nodes had is then lost`;
}

function hasVoter(voters: readonly Voter[], nodeId: number): boolean {
  return voters.some(({ id }) => id === nodeId);
}

function idsOf(voters: readonly Voter[]): string {
  return voters.map(({ id }) => id).join(", ");
}
