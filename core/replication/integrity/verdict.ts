// Decides how far a replica can be trusted. Pure.
//
//   verdict       its log                         leads                  joins the ISR
//   complete      has all that it ever had        if in the ISR or ELR   once caught up
//   tailUnknown   is right, but may be too short  after a comparison     once caught up
//   damaged       lacks records before its end    as the last resort     once rebuilt
//   new           does not exist                  after a comparison     once caught up

import type { LogIntegrity } from "../../log/manifest/log_integrity.ts";

export type Verdict = "complete" | "tailUnknown" | "damaged" | "new";

/** What recovery and the comparison with the manifest have found in a log. */
export type Findings = Pick<
  LogIntegrity,
  | "gaps"
  | "corruptOffset"
  | "lostEndOffset"
  | "isUnfinishedCopy"
  | "isInDoubt"
>;

/**
 * @param findings `undefined` if the broker has no log of the partition.
 * @param options `mayHaveLostWrites`: the broker lost power, or its disk is an old copy.
 */
export function assessReplica(
  findings: Findings | undefined,
  { mayHaveLostWrites = false }: { readonly mayHaveLostWrites?: boolean } = {},
): Verdict {
  if (findings === undefined) return "new";
  const { gaps, corruptOffset, lostEndOffset, isUnfinishedCopy } = findings;
  if (gaps.length > 0 || corruptOffset !== undefined) return "damaged";
  return mayHaveLostWrites || lostEndOffset !== -1 || isUnfinishedCopy ||
      findings.isInDoubt
    ? "tailUnknown"
    : "complete";
}

/** Whether nothing suggests that a log has lost more than a power cut may take: its unsynced tail. */
export function lacksOnlyUnsynced(integrity: LogIntegrity): boolean {
  return assessReplica(integrity) !== "damaged" && !integrity.isInDoubt &&
    !integrity.isUnfinishedCopy && !integrity.hasLostSynced;
}
