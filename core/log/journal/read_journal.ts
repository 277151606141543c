// Reads the journal that a crash has left, and finds what belongs in the segments. It changes
// nothing, and holds only a part of the journal in memory.

import { decodeLatin1 } from "../../platform/base/bytes.ts";
import { MIB } from "../../platform/base/units.ts";
import { type Disk, type File, HostError } from "../../platform/host/host.ts";
import { readWhole } from "../../platform/host/replace_file.ts";
import { CorruptFileError } from "../corrupt_file_error.ts";
import { isRenewed } from "../directories/recreated_logs.ts";
import type { JournalState } from "../log_recovery/last_stop.ts";
import { isCorruptTopicId } from "../manifest/file_checks.ts";
import { parsePartitionName } from "../partition_files.ts";
import {
  parsePartitionMetadata,
  PARTITION_METADATA,
} from "../partition_metadata.ts";
import { LOG_SUFFIX, offsetName } from "../segment/segment_names.ts";
import {
  BLOCK_BYTES,
  decodeEntries,
  decodeHeader,
  decodeLabel,
  decodeRoundHeader,
  type Entry,
  EntryKind,
  isIntact,
  JOURNAL_VERSION,
  type JournalHeader,
  paddedBytes,
  type RoundHeader,
} from "./journal_format.ts";
import { JOURNAL_FILES, JOURNAL_MARK } from "./journal_names.ts";
import { FIRST_FILE_BYTES } from "./journal_rules.ts";
import { keptBytes, type Limit, liveRounds } from "./replay_plan.ts";

/** The folder of a log that a broker has deleted or set aside. */
const RENAMED = /\.[0-9a-f]{32}-(delete|stray)$/;
const CHUNK_BYTES = 4 * MIB;
/** Appends are merged within this much of the journal, so that a replay needs few calls. */
const STEP_BYTES = 64 * MIB;

/** Adjacent appends to one segment. */
export interface SegmentRange {
  /** `topic-partition`. */
  readonly name: string;
  readonly folder: string;
  /** False if the folder is gone, or nothing shows that it is this log's. */
  readonly hasFolder: boolean;
  /** Of the segment. */
  readonly baseOffset: number;
  /** Of the `.log`. */
  readonly path: string;
  readonly position: number;
  readonly parts: Uint8Array[];
  sizeBytes: number;
}

interface FoundRound extends RoundHeader {
  readonly file: ChunkedFile;
  readonly position: number;
  /** Whether an entry voids earlier ones. */
  readonly hasLimits: boolean;
  readonly entryCount: number;
}

/** What is known of the log with one label. */
interface Target {
  readonly name: string;
  readonly limits: readonly Limit[];
  /** `deleted`: the log has left its folder, and so must its records. */
  readonly place: "found" | "deleted" | "unknown";
  last: SegmentRange | null;
}

export class JournalReader implements Disposable {
  readonly state: JournalState;
  /** 32 hex digits that no other journal has. */
  readonly id: string;
  readonly #disk: Disk;
  readonly #directory: string;
  readonly #files: ChunkedFile[] = [];
  readonly #rounds: readonly FoundRound[];

