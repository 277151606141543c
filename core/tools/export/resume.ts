// Decides where an export continues in a partition. The folder decides, because any reader can move
// the group's offsets, and they expire. The group decides only where a partition's export begins.

import type { CommittedOffset } from "../../client/group_consumer.ts";
import { announcedEnd, type ExportedRange } from "./file_names.ts";
import type { Position } from "./positions.ts";

export interface ResumeFacts {
  readonly committed: Pick<CommittedOffset, "offset" | "metadata">;
  readonly saved: Pick<Position, "offset" | "topicId"> | undefined;
  readonly last: ExportedRange | undefined;
  /** As `Positions.isAdded`. */
  readonly isAdded: boolean;
  readonly topicId: string | null;
}

/** A range that an earlier owner has begun to write. */
export interface UnfinishedRange {
  readonly from: number;
  readonly to: number;
  /** Its files that exist. */
  readonly names: readonly string[];
}

export interface Resumption {
  /** The folder's position; -1 if it has none. */
  readonly offset: number;
  readonly unfinished: UnfinishedRange | null;
  /**
   * What must be true of the topic, unless the group agrees with the folder. `long`: it reaches the
   * offset. `old`: its records before the offset are also older than the last file. `other` is never true:
   * the folder has another topic of this name.
   */
  readonly check: "long" | "old" | "other" | null;
}

export function resumption(facts: ResumeFacts): Resumption {
  const { committed, saved, last, topicId } = facts;
  let offset = saved?.offset ?? (facts.isAdded ? 0 : -1);
  let unfinished: UnfinishedRange | null = null;
  if (last !== undefined && last.to > offset) {
    // Only the saved position shows that each time folder has its file.
    if (last.timeFolders === null) offset = last.to;
    else {
      offset = last.from;
      unfinished = { from: last.from, to: last.to, names: last.names };
    }
  }
  const end = announcedEnd(committed.metadata) ?? committed.offset;
  if (end > committed.offset && committed.offset >= offset) {
    unfinished ??= { from: committed.offset, to: end, names: [] };
  }
  if (offset <= 0 || committed.offset <= offset && offset <= end) {
    return { offset, unfinished, check: null };
  }
  const isKnown = topicId !== null && (saved?.topicId ?? null) !== null;
  const check = isKnown && saved!.topicId !== topicId
    ? "other"
    : isKnown || committed.offset > offset || last === undefined
    ? "long"
    : "old";
  return { offset, unfinished, check };
}
