// Emulates a persistent watch on servers that have none (before ZooKeeper 3.6), with
// one-time watches that are set again before their event is delivered.
//
// Changes in quick succession may appear as one, and a znode that was created and
// deleted in between may not appear at all. A listener that reads after an event either
// sees the latest state or gets another event.

import { mapConcurrently } from "../../platform/base/concurrency.ts";
import type {
  ZnodeEvent,
  ZnodeEventType,
  ZnodeStat,
  ZnodeWatcher,
} from "../../platform/coordination/znode_client.ts";
import { isZkError } from "../../platform/wire/zookeeper/errors.ts";

/** What the emulation needs from a client. */
interface WatchedZnodes {
  exists(path: string, watch: ZnodeWatcher): Promise<ZnodeStat | null>;
  children(
    path: string,
    watch: ZnodeWatcher,
  ): Promise<{ names: string[]; stat: ZnodeStat }>;
}

const LOOKS_MAX = 100;

/** A persistent watch, emulated by setting one-time watches repeatedly. */
export class RepeatedWatch {
  readonly #client: WatchedZnodes;
  readonly #isRecursive: boolean;
  readonly #tell: ZnodeWatcher;
  /** The stats as they were last reported. */
  readonly #seen = new Map<string, ZnodeStat>();
  /** The paths that are being checked, and whether each must be checked once more. */
  readonly #looking = new Map<string, boolean>();
  #isStopped = false;

  private constructor(
    client: WatchedZnodes,
    isRecursive: boolean,
    tell: ZnodeWatcher,
  ) {
    this.#client = client;
    this.#isRecursive = isRecursive;
    this.#tell = tell;
  }

  /** The watch is active once this resolves. @throws {ZkError} */
  static async begin(
    client: WatchedZnodes,
    path: string,
    { isRecursive, tell }: {
      readonly isRecursive: boolean;
      readonly tell: ZnodeWatcher;
    },
  ): Promise<RepeatedWatch> {
    const watch = new RepeatedWatch(client, isRecursive, tell);
    await watch.#look(path, true);
    return watch;
  }

  stop(): void {
    this.#isStopped = true;
  }

  readonly #changed = ({ path }: ZnodeEvent): void => {
    // The watcher is notified of the session's end separately.
    this.#look(path, false).catch(() => this.stop());
  };

  /** Sets watches at a path, and reports what has changed since the last check. */
  async #look(path: string, isFirst: boolean): Promise<void> {
    if (this.#looking.has(path)) {
      this.#looking.set(path, true);
      return;
    }
    let isDue = true;
    while (isDue && !this.#isStopped) {
      this.#looking.set(path, false);
      try {
        await this.#lookOnce(path, isFirst);
        isDue = this.#looking.get(path)!;
      } catch (error) {
        // The next connection restores only the watches that had not fired.
        if (!isZkError(error, "CONNECTION_LOSS")) throw error;
      } finally {
        this.#looking.delete(path);
      }
    }
  }

  async #lookOnce(path: string, isFirst: boolean): Promise<void> {
    const found = await this.#read(path);
    if (this.#isStopped) return;
    const before = this.#seen.get(path);
    if (found === null) this.#seen.delete(path);
    else this.#seen.set(path, found.stat);
    if (!isFirst) {
      for (const type of changesOf(before, found?.stat)) {
        // A child's own watch reports its changes.
        if (type === "childrenChanged" && this.#isRecursive) continue;
        this.#tell({ type, path });
      }
    }
    if (found === null || !this.#isRecursive) return;
    const below = found.names.map((name) =>
      path === "/" ? `/${name}` : `${path}/${name}`
    );
    await mapConcurrently(
      below.filter((child) => !this.#seen.has(child)),
      LOOKS_MAX,
      (child) => this.#look(child, isFirst),
    );
  }

  async #read(
    path: string,
  ): Promise<{ names: string[]; stat: ZnodeStat } | null> {
    for (;;) {
      const stat = await this.#client.exists(path, this.#changed);
      if (stat === null) return null;
      try {
        return await this.#client.children(path, this.#changed);
      } catch (error) {
        if (isZkError(error, "NO_AUTH")) return { names: [], stat };
        if (!isZkError(error, "NO_NODE")) throw error;
      }
    }
  }
}

function changesOf(
  before: ZnodeStat | undefined,
  after: ZnodeStat | undefined,
): ZnodeEventType[] {
  if (after === undefined) return before === undefined ? [] : ["deleted"];
  if (before === undefined) return ["created"];
  if (before.czxid !== after.czxid) return ["deleted", "created"];
  const changes: ZnodeEventType[] = [];
  if (before.mzxid !== after.mzxid) changes.push("dataChanged");
  if (before.pzxid !== after.pzxid) changes.push("childrenChanged");
  return changes;
}
