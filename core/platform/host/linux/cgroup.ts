// Finds the memory limit of this process's control group, in version 1 or 2.

/**
 * The lowest limit of the group and its ancestors; `Infinity` without one. A container
 * may see its own group at the root, whatever path it has on the machine.
 *
 * @param read The text of a file; empty if it cannot be read.
 */
export function cgroupLimitBytes(read: (path: string) => string): number {
  const groups = read("/proc/self/cgroup");
  const v1 = /^\d+:memory:(.*)$/m.exec(groups)?.[1];
  const own = v1 ?? /^0::(.*)$/m.exec(groups)?.[1] ?? "";
  // Above memory.high, the kernel all but stops a process that cannot swap.
  const [root, ...files] = v1 === undefined
    ? ["cgroup", "memory.max", "memory.high"]
    : ["cgroup/memory", "memory.limit_in_bytes"];
  let limitBytes = Infinity;
  const lowerTo = (text = "") => {
    if (Number(text) > 0) limitBytes = Math.min(limitBytes, Number(text));
  };
  let directory = "/sys/fs";
  for (const name of [root, ...own.split("/").filter(Boolean)]) {
    directory += `/${name}`;
    for (const file of files) {
      lowerTo(read(`${directory}/${file}`));
    }
    if (v1 === undefined) continue;
    // It includes the ancestors that a container cannot see.
    lowerTo(
      /^hierarchical_memory_limit (\d+)$/m.exec(
        read(`${directory}/memory.stat`),
      )?.[1],
    );
  }
  return limitBytes;
}
