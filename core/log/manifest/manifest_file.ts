// `.kq-manifest` records what a log directory should hold, as a checked JSON document.
//
// Apache Kafka and earlier kq releases delete segments without updating it. They do rewrite
// the offset checkpoints, so this release marks its own checkpoints with a leading zero in
// the entry count. Beside a checkpoint without that mark, the manifest is stale.

import type { Disk } from "../../platform/host/host.ts";
import { isUnmarkedCheckpoint } from "../checkpoint_file.ts";
import { CorruptFileError } from "../corrupt_file_error.ts";
import {
  CHECKPOINT_FILES,
  type CheckpointKind,
} from "../directories/checkpoint_kinds.ts";
import {
  decodeCheckedJson,
  encodeCheckedJson,
} from "../remote/checked_json.ts";
import { readWhole } from "../../platform/host/replace_file.ts";
import type { DeleteRetention } from "./delete_retentions.ts";

export const MANIFEST = ".kq-manifest";

/** The checkpoints that show who used a directory last. */
export const MARKED_KINDS: readonly CheckpointKind[] = [
  "logStart",
  "recoveryPoint",
  "highWatermark",
];

export type ListedSegment = readonly [
  baseOffset: number,
  endOffset: number,
  sizeBytes: number,
];

/** What one log should hold. An omitted field makes no claim. */
export interface ManifestEntry {
  readonly topicId: string | null;
  /** The log start offset, if the log has records. */
  readonly startOffset?: number;
  /** Where its files begin, if an accepted loss has put that after `startOffset`. */
  readonly firstOffset?: number;
  /** Closed segments. Each is added after its fsync, and removed before its file changes. */
  readonly segments?: readonly ListedSegment[];
  /** The base offsets of the segments that have aborted transactions. */
  readonly transactionIndexes?: readonly number[];
  /** For these three, see `LogIntegrity`. */
  readonly lostEndOffset?: number;
  readonly isUnfinishedCopy?: boolean;
  readonly isStartUnknown?: boolean;
  /** Whether `LogIntegrity` has a doubt of any kind. */
  readonly hasUnexplainedGap?: boolean;
  /** Only a hint: the next start reads the log there again. */
  readonly corruptOffset?: number;
  /** kq 0.10 does not write these three. */
  readonly checks?: FileChecks;
  /** The log end offset at the last shutdown. */
  readonly closedEndOffset?: number;
  readonly deleteRetentions?: readonly DeleteRetention[];
}

/** Protects the files that have no checksum in Kafka's formats. */
export interface FileChecks {
  /** Of an empty log too. */
  readonly logStartOffset: number;
  /** 0 before the first compaction. */
  readonly cleanedOffset: number;
  /** The leader epochs that have records. */
  readonly epochs: readonly [count: number, crc: number];
  /** By base offset: the transaction indexes of the listed segments and, once the log is closed, of all. */
  readonly transactionCrcs?: Readonly<Record<number, number>>;
}

/** By `topic-partition`. */
export type Manifest = ReadonlyMap<string, ManifestEntry>;

/** kq 1.0 rewrites a manifest only if an entry differs from its own, so the journal's mark is in one. */
interface StoredManifest {
  readonly logs: Record<string, ManifestEntry & { usesJournal?: true }>;
}

export function encodeManifest(manifest: Manifest): Uint8Array {
  const logs: StoredManifest["logs"] = Object.fromEntries(manifest);
  for (const [name, entry] of manifest.entries().take(1)) {
    logs[name] = { ...entry, usesJournal: true };
  }
  return encodeCheckedJson({ logs });
}

/** Whether a release that knows no journal has written the manifest last. */
export function isManifestWithoutJournal(
  disk: Disk,
  directory: string,
): boolean {
  const path = `${directory}/${MANIFEST}`;
  const bytes = readWhole(disk, path);
  try {
    if (bytes === null) return false;
    const [first] = Object.values(
      decodeCheckedJson<StoredManifest>(path, bytes).logs,
    );
    return first !== undefined && !first.usesJournal;
  } catch (error) {
    if (error instanceof CorruptFileError) return false;
    throw error;
  }
}

/** Reads a manifest, which may be stale; `null` if it is missing or corrupt. */
export function readManifest(
  disk: Disk,
  directory: string,
  report: (text: string) => void,
): Manifest | null {
  const path = `${directory}/${MANIFEST}`;
  const bytes = readWhole(disk, path);
  if (bytes === null) return null;
  try {
    const { logs } = decodeCheckedJson<StoredManifest>(
      path,
      bytes,
    );
    delete Object.values(logs)[0]?.usesJournal;
    return new Map(Object.entries(logs));
  } catch (error) {
    if (!(error instanceof CorruptFileError)) throw error;
    report(`${error.message}; this start cannot check for missing segments`);
    return null;
  }
}

/** The checkpoints that were last written by a broker that keeps no manifest. */
export function unmarkedCheckpoints(
  disk: Disk,
  directory: string,
): CheckpointKind[] {
  return MARKED_KINDS.filter((kind) =>
    isUnmarkedCheckpoint(disk, `${directory}/${CHECKPOINT_FILES[kind]}`)
  );
}
