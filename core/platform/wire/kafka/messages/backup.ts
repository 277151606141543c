// PauseCommits, ExportScramCredentials, ImportScramCredentials, PrepareRestore and ReportBackup (keys
// 15040 to 15042, 15045 and 15046): kq's own APIs for `kq backup`, advertised only to kq's clients.

import { message } from "../schema.ts";

const STATUS = {
  throttleTimeMs: "int32",
  errorCode: "int16",
  errorMessage: { type: "string", nullableSince: 0, default: null },
} as const;

const CREDENTIALS = {
  array: {
    name: "string",
    mechanism: "string",
    /** As it is stored: `salt=…,stored_key=…,server_key=…,iterations=…`. */
    credential: "string",
  },
} as const;

export const pauseCommitsRequest = message({
  key: 15040,
  name: "PauseCommitsRequest",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    /** How long this broker delays EndTxn requests that commit; 0 ends the pause. */
    durationMs: "int32",
  },
});

export const pauseCommitsResponse = message({
  key: 15040,
  name: "PauseCommitsResponse",
  versions: [0, 0],
  flexibleSince: 0,
  fields: STATUS,
});

export const exportScramCredentialsRequest = message({
  key: 15041,
  name: "ExportScramCredentialsRequest",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {},
});

export const exportScramCredentialsResponse = message({
  key: 15041,
  name: "ExportScramCredentialsResponse",
  versions: [0, 0],
  flexibleSince: 0,
  fields: { ...STATUS, credentials: CREDENTIALS },
});

export const importScramCredentialsRequest = message({
  key: 15042,
  name: "ImportScramCredentialsRequest",
  versions: [0, 0],
  flexibleSince: 0,
  fields: { credentials: CREDENTIALS },
});

export const importScramCredentialsResponse = message({
  key: 15042,
  name: "ImportScramCredentialsResponse",
  versions: [0, 0],
  flexibleSince: 0,
  fields: STATUS,
});

export const prepareRestoreRequest = message({
  key: 15045,
  name: "PrepareRestoreRequest",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    topics: { array: "string" },
    /** How long this broker does not auto-create the topics; 0 ends that. */
    durationMs: "int32",
  },
});

export const prepareRestoreResponse = message({
  key: 15045,
  name: "PrepareRestoreResponse",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    ...STATUS,
    /** The users whose passwords a restore must not replace. */
    protectedUsers: { array: "string" },
    /** The node's principals that depend on ACLs; `null` if they are not known. */
    nodePrincipals: { array: "string", nullableSince: 0 },
  },
});

export const reportBackupRequest = message({
  key: 15046,
  name: "ReportBackupRequest",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    /** The next backup is overdue after this long; 0 if none is expected. */
    alertAfterMs: "int64",
  },
});

export const reportBackupResponse = message({
  key: 15046,
  name: "ReportBackupResponse",
  versions: [0, 0],
  flexibleSince: 0,
  fields: STATUS,
});
