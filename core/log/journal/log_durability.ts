// Gives one log's appends to the journal, and starts the writes that `DurableEnd` needs.
//
// A replay creates no file and truncates none. So the journal gets no append until a new
// segment's name is durable, and not the first one after a truncation.

import { NO_BYTES } from "../../platform/base/bytes.ts";
import { ignore } from "../../platform/base/ignore.ts";
import type { DurableEnd } from "../durable_end.ts";
import type { LogFlusher } from "../log_flusher.ts";
import type { Segment } from "../segment/segment.ts";
import type { DirectoryWriter } from "../writer/directory_writer.ts";
import type { Journal, JournaledLog, Round } from "./journal.ts";
import { encodeLabel, type Entry, EntryKind } from "./journal_format.ts";
import { DEFERRED_MS, type Durability, LARGE_BYTES } from "./journal_rules.ts";

type Flusher = Pick<LogFlusher, "syncRecords" | "flushWithin">;

interface DurabilityOptions {
  readonly end: DurableEnd<Round>;
  readonly flusher: Flusher;
  readonly journal: Journal | null;
  readonly writer: DirectoryWriter | null;
}

export class LogDurability implements JournaledLog {
  readonly #end: DurableEnd<Round>;
  readonly #flusher: Flusher;
  readonly #journal: Journal | null;
  readonly #writer: DirectoryWriter | null;
  /** `null` while a replay would not find the log's folder. */
  #label: Uint8Array | null = null;
  /** The round of the last append that is in the journal. */
  #round: Round | null = null;
  /** The journal's generation at that append, and the log's first offset that it got in that generation. */
  #generation = -1;
  #heldFromOffset = 0;
  #mustFlushNext = false;
  /** The flush that acknowledgements wait for, and how far they know it to reach. */
  #flushing:
    | { readonly endOffset: number; readonly done: Promise<void> }
    | null = null;

  constructor({ end, flusher, journal, writer }: DurabilityOptions) {
    this.#end = end;
    this.#flusher = flusher;
    this.#journal = journal;
    this.#writer = writer;
  }

  /** A round does not visit its logs, so each learns of it here. */
  get end(): DurableEnd<Round> {
    this.#end.roundsEnded(this.#journal?.lastDurable ?? 0);
    return this.#end;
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
    this.#mustFlushNext = false;
    if (round !== null) this.#journaled(round);
    this.end.appended(endOffset, round);
    if (durability === "awaited") this.#end.awaitAll();
    else if (durability === "deferred" && round === null) {
      this.#flusher.flushWithin(DEFERRED_MS);
    }
  }

  #journaled(round: Round): void {
    this.#round = round;
    const { generation } = this.#journal!;
    if (generation === this.#generation) return;
    this.#generation = generation;
    this.#heldFromOffset = this.#end.logEndOffset;
  }

  /** The log has deleted records below an offset, so the journal's copies must go too. */
  deletedBelow(offset: number): void {
    const journal = this.#journal;
    if (
      journal?.generation === this.#generation && this.#heldFromOffset < offset
    ) journal.forget();
  }

  #addToJournal(segment: Segment, batches: Uint8Array): Round | null {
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

  /**
   * Starts what makes the log durable up to its awaited offset.
   *
   * @returns `null` if it is durable.
   * @throws {KafkaError} KAFKA_STORAGE_ERROR.
   */
  pending(): Promise<void> | null {
    const { end } = this;
    if (end.offset >= end.awaitedOffset) return null;
    const { round, flushOffset } = end.needs();
    return both(
      round && this.#journal!.whenDurable(round),
      flushOffset === null ? null : this.#flushTo(flushOffset),
    );
  }

  #flushTo(endOffset: number): Promise<void> {
    const running = this.#flushing;
    if (running !== null && running.endOffset >= endOffset) return running.done;
    const done = this.#flusher.syncRecords();
    const flushing = this.#flushing = { endOffset, done };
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
  truncated(active: Segment | null): void {
    this.#limit(
      EntryKind.TRUNCATED,
      active?.baseOffset ?? 0,
      active?.sizeBytes ?? 0,
    );
    this.deletedBelow(Infinity);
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
    this.deletedBelow(Infinity);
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
