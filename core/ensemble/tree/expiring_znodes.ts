// Znodes that expire: a container once its last child is gone, and a TTL znode once it
// has no children and has not changed for its TTL. The server that orders changes
// checks for them periodically.
//
// A container that never had a child stays.
//
// Source: ZooKeeper documentation, "Container Nodes", "TTL Nodes".

import type { Clock } from "../../platform/host/host.ts";
import { CONTAINER_OWNER, ttlOf, type Znode } from "./znode.ts";
import type { ZnodeTree } from "./znode_tree.ts";

/** The most deletions requested per check; the rest wait for the next one. */
const REMOVALS_MAX = 1000;

/** The paths of expired znodes. */
export function passedZnodes(tree: ZnodeTree, wallMs: number): string[] {
  const paths: string[] = [];
  for (const path of tree.passing()) {
    const node = tree.get(path);
    if (node !== null && hasPassed(node, wallMs)) paths.push(path);
    if (paths.length >= REMOVALS_MAX) break;
  }
  return paths;
}

function hasPassed(node: Readonly<Znode>, wallMs: number): boolean {
  if ((node.children?.size ?? 0) > 0) return false;
  if (node.ephemeralOwner === CONTAINER_OWNER) return node.creations > 0;
  const ttlMs = ttlOf(node.ephemeralOwner);
  return ttlMs !== null && wallMs - node.mtimeMs > ttlMs;
}

/**
 * Checks for expired znodes periodically.
 *
 * @returns A function that stops the checks.
 */
export function goneByThemselves(options: {
  readonly clock: Clock;
  readonly tree: ZnodeTree;
  readonly intervalMs: number;
  readonly remove: (path: string) => void;
}): () => void {
  const { clock, tree, intervalMs, remove } = options;
  let cancel = () => {};
  const schedule = () => {
    cancel = clock.after(intervalMs, () => {
      for (const path of passedZnodes(tree, clock.wallMs())) remove(path);
      schedule();
    });
  };
  schedule();
  return () => cancel();
}
