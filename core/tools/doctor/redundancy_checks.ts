// Checks of kq doctor: failure domains, and replicas that were found to be bad.

import { figureOf } from "../brokers/broker_metrics.ts";
import { someNames } from "../health/cluster_health.ts";
import { describeTolerance, QUORUM_NAME } from "../health/fault_tolerance.ts";
import { type Check, type Findings, ofEach } from "./check.ts";

export const redundancyChecks: readonly Check[] = [{
  name: "failure-domains",
  ofCluster: async (cluster) => {
    const { tolerance, brokers, voters, caveats } = await cluster.health();
    const { sharingDomain, domainKind, domainCount, nodes, domains } =
      tolerance;
    const findings: Findings[number][] = [];
    if (sharingDomain.length > 0) {
      findings.push({
        what: `replicas share a ${domainKind} while another has none: ${
          someNames(sharingDomain)
        }`,
        why: `the failure of one ${domainKind} takes several replicas`,
        mend: "kq reassign plan, or kq cluster repair on",
      });
    } else if (
      domainCount > 1 && domains?.failureCount === 0 && nodes!.failureCount > 0
    ) {
      findings.push({
        what:
          `${domains.limitedBy} does not survive the failure of one ${domainKind}`,
        why:
          "writes stop although the cluster survives the failure of one node",
        mend: domains.limitedBy === QUORUM_NAME && domainCount >= 3 &&
            voters.length > 3 && voters.every(({ isOnline }) => isOnline)
          ? `keep fewer than half of the voters in each ${domainKind}: add a voter in another ${domainKind}, or remove a voter and turn off that node's controller.quorum.auto.join.enable`
          : `spread the nodes over at least three ${domainKind}s`,
      });
    }
    const note = brokers.length > 1 ? describeTolerance(tolerance) : null;
    if (findings.length === 0 && note !== null) findings.push({ note });
    return [...findings, ...caveats.map((note) => ({ note }))];
  },
}, {
  name: "rebuilt-replicas",
  ofCluster: (cluster) =>
    ofEach(cluster.brokers, async ({ id }) => {
      const count = figureOf(
        await cluster.beans(id, "kq:type=ReplicaCheck") ?? [],
        "RebuildCount",
      );
      return !count ? [] : [{
        what: `broker ${id} has rebuilt ${count} bad replica${
          count === 1 ? "" : "s"
        } since its start`,
        why: "its disk or its memory may be failing",
        mend:
          "check the hardware, then review the old logs with kq log purge TOPIC --dry-run; the broker's log names the topics",
      }];
    }),
}];
