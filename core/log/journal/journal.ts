// The journal of one log directory: a second copy of recent appends, so that one synced write
// makes the appends of all partitions durable.
//
//   append ─► its segment, unsynced
//          └► the open round ─► one synced write ─► the acknowledgements of that round
//
// Up to two rounds are written at a time, and the next collects entries meanwhile. They become
// durable in order. Two files take turns. When one has had its turn, it is recycled:
//
//   its logs are flushed ─► a round says so, durably ─► it may be erased, or grow ─► it is the spare
//
// The journal may decline an append: before its files exist, or while one is full and the other
// is not recycled. The log then syncs its own segment, so nothing ever waits for space here.
// A write that finds the disk full is repeated, and the directory rejects clients' records meanwhile.
// Any other failed write is final: the directory goes offline.

import { assert } from "../../platform/base/assert.ts";
import {
  BACKGROUND_BACKOFF_MS,
  RETRY_BACKOFF_MS,
} from "../../platform/base/backoff.ts";
import { mapConcurrently } from "../../platform/base/concurrency.ts";
import { ignore } from "../../platform/base/ignore.ts";
import { type Host, type HostError, sleep } from "../../platform/host/host.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import type { LogDirectoryState } from "../directories/log_directory_state.ts";
import { allocateBlocks, JournalFile } from "./journal_file.ts";
import {
  BLOCK_BYTES,
  type Entry,
  entryBytes,
  RoundBuffer,
  SALT_BYTES,
} from "./journal_format.ts";
import { JOURNAL_FILES, markJournal, removeJournal } from "./journal_names.ts";
import {
  DEFERRED_BYTES_MAX,
  DEFERRED_MS,
  FIRST_FILE_BYTES,
  isNearlyFull,
  mayUse,
  nextFileBytes,
  roundBytesMax,
  TURN_MS,
} from "./journal_rules.ts";

/** Leaves the runtime's other blocking threads to the rounds. */
const FLUSHES_AT_ONCE = 8;
const RESOLVED = Promise.resolve();

/** What the journal needs of a log that has entries. */
export interface JournaledLog {
  /** See `LogFlusher.syncRecords`. */
  syncRecords(): Promise<void>;
}

interface JournalOptions {
  readonly host: Host;
  readonly path: string;
  readonly state: LogDirectoryState;
  /** Runs before the files are created. A failure postpones that. */
  readonly prepare: () => Promise<void>;
  /** Called with the error of each write that finds the disk full. */
  readonly onFull: (error: HostError) => void;
  /** Called with each write of a round. */
  readonly onWrite: (written: Promise<void>) => void;
}

/** The entries of one write. */
export class Round {
  readonly sequence: number;
  readonly turn: number;
  readonly outcome = Promise.withResolvers<void>();
  /** Whether it is written as soon as possible. */
  isDue = false;

  constructor(sequence: number, turn: number) {
    this.sequence = sequence;
    this.turn = turn;
    this.outcome.promise.catch(ignore);
  }
}

export class Journal {
  readonly #options: JournalOptions;
  #state: "none" | "creating" | "open" | "closed" = "none";
  #salt: Uint8Array = new Uint8Array(SALT_BYTES);
  /** The first has its turn. */
  #files: JournalFile[] = [];
  /** The logs with entries in this turn. */
  #logs = new Set<JournaledLog>();
  #turn = 0;
  #turnStartMs = 0;
  #isTurnOver = false;
  #hasOverflowed = false;
  #generation = 0;
  /** The calls of `eraseAll` in progress. */
  #eraserCount = 0;
  /** The round that takes entries, and its buffer. */
  #round: Round | null = null;
  #buffer: RoundBuffer;
  #freeBuffers: RoundBuffer[] = [];
  #sequence = 0;
  #lastDurable = 0;
  #firstLive = 1;
  /** No replay applies a round before this one. */
  #durableFirstLive = 1;
  /** The round of the newest entry that voids others. */
  #lastLimit: Round | null = null;
  #writeCount = 0;
  /** Resolves once the writes in flight have ended. */
  #written = RESOLVED;
  /** The creation of the files, or the recycling of one. It never rejects. */
  #preparing: Promise<void> | null = null;
  #createsFromMs = -Infinity;
  #cancelDeferred: (() => void) | null = null;
  #cancelTurn: (() => void) | null = null;

