// Decides whose metadata log is adopted. No file says what was committed, but as in a
// Raft election, the newest log of any majority of the voters has all of it. Pure.

import {
  comparePositions,
  type LogPosition,
} from "../../log/metadata_log/snapshot_file.ts";

/** What a voter found on its disk. */
export interface VoterReport {
  readonly nodeId: number;
  /** Offset 0 if it has no metadata log. */
  readonly position: LogPosition;
  readonly voterCount: number;
  /** The voters by its log; `null` for a static quorum. */
  readonly voterIds: readonly number[] | null;
  /** `null` if it has no metadata log. */
  readonly clusterId: string | null;
}

type SourceChoice =
  | { readonly kind: "adopt"; readonly source: VoterReport }
  /** No voter has a metadata log. */
  | { readonly kind: "new" }
  | { readonly kind: "wait"; readonly reason: string }
  | { readonly kind: "reject"; readonly reason: string };

export function chooseSource(reports: readonly VoterReport[]): SourceChoice {
  const [best] = reports.toSorted((a, b) =>
    comparePositions(b.position, a.position) || a.nodeId - b.nodeId
  );
  if (best === undefined) {
    return { kind: "wait", reason: "no controller has started yet" };
  }
  const { voterCount, voterIds, clusterId } = best;
  const majority = Math.floor(voterCount / 2) + 1;
  if (best.position.endOffset === 0) {
    // Any missing voter may have the only metadata log.
    if (reports.some((each) => reports.length >= each.voterCount)) {
      return { kind: "new" };
    }
    const reason = `${reports.length} of ${voterCount} voters have started`;
    return { kind: "wait", reason };
  }
  const foreign = reports.find((each) =>
    (each.clusterId ?? clusterId) !== clusterId
  );
  if (foreign !== undefined) {
    return {
      kind: "reject",
      reason:
        `node ${foreign.nodeId} has data of cluster ${foreign.clusterId}, and node ${best.nodeId} of ${clusterId}; correct their log.dirs`,
    };
  }
  const voters = reports.filter(({ nodeId }) =>
    voterIds?.includes(nodeId) ?? true
  );
  const count = voters.filter(({ position }) => position.endOffset > 0).length;
  if (count >= majority) return { kind: "adopt", source: best };
  const found =
    `${count} of ${voterCount} voters reported a metadata log, and ${majority} are needed`;
  if (voters.length < voterCount) return { kind: "wait", reason: found };
  return {
    kind: "reject",
    reason:
      `${found}, because a minority may lack committed changes; restore the other voters' data (see docs/start/migrating.md)`,
  };
}
