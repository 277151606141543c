// `remote-log-checkpoint`, in the folder of a partition whose oldest records are only in
// the object store. Writing it is the commit point of a local deletion: a start completes
// whatever the file describes.

import type { Disk } from "../../platform/host/host.ts";
import { CorruptFileError } from "../corrupt_file_error.ts";
import { type LeaderEpoch, LeaderEpochs } from "../leader_epochs.ts";
import { readWhole } from "../../platform/host/replace_file.ts";
import { decodeCheckedJson } from "./checked_json.ts";

export const REMOTE_CHECKPOINT = "remote-log-checkpoint";

/** The part of a log that is only in the object store. */
export interface RemoteHistory {
  readonly startOffset: number;
  /** The base offset of the first local segment. */
  readonly localStartOffset: number;
  /** The leader epochs of that part. They select the remote segments that belong to it. */
  readonly epochs: readonly LeaderEpoch[];
}

/**
 * Reads the checkpoint. If it is corrupt, the leader epoch file replaces it, because that
 * covers both tiers. Failing that, the part is assumed to start at 0: reading it then
 * fails, but nothing is deleted.
 */
export function readRemoteHistory(
  disk: Disk,
  folder: string,
  fallback: {
    readonly epochs: readonly LeaderEpoch[];
    readonly localStartOffset: number;
    readonly report: (text: string) => void;
  },
): RemoteHistory | null {
  const path = `${folder}/${REMOTE_CHECKPOINT}`;
  const bytes = readWhole(disk, path);
  if (bytes === null) return null;
  try {
    return decodeCheckedJson<RemoteHistory>(path, bytes);
  } catch (error) {
    if (!(error instanceof CorruptFileError)) throw error;
    const { localStartOffset, report } = fallback;
    report(`${error.message}; it is rebuilt from the leader epochs`);
    const epochs = epochsBelow(fallback.epochs, localStartOffset);
    const startOffset = epochs[0]?.startOffset ?? 0;
    return { startOffset, localStartOffset, epochs };
  }
}

export function epochsBelow(
  epochs: readonly LeaderEpoch[],
  offset: number,
): LeaderEpoch[] {
  return epochs.filter(({ startOffset }) => startOffset < offset);
}

/** The epochs of both tiers. @param local Starts at or after the local start offset. */
export function joinEpochs(
  remote: RemoteHistory,
  local: LeaderEpochs,
): LeaderEpochs {
  const joined = new LeaderEpochs(remote.epochs);
  for (const { epoch, startOffset } of local.entries) {
    joined.assign(epoch, startOffset);
  }
  return joined;
}
