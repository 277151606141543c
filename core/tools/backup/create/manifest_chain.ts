// Stores the manifests of one run as parts: a whole manifest, and then patches.
//
// A patch usually applies to the previous manifest. The first one of a minute applies to the
// first manifest of the minute before, and likewise for longer periods. The increments in
// between have just been merged, so that patch is no larger, and chains stay short.

import { diff } from "../format/json_patch.ts";
import { packJson } from "../format/limits.ts";
import { type Blob, type Manifest, PARTS_MAX } from "../format/manifest.ts";
import { periodNumber, PERIODS_MS } from "./merge_increments.ts";
import type { PackWriter } from "./pack_writer.ts";

interface StoredManifest {
  readonly manifest: Manifest;
  readonly parts: readonly Blob[];
}

export class ManifestChain {
  /** The first manifest of each current period, the longest period first; then the last manifest. */
  readonly #bases: StoredManifest[] = Array(PERIODS_MS.length + 1);
  #timeMs: number | null = null;

  constructor(private readonly packs: Pick<PackWriter, "add">) {}

  /** Adds one part to the packs, and returns all the parts of the manifest. */
  add(manifest: Manifest, timeMs: number): readonly Blob[] {
    const level = this.#levelAt(timeMs);
    const base = level < 0 ? null : this.#bases[level];
    const part = base === null ? manifest : diff(base.manifest, manifest) ?? {};
    const parts = [
      ...base?.parts ?? [],
      this.packs.add(packJson(JSON.stringify(part))),
    ];
    this.#bases.fill({ manifest, parts }, Math.max(0, level));
    this.#timeMs = timeMs;
    return parts;
  }

  /** The index of the base to patch; -1 if the manifest must be whole. */
  #levelAt(timeMs: number): number {
    const lastMs = this.#timeMs;
    if (lastMs === null) return -1;
    const ended = PERIODS_MS.findIndex((periodMs) =>
      periodNumber(lastMs, periodMs) !== periodNumber(timeMs, periodMs)
    );
    return this.#bases.findLastIndex(({ parts }, level) =>
      (ended < 0 || level <= ended) && parts.length < PARTS_MAX
    );
  }
}
