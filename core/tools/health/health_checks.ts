// The checks that `cluster health`, `wait cluster` and `cluster restart-order` add to `clusterHealth`.

import type { Admin } from "../../client/admin.ts";
import type { ClusterHealth } from "./cluster_health.ts";
import {
  RESTORE_FIX,
  unfinishedRestores,
} from "../topics/unfinished_restores.ts";
import { describesCluster } from "../access/visibility.ts";
import { bestEffort } from "../change/best_effort.ts";
import type { CommandContext } from "../cli/command.ts";

export const NOT_CHECKED =
  "this user is not authorized to describe the cluster, so voters, disks and lost records were not checked";

/** The problems that do not keep the brokers from serving, one line each. */
export async function furtherProblems(
  context: CommandContext,
  admin: Admin,
  { problems, dataProblems, voters, brokers, partitions }: ClusterHealth,
): Promise<readonly string[]> {
  if (problems.length > 0) return dataProblems;
  if (voters.length === 0) {
    const { offlineEnsembleServers } = await import("./ensemble_health.ts");
    const offline = await offlineEnsembleServers(
      context.host,
      admin,
      brokers[0].id,
    );
    if (offline?.length) return [...offline, ...dataProblems];
  }
  const topics = [...new Set(partitions.map(({ topic }) => topic))];
  const restores = await unfinishedRestores(admin, topics);
  return [
    ...dataProblems,
    ...restores.map((what) => `${what} (${RESTORE_FIX})`),
  ];
}

/** `furtherProblems`, and what could not be checked. Never rejects. */
export async function healthWarnings(
  context: CommandContext,
  admin: Admin,
  health: ClusterHealth,
): Promise<readonly string[]> {
  const found = await bestEffort(admin, async () => [
    ...await furtherProblems(context, admin, health),
    ...await describesCluster(admin) ? [] : [NOT_CHECKED],
  ]);
  return found instanceof Error
    ? [
      ...health.dataProblems,
      `the coordinator ensemble and restores were not checked: ${found.message}`,
    ]
    : found;
}
