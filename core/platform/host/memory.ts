// The memory of the process, as far as a server manages it.

export interface Memory {
  /** The limit of the process's cgroup, or else the machine's memory. */
  limitBytes(): number;
}
