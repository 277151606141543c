// The anomalies that history checkers report.

export type CheckerName =
  | "lost write"
  | "unseen write"
  | "duplicate"
  | "inconsistent offset"
  | "aborted read"
  | "precommitted read"
  | "torn transaction"
  | "invented value"
  | "poll order"
  | "poll skip"
  | "send order"
  | "offset regress"
  | "offset ahead"
  | "end order";

/** Called for each anomaly. */
export type Report = (checker: CheckerName, message: string) => void;
