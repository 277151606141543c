// The files and folders of a log directory that are open or have queued calls. A node
// follows renames, as an inode does, from the moment that they are queued.

import type { CallTarget, QueuedCall } from "./queued_call.ts";

export class FileNode implements CallTarget {
  readonly pending: QueuedCall[] = [];
  creation: QueuedCall | null = null;
  #name: string;
  /** `null` for the root, and once the file is removed. */
  #parent: FileNode | null;
  readonly #isRoot: boolean;
  #children: Map<string, FileNode> | null = null;
  #userCount = 0;

  /** @param name The whole path for the root. */
  constructor(name: string, parent: FileNode | null = null) {
    this.#name = name;
    this.#parent = parent;
    this.#isRoot = parent === null;
  }

  get path(): string | null {
    if (this.#isRoot) return this.#name;
    const folder = this.#parent?.path ?? null;
    return folder === null ? null : `${folder}/${this.#name}`;
  }

  /** On the root: the node at a path below it, if there is one. */
  find(path: string): FileNode | undefined {
    return this.#namesOf(path).reduce<FileNode | undefined>(
      (node, name) => node && node.#children?.get(name),
      this,
    );
  }

  /** On the root: the node at a path below it. It lives until `release` is called. */
  acquire(path: string): FileNode {
    return this.#at(this.#namesOf(path)).retain();
  }

  retain(): this {
    this.#userCount++;
    return this;
  }

  release(): void {
    this.#userCount--;
    this.#prune();
  }

  /** On the root: records a rename below it. */
  renamed(from: string, to: string): void {
    const node = this.find(from);
    if (node !== this.find(to)) this.removed(to);
    if (node === undefined) return;
    const names = this.#namesOf(to);
    node.#detach();
    node.#name = names.pop()!;
    node.#parent = this.#at(names);
    (node.#parent.#children ??= new Map()).set(node.#name, node);
  }

  /** On the root: records that a path below it was removed. */
  removed(path: string): void {
    const node = this.find(path);
    if (node === this) {
      for (const child of this.#children?.values() ?? []) child.#detach();
    } else if (node !== undefined) node.#detach();
  }

  #namesOf(path: string): string[] {
    return path.slice(this.#name.length).split("/").filter((name) =>
      name !== ""
    );
  }

  #at(names: readonly string[]): FileNode {
    return names.reduce<FileNode>((parent, name) => {
      const children = parent.#children ??= new Map();
      let child = children.get(name);
      if (child === undefined) {
        children.set(name, child = new FileNode(name, parent));
      }
      return child;
    }, this);
  }

  #prune(): void {
    if (this.#userCount === 0 && !this.#children?.size) this.#detach();
  }

  #detach(): void {
    const parent = this.#parent;
    if (parent === null) return;
    this.#parent = null;
    parent.#children!.delete(this.#name);
    parent.#prune();
  }
}
