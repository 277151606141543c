// The store behind a table's pull queries: the last record of each key, on disk.
// It is filled on first use from the topic of its query's state, or else from the table's
// own. It catches up to the topic's end before each response, so every server serves all keys.
//
// The store is discarded and rebuilt if the topic was recreated, if records of it were erased,
// and for four other reasons:
//
//   before a read   `#wasInterrupted`, `#wasIdleTooLong`
//   after a read    `#mayLackDeletions`, `#isOutdatedFile`

import type { Erasures } from "../../../client/erasures.ts";
import { NO_TOPIC_ID } from "../../../client/metadata.ts";
import {
  bytesEqual,
  concatBytes,
  decodeUtf8,
  encodeHex,
  encodeUtf8,
} from "../../../platform/base/bytes.ts";
import { ignore } from "../../../platform/base/ignore.ts";
import { Serial } from "../../../platform/base/serial.ts";
import { sum } from "../../../platform/base/sum.ts";
import { giveWay, HostError } from "../../../platform/host/host.ts";
import type { Database, EntryChange } from "../../../platform/host/database.ts";
import {
  type TailPosition,
  type TopicConfigs,
  TopicTail,
} from "../cluster/cluster.ts";
import { leaveOut } from "../engine/misfits.ts";
import type { TopicRecord } from "../engine/record_reader.ts";
import { splitWindowedKey } from "../engine/windowed_keys.ts";
import { isFramed } from "../formats/registry.ts";
import type { Scope } from "../plan/scope.ts";
import type { Source } from "../plan/source.ts";
import type { Schemas } from "../registry/schemas.ts";
import { SqlError } from "../sql_error.ts";
import { NEUTRAL } from "../topology/joins.ts";
import { KeyForm, keyFormOf } from "../topology/keys.ts";
import type { Row } from "../../values/sql_type.ts";
import { type ChangelogReader, changelogReader } from "./changelog_rows.ts";
import type { QueryState } from "./query_state.ts";
import { SortedChanges } from "./sorted_changes.ts";
import { decodeStored, encodeStored } from "./stored_record.ts";
import type { ServerWorld } from "./world.ts";
import { RecentValues } from "./recent_values.ts";

const PAGE_COUNT = 1000;
/** Compaction removes tombstones after a day by default, so an idle store could miss deletions. */
const IDLE_MAX_MS = 12 * 3_600_000;
/** Commits keep the write-ahead log small. */
const COMMIT_COUNT = 50_000;
/** How often the time of a read without records is saved. */
const SAVE_MS = 60_000;
const PROGRESS = "progress";

/** What a store has read. It is committed after the rows, and reading records twice does no harm. */
interface Progress {
  readonly position: TailPosition | null;
  /** By partition: the offset of the first record that was read. */
  readonly firstOffsets: Record<number, number>;
  /** By partition: the time of its newest window, from which the others expire. */
  readonly newestMs: Record<number, number>;
  readonly caughtUpAtMs: number;
  /** The erasures that had finished in the topic before the first read; missing for none. */
  readonly erasureCount?: number;
}

/** What one catch-up needs, and what it finds. */
interface Read {
  readonly schemas: Schemas;
  readonly scope: Scope;
  /** The read adds the partitions that are offline. */
  readonly offline: Set<string>;
}

function noProgress(): Progress {
  return { position: null, firstOffsets: {}, newestMs: {}, caughtUpAtMs: 0 };
}

export class TableStore {
  readonly topic: string;
  /** Increases whenever the store is emptied. */
  #clearCount = 0;
  #database!: Database;
  readonly #turns = new Serial();
  readonly #form: KeyForm;
  /** A canonical form of each key, whatever whitespace or schema it was written with. */
  readonly #plain: KeyForm;
  /** A key moves to another partition when its schema id changes. Tombstones are then kept too. */
  readonly #keysMove: boolean;
  #progress = noProgress();
  #erasureCount = 0;
  /** Whether the file is from an earlier run, and has yet to be compared with the topic. */
  #isUnchecked = false;
  /** The topic's log start offsets after a restart. Retention has deleted the rows before them. */
  #startOffsets: readonly number[] = [];
  #checkedEnds: readonly number[] = [];
  readonly #configs: RecentValues<TopicConfigs | null>;
  #readChangelog: ChangelogReader | null = null;
  #waiting: Promise<ReadonlySet<string>> | null = null;

