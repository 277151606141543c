// A leader's statistics: its learners and its outstanding proposals.

import type { Configurations } from "./configurations.ts";
import type { LearnerLink } from "./learner_link.ts";

/** A leader's statistics. */
export interface QuorumStats {
  /** All connected learners, in sync or synchronizing. */
  readonly learnerCount: number;
  /** Learners that are in sync and log proposals, with or without a vote. */
  readonly followerCount: number;
  /** Followers without a vote: about to join, or removed. */
  readonly nonVoterCount: number;
  readonly observerCount: number;
  /** Changes that are proposed and not committed. */
  readonly proposedCount: number;
  /** A reconfiguration is in progress. */
  readonly isChanging: boolean;
}

export function countQuorum(
  links: Iterable<LearnerLink>,
  { active, isChanging }: Configurations,
  proposedCount: number,
): QuorumStats {
  const all = [...links];
  const inStep = all.filter(({ isSynced }) => isSynced);
  const followers = inStep.filter(({ isFollower }) => isFollower);
  return {
    learnerCount: all.length,
    followerCount: followers.length,
    nonVoterCount: followers.filter(({ id }) => !active.isVoter(id)).length,
    observerCount: inStep.length - followers.length,
    proposedCount,
    isChanging,
  };
}