  /** @throws {HostError} `unsupported` for a later version's journal. */
  constructor(disk: Disk, directory: string) {
    this.#disk = disk;
    this.#directory = directory;
    const isMarked = disk.stat(`${directory}/${JOURNAL_MARK}`) !== null;
    const paths = JOURNAL_FILES.map((name) => `${directory}/${name}`)
      .filter((path) => disk.stat(path) !== null);
    // Without the mark, a single file is what a creation or a removal has left.
    const exists = isMarked || paths.length === JOURNAL_FILES.length;
    try {
      for (const path of exists ? paths : []) {
        this.#files.push(new ChunkedFile(disk.open(path, "read")));
      }
      const salt = this.#readSalt();
      const intact = salt === null
        ? []
        : this.#files.flatMap((file) => intactRounds(file, salt));
      const live = liveRounds(intact);
      const wholeCount = this.#files.filter((file) =>
        file.sizeBytes >= FIRST_FILE_BYTES &&
        (headerOf(file) !== null || intact.some((each) =>
          each.file === file
        ))
      ).length;
      this.id = salt?.toHex().repeat(2) ?? "";
      this.#rounds = live.rounds;
      if (!exists) this.state = "none";
      else if (isMarked && wholeCount < JOURNAL_FILES.length) {
        this.state = paths.length === 0 ? "missing" : "incomplete";
      } else this.state = live.isComplete ? "whole" : "corrupt";
    } catch (error) {
      this.close();
      throw error;
    }
  }

  /** Each log's ranges come in the order of their appends. */
  *ranges(): Generator<SegmentRange> {
    const limits = this.#readLimits();
    const targets = new Map<string, Target>();
    let ranges: SegmentRange[] = [];
    let stepBytes = 0;
    let number = 0;
    for (const round of this.#rounds) {
      for (const entry of entriesOf(round)) {
        number++;
        if (entry.kind !== EntryKind.APPEND) continue;
        const key = decodeLatin1(entry.label);
        let target = targets.get(key);
        if (target === undefined) {
          const { name, topicId } = decodeLabel(entry.label);
          target = {
            name,
            place: this.#placeOf(name, topicId),
            limits: limits.get(name) ?? [],
            last: null,
          };
          targets.set(key, target);
        }
        if (target.place === "deleted") continue;
        const sizeBytes = keptBytes(entry, number, target.limits);
        if (sizeBytes === 0) continue;
        const range = this.#rangeFor(target, entry, ranges);
        range.parts.push(entry.batches.subarray(0, sizeBytes));
        range.sizeBytes += sizeBytes;
      }
      stepBytes += paddedBytes(round.sizeBytes);
      if (stepBytes < STEP_BYTES) continue;
      yield* ranges;
      ranges = [];
      stepBytes = 0;
      for (const target of targets.values()) target.last = null;
    }
    yield* ranges;
  }

  close(): void {
    for (const file of this.#files.splice(0)) file.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  /** The range that an append continues, or a new one in `ranges`. */
  #rangeFor(
    target: Target,
    { baseOffset, position }: Entry,
    ranges: SegmentRange[],
  ): SegmentRange {
    const { name, last } = target;
    if (
      last?.baseOffset === baseOffset &&
      last.position + last.sizeBytes === position
    ) return last;
    const folder = `${this.#directory}/${name}`;
    const range: SegmentRange = {
      name,
      folder,
      hasFolder: target.place === "found",
      baseOffset,
      path: `${folder}/${offsetName(baseOffset)}${LOG_SUFFIX}`,
      position,
      parts: [],
      sizeBytes: 0,
    };
    target.last = range;
    ranges.push(range);
    return range;
  }

  /** `null` if the crash came while the files were created. One intact header is enough. */
  #readSalt(): Uint8Array | null {
    const header = this.#files.map(headerOf).find((each) => each !== null);
    if (header === undefined) return null;
    if (header.version === JOURNAL_VERSION) return header.salt;
    throw new HostError(
      "unsupported",
      `Cannot replay the journal of "${this.#directory}": its format version ${header.version} is of a later release; ` +
        "start that release, and shut it down cleanly",
    );
  }

  /** By the name of the log. */
  #readLimits(): Map<string, Limit[]> {
    const limits = new Map<string, Limit[]>();
    let number = 0;
    for (const round of this.#rounds) {
      if (!round.hasLimits) {
        number += round.entryCount;
        continue;
      }
      for (const { kind, label, baseOffset, position } of entriesOf(round)) {
        number++;
        if (kind === EntryKind.APPEND) continue;
        const { name } = decodeLabel(label);
        if (!limits.has(name)) limits.set(name, []);
        limits.get(name)!.push({ kind, baseOffset, position, number });
      }
    }
    return limits;
  }

  /** A log gets entries only after its folder and its topic id are durable, and it is no longer `renewed`. */
  #placeOf(name: string, topicId: string | null): Target["place"] {
    const disk = this.#disk, folder = `${this.#directory}/${name}`;
    if (parsePartitionName(name) === null) return "deleted";
    if (disk.stat(folder) === null) {
      const isRenamed = disk.list(this.#directory).some((each) =>
        each.startsWith(`${name}.`) && RENAMED.test(each) &&
        this.#topicIdIn(`${this.#directory}/${each}`) === topicId
      );
      return isRenamed ? "deleted" : "unknown";
    }
    if (isRenewed(disk, folder)) return "deleted";
    if (topicId === null) return "found";
    const foundId = this.#topicIdIn(folder);
    if (foundId === null) return "unknown";
    return foundId === topicId || isCorruptTopicId(foundId, topicId)
      ? "found"
      : "deleted";
  }

  #topicIdIn(folder: string): string | null {
    const path = `${folder}/${PARTITION_METADATA}`;
    const bytes = readWhole(this.#disk, path);
    try {
      return bytes && parsePartitionMetadata(path, bytes);
    } catch (error) {
      if (error instanceof CorruptFileError) return null;
      throw error;
    }
  }
}

function headerOf(file: ChunkedFile): JournalHeader | null {
  return decodeHeader(file.bytesAt(0, BLOCK_BYTES));
}

/** Searches the whole file, because intact rounds may follow a corrupt one. */
function intactRounds(file: ChunkedFile, salt: Uint8Array): FoundRound[] {
  const rounds: FoundRound[] = [];
  for (let position = BLOCK_BYTES; position < file.sizeBytes;) {
    const header = decodeRoundHeader(file.bytesAt(position, BLOCK_BYTES), salt);
    const isRound = header !== null &&
      position + header.sizeBytes <= file.sizeBytes &&
      isIntact(file.bytesAt(position, header.sizeBytes));
    if (isRound) {
      const entries = decodeEntries(file.bytesAt(position, header.sizeBytes));
      const hasLimits = entries.some(({ kind }) => kind !== EntryKind.APPEND);
      const entryCount = entries.length;
      rounds.push({ ...header, file, position, hasLimits, entryCount });
    }
    position += isRound ? paddedBytes(header.sizeBytes) : BLOCK_BYTES;
  }
  return rounds;
}

function entriesOf({ file, position, sizeBytes }: FoundRound): Entry[] {
  return decodeEntries(file.bytesAt(position, sizeBytes));
}

/** Reads a file from front to back in large pieces. What it has returned stays valid. */
class ChunkedFile {
  readonly #file: File;
  #sizeBytes: number | null = null;
  #chunk = new Uint8Array(0);
  #position = 0;

  constructor(file: File) {
    this.#file = file;
  }

  get sizeBytes(): number {
    return this.#sizeBytes ??= this.#file.size();
  }

  /** Fewer bytes at the end of the file. */
  bytesAt(position: number, sizeBytes: number): Uint8Array {
    const end = Math.min(position + sizeBytes, this.sizeBytes);
    if (
      position < this.#position || end > this.#position + this.#chunk.length
    ) {
      this.#chunk = new Uint8Array(
        Math.min(Math.max(sizeBytes, CHUNK_BYTES), this.sizeBytes - position),
      );
      this.#position = position;
      this.#file.readAt(this.#chunk, position);
    }
    return this.#chunk.subarray(
      position - this.#position,
      end - this.#position,
    );
  }

  close(): void {
    this.#file.close();
  }
}
