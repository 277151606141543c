// A memory limit that the kernel enforces, in a cgroup below this process's own.

interface MemoryLimit extends Disposable {
  /** Writes a script that runs `command` with its arguments under the limit. */
  wrap(command: string, scriptPath: string): string;
  /** Peak memory use, including kernel memory. */
  peakMb(): number;
}

let groupCount = 0;

/** `null` if cgroups cannot be created, as without root. */
export function memoryLimit(limitMb: number): MemoryLimit | null {
  const own = Deno.readTextFileSync("/proc/self/cgroup");
  const v1 = /^\d+:memory:(.*)$/m.exec(own)?.[1];
  const parent = v1 === undefined
    ? /^0::(.*)$/m.exec(own)?.[1]
    : `/memory${v1}`;
  const path = `/sys/fs/cgroup${parent}/kq-${Deno.pid}-${++groupCount}`;
  const [limit, peak] = v1 === undefined
    ? ["memory.max", "memory.peak"]
    : ["memory.limit_in_bytes", "memory.max_usage_in_bytes"];
  try {
    Deno.mkdirSync(path);
  } catch {
    return null;
  }
  try {
    Deno.writeTextFileSync(`${path}/${limit}`, String(limitMb * 2 ** 20), {
      create: false,
    });
  } catch {
    Deno.removeSync(path);
    return null;
  }
  return {
    wrap(command, scriptPath) {
      const script =
        `#!/bin/sh\necho $$ >'${path}/cgroup.procs' && exec '${command}' "$@"\n`;
      Deno.writeTextFileSync(scriptPath, script, { mode: 0o700 });
      return scriptPath;
    },
    peakMb: () => Number(Deno.readTextFileSync(`${path}/${peak}`)) / 2 ** 20,
    [Symbol.dispose]: () => Deno.removeSync(path),
  };
}
