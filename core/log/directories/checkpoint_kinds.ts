// The names of the files that a log directory holds besides its logs.

/** The file that is locked while a process uses the directory. */
export const LOCK_FILE = ".lock";

/** The kind of a checkpoint: which offset of each log it stores. */
export type CheckpointKind =
  | "recoveryPoint"
  | "logStart"
  | "highWatermark"
  | "cleaned";

/** Their names in the directory. */
export const CHECKPOINT_FILES: { readonly [kind in CheckpointKind]: string } = {
  recoveryPoint: "recovery-point-offset-checkpoint",
  logStart: "log-start-offset-checkpoint",
  highWatermark: "replication-offset-checkpoint",
  cleaned: "cleaner-offset-checkpoint",
};
