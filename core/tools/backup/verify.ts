// Reads backups completely, and checks every checksum and the order of their offsets.

import { splitBatches } from "../../client/batches/batch_views.ts";
import {
  batchBaseOffset,
  batchCrcIsValid,
  batchLastOffset,
} from "../../platform/record/batch_header.ts";
import { FrameMemory } from "../../platform/rpc/frame_memory.ts";
import {
  CorruptBackupError,
  forEachSettled,
  type Job,
  retrying,
} from "./errors.ts";
import type { Extent, IndexEntry, Manifest } from "./format/manifest.ts";
import { placeOf, type Repository } from "./format/repository.ts";

const READS_AT_ONCE = 4;

export class Verifier {
  verifiedBytes = 0;
  /** By blob: its problem, or `null`. Backups share most blobs, which are read once. */
  readonly #results = new Map<string, string | null>();
  readonly #memory = new FrameMemory();

  constructor(
    private readonly job: Job,
    private readonly repository: Repository,
    private readonly onProgress: () => void = () => {},
  ) {}

  /** Returns the first problem of each corrupt partition. */
  async verify({ topics }: Manifest): Promise<string[]> {
    const problems: string[] = [];
    for (const { name, partitions } of topics) {
      for (const [partition, { index }] of partitions.entries()) {
        const problem = await this.#checkEntries(index);
        if (problem !== null) problems.push(`${name}-${partition}: ${problem}`);
      }
    }
    return problems;
  }

  async #checkEntries(entries: readonly IndexEntry[]): Promise<string | null> {
    const overlap = entries.find(({ baseOffset }, index) =>
      index > 0 && baseOffset < entries[index - 1].endOffset
    );
    if (overlap) return `the index has offset ${overlap.baseOffset} twice`;
    const unknown = entries.filter(({ blob }) =>
      !this.#results.has(placeOf(blob))
    );
    const check = async (entry: IndexEntry) => {
      const problem = await this.#check(entry).catch((error) => {
        if (!(error instanceof CorruptBackupError)) throw error;
        return `offsets ${entry.baseOffset} to ${
          entry.endOffset - 1
        }: ${error.problem}`;
      });
      this.#results.set(placeOf(entry.blob), problem);
    };
    await forEachSettled(unknown.filter(({ level }) => level > 0), 1, check);
    const extents = unknown.filter(({ level }) => level === 0);
    await forEachSettled(extents, READS_AT_ONCE, check);
    return entries.map(({ blob }) => this.#results.get(placeOf(blob)))
      .find((problem) => problem !== null) ?? null;
  }

  async #check(entry: IndexEntry): Promise<string | null> {
    const { job, repository } = this;
    if (entry.level !== 0) {
      return await this.#checkEntries(
        await retrying(job, () => repository.readPage(entry)),
      );
    }
    const memory = this.#memory;
    const bytes = await retrying(
      job,
      () => repository.readBlob(entry.blob, memory),
    );
    this.verifiedBytes += bytes.length;
    this.onProgress();
    const isMatch = matches(entry, bytes);
    memory.give(bytes);
    return isMatch
      ? null
      : `the batches from offset ${entry.baseOffset} do not match the index`;
  }
}

function matches(extent: Extent, bytes: Uint8Array): boolean {
  let next = extent.baseOffset;
  for (const batch of splitBatches(bytes)) {
    if (batchBaseOffset(batch) < next || !batchCrcIsValid(batch)) return false;
    next = batchLastOffset(batch) + 1;
  }
  return next === extent.endOffset;
}
