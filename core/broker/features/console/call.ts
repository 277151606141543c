// The protocol between the console's page and its server. The page gets everything it
// shows by calling kq commands, so the command line that it displays is the one that
// ran.

import type { Call, CallFlags } from "../../../platform/base/command_call.ts";
import type { Preview } from "../../../platform/base/preview.ts";

/** A line of the response: some standard output, some standard error, or the end. */
export type CallEvent =
  | { readonly out: string }
  | { readonly err: string }
  | {
    readonly exitCode: number;
    /** The calls that reverse a change. */
    readonly undo?: readonly Call[];
    /** What a dry run has found. */
    readonly preview?: Preview;
    /** Set if nothing was changed, because the state is not the one that `expect` names. */
    readonly isOutdated?: true;
    /** The command's flags that its messages name, each with the placeholder of its value. */
    readonly namedFlags?: CallFlags;
    /** Set if the command was killed, so that its own result is unknown. */
    readonly isLost?: true;
    /** Set if the command was stopped, because the request's session or credentials are no longer valid. */
    readonly hasSessionEnded?: true;
  };

/** The response to `GET /api/session`. */
export interface SessionInfo {
  /** The supported ways to log in. */
  readonly logins: readonly ("password" | "token")[];
  /** `null` if a login is needed first. */
  readonly visit: Visit | null;
}

export interface Visit {
  /** `null` without a login. */
  readonly user: string | null;
  /** `null` in `kq console`. */
  readonly brokerId: number | null;
  readonly mayWrite: boolean;
  /** What a command needs in a shell to reach the same cluster. */
  readonly flags: CallFlags;
  /** The `--schema-registry` of `kq console`, without a password. */
  readonly registryUrl?: string;
}

/** The commands that get `--schema-registry`. */
export const USES_SCHEMAS: readonly string[] = [
  "consume",
  "produce",
  "schema list",
  "schema register",
];
