// The last lines of `kq broker remove` and `kq broker replace`.

import { BROKER_ID_STEP } from "../../core/platform/config/broker/machine_brokers.ts";
import {
  remembersRemovals,
  type RemovalFacts,
  type RemovalGoal,
} from "../../core/tools/nodes/removal_plan.ts";
import { isOnline } from "../../core/tools/reassignment/placement.ts";

/** What the operator has to do on the machines afterwards; one line each. */
export function remainingTasks(
  facts: RemovalFacts,
  { ids, successors }: RemovalGoal,
): string[] {
  const { placement, voters, isQuorumDynamic } = facts;
  const isVoter = (id: number): boolean =>
    voters.some((voter) => voter.id === id);
  const nodeIds = ids.filter((id) =>
    id < BROKER_ID_STEP || !ids.includes(id % BROKER_ID_STEP)
  );
  const tasks = nodeIds.map((id) => {
    if (isVoter(id) && !isQuorumDynamic) {
      return `node ${id} is still a voter, because the quorum is static: keep it running, or change all nodes ` +
        `from controller.quorum.voters to controller.quorum.bootstrap.servers, and run kq broker remove ${id}`;
    }
    const { node } = placement.brokers.find((each) => each.id === id) ?? {};
    if (
      node !== undefined &&
      placement.brokers.some((each) =>
        each.node === node && !ids.includes(each.id)
      )
    ) {
      return `lower brokers.per.machine on the node of broker ${id}, and restart that node`;
    }
    if (!isOnline(placement, id)) {
      return `if the machine of node ${id} returns, disable its service`;
    }
    return `stop node ${id} and disable its service` +
      (remembersRemovals(facts)
        ? ""
        : voters.length > 0
        ? `, then run kq broker remove ${id} to unregister it; until then, it may get new replicas`
        : "; until then, it may get new replicas");
  });
  const losesVoter = isQuorumDynamic && ids.some(isVoter);
  tasks.push(
    `${
      successors.length > 0
        ? "replace the old address in"
        : "delete or replace the old address in"
    } the clients' bootstrap.servers` +
      (isQuorumDynamic
        ? ", and wherever controller.quorum.bootstrap.servers lists it"
        : ""),
  );
  const voterCount = voters.filter(({ id }) => !ids.includes(id)).length;
  if (losesVoter && voterCount < 3) {
    tasks.push(
      `add a controller: with ${
        voterCount === 1 ? "1 voter" : "2 voters"
      }, the metadata quorum survives no failure`,
    );
  }
  if (voters.length === 0) {
    tasks.push(
      "if the machine also ran a server of the coordinator ensemble, see kq coordinator shrink --help",
    );
  }
  return tasks;
}
