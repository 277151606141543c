// The callbacks through which a running application notifies and consults its program.

import type { BadRecordHook, InputRecord } from "../task/task_host.ts";
import type { RestoreHook } from "./restorer.ts";

export type StreamsState =
  | "CREATED"
  | "REBALANCING"
  | "RUNNING"
  | "PENDING_SHUTDOWN"
  | "NOT_RUNNING"
  | "PENDING_ERROR"
  | "ERROR";

/** Callbacks through which an application observes events and makes decisions. */
export interface Hooks {
  /** Called when the state of the instance changes. */
  onState?(now: StreamsState, before: StreamsState): void;
  /** Called with a store's progress in restoring from its changelog. */
  onRestore?(...progress: Parameters<RestoreHook>): void;
  /** Awaited before records of an input are decoded: for what serdes have to fetch first. */
  beforeRecords?(
    topic: string,
    records: readonly InputRecord[],
  ): Promise<void> | void;
  /**
   * Handles a record that cannot be read, processed or written. By default, each is a
   * failure.
   */
  readonly onBadRecord?: BadRecordHook;
  /**
   * Called for problems that the application recovers from, and for those that an
   * operator should fix, such as dropped records. By default, they go to standard error.
   */
  onWarning?(message: string): void;
  /** Decides what happens after a failure. By default, this instance stops and the process fails. */
  onError?(error: Error): Decision;
}

/** What happens after a failure. */
export type Decision = "restart" | "stop" | "stopAll";
