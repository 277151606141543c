// Windows' file rules for a simulated disk. Each is in its strictest form, as on an SMB share.
//
// - An open file cannot be renamed or replaced, and neither can a folder above it.
// - An open file cannot be removed: Windows would keep its name until it is closed.
// - A folder does not replace another one, and cannot be synced.
// - Only a file that is open for writing can be synced.
// - Device names, some characters, and a dot or space at the end are not allowed in a name.
// - Another program, such as a virus scanner, may hold a file.
//
// Source: Microsoft's remarks on FILE_RENAME_INFORMATION, and Deno's error codes for Windows.

import type { DiskCall } from "./disk_faults.ts";
import type { SimRandom } from "./random.ts";
import { rejection, type SimNode, type SimTree } from "./tree.ts";

const INVALID_NAME =
  /(^|\/)(con|prn|aux|nul|com\d|lpt\d)(\.|\/|$)|[<>:"|?*]|[^./][. ]+(\/|$)/i;
const SCAN_MAX_MS = 300;

export class WindowsRules {
  /** The probability that a scanner opens a file when it is closed. */
  scanChance = 0.2;
  /** How many calls another program's handle has failed. */
  violationCount = 0;
  /** How long the process has blocked. The virtual clock does not advance meanwhile. */
  pausedMs = 0;
  readonly #tree: SimTree;
  readonly #random: SimRandom;
  readonly #nowMs: () => number;
  readonly #handles = new Set<{ readonly node: SimNode }>();
  /** Until when another program holds each file. */
  readonly #heldUntilMs = new WeakMap<SimNode, number>();

  constructor(tree: SimTree, random: SimRandom, nowMs: () => number) {
    this.#tree = tree;
    this.#random = random;
    this.#nowMs = () => nowMs() + this.pausedMs;
  }

  /** Counts a handle of the process. @returns A function that closes it. */
  open(node: SimNode): () => void {
    const handle = { node };
    this.#handles.add(handle);
    return () => {
      if (!this.#handles.delete(handle) || this.#isHeld(node)) return;
      if (!this.#random.chance(this.scanChance)) return;
      const scanMs = this.#random.between(0, SCAN_MAX_MS);
      this.#heldUntilMs.set(node, this.#nowMs() + scanMs);
    };
  }

  /** Called when the process has ended. */
  closeAll(): void {
    this.#handles.clear();
  }

  /** Has another program open a file without sharing it. */
  hold(path: string, durationMs: number): void {
    this.#heldUntilMs.set(this.#tree.find(path)!, this.#nowMs() + durationMs);
  }

  /** @throws {HostError} If Windows rejects the call. */
  check({ action, path }: DiskCall): void {
    if (action === "syncDirectory") {
      throw rejection("unsupported", path, "a folder cannot be synced");
    }
    if (action === "stat" || action === "list") return;
    if (INVALID_NAME.test(path)) throw rejection("other", path, "invalid name");
    const node = this.#tree.find(path);
    if (node === undefined) return;
    const files: SimNode[] = node.kind === "file"
      ? [node]
      : action === "rename"
      ? [...this.#tree.files(node)]
      : [];
    const kind = node.kind === "file" ? "busy" : "permission";
    const changesName = ["rename", "remove", "removeTree"].includes(action);
    if (
      changesName &&
      this.#handles.values().some(({ node }) => files.includes(node))
    ) throw rejection(kind, path, "this process has a file open");
    if (files.some((file) => this.#isHeld(file))) {
      this.violationCount++;
      throw rejection(kind, path, "another process has a file open");
    }
  }

  /** @throws {HostError} If Windows rejects a rename to this path. */
  checkTarget(path: string): void {
    if (this.#tree.find(path)?.kind === "directory") {
      throw rejection("permission", path, "a directory is in the way");
    }
    this.check({ action: "rename", path });
  }

  #isHeld(node: SimNode): boolean {
    return (this.#heldUntilMs.get(node) ?? -Infinity) > this.#nowMs();
  }
}
