// The check of kq doctor that compares the metadata of a KRaft-style quorum's voters.

import { describeVoters, voterDifferences } from "../health/voters.ts";
import type { Check, Finding } from "./check.ts";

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
  ofCluster: async ({ admin }) => {
    const report = await describeVoters(admin, { compare: true });
    if (report === null) return [];
    const unchecked = report.voters.filter(({ state }) =>
      !["leader", "equal", "different"].includes(state)
    );
    return [
      ...voterDifferences(report).map(divergenceFinding),
      ...unchecked.map(({ id, state }) => ({
        note: `voter ${id} was not compared: it is ${state}`,
      })),
    ];
  },
};