  constructor(options: JournalOptions) {
    this.#options = options;
    this.#buffer = this.#newBuffer();
  }

  /**
   * Copies an append into the open round, which is written within `DEFERRED_MS`.
   *
   * @param last The round of the log's previous entry.
   * @returns `null` if the log has to sync the append itself.
   */
  append(log: JournaledLog, entry: Entry, last: Round | null): Round | null {
    if (this.#state !== "open") return null;
    this.#maybeStartTurn();
    const [file] = this.#files;
    const sizeBytes = this.#buffer.sizeBytes + entryBytes(entry);
    if (sizeBytes > roundBytesMax(file)) {
      this.#hasOverflowed = true;
      // The next round may start the other file's turn.
      if (this.#round !== null) this.#hurry(this.#round);
      return null;
    }
    const round = this.#openRound();
    this.#buffer.add(entry);
    if (round.turn !== last?.turn) this.#logs.add(log);
    if (!file.records.hasTurnRecords) {
      file.records.added(this.#generation);
      this.#endTurnLater();
    }
    if (sizeBytes >= DEFERRED_BYTES_MAX) this.#hurry(round);
    return round;
  }

  /** Creates the files in the background, unless they exist. */
  start(): void {
    if (this.#state !== "none") return;
    if (this.#options.host.clock.monotonicMs() < this.#createsFromMs) return;
    this.#state = "creating";
    this.#prepare(this.#create());
  }

  /**
   * Voids earlier entries of a log, if a replay could apply them. See `limitsDurable`.
   *
   * @param last The round of the log's last append.
   */
  limit(entry: Entry, last: Round): void {
    if (this.#state !== "open" || !this.isLive(last)) return;
    this.#maybeStartTurn();
    const round = this.#lastLimit = this.#openRound();
    this.#buffer.add(entry);
    this.#hurry(round);
  }

  /** The rounds up to this sequence are durable. */
  get lastDurable(): number {
    return this.#lastDurable;
  }

  /** Whether a replay could still apply a round. */
  isLive(round: Round): boolean {
    return round.sequence >= this.#durableFirstLive;
  }

  /**
   * Every flush waits for this first. Otherwise a replay could overwrite synced records with
   * those that were truncated, or with those of an earlier log with the same name.
   */
  get limitsDurable(): Promise<void> | null {
    return this.#lastLimit && this.whenDurable(this.#lastLimit);
  }

  /** Writes a round now. @returns `null` if it is durable. @throws {KafkaError} KAFKA_STORAGE_ERROR. */
  whenDurable(round: Round): Promise<void> | null {
    if (round.sequence <= this.#lastDurable) return null;
    this.#hurry(round);
    return round.outcome.promise;
  }

  /** The records of earlier generations are gone, or will be within a minute. */
  get generation(): number {
    return this.#generation;
  }

  /** Starts a new generation, because a log has deleted a record that may be here. */
  forget(): void {
    if (this.#state !== "open") return;
    this.#generation++;
    const nowMs = this.#options.host.clock.monotonicMs();
    for (const { records } of this.#files) records.deleted(nowMs);
    this.#endTurnLater();
  }

  /** Ends turns until no file has a record that it has now. @throws {KafkaError} KAFKA_STORAGE_ERROR. */
  async eraseAll(): Promise<void> {
    this.forget();
    const generation = this.#generation;
    this.#eraserCount++;
    try {
      for (;;) {
        this.#options.state.assertOnline();
        if (this.#state === "closed") throw this.#closedError();
        if (!this.#holdsBefore(generation)) return;
        await (this.#preparing ?? this.#endTurn());
      }
    } finally {
      this.#eraserCount--;
    }
  }

  /** Removes the files. All logs must be flushed, so no round is needed any more. @throws {HostError} */
  async close(): Promise<void> {
    if (this.#options.state.isOnline) this.#round?.outcome.resolve();
    await this.abandon();
    this.#options.state.assertOnline();
    const { host, path } = this.#options;
    await removeJournal(host.disk, path);
  }

  /** Writes nothing more. @returns Resolves once the files are closed; it never rejects. */
  async abandon(): Promise<void> {
    this.#state = "closed";
    this.#cancelDeferred?.();
    this.#cancelTurn?.();
    this.#round?.outcome.reject(this.#closedError());
    this.#round = null;
    if (this.#writeCount > 0) await this.#written;
    if (this.#preparing !== null) await this.#preparing;
    for (const file of this.#files.splice(0)) file.close();
  }

  #holdsBefore(generation: number): boolean {
    return this.#files.some(({ records }) => records.holdsBefore(generation));
  }

  readonly #isOpen = (): boolean => this.#state === "open";

  readonly #whenFull = async (error: HostError): Promise<void> => {
    this.#options.onFull(error);
    await sleep(this.#options.host.clock, RETRY_BACKOFF_MS);
    if (!this.#isOpen()) throw this.#closedError();
  };

  #closedError(): KafkaError {
    return new KafkaError(
      "KAFKA_STORAGE_ERROR",
      `Log directory "${this.#options.path}" is closed.`,
    );
  }

  #newBuffer(): RoundBuffer {
    const { disk } = this.#options.host;
    return new RoundBuffer((sizeBytes) => allocateBlocks(disk, sizeBytes));
  }

  #prepare(work: Promise<void>): void {
    this.#preparing = work.catch((error) => {
      if (!this.#isOpen()) return;
      // Without its recycling, the spare file must never get a turn.
      this.#options.state.fail(error);
    }).finally(() => this.#preparing = null);
  }

  async #create(): Promise<void> {
    const { host, path, state, prepare } = this.#options;
    const { disk, clock } = host;
    const isWanted = (): boolean => this.#state === "creating";
    try {
      if (!mayUse(FIRST_FILE_BYTES, disk.space(path).freeBytes)) return;
      await prepare();
      this.#salt = host.randomBytes(SALT_BYTES);
      for (const name of JOURNAL_FILES) {
        if (!isWanted()) return;
        this.#files.push(
          await JournalFile.create(
            disk,
            `${path}/${name}`,
            this.#salt,
            this.#whenFull,
          ),
        );
      }
      await markJournal(disk, path);
      this.#turnStartMs = clock.monotonicMs();
      if (isWanted()) this.#state = "open";
    } catch (error) {
      if (isWanted()) state.toStorageError(error);
    } finally {
      if (isWanted()) {
        for (const file of this.#files.splice(0)) file.close();
        this.#createsFromMs = clock.monotonicMs() + BACKGROUND_BACKOFF_MS;
        this.#state = "none";
      }
    }
  }

  #openRound(): Round {
    if (this.#round !== null) return this.#round;
    const round = this.#round = new Round(++this.#sequence, this.#turn);
    this.#cancelDeferred ??= this.#options.host.clock.after(DEFERRED_MS, () => {
      this.#cancelDeferred = null;
      if (this.#round !== null) this.#hurry(this.#round);
    });
    return round;
  }

  /** The write starts after the current task, so that it has all appends of a request. */
  #hurry(round: Round): void {
    if (round.isDue) return;
    round.isDue = true;
    void RESOLVED.then(this.#maybeWrite);
  }

  readonly #maybeWrite = (): void => {
    const round = this.#round;
    if (!round?.isDue || this.#writeCount >= this.#files[0].writesMax) return;
    this.#round = null;
    this.#written = this.#write(round, this.#written);
  };

  /** @param earlier The end of the previous round's write. @returns It never rejects. */
  async #write(round: Round, earlier: Promise<void>): Promise<void> {
    const { state, onWrite } = this.#options;
    const { sequence } = round;
    const buffer = this.#buffer, firstLive = this.#firstLive;
    const lastDurable = this.#lastDurable;
    this.#buffer = this.#freeBuffers.pop() ?? this.#newBuffer();
    this.#writeCount++;
    try {
      state.assertOnline();
      const written = this.#files[0].append(
        buffer.seal(this.#salt, { sequence, firstLive, lastDurable }),
      );
      onWrite(written);
      await written;
      await earlier;
      state.assertOnline();
      if (this.#lastDurable !== sequence - 1) {
        assert(!this.#isOpen(), "A failed round closes the journal");
        throw this.#closedError();
      }
      this.#lastDurable = sequence;
      this.#durableFirstLive = firstLive;
      round.outcome.resolve();
    } catch (error) {
      round.outcome.reject(state.toStorageError(error));
      await earlier;
      void this.abandon();
    }
    this.#freeBuffers.push(buffer);
    this.#writeCount--;
    this.#maybeWrite();
  }

  /** A turn starts between two rounds, and only if the other file is recycled. */
  #maybeStartTurn(): void {
    if (this.#round !== null || this.#preparing !== null) return;
    const isFull = isNearlyFull(this.#files[0]);
    if (isFull || this.#isTurnOver) this.#prepare(this.#startTurn(isFull));
  }

  /** Gives the spare file its turn at once, and then recycles the other. */
  async #startTurn(wasFull: boolean): Promise<void> {
    const firstLive = this.#sequence + 1;
    const { host: { clock, disk }, path } = this.#options;
    const [used, spare] = this.#files;
    const logs = [...this.#logs];
    const fillMs = wasFull ? clock.monotonicMs() - this.#turnStartMs : Infinity;
    const hasOverflowed = wasFull && this.#hasOverflowed;
    this.#hasOverflowed = false;
    this.#files = [spare, used];
    spare.position = BLOCK_BYTES;
    spare.records.turnStarted();
    this.#logs = new Set();
    this.#turn++;
    this.#turnStartMs = clock.monotonicMs();
    this.#isTurnOver = false;
    // The caller may be in the middle of an append.
    await RESOLVED;

    await mapConcurrently(
      logs,
      FLUSHES_AT_ONCE,
      (log) => this.#isOpen() ? log.syncRecords() : RESOLVED,
    );
    if (!this.#isOpen()) return;
    this.#firstLive = firstLive;
    await this.whenDurable(this.#openRound());
    assert(
      this.#durableFirstLive === firstLive,
      "A file is overwritten only once no replay needs it",
    );
    const erasure = used.records.erasureAfterTurn(
      this.#generation,
      clock.monotonicMs(),
      wasFull && this.#eraserCount === 0,
    );
    if (erasure !== null) {
      await used.erase(erasure, this.#isOpen);
      used.records.erased(erasure, this.#generation);
    }
    if (!this.#isOpen()) return;
    const sizeBytes = nextFileBytes({
      sizeBytes: used.sizeBytes,
      otherSizeBytes: spare.sizeBytes,
      fillMs,
      hasOverflowed,
      freeBytes: disk.space(path).freeBytes,
    });
    await used.growTo(sizeBytes, this.#isOpen);
  }

  /** Ends a turn from time to time, until all records are synced in their logs, and the deleted ones are gone. */
  #endTurnLater(): void {
    this.#cancelTurn ??= this.#options.host.clock.after(TURN_MS, () => {
      this.#cancelTurn = null;
      if (
        this.#files[0].records.hasTurnRecords ||
        this.#holdsBefore(this.#generation)
      ) {
        this.#endTurnLater();
        this.#endTurn().catch(ignore);
      } else if (this.#round === null) {
        // Frees the memory of the largest rounds.
        this.#buffer = this.#newBuffer();
        this.#freeBuffers = [];
      }
    });
  }

  async #endTurn(): Promise<void> {
    this.#isTurnOver = true;
    await this.#preparing;
    if (this.#round !== null) await this.whenDurable(this.#round);
    if (this.#isOpen()) this.#maybeStartTurn();
  }
}
