// Worker threads. Most compute and keep no state: each message gets one reply.

/** The path of a thread's entry module from the project's root. */
export type ThreadEntry = `core/${string}_thread.ts`;

/** Sends a message to the other side. Buffers in `transfer` move there without a copy. */
export type Post<Message> = (
  message: Message,
  transfer?: ArrayBuffer[],
) => void;

export interface WorkerThread<Message> {
  /** Messages that are sent while the thread starts are delivered in order. */
  readonly post: Post<Message>;
  /** Ends the thread, even in the middle of a task. No handler is called afterwards. */
  terminate(): void;
}

export interface WorkerHandlers<Message> {
  onMessage(message: Message): void;
  /** The thread could not load or threw an uncaught error, and has ended. Called at most once. */
  onDeath(reason: string): void;
}

/** What a thread runs. A real thread loads `entry`; the simulator calls `serve`, as the entry does. */
export interface ThreadProgram<Request, Reply> {
  readonly entry: ThreadEntry;
  serve(request: Request): Reply;
}

export interface Threads {
  /** The cores that this process may use. */
  readonly coreCount: number;
  /** The main thread's CPU time for a message and its reply. */
  readonly handOverUs: number;
  /** The idle time of all cores so far; `null` if it is unknown. */
  idleMs(): number | null;
  /** How long the calling thread has waited for a core so far; 0 if it is unknown. */
  readonly preemptedMs?: () => number;
  /** A view of shared memory that is faster to copy to than an ordinary one. */
  bytesOf?(memory: SharedArrayBuffer): Uint8Array;
  /** @throws {HostError} If the thread cannot be started. */
  start<Request, Reply>(
    program: ThreadProgram<Request, Reply>,
    handlers: WorkerHandlers<Reply>,
  ): WorkerThread<Request>;
  /**
   * Compresses bytes to a zstd frame on another thread. They must not change meanwhile.
   *
   * @returns `null` if that is not possible, and the caller has to compress them.
   */
  readonly compressZstd?: (
    bytes: Uint8Array,
    level?: number,
  ) => Promise<Uint8Array | null>;
  /** The heap limit of a service's thread, which dies if it needs more. */
  serviceHeapBytes?(): number;
  /** The CPU time of all threads so far. */
  cpuMs?(): number;
  /**
   * Starts a thread that keeps state and sends messages of its own. Missing in the simulator.
   *
   * @throws {HostError} If the thread cannot be started.
   */
  startService?<Message>(
    entry: ThreadEntry,
    handlers: WorkerHandlers<Message>,
  ): WorkerThread<Message>;
}
