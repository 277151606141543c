// Deletes old backups and the packs that nothing refers to, and rewrites the packs of which
// little is used. `create/publisher.ts` explains why this is safe while backups are running.

import { mapConcurrently } from "../../platform/base/concurrency.ts";
import { DAY_MS } from "../../platform/base/units.ts";
import { sum } from "../../platform/base/sum.ts";
import type { ClientHost } from "../../platform/host/host.ts";
import { CorruptBackupError } from "./errors.ts";
import { type Job, RetryError, retrying } from "../transfer/retries.ts";
import {
  type BackupState,
  type IndexEntry,
  lastErasureMs,
  type Manifest,
  parseNumberedName,
  partitionsOf,
} from "./format/manifest.ts";
import {
  CHECKPOINTS,
  MANIFESTS,
  type Repository,
} from "./format/repository.ts";
import type { ObjectInfo } from "../../platform/objects/object_store.ts";
import { type MoveTable, type PackMoves, PACKS } from "./format/pack_moves.ts";
import { PackRanges } from "./format/pack_ranges.ts";
import type { DatedBackup } from "./backup_times.ts";
import { listLeases } from "./leases.ts";
import { Repacker, timeOfMoved } from "./repack.ts";
import {
  type FullBackup,
  isSuperseded,
  newestFullBackup,
} from "./format/full_backups.ts";

const REQUESTS_AT_ONCE = 8;
/** A running backup renews its checkpoint every hour. */
const ABANDONED_AFTER_MS = DAY_MS;
/** An object is rewritten if less than this share of it is used, or if any of it may be erased records. */
const USED_SHARE_MIN = 0.75;

/** A backup is kept if any rule keeps it. The newest one is always kept. */
export interface RetentionPolicy {
  readonly lastCount: number;
  readonly withinMs: number;
  /** The newest backup of each of this many days (UTC) that have one. */
  readonly dailyCount: number;
}

interface PruneResult {
  readonly deletedIds: readonly string[];
  /** The kept backups that are older than the last erasure that a backup has noticed. */
  readonly idsBeforeErasure: readonly string[];
  readonly deletedPacks: number;
  readonly rewrittenPacks: number;
  /** Includes the bytes freed by rewrites. */
  readonly deletedBytes: number;
}

/** The ids that a policy does not keep. Both lists are oldest first. */
export function expiredBackups(
  backups: readonly DatedBackup[],
  policy: RetentionPolicy,
  nowMs: number,
): string[] {
  const days = new Set<number>();
  return backups.toReversed().filter(({ timeMs }, index) => {
    const day = Math.floor(timeMs / DAY_MS);
    const isDaily = !days.has(day) && days.size < policy.dailyCount;
    days.add(day);
    const isRecent = policy.withinMs > 0 && nowMs - timeMs < policy.withinMs;
    return !isDaily && !isRecent && index >= Math.max(1, policy.lastCount);
  }).map(({ id }) => id).reverse();
}

/**
 * @param isThorough Leaves no unused bytes. That is also done whenever a kept backup has noticed an erasure.
 * @throws {CorruptBackupError} Before anything is deleted, if a kept backup is unusable.
 */