  constructor(
    readonly source: Source,
    readonly state: QueryState | null,
    readonly world: ServerWorld,
    readonly path: string,
  ) {
    this.topic = state?.topic ?? source.topic;
    this.#configs = new RecentValues<TopicConfigs | null>(world.clock, null);
    try {
      this.#open();
    } catch (error) {
      if (!(error instanceof HostError) || error.kind !== "io") throw error;
      world.note(`rebuilding the store of ${source.name}: ${error.message}`);
      this.#clear();
    }
    this.#form = keyFormOf(source);
    this.#keysMove = isFramed(source.key);
    this.#plain =
      state?.kind === "changelog" || source.key.format.name === "KAFKA"
        ? this.#form
        : new KeyForm(
          source.keys,
          { ...NEUTRAL, isBare: false },
          source.window,
        );
  }

  #open(): void {
    this.#database = this.world.databases.open(this.path);
    const saved = this.#database.get(PROGRESS, encodeUtf8(PROGRESS));
    this.#isUnchecked = saved !== null;
    this.#progress = saved === null
      ? noProgress()
      : JSON.parse(decodeUtf8(saved));
    this.#erasureCount = this.#progress.erasureCount ?? this.#erasureCount;
    this.#startOffsets = [];
  }

  #clear(): void {
    this.#clearCount++;
    this.#database?.close();
    this.world.databases.remove(this.path);
    this.#open();
  }

  get #partitions(): number[] {
    return Object.keys(this.#progress.firstOffsets).map(Number);
  }

  /** All callers during one read share the next read. Returns the offline partitions. */
  catchUp(schemas: Schemas, scope: Scope): Promise<ReadonlySet<string>> {
    return this.#waiting ??= this.#turns.run(async () => {
      this.#waiting = null;
      const read = { schemas, scope, offline: new Set<string>() };
      if (!await this.#awaitsTopic()) await this.#catchUp(read);
      return read.offline;
    });
  }

  async #catchUp(read: Read): Promise<void> {
    if (this.state?.kind === "changelog") {
      this.#readChangelog ??= changelogReader(this.state.query, read.scope);
    }
    if (this.#wasInterrupted() || this.#wasIdleTooLong()) this.#clear();
    const counting = this.world.cluster.erasures([this.topic])
      .then((erasures) => erasures.finishedCount([this.topic]));
    counting.catch(ignore);
    // Only a first read must wait for the count.
    if (this.#progress.position === null) this.#erasureCount = await counting;
    const before = this.#progress;
    const hasGap = await this.#readOn(read);
    const erasureCount = await counting;
    if (
      erasureCount !== this.#erasureCount ||
      await this.#mayLackDeletions(before, hasGap, read) ||
      await this.#isOutdatedFile(read)
    ) {
      this.#clear();
      this.#erasureCount = erasureCount;
      await this.#readOn(read);
    }
  }

  /** Empties the store if it is from before an erasure. The next query fills it again. */
  dropErased(erasures: Erasures): Promise<void> {
    const erasureCount = erasures.finishedCount([this.topic]);
    if (erasureCount <= this.#erasureCount) return Promise.resolve();
    return this.#turns.run(() => {
      if (erasureCount <= this.#erasureCount) return;
      this.#clear();
      this.#erasureCount = erasureCount;
    });
  }

  /** A query creates its topics when it first runs. */
  async #awaitsTopic(): Promise<boolean> {
    return this.state !== null && this.#progress.position === null &&
      await this.world.cluster.topicId(this.topic) === null;
  }

  /** A query deletes only sessions from its changelog. An erasure has its own count. */
  get #hasTombstones(): boolean {
    return this.state?.kind !== "changelog" ||
      this.source.window?.kind === "SESSION";
  }

  /** An interrupted first read has left rows of an unknown version of the topic. */
  #wasInterrupted(): boolean {
    return this.#progress.position === null &&
      this.#database.tables().length > 0;
  }

  #wasIdleTooLong(): boolean {
    const { position, caughtUpAtMs } = this.#progress;
    return position !== null && this.#hasTombstones &&
      this.world.clock.wallMs() - caughtUpAtMs > IDLE_MAX_MS;
  }

  /**
   * Whether compaction may have removed tombstones that the store has not read.
   *
   * @param before The progress before the read.
   * @param hasGap Whether the read has passed offsets without a record.
   */
  async #mayLackDeletions(
    before: Progress,
    hasGap: boolean,
    read: Read,
  ): Promise<boolean> {
    if (before.position === null || !this.#hasTombstones) return false;
    const idleMs = this.world.clock.wallMs() - before.caughtUpAtMs;
    if (idleMs < await this.#tombstoneRetentionMs()) return false;
    return hasGap || read.offline.size === 0 && await this.#endsInGap(read);
  }

  async #tombstoneRetentionMs(): Promise<number> {
    const configs = await this.#configs.get(
      this.topic,
      () => this.world.cluster.configs(this.topic),
    );
    // Without the DescribeConfigs permission, a restart is the remedy.
    if (configs === null) return this.#isUnchecked ? 0 : IDLE_MAX_MS;
    return Number(configs["delete.retention.ms"] ?? IDLE_MAX_MS);
  }

  /** Whether the last offsets of a partition have no record. Each such gap counts once. */
  async #endsInGap(read: Read): Promise<boolean> {
    const known = this.#checkedEnds;
    const ends = await this.world.cluster.offsets(this.topic, "latest");
    const hasGap = await this.#readOn(read);
    const { next } = this.#progress.position!;
    this.#checkedEnds = ends;
    return hasGap ||
      ends.some((end, partition) =>
        end !== known[partition] && end > (next[partition] ?? 0)
      );
  }

  /** Whether the rows of an earlier run may not be the topic's any more, or most of them have expired. It checks once. */
  async #isOutdatedFile({ offline }: Read): Promise<boolean> {
    if (!this.#isUnchecked || offline.size > 0) return false;
    const { cluster } = this.world;
    const { position, firstOffsets } = this.#progress;
    const { topicId, next } = position!;
    const starts = await cluster.offsets(this.topic, "earliest");
    const ends = await cluster.offsets(this.topic, "latest");
    this.#isUnchecked = false;
    this.#startOffsets = starts;
    const countUpTo = (offsets: readonly number[]): number =>
      sum(
        this.#partitions.map((partition) =>
          offsets[partition] - firstOffsets[partition]
        ),
      );
    const isInTopic = this.#partitions.every((partition) =>
      next[partition] <= ends[partition]
    );
    const isMostlyKept = 2 * countUpTo(starts) <= countUpTo(next);
    return topicId === NO_TOPIC_ID || !isInTopic || !isMostlyKept;
  }

  /** Returns whether it has passed offsets without a record, which may have been tombstones. */
  async #readOn({ schemas, scope, offline }: Read): Promise<boolean> {
    const { cluster, clock, databases } = this.world;
    const startMs = clock.wallMs();
    const tail = new TopicTail(
      cluster,
      this.topic,
      () => this.#clear(),
      this.#progress.position,
    );
    using changes = new SortedChanges(databases, `${this.path}.runs.db`);
    const next = [...tail.position.next];
    let hasRead = false, hasGap = false;
    for await (const records of tail.news(offline)) {
      await schemas.forRecords([this.source], this.source.topic, records);
      hasRead = true;
      for (const record of records) {
        this.#progress.firstOffsets[record.partition] ??= record.offset;
        hasGap ||= record.offset > (next[record.partition] ?? 0);
        next[record.partition] = record.offset + 1;
        const change = this.#changeOf(record, scope);
        if (change !== null) changes.add(`p${record.partition}`, change);
      }
    }
    let openCount = 0;
    for (const [table, batch] of changes.batches()) {
      this.#database.write(table, batch);
      openCount += batch.length;
      if (openCount < COMMIT_COUNT) continue;
      openCount = 0;
      this.#database.commit();
      await giveWay(clock);
    }
    const progress = {
      ...this.#progress,
      position: tail.position,
      caughtUpAtMs: startMs,
      erasureCount: this.#erasureCount,
    };
    const isSaved = !hasRead && startMs - this.#progress.caughtUpAtMs < SAVE_MS;
    if (isSaved) return hasGap;
    this.#database.write(PROGRESS, [[
      encodeUtf8(PROGRESS),
      encodeUtf8(JSON.stringify(progress)),
    ]]);
    this.#database.commit();
    this.#progress = progress;
    return hasGap;
  }

  #changeOf(record: TopicRecord, scope: Scope): EntryChange | null {
    try {
      const row = this.#readChangelog === null
        ? record
        : this.#readChangelog(record, this.#database);
      if (row === null || row.key === null) return null;
      const { key, value, partition } = row;
      if (this.state?.retentionMs) {
        this.#progress.newestMs[partition] = Math.max(
          this.#progress.newestMs[partition] ?? 0,
          this.#windowTimeMs(key),
        );
      }
      const kept = (value !== null || this.#keysMove)
        ? encodeStored(row)
        : null;
      return [
        this.#readChangelog ? key : this.#plain.recode(key, this.#form),
        kept,
      ];
    } catch (error) {
      leaveOut(error, { ...record, topic: this.source.topic }, scope);
      return null;
    }
  }

  /** The time by which a window expires, as in the query's store. */
  #windowTimeMs(key: Uint8Array): number {
    const window = this.source.window!;
    const { startMs, endMs } = splitWindowedKey(key, window);
    return window.kind === "SESSION" ? endMs : startMs;
  }

  /** @param retentionMs Of its windows; `Infinity` for no limit. */
  *records(
    keys: readonly Row[] | null,
    retentionMs: number,
  ): Generator<TopicRecord[]> {
    const partitions = this.#partitions, clearCount = this.#clearCount;
    const wanted = keys &&
      new Map(
        keys.map((key) => this.#plain.encode(key)).map((
          key,
        ) => [encodeHex(key), key]),
      );
    for (const key of wanted?.values() ?? [null]) {
      for (const partition of partitions) {
        for (const page of this.#pages(partition, key, retentionMs)) {
          if (this.#clearCount !== clearCount) {
            throw new SqlError(
              `the store of ${this.source.name} is being rebuilt; repeat the query`,
            );
          }
          yield page;
        }
      }
    }
  }

  /** Of one key with all its windows, or of all keys. */
  *#pages(
    partition: number,
    key: Uint8Array | null,
    retentionMs: number,
  ): Generator<TopicRecord[]> {
    const { window } = this.source;
    const isOwn = (stored: Uint8Array) =>
      key === null ||
      bytesEqual(
        key,
        window === null ? stored : splitWindowedKey(stored, window).key,
      );
    // One timestamp far in the future must not hide all other windows.
    const newestMs = Math.min(
      this.#progress.newestMs[partition],
      this.world.clock.wallMs(),
    );
    const isExpired = (stored: Uint8Array) =>
      retentionMs < Infinity &&
      this.#windowTimeMs(stored) < newestMs - retentionMs;
    // The times of windows begin with a zero.
    const to = key && concatBytes([key, Uint8Array.of(1)]);
    for (let from = key;;) {
      const page = this.#database.range(`p${partition}`, {
        from,
        to,
        isDescending: false,
        countMax: PAGE_COUNT,
      });
      yield page.flatMap(([stored, kept]) => {
        if (!isOwn(stored) || isExpired(stored)) return [];
        const record = decodeStored(kept, partition);
        return record.value === null ||
            record.offset < (this.#startOffsets[partition] ?? 0) ||
            this.#hasMoved(stored, record)
          ? []
          : [record];
      });
      if (page.length < PAGE_COUNT) return;
      from = concatBytes([page.at(-1)![0], Uint8Array.of(0)]);
    }
  }

  /** Whether another partition has a later record of the key. */
  #hasMoved(stored: Uint8Array, record: TopicRecord): boolean {
    return this.#keysMove && this.#partitions.some((partition) => {
      const kept = partition === record.partition
        ? null
        : this.#database.get(`p${partition}`, stored);
      return kept !== null &&
        (decodeStored(kept, partition).timestampMs - record.timestampMs ||
            partition - record.partition) > 0;
    });
  }

  close(): Promise<void> {
    return this.#turns.run(() => this.#database.close());
  }
}
