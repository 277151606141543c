// One cell of the table of clients and their observed results.

export type Outcome = "pass" | "fail" | "skip";

/** One cell of the table. */
export interface Cell {
  readonly client: string;
  readonly feature: string;
  readonly outcome: Outcome;
  /** Why it failed or was skipped; empty if it passed. */
  readonly reason: string;
}
