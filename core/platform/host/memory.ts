// The memory of the process, as far as a server manages it.

export interface Memory {
  /** The limit of the process's cgroup, or else the machine's memory. */
  limitBytes(): number;
  /** `Infinity` if it is unknown, as in a sandbox that hides it. */
  machineBytes(): number;
  /** Limits what the TLS connections of each thread buffer beyond their minimum. */
  limitTlsBuffers(threadBytes: number): void;
  /** Collects garbage, and returns free memory to the system. It holds the event loop briefly. */
  release(): void;
}
