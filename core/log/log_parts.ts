// The parts of a partition's log, and the result of an append.

import type { LogFindings } from "./manifest/log_integrity.ts";
import type { TopicConfig } from "../platform/config/topic/topic_config.ts";
import type { Host } from "../platform/host/host.ts";
import type { FreeSpace } from "./directories/free_space.ts";
import type { Journal } from "./journal/journal.ts";
import type { FilePool, Place } from "./segment/file_pool.ts";
import type { LeaderEpoch, LeaderEpochs } from "./leader_epochs.ts";
import type { LogDirectoryState } from "./directories/log_directory_state.ts";
import type { AppendedSequence } from "./producers/producer_entry.ts";
import type { ProducerSnapshots } from "./producers/producer_snapshots.ts";
import type { RecentStates } from "./producers/recent_states.ts";
import type { ProducerState } from "./producers/producer_state.ts";
import type { RemoteHistory } from "./remote/remote_checkpoint.ts";
import type { SegmentList } from "./segment/segment_list.ts";
import type { DirectoryWriter } from "./writer/directory_writer.ts";

/** What all logs of a directory share. */
export interface LogEnvironment {
  readonly host: Host;
  readonly pool: FilePool;
  readonly directory: LogDirectoryState;
  /** The free space for clients' records; not tracked if omitted. */
  readonly freeSpace?: FreeSpace;
  /** `null` or omitted if the disk has no writer threads. */
  readonly writer?: DirectoryWriter | null;
  /** Without it, each log syncs its own segments. */
  readonly journal?: Journal;
  /** Makes the names of the logs' folders survive a crash. */
  readonly syncNames: () => Promise<void>;
  /** Called when the log start offset advances, before files are unlinked. */
  readonly onStartMoved?: () => void;
  /** Writes a checkpoint of the directory's logs, and its manifest. */
  readonly checkpoint?: (
    kind: "recoveryPoint" | "logStart" | "cleaned",
  ) => Promise<void>;
}

/** A log's partition and location. */
export interface LogIdentity {
  readonly topic: string;
  readonly partition: number;
  readonly place: Place;
  readonly config: TopicConfig;
}

/** What a log is made of: from a fresh folder, or as recovery found it. */
export interface LogParts {
  readonly segments: SegmentList;
  readonly logStartOffset: number;
  /**
   * Whether the checkpoint has a log start offset: earlier segments may reappear if their
   * removal was never synced.
   */
  readonly isStartSaved?: boolean;
  readonly logEndOffset: number;
  readonly recoveryPoint: number;
  readonly highWatermark: number;
  /** Whether recovery dropped the log's tail. */
  readonly isTruncated?: boolean;
  readonly findings?: LogFindings;
  readonly epochs: LeaderEpochs;
  /** The content of the leader epoch checkpoint; `null` if there is no valid file. */
  readonly savedEpochs: readonly LeaderEpoch[] | null;
  /** Whether that would survive a crash. */
  readonly areEpochsSynced: boolean;
  readonly producers: ProducerState;
  readonly snapshots: ProducerSnapshots;
  readonly recentStates: RecentStates;
  /** Base64url; `null` if it is not known. */
  readonly topicId: string | null;
  /** Whether the folder, or the topic's id, may be missing after a crash. */
  readonly isNew: boolean;
  /** Where the last run of the cleaner ended; `null` or omitted before the first. */
  readonly cleanedOffset?: number | null;
  /** Present if the log's oldest records are only in the object store. */
  readonly remote?: RemoteHistory | null;
}

/** The result of an append. */
export interface AppendResult {
  /** Offset of the first record. */
  readonly baseOffset: number;
  readonly lastOffset: number;
  /** With LogAppendTime, the time that all records got; -1 otherwise. */
  readonly logAppendTimeMs: number;
  readonly logStartOffset: number;
  /**
   * True if a producer repeated a batch: nothing was written, and the offsets are the
   * old ones.
   */
  readonly isDuplicate: boolean;
  readonly sizeBytes: number;
  /** How many records have no key; -1 if they were not counted. */
  readonly keylessCount: number;
  /** To wait for before the append is acknowledged: its write, and its sync unless it skips that. */
  readonly durable: Promise<void> | null;
}

/** The result of an append without a whole batch. */
export function nothingAppended(
  logEndOffset: number,
  logStartOffset: number,
): AppendResult {
  return {
    baseOffset: -1,
    lastOffset: logEndOffset - 1,
    logAppendTimeMs: -1,
    logStartOffset,
    isDuplicate: false,
    sizeBytes: 0,
    keylessCount: -1,
    durable: null,
  };
}

/** The result of an append that repeats a batch. */
export function alreadyAppended(
  repeated: AppendedSequence,
  rest: Pick<AppendResult, "logStartOffset" | "durable">,
): AppendResult {
  return {
    ...rest,
    baseOffset: repeated.lastOffset - repeated.offsetDelta,
    lastOffset: repeated.lastOffset,
    logAppendTimeMs: Number(repeated.timestampMs),
    isDuplicate: true,
    sizeBytes: 0,
    keylessCount: -1,
  };
}