export async function prune(
  job: Job,
  host: Pick<ClientHost, "randomBytes">,
  repository: Repository,
  expired: readonly string[],
  isDryRun: boolean,
  isThorough: boolean = false,
): Promise<PruneResult> {
  const { store, moves } = repository;
  const retry = <T>(step: () => Promise<T>) => retrying(job, step);
  const leases = () => retry(() => listLeases(repository, job.clock.wallMs()));
  // Packs that are written after this listing are left alone.
  const listed = await retry(() => Array.fromAsync(store.list(PACKS)));
  const usage = new PackUsage(job, repository);
  const doomed = new Set(expired.map((id) => MANIFESTS + id));
  const full = await retry(() => newestFullBackup(repository));
  const checkpoints = await retry(() =>
    Array.fromAsync(store.list(CHECKPOINTS))
  );
  const erasedMs = checkpoints.length === 0
    ? 0
    : await retry(() => newestErasureMs(repository));
  for (const each of checkpoints) {
    const isOurs = parseNumberedName(each.key.slice(CHECKPOINTS.length));
    const ageMs = job.clock.wallMs() - each.modifiedMs;
    if (!isOurs) continue;
    if (
      ageMs > ABANDONED_AFTER_MS ||
      await retry(() => holdsSuperseded(repository, each.key, full, erasedMs))
    ) doomed.add(each.key);
  }
  await retry(() => usage.addDocuments(doomed));
  const sizes = await retry(() => repository.listPackSizes());
  // Only these are older than the second read of the manifests.
  const moved = moves.objects;
  for (const pack of usage.ranges.packs()) {
    if (sizes.has(moves.keyOf(pack))) continue;
    throw new CorruptBackupError(
      `nothing was pruned: a backup that would be kept needs ${PACKS}${pack}, ` +
        `which is missing from ${store.url}`,
      "write a new backup with kq backup create --full, and keep only that",
    );
  }
  const { ids: leased, expiredKeys } = await leases();
  for (const id of leased) {
    if (doomed.delete(MANIFESTS + id)) {
      job.note(`keeping ${id}, which a restore is reading`);
    }
  }
  if (!isDryRun) await repository.deleteAll(job, [...doomed, ...expiredKeys]);
  await retry(() => usage.addDocuments(isDryRun ? doomed : new Set()));
  const { unused, sparse, staleTables } = sortObjects(
    { listed, moved },
    moves,
    usage,
    job.clock.wallMs(),
    isThorough || usage.erasedMs > 0 ? 1 : USED_SHARE_MIN,
  );
  if (!isDryRun) {
    await repository.deleteAll(job, unused.map(({ key }) => key));
    await new Repacker(job, host, repository, usage.ranges).repack(sparse);
    await repository.deleteAll(job, staleTables);
  }
  return {
    deletedIds: expired.filter((id) => !leased.has(id)),
    idsBeforeErasure: usage.backupsBeforeErasure(),
    deletedPacks: unused.length,
    rewrittenPacks: sparse.length,
    deletedBytes: sum(
      [...unused, ...sparse].map(({ freedBytes }) => freedBytes),
    ),
  };
}

/**
 * Keeps a prune after a `--full` backup from leaving the data that this backup was to replace.
 *
 * @param kept The backups that the policy keeps, oldest first.
 * @throws {RetryError} If they all build on older data. A `--follow` corrects that by itself.
 */
export async function checkKeepsFullBackup(
  repository: Repository,
  kept: readonly string[],
): Promise<void> {
  const full = await newestFullBackup(repository);
  if (full === null || kept.includes(full.id)) return;
  if (!await holdsSuperseded(repository, MANIFESTS + kept.at(-1), full)) return;
  throw new RetryError(
    `backup ${
      kept.at(-1)
    } still has data from before the full backup ${full.id}: run kq backup create, and prune again`,
  );
}

/** The backups among `ids` that may have records which were erased before the last `--full` backup. */
export async function supersededBackups(
  repository: Repository,
  ids: readonly string[],
): Promise<string[]> {
  const full = await newestFullBackup(repository);
  const isOlder = await mapConcurrently(
    ids,
    REQUESTS_AT_ONCE,
    (id) => holdsSuperseded(repository, MANIFESTS + id, full),
  );
  return ids.filter((_, index) => isOlder[index]);
}

async function newestErasureMs(repository: Repository): Promise<number> {
  const id = (await repository.listBackups()).at(-1);
  const state = id && await repository.readIfIntact(MANIFESTS + id);
  return state ? lastErasureMs(state) : 0;
}

/** @param erasedMs A document from before this time counts as superseded too. */
async function holdsSuperseded(
  repository: Repository,
  key: string,
  full: FullBackup | null,
  erasedMs = 0,
): Promise<boolean> {
  if (full === null && erasedMs === 0) return false;
  const state = await repository.readDocument(key).catch(explainUnreadable);
  return state !== null &&
    (isSuperseded(state, full) || state.timeMs < erasedMs);
}

/** Decides which objects are deleted, and which are rewritten. */
function sortObjects(
  { listed, moved }: Record<"listed" | "moved", readonly ObjectInfo[]>,
  moves: PackMoves,
  usage: PackUsage,
  nowMs: number,
  usedShareMin: number,
) {
  const packsIn = Map.groupBy(
    usage.ranges.packs(),
    (pack) => moves.keyOf(pack),
  );
  const targetsOf = ({ moves }: MoveTable) => moves.map(({ into }) => into);
  const described = new Set(moves.tables.values().flatMap(targetsOf));
  const candidates = [
    ...listed.filter(({ key }) => usage.isClosed(key.slice(PACKS.length))),
    // Another prune may be about to write the table of a new object.
    ...moved.filter(({ key, modifiedMs }) =>
      described.has(key) ||
      timeOfMoved(key) !== null && nowMs - modifiedMs > ABANDONED_AFTER_MS
    ),
  ].map(({ key, sizeBytes }) => {
    const packs = packsIn.get(key) ?? [];
    const usedBytes = sum(
      packs.flatMap((pack) => usage.ranges.rangesOf(pack)).map(([, size]) =>
        size
      ),
    );
    return {
      key,
      sizeBytes,
      packs,
      freedBytes: sizeBytes - usedBytes,
      isDense: usedBytes >= usedShareMin * sizeBytes,
    };
  });
  const unused = candidates.filter(({ packs }) => packs.length === 0);
  const remaining = new Set(moves.objects.map(({ key }) => key));
  for (const { key } of unused) remaining.delete(key);
  return {
    unused,
    sparse: candidates.filter(({ packs, isDense }) =>
      packs.length > 0 && !isDense
    ),
    staleTables: [...moves.tables]
      .filter(([, table]) =>
        !targetsOf(table).some((key) => remaining.has(key))
      )
      .map(([key]) => key),
  };
}

