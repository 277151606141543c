// Deletes old backups, and then the packs that nothing refers to. `create/publisher.ts`
// explains why this order is safe while backups are running.

import { inTurns } from "../../platform/base/in_turns.ts";
import { DAY_MS } from "../../platform/base/units.ts";
import type { ObjectInfo } from "../../platform/objects/object_store.ts";
import {
  CorruptBackupError,
  type Job,
  RetryError,
  retrying,
} from "./errors.ts";
import {
  type BackupState,
  type IndexEntry,
  parseNumberedName,
  partitionsOf,
  timeOfId,
} from "./format/manifest.ts";
import {
  CHECKPOINTS,
  MANIFESTS,
  PACKS,
  placeOf,
  type Repository,
} from "./format/repository.ts";

const REQUESTS_AT_ONCE = 8;
/** A running backup renews its checkpoint every hour. */
const ABANDONED_AFTER_MS = DAY_MS;

/** A backup is kept if any rule keeps it. The newest one is always kept. */
export interface RetentionPolicy {
  readonly lastCount: number;
  readonly withinMs: number;
  /** The newest backup of each of this many days (UTC) that have one. */
  readonly dailyCount: number;
}

interface PruneResult {
  readonly deletedPacks: number;
  readonly deletedBytes: number;
}

/** The ids that a policy does not keep. Both lists are oldest first. */
export function expiredBackups(
  ids: readonly string[],
  policy: RetentionPolicy,
  nowMs: number,
): string[] {
  const days = new Set<number>();
  return ids.toReversed().filter((id, index) => {
    const timeMs = timeOfId(id)!, day = Math.floor(timeMs / DAY_MS);
    const isDaily = !days.has(day) && days.size < policy.dailyCount;
    days.add(day);
    return !isDaily && index >= Math.max(1, policy.lastCount) &&
      nowMs - timeMs >= policy.withinMs;
  }).reverse();
}

/** @throws {CorruptBackupError} Before anything is deleted, if a kept backup is unusable. */
export async function prune(
  job: Job,
  repository: Repository,
  expired: readonly string[],
  isDryRun: boolean,
): Promise<PruneResult> {
  const { store } = repository;
  const retry = <T>(step: () => Promise<T>) => retrying(job, step);
  const deleteAll = (keys: readonly string[]) =>
    inTurns(keys, REQUESTS_AT_ONCE, (key) => retry(() => store.delete(key)));
  const packs = await retry(() => Array.fromAsync(store.list(PACKS)));
  const usage = new PackUsage(job, repository);
  const doomed = new Set(expired.map((id) => MANIFESTS + id));
  for (
    const each of await retry(() => Array.fromAsync(store.list(CHECKPOINTS)))
  ) {
    const isOurs = parseNumberedName(each.key.slice(CHECKPOINTS.length));
    const ageMs = job.clock.wallMs() - each.modifiedMs;
    if (isOurs && ageMs > ABANDONED_AFTER_MS) doomed.add(each.key);
  }
  await retry(() => usage.addDocuments(doomed));
  for (const missing of usage.missingFrom(packs)) {
    // A running backup may have written it after the listing.
    if (await retry(() => store.stat(missing)) !== null) continue;
    throw new CorruptBackupError(
      `nothing was pruned: a backup that would be kept needs ${missing}, ` +
        `which is missing from ${store.url}`,
      "write a new backup with kq backup create --full, and keep only that",
    );
  }
  if (!isDryRun) {
    await deleteAll([...doomed]);
    await retry(() => usage.addDocuments(new Set()));
  }
  const unused = packs.filter(({ key }) => !usage.isUsed(key));
  if (!isDryRun) await deleteAll(unused.map(({ key }) => key));
  return {
    deletedPacks: unused.length,
    deletedBytes: unused.reduce((total, each) => total + each.sizeBytes, 0),
  };
}

function explainUnreadable(error: unknown): never {
  if (!(error instanceof CorruptBackupError)) throw error;
  throw new CorruptBackupError(
    `${error.problem}, so prune cannot tell which data it needs`,
    "repair or delete that object and prune again; no other backup depends on it",
  );
}

/** The packs that manifests and checkpoints refer to. */
class PackUsage {
  readonly #documents = new Set<string>();
  readonly #pages = new Set<string>();
  readonly #packs = new Set<string>();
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
      this.#documents.add(key);
    };
    // A run writes its manifest before it deletes its checkpoint, so this order misses neither.
    const names = (await repository.listCheckpoints())
      .filter((name) => isNew(CHECKPOINTS + name));
    const checkpoints = await inTurns(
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
    await inTurns(
      keys.filter(isNew),
      REQUESTS_AT_ONCE,
      async (key) =>
        await add(
          key,
          await repository.readDocument(key).catch(explainUnreadable),
        ),
    );
  }

  isUsed(key: string): boolean {
    const name = parseNumberedName(key.slice(PACKS.length));
    return name === null || this.#packs.has(key) ||
      name.number >= (this.#openFrom.get(name.runId) ?? Infinity);
  }

  /** The used packs that a listing lacks. */
  missingFrom(listed: readonly ObjectInfo[]): string[] {
    const keys = new Set(listed.map(({ key }) => key));
    return [...this.#packs].filter((key) => !keys.has(key));
  }

  async #addIndex(index: readonly IndexEntry[]): Promise<void> {
    for (const entry of index) {
      this.#packs.add(PACKS + entry.blob.pack);
      if (entry.level === 0 || this.#pages.has(placeOf(entry.blob))) continue;
      await this.#addIndex(
        await retrying(this.job, () => this.repository.readPage(entry)),
      );
      this.#pages.add(placeOf(entry.blob));
    }
  }
}
