// Tracks how the appends of one log become durable, and what an acknowledgement waits for.
//
// An append is either in a round of the journal, or left to a flush of the log. A replay can use
// an entry only if all bytes before it survive too, so an acknowledgement waits for both: the
// log's last round, and the flush of the last append that the journal lacks.
//
// A replay creates no file and truncates none. So the journal gets no append until a new
// segment's name is durable, and not the first one after a truncation.

import { NO_BYTES } from "../../platform/base/bytes.ts";
import { ignore } from "../../platform/base/ignore.ts";
import type { LogFlusher } from "../log_flusher.ts";
import type { Segment } from "../segment/segment.ts";
import type { DirectoryWriter } from "../writer/directory_writer.ts";
import type { Journal, JournaledLog, Round } from "./journal.ts";
import { encodeLabel, type Entry, EntryKind } from "./journal_format.ts";
import { DEFERRED_MS, type Durability, LARGE_BYTES } from "./journal_rules.ts";

type Flusher = Pick<
  LogFlusher,
  "syncRecords" | "flushWithin" | "syncedEndOffset"
>;

interface DurabilityOptions {
  readonly flusher: Flusher;
  readonly journal: Journal | null;
  readonly writer: DirectoryWriter | null;
  readonly endOffset: number;
}

export class LogDurability implements JournaledLog {
  /** The end of the last append that is awaited. Followers must sync what is before it. */
  awaitedEndOffset = 0;
  readonly #flusher: Flusher;
  readonly #journal: Journal | null;
  readonly #writer: DirectoryWriter | null;
  /** `null` while a replay would not find the log's folder. */
  #label: Uint8Array | null = null;
  #endOffset: number;
  /** The round of the last append that is in the journal. */
  #round: Round | null = null;
  /** The end of the last append that is not in the journal. */
  #flushEndOffset: number;
  /** Those two, as of `awaitedEndOffset`. */
  #awaitedRound: Round | null = null;
  #awaitedFlushEndOffset = 0;
  #mustFlushNext = false;
  #flushing:
    | { readonly endOffset: number; readonly done: Promise<void> }
    | null = null;

  constructor({ flusher, journal, writer, endOffset }: DurabilityOptions) {
    this.#flusher = flusher;
    this.#journal = journal;
    this.#writer = writer;
    this.#endOffset = this.#flushEndOffset = endOffset;
  }

  /** Whether the journal may hold the only durable copy of a record. */
  get reliesOnJournal(): boolean {
    return this.#round !== null && this.#journal!.isLive(this.#round);
  }

  /** The log's folder has this name and topic id, or will have them after the next flush. */
  identify(name: string, topicId: string | null): void {
    this.#label = encodeLabel(name, topicId);
    this.#mustFlushNext = true;
  }

  /** @param batches The last bytes of `segment`. */
  appended(
    segment: Segment,
    batches: Uint8Array,
    endOffset: number,
    durability: Durability,
  ): void {
    const round = durability === "cached"
      ? null
      : this.#addToJournal(segment, batches);
    this.#endOffset = endOffset;
    this.#mustFlushNext = false;
    if (round !== null) this.#round = round;
    else this.#flushEndOffset = endOffset;
    if (durability === "awaited") this.awaitAll();
    else if (durability === "deferred" && round === null) {
      this.#flusher.flushWithin(DEFERRED_MS);
    }
  }

  #addToJournal(
    segment: Segment,
    batches: Uint8Array,
  ): Round | null {
    const journal = this.#journal, label = this.#label;
    if (journal === null || label === null) return null;
    if (batches.length >= LARGE_BYTES) return null;
    journal.start();
    if (segment.isNew || this.#mustFlushNext) return null;
    return journal.append(this, {
      kind: EntryKind.APPEND,
      label,
      baseOffset: segment.baseOffset,
      position: segment.sizeBytes - batches.length,
      batches,
    }, this.#round);
  }

  /** Leaves the next append to a flush. */
  flushNext(): void {
    this.#mustFlushNext = true;
  }

  /** Only a flush makes the log durable up to this log end offset. */
  needsFlushTo(endOffset: number): void {
    this.#endOffset = this.#flushEndOffset = endOffset;
  }

  /** Makes `pending` cover all that is in the log now. */
  awaitAll(): void {
    this.awaitedEndOffset = this.#endOffset;
    this.#awaitedRound = this.#round;
    this.#awaitedFlushEndOffset = this.#flushEndOffset;
  }

  /**
   * Starts what makes the log durable up to `awaitedEndOffset`.
   *
   * @returns `null` if it is durable.
   * @throws {KafkaError} KAFKA_STORAGE_ERROR.
   */
  pending(): Promise<void> | null {
    return both(
      this.#awaitedRound && this.#journal!.whenDurable(this.#awaitedRound),
      this.#awaitedFlushEndOffset > this.#flusher.syncedEndOffset
        ? this.#flushAwaited()
        : null,
    );
  }

  #flushAwaited(): Promise<void> {
    const running = this.#flushing;
    if (running !== null && running.endOffset >= this.#awaitedFlushEndOffset) {
      return running.done;
    }
    const done = this.#flusher.syncRecords();
    const flushing = this.#flushing = { endOffset: this.#endOffset, done };
    const forget = (): void => {
      if (this.#flushing === flushing) this.#flushing = null;
    };
    done.then(forget, forget);
    this.#writer?.watchSync(done);
    return done;
  }

  /** A log without a label is deleted, and its files may be gone. */
  syncRecords(): Promise<void> {
    return this.#label === null
      ? Promise.resolve()
      : this.#flusher.syncRecords();
  }

  /** @param active The segment with which the log ends now; `null` if no earlier record is left. */
  truncated(endOffset: number, active: Segment | null): void {
    this.#limit(
      EntryKind.TRUNCATED,
      active?.baseOffset ?? 0,
      active?.sizeBytes ?? 0,
    );
    this.needsFlushTo(endOffset);
    this.awaitedEndOffset = Math.min(this.awaitedEndOffset, endOffset);
    this.#awaitedFlushEndOffset = Math.min(
      this.#awaitedFlushEndOffset,
      endOffset,
    );
    this.#flushing = null;
    this.#mustFlushNext = true;
  }

  /** The segments before this base offset are synced, and may be rewritten after the next flush. */
  syncedBefore(baseOffset: number): void {
    this.#limit(EntryKind.SYNCED, baseOffset, 0);
  }

  /** The folder no longer has the log's name. */
  removed(): void {
    this.#limit(EntryKind.TRUNCATED, 0, 0);
    this.#label = null;
  }

  #limit(kind: Entry["kind"], baseOffset: number, position: number): void {
    const label = this.#label;
    if (label === null || this.#round === null) return;
    this.#journal!.limit(
      { kind, label, baseOffset, position, batches: NO_BYTES },
      this.#round,
    );
  }
}

/** Waits for two things, of which `null` has already happened. */
export function both(
  first: Promise<void> | null,
  second: Promise<void> | null,
): Promise<void> | null {
  if (first === null || second === null) return first ?? second;
  const done = first.then(() => second);
  // Not every caller waits for it.
  done.catch(ignore);
  return done;
}
