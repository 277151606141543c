// A disk call in a log directory's queue, from when it is queued until it is done.

import { NO_BYTES } from "../../platform/base/bytes.ts";
import type { DiskCall } from "../../platform/host/disk_calls.ts";
import type { HostError } from "../../platform/host/host.ts";
import { freeBuffer } from "../../platform/base/free_buffer.ts";

/** A file that calls are queued for; see `file_nodes.ts`. */
export interface CallTarget {
  /** Queued calls that change the file's content or time, oldest first. */
  readonly pending: QueuedCall[];
  /** The queued call that creates the file; `null` once it exists. */
  creation: QueuedCall | null;
  /** Where the file is after all queued calls; `null` if it is removed. */
  readonly path: string | null;
  retain(): unknown;
  release(): void;
}

export class QueuedCall {
  isDone = false;
  error: HostError | null = null;
  /** Whether the thread may be running it now. */
  isSubmitted = false;
  /** For a file's rename or removal: whether no earlier queued call changes its paths. */
  isIndependent = false;
  /** For an append: whether its log can no longer roll it back. */
  isPinned = false;
  /** When it was queued, in ticks of the writer. */
  tick = 0;
  /** How many calls the writer had finished then. */
  doneCountBefore = 0;
  /** The bytes of the call, if they are its own. */
  #copy: Uint8Array | null = null;
  #written: PromiseWithResolvers<void> | null = null;

  /**
   * @param node The file whose content it changes, or that it creates.
   * @param changesNames Whether it adds, renames or removes a name.
   */
  constructor(
    readonly call: DiskCall,
    readonly node: CallTarget | null = null,
    readonly changesNames = false,
  ) {}

  /** Settles when the call is done. */
  get written(): Promise<void> {
    if (this.error !== null) return Promise.reject(this.error);
    if (this.isDone) return Promise.resolve();
    return (this.#written ??= Promise.withResolvers()).promise;
  }

  /** Copies the call's bytes out of memory that is about to be reused. */
  keepBytes(): void {
    const { call } = this;
    if ("bytes" in call) call.bytes = this.#copy = new Uint8Array(call.bytes);
  }

  finish(error: HostError | null): void {
    this.isDone = true;
    this.error = error;
    if ("bytes" in this.call) this.call.bytes = NO_BYTES;
    if (this.#copy !== null) freeBuffer(this.#copy);
    this.#copy = null;
    if (error === null) this.#written?.resolve();
    else this.#written?.reject(error);
  }
}
