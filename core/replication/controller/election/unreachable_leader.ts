// Decides whether a leader must be replaced because it is cut off from its followers,
// although the controller can. Pure.

import type { PartitionImage } from "../../metadata/cluster_image.ts";

/**
 * Whether too few replicas reach the leader for `acks=all`, while enough others could
 * continue without it. The successor comes from the ISR or the ELR, so no committed
 * record is lost.
 *
 * @param isLinkCut Whether connections between two live brokers fail, in either direction.
 */
export function isLeaderUnreachable(
  { leader, replicas }: Pick<PartitionImage, "leader" | "replicas">,
  { minIsr, isLive, mayLead, isLinkCut }: {
    readonly minIsr: number;
    readonly isLive: (brokerId: number) => boolean;
    /** Whether a live broker is an intact member of the ISR or the ELR. */
    readonly mayLead: (brokerId: number) => boolean;
    readonly isLinkCut: (followerId: number, leaderId: number) => boolean;
  },
): boolean {
  const followers = replicas.filter((id) => id !== leader && isLive(id));
  const blocked = followers.filter((id) => isLinkCut(id, leader));
  const reachingCount = followers.length - blocked.length;
  return 1 + reachingCount < minIsr && blocked.length >= minIsr &&
    blocked.some((id) =>
      mayLead(id) &&
      blocked.every((other) => !isLinkCut(other, id))
    );
}
