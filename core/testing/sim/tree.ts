// The directory tree of a simulated file system. Creates, renames and removals are
// directory changes that a crash may lose until the directory is synced. Within a
// directory the disk keeps them in order, so a crash keeps a prefix of them. A rename
// between two directories is kept or lost atomically.

import { HostError, type HostErrorKind } from "../../platform/host/host.ts";
import { SimContent, type Unsynced } from "./content.ts";
import type { SimRandom } from "./random.ts";

export class SimFileNode {
  readonly kind = "file";
  readonly content = new SimContent();
  modifiedMs: number;
  constructor(nowMs: number) {
    this.modifiedMs = nowMs;
  }
}

export class SimDirectory {
  readonly kind = "directory";
  readonly entries = new Map<string, SimNode>();
  readonly createdMs: number;
  modifiedMs: number;
  constructor(nowMs: number) {
    this.createdMs = nowMs;
    this.modifiedMs = nowMs;
  }
}

export type SimNode = SimFileNode | SimDirectory;

interface Step {
  readonly directory: SimDirectory;
  readonly name: string;
  readonly before: SimNode | undefined;
  readonly after: SimNode | undefined;
}

/** Steps that a crash keeps or loses together. */
type Change = readonly Step[];

/** A location in the tree; `node` is its entry, if any. */
export interface Place {
  readonly directory: SimDirectory;
  readonly name: string;
  readonly node: SimNode | undefined;
}

export class SimTree {
  readonly root = new SimDirectory(0);
  #changes: Change[] = [];
  readonly #inodes = new Map<SimNode, number>();

  /** The node at a path; `undefined` if there is none. */
  find(path: string): SimNode | undefined {
    let node: SimNode | undefined = this.root;
    for (const name of parts(path)) {
      if (node?.kind !== "directory") return undefined;
      node = node.entries.get(name);
    }
    return node;
  }

  /** A unique number for a node. */
  inodeOf(node: SimNode): number {
    const inode = this.#inodes.get(node) ?? this.#inodes.size + 1;
    this.#inodes.set(node, inode);
    return inode;
  }

  /** @throws {HostError} `notFound` if the parent directory is missing. */
  place(path: string): Place {
    const names = parts(path);
    const name = names.pop();
    if (name === undefined) throw rejection("other", path, "it is the root");
    const directory = this.find(names.join("/"));
    if (directory?.kind !== "directory") {
      throw rejection("notFound", path, "no such directory");
    }
    return { directory, name, node: directory.entries.get(name) };
  }

  /** Puts `node` at a location, or removes the entry there. */
  put(place: Place, node: SimNode | undefined): void {
    this.#change([{ ...stepAt(place), after: node }]);
  }

  /** @throws {HostError} As rename(2): if the source is missing, or a directory is in the way. */
  rename(from: string, to: string): void {
    const source = this.place(from);
    const target = this.place(to);
    if (source.node === undefined) {
      throw rejection("notFound", from, "not there");
    }
    if (source.node === target.node) return;
    if (target.node?.kind === "directory") {
      if (source.node.kind !== "directory" || target.node.entries.size > 0) {
        throw rejection("other", to, "a directory is in the way");
      }
    } else if (target.node !== undefined && source.node.kind === "directory") {
      throw rejection("other", to, "a file is in the way");
    }
    this.#change([
      { ...stepAt(source), after: undefined },
      { ...stepAt(target), after: source.node },
    ]);
  }

  /** The changes that a sync of this directory will make durable if it begins now. */
  beginSync(directory: SimDirectory): ReadonlySet<Change> {
    // A rename links two directories: earlier changes in either reach the disk no later
    // than the rename.
    const directories = new Set([directory]);
    const covered = new Set<Change>();
    for (const change of this.#changes.toReversed()) {
      if (!change.some((step) => directories.has(step.directory))) continue;
      covered.add(change);
      for (const step of change) directories.add(step.directory);
    }
    return covered;
  }

  endSync(covered: ReadonlySet<Change>): void {
    this.#changes = this.#changes.filter((change) => !covered.has(change));
  }

  /** Makes all directory entries durable. */
  syncAll(): void {
    this.#changes = [];
  }

  /** Undoes the directory changes, then the file writes, that the crash loses. */
  crash(unsynced: Unsynced, random: SimRandom): void {
    if (unsynced === "kept") return; // The kernel survives, with all unsynced changes.
    const before = new Set(this.files());
    this.#forgetNames(unsynced, random);
    this.#changes = [];
    for (const file of before.union(new Set(this.files()))) {
      file.content.crash(unsynced, random);
    }
  }

  /** All linked files. */
  *files(directory: SimDirectory = this.root): Generator<SimFileNode> {
    for (const node of directory.entries.values()) {
      if (node.kind === "file") yield node;
      else yield* this.files(node);
    }
  }

  /** The disk usage of all linked files, in bytes. */
  allocatedBytes(): number {
    let sum = 0;
    for (const file of this.files()) sum += file.content.allocatedBytes;
    return sum;
  }

  /** Applies steps that a crash will keep or lose together. */
  #change(change: Change): void {
    for (const { directory, name, after } of change) {
      if (after === undefined) directory.entries.delete(name);
      else directory.entries.set(name, after);
    }
    this.#changes.push(change);
  }

  #forgetNames(unsynced: Unsynced, random: SimRandom): void {
    const keepProbability = unsynced === "lost"
      ? 0
      : random.pick([0, 1, random.next()]);
    const stopped = new Set<SimDirectory>();
    const forgotten: Change[] = [];
    for (const change of this.#changes) {
      const isKept = change.every((step) => !stopped.has(step.directory)) &&
        random.chance(keepProbability);
      if (isKept) continue;
      for (const step of change) stopped.add(step.directory);
      forgotten.push(change);
    }
    for (const change of forgotten.toReversed()) {
      for (const { directory, name, before } of change.toReversed()) {
        if (before === undefined) directory.entries.delete(name);
        else directory.entries.set(name, before);
      }
    }
  }
}

function stepAt({ directory, name, node }: Place): Omit<Step, "after"> {
  return { directory, name, before: node };
}

/** The components of a path, with `.` and `..` resolved. */
function parts(path: string): string[] {
  const names: string[] = [];
  for (const name of path.split("/")) {
    if (name === "..") names.pop();
    else if (name !== "" && name !== ".") names.push(name);
  }
  return names;
}

export function rejection(
  kind: HostErrorKind,
  path: string,
  reason: string,
): HostError {
  return new HostError(kind, `Cannot use "${path}": ${reason}`);
}
