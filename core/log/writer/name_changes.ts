// The queued calls of a log directory that add, rename or remove a name. They are indexed by
// folder and name, so that a look-up costs the same however far the disk is behind.

import type { QueuedCall } from "./queued_call.ts";
import { fileNameOf, folderOf } from "../../platform/host/paths.ts";

export interface NameChange {
  readonly queued: QueuedCall;
  /** Ascends in the order of the queue. */
  readonly number: number;
}

export class NameChanges {
  readonly #byNumber = new Map<number, QueuedCall>();
  /** Folder → name → changes, oldest first. A rename is listed under both of its paths. */
  readonly #byFolder = new Map<string, Map<string, NameChange[]>>();
  #nextNumber = 0;

  get count(): number {
    return this.#byNumber.size;
  }

  get oldest(): QueuedCall | undefined {
    return this.#byNumber.get(this.#nextNumber - this.count);
  }

  get newest(): QueuedCall | undefined {
    return this.#byNumber.get(this.#nextNumber - 1);
  }

  add(queued: QueuedCall): void {
    const change: NameChange = { queued, number: this.#nextNumber++ };
    this.#byNumber.set(change.number, queued);
    for (const path of pathsOf(queued)) {
      const names = this.#byFolder.get(folderOf(path)) ??
        new Map<string, NameChange[]>();
      const changes = names.get(fileNameOf(path)) ?? [];
      changes.push(change);
      this.#byFolder.set(folderOf(path), names.set(fileNameOf(path), changes));
    }
  }

  removeOldest(): void {
    for (const path of pathsOf(this.oldest!)) {
      const names = this.#byFolder.get(folderOf(path))!;
      const changes = names.get(fileNameOf(path))!;
      changes.shift();
      if (changes.length === 0) names.delete(fileNameOf(path));
      if (names.size === 0) this.#byFolder.delete(folderOf(path));
    }
    this.#byNumber.delete(this.#nextNumber - this.count);
  }

  /** The names that change directly in a folder. */
  namesIn(folder: string): Iterable<string> {
    return this.#byFolder.get(folder)?.keys() ?? [];
  }

  /** Whether a change affects a path of a call that is yet to be added. */
  affects(queued: QueuedCall): boolean {
    return pathsOf(queued).some((path) =>
      this.lastAffecting(path, Infinity) !== undefined
    );
  }

  /** The newest change of a path, or of a folder above it, that is older than change `before`. */
  lastAffecting(path: string, before: number): NameChange | undefined {
    if (this.count === 0) return undefined;
    const folder = folderOf(path);
    const own = this.#byFolder.get(folder)?.get(fileNameOf(path))
      ?.findLast(({ number }) => number < before);
    if (folder === path) return own;
    const above = this.lastAffecting(folder, before);
    return (above?.number ?? -1) > (own?.number ?? -1) ? above : own;
  }
}

function pathsOf({ call }: QueuedCall): string[] {
  return call.kind === "rename" ? [call.path, call.to] : [call.path];
}
