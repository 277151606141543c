// Walks a znode subtree: parents before children, children in name order.
//
// Requests are pipelined ahead of the caller, so that a tree takes few round trips. The
// read-ahead is bounded, so that a large tree need not fit in memory.

import type { ZooKeeperClient } from "../../core/client/zookeeper/zookeeper_client.ts";
import type { ZnodeStat } from "../../core/platform/coordination/znode_client.ts";
import { isZkError } from "../../core/platform/wire/zookeeper/errors.ts";

/** A znode visited during a tree walk. */
export interface VisitedZnode {
  readonly path: string;
  readonly depth: number;
  /** `null` if the znode may not be read; its descendants are then unknown too. */
  readonly stat: ZnodeStat | null;
}

/** The maximum number of requests in flight. */
const ASKED_MAX = 200;
/** The maximum number of responses received but not yet read. */
const AHEAD_MAX = 2000;

interface Found {
  readonly stat: ZnodeStat | null;
  readonly children: readonly Visit[];
}

interface Visit {
  readonly path: string;
  readonly depth: number;
  isAsked: boolean;
  /** Resolves to `null` if the znode was deleted meanwhile; released once it is read. */
  reply: Promise<Found | null> | null;
}

function visitOf(path: string, depth: number): Visit {
  return { path, depth, isAsked: false, reply: null };
}

/**
 * Visits a znode and its descendants, skipping those that are deleted meanwhile.
 *
 * @throws {ZkError} NO_NODE if `path` does not exist, NO_AUTH if it may not be listed.
 */
export async function* walk(
  client: ZooKeeperClient,
  path: string,
  depthMax = Infinity,
): AsyncGenerator<VisitedZnode> {
  const walking = new Walking(client, depthMax);
  const waiting = [visitOf(path, 0)];
  for (let next = waiting.pop(); next !== undefined; next = waiting.pop()) {
    const found = await walking.read(next);
    if (found === null) continue;
    const { stat, children } = found;
    yield { path: next.path, depth: next.depth, stat };
    for (let i = children.length - 1; i >= 0; i--) waiting.push(children[i]);
  }
}

class Walking {
  readonly #client: ZooKeeperClient;
  readonly #depthMax: number;
  /** Not requested yet; the last one is next. */
  readonly #unasked: Visit[] = [];
  #askedCount = 0;
  #aheadCount = 0;

  constructor(client: ZooKeeperClient, depthMax: number) {
    this.#client = client;
    this.#depthMax = depthMax;
  }

  async read(visit: Visit): Promise<Found | null> {
    const found = await (visit.reply ?? this.#ask(visit));
    visit.reply = null;
    this.#aheadCount--;
    this.#askAhead();
    return found;
  }

  #askAhead(): void {
    while (this.#askedCount < ASKED_MAX && this.#aheadCount < AHEAD_MAX) {
      const visit = this.#unasked.pop();
      if (visit === undefined) return;
      if (!visit.isAsked) this.#ask(visit);
    }
  }

  #ask(visit: Visit): Promise<Found | null> {
    visit.isAsked = true;
    this.#askedCount++;
    this.#aheadCount++;
    visit.reply = this.#find(visit).finally(() => {
      this.#askedCount--;
      this.#askAhead();
    });
    // The failure surfaces when the reply is read.
    visit.reply.catch(() => {});
    return visit.reply;
  }

  async #find({ path, depth }: Visit): Promise<Found | null> {
    try {
      const { names, stat } = await this.#client.children(path);
      if (depth >= this.#depthMax) return { stat, children: [] };
      const above = path === "/" ? "" : path;
      const children = names.sort().map((name) =>
        visitOf(`${above}/${name}`, depth + 1)
      );
      for (let i = children.length - 1; i >= 0; i--) {
        this.#unasked.push(children[i]);
      }
      return { stat, children };
    } catch (error) {
      if (depth === 0) throw error;
      if (isZkError(error, "NO_NODE")) return null;
      if (!isZkError(error, "NO_AUTH")) throw error;
      return { stat: null, children: [] };
    }
  }
}