function explainUnreadable(error: unknown): never {
  if (!(error instanceof CorruptBackupError)) throw error;
  throw new CorruptBackupError(
    `${error.problem}, so prune cannot tell which data it needs`,
    "repair or delete that object and prune again; no other backup depends on it",
  );
}

/** The blobs that manifests and checkpoints refer to. */
class PackUsage {
  /** The greatest `erasedMs` of the documents. */
  erasedMs = 0;
  /** Their times, by key. */
  readonly #documents = new Map<string, number>();
  readonly ranges = new PackRanges();
  /** Consecutive manifests share most of these objects. */
  readonly #seen = new WeakSet<IndexEntry>();
  /** By run, the number from which all of its packs are in use. */
  readonly #openFrom = new Map<string, number>();

  constructor(
    private readonly job: Job,
    private readonly repository: Repository,
  ) {}

  async addDocuments(ignored: ReadonlySet<string>): Promise<void> {
    const { repository } = this;
    const isNew = (key: string) =>
      !ignored.has(key) && !this.#documents.has(key);
    const add = async (key: string, state: BackupState | null) => {
      // Its successor may be missing from the listing.
      if (state === null) throw new RetryError(`${key} was deleted meanwhile`);
      for (const { index } of partitionsOf(state)) await this.#addIndex(index);
      for (const part of (state as Manifest).parts ?? []) this.ranges.add(part);
      this.#documents.set(key, state.timeMs);
      this.erasedMs = Math.max(this.erasedMs, lastErasureMs(state));
    };
    // A run writes its manifest before it deletes its checkpoint, so this order misses neither.
    const names = (await repository.listCheckpoints())
      .filter((name) => isNew(CHECKPOINTS + name));
    const checkpoints = await mapConcurrently(
      names,
      REQUESTS_AT_ONCE,
      (name) => repository.readCheckpoint(name).catch(explainUnreadable),
    );
    for (const [index, checkpoint] of checkpoints.entries()) {
      await add(CHECKPOINTS + names[index], checkpoint);
      const { runId } = parseNumberedName(names[index])!;
      const known = this.#openFrom.get(runId) ?? Infinity;
      this.#openFrom.set(runId, Math.min(known, checkpoint!.firstOpenPack));
    }
    const keys = (await repository.listBackups()).map((id) => MANIFESTS + id);
    // The newest backup is never deleted, so a mount must be missing.
    if (keys.length === 0) {
      throw new RetryError(`${repository.url} has become empty`);
    }
    if (keys.every((key) => ignored.has(key))) {
      throw new RetryError(
        `the backups that were to be kept in ${repository.url} are gone`,
      );
    }
    await mapConcurrently(
      keys.filter(isNew),
      REQUESTS_AT_ONCE,
      async (key) =>
        await add(
          key,
          await repository.readDocument(key).catch(explainUnreadable),
        ),
    );
  }

  /** Their ids, oldest first. */
  backupsBeforeErasure(): string[] {
    return [...this.#documents]
      .filter(([key, timeMs]) =>
        key.startsWith(MANIFESTS) && timeMs < this.erasedMs
      )
      .map(([key]) => key.slice(MANIFESTS.length)).sort();
  }

  /** Whether a backup wrote the pack, and no running one may use more of it. */
  isClosed(pack: string): boolean {
    const name = parseNumberedName(pack);
    return name !== null &&
      name.number < (this.#openFrom.get(name.runId) ?? Infinity);
  }

  async #addIndex(index: readonly IndexEntry[]): Promise<void> {
    for (const entry of index) {
      if (this.#seen.has(entry)) continue;
      if (entry.level !== 0 && !this.ranges.has(entry.blob)) {
        await this.#addIndex(
          await retrying(this.job, () => this.repository.readPage(entry)),
        );
      }
      this.ranges.add(entry.blob);
      this.#seen.add(entry);
    }
  }
}
