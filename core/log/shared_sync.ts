// Shares one sync among its callers: of a log, of a folder, or of a checkpoint. One runs at a time.

import { assert } from "../platform/base/assert.ts";
import { ignore } from "../platform/base/ignore.ts";
import { finalSync } from "../platform/host/final_sync.ts";

/** Lets callers that arrive during a sync share the next one. */
export class SharedSync {
  readonly #sync: () => Promise<void>;
  #running: Promise<void> | null = null;
  #next: Promise<void> | null = null;

  constructor(sync: () => Promise<void>) {
    this.#sync = sync;
  }

  get isRunning(): boolean {
    return this.#running !== null || this.#next !== null;
  }

  /**
   * Resolves when a sync that began after this call has ended. Only callers that wait see a failure.
   *
   * @throws {HostError} Never of a transient kind.
   */
  run(): Promise<void> {
    // This comes first: the next sync starts a moment after the last one has ended.
    if (this.#next !== null) return this.#next;
    if (this.#running === null) return this.#start();
    // The sync in progress may have begun before the caller's change.
    this.#next = this.#running.catch(ignore).then(() => {
      this.#next = null;
      return this.#start();
    });
    this.#next.catch(ignore);
    return this.#next;
  }

  #start(): Promise<void> {
    // A second sync would skip what the first is still syncing.
    assert(this.#running === null, "One sync runs at a time");
    const running = finalSync(this.#sync).finally(() => this.#running = null);
    running.catch(ignore);
    return this.#running = running;
  }
}
