// java.util.TreeSet for items whose order changes after insertion: the shape of the
// red-black tree then decides where later ones go.
//
// Source: documentation of java.util.TreeMap; Cormen, Leiserson, Rivest, "Introduction
// to Algorithms", red-black trees.

type Side = "left" | "right";

interface TreeNode<T> {
  readonly item: T;
  left: TreeNode<T> | null;
  right: TreeNode<T> | null;
  parent: TreeNode<T> | null;
  isRed: boolean;
}

/** A sorted set that compares only on insertion. */
export class JavaTreeSet<T> {
  readonly #compare: (a: T, b: T) => number;
  #root: TreeNode<T> | null = null;

  constructor(compare: (a: T, b: T) => number) {
    this.#compare = compare;
  }

  add(item: T): void {
    let parent: TreeNode<T> | null = null;
    let side: Side = "left";
    for (let at = this.#root; at !== null; at = at[side]) {
      const order = this.#compare(item, at.item);
      if (order === 0) return;
      parent = at;
      side = order < 0 ? "left" : "right";
    }
    const node = { item, left: null, right: null, parent, isRed: true };
    if (parent === null) this.#root = node;
    else parent[side] = node;
    this.#balance(node);
  }

  *[Symbol.iterator](): IterableIterator<T> {
    const path: TreeNode<T>[] = [];
    let at = this.#root;
    while (at !== null || path.length > 0) {
      for (; at !== null; at = at.left) path.push(at);
      const next = path.pop()!;
      yield next.item;
      at = next.right;
    }
  }

  #balance(added: TreeNode<T>): void {
    let node = added;
    while (node.parent !== null && node.parent.isRed) {
      const parent: TreeNode<T> = node.parent;
      const grandparent = parent.parent!;
      const near: Side = parent === grandparent.left ? "left" : "right";
      const far: Side = near === "left" ? "right" : "left";
      const uncle = grandparent[far];
      if (uncle?.isRed) {
        parent.isRed = false;
        uncle.isRed = false;
        grandparent.isRed = true;
        node = grandparent;
        continue;
      }
      if (node === parent[far]) {
        node = parent;
        this.#rotate(node, near);
      }
      node.parent!.isRed = false;
      grandparent.isRed = true;
      this.#rotate(grandparent, far);
    }
    this.#root!.isRed = false;
  }

  /** Moves a node down to a side; its child of the other side takes its place. */
  #rotate(node: TreeNode<T>, side: Side): void {
    const other: Side = side === "left" ? "right" : "left";
    const child = node[other]!;
    node[other] = child[side];
    if (child[side] !== null) child[side].parent = node;
    child.parent = node.parent;
    if (node.parent === null) this.#root = child;
    else if (node.parent[side] === node) node.parent[side] = child;
    else node.parent[other] = child;
    child[side] = node;
    node.parent = child;
  }
}
