// The line-based protocol between a broker and its runner, the process that runs the
// console's commands:
//
//   to the runner     an Order as JSON
//   from the runner   the job's id, a blank, a CallEvent as JSON
//
// After each standard output event, a job waits for `more`. The runner exits when its
// input ends.

/** The only argument that a runner is started with. */
export const RUNNER_WORD = "--console-runner";

/** The virtual file in which a job finds its `token`. */
export const TOKEN_PATH = "/token-of-the-console";

export interface Job {
  /** The arguments after `kq`. */
  readonly words: readonly string[];
  readonly token?: string;
  /** One line of standard input. */
  readonly input?: string;
  /** Jobs with the same value run one after the other. */
  readonly turn?: string;
}

export type Order =
  | { readonly id: number; readonly kind: "run"; readonly job: Job }
  | { readonly id: number; readonly kind: "more" | "stop" };
