// Stores the changes of one share partition in order. One write is in flight at a time,
// and everything that changes meanwhile goes into the next.

import type { SharePartition } from "../../coordinators/share/share_partition.ts";
import type { SharePartitionKey } from "../../coordinators/share/state_batch.ts";
import type { StatePersister } from "./state_persister.ts";

interface StateWriterOptions {
  readonly key: SharePartitionKey;
  readonly state: SharePartition;
  readonly stateEpoch: number;
  /** The epoch with which the state was read, so that any later reader fences this writer. */
  readonly leaderEpoch: number;
  readonly persister: Pick<StatePersister, "write">;
  /** Called once, when memory may differ from the stored state for good. */
  readonly onFailed: (error: unknown) => void;
}

export class StateWriter {
  readonly #options: StateWriterOptions;
  /** A failed write stays here, so that all later ones fail too. */
  #inFlight: Promise<void> | null = null;
  #next: Promise<void> | null = null;

  constructor(options: StateWriterOptions) {
    this.#options = options;
  }

  /**
   * Stores all changes so far. Even without any, it confirms that no other leader and no
   * reset has replaced the state. The promise may be ignored.
   *
   * @returns `null` if that is done already.
   */
  flush(): Promise<void> | null {
    if (this.#inFlight !== null) {
      return this.#next ??= handled(this.#inFlight.then(() => {
        this.#next = null;
        return this.flush() ?? undefined;
      }));
    }
    const { key, state, stateEpoch, leaderEpoch, persister, onFailed } =
      this.#options;
    const written = persister.write(key, {
      stateEpoch,
      leaderEpoch,
      ...state.takeUpdate(),
    });
    if (written === null) return null;
    return this.#inFlight = handled(
      written.then(() => void (this.#inFlight = null), (error) => {
        onFailed(error);
        throw error;
      }),
    );
  }
}

/** Marks a rejection as handled; a caller that waits still sees it. */
function handled(promise: Promise<void>): Promise<void> {
  promise.catch(() => {});
  return promise;
}
