// The check of kq doctor that compares the metadata of a KRaft-style quorum's voters.

import { ConfigSource } from "../../client/admin.ts";
import { asError } from "../../client/client_error.ts";
import { controllerMinIsrWarnings } from "../configs/controller_min_isr.ts";
import type { ExaminedCluster } from "./examined_cluster.ts";
import { describeVoters, voterDifferences } from "../health/voters.ts";
import type { Check, Finding, Findings } from "./check.ts";

/** For KRaft-style controllers and for the servers of a coordinator ensemble. */
export function divergenceFinding(what: string): Finding {
  return {
    what,
    why: "metadata changes that only this server had may be lost",
    mend:
      'see "Metadata that is set aside" in docs/operate/disaster-recovery.md',
  };
}

export const voterCheck: Check = {
  name: "voter-metadata",
  ofCluster: async (cluster) => {
    const report = await describeVoters(cluster.admin, { compare: true });
    if (report === null) return [];
    const unchecked = report.voters.filter(({ state }) =>
      !["leader", "equal", "different"].includes(state)
    );
    return [
      ...voterDifferences(report).map(divergenceFinding),
      ...unchecked.map(({ id, state }) => ({
        note: `voter ${id} was not compared: it is ${state}`,
      })),
      // A missing permission or an unreachable broker must not fail the check for a note.
      ...await minIsrNotes(cluster).catch((
        error,
      ) => [{
        note: `the controllers' min.insync.replicas was not compared: ${
          asError(error).message
        }`,
      }]),
    ];
  },
};

async function minIsrNotes(cluster: ExaminedCluster): Promise<Findings> {
  const ids = [...cluster.metadata.nodes.keys()].sort((a, b) => a - b);
  const entries = await Promise.all(ids.map((id) => cluster.brokerEntries(id)));
  const unset = ids.filter((_, index) =>
    entries[index].some(({ name, source }) =>
      name === "min.insync.replicas" && source === ConfigSource.default
    )
  );
  if (unset.length === 0) return [];
  const report = await describeVoters(cluster.admin, {
    compare: false,
    brokerId: unset[0],
  });
  return controllerMinIsrWarnings(report?.controllerMinIsr ?? 1, unset).map((
    note,
  ) => ({ note }));
}
