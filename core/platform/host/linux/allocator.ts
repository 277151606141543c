// Tunes glibc's malloc for the commands that run for long. The program does it itself, so
// that every package gets the same.

import { linux } from "./libc.ts";

/** The parameters of mallopt(3), by the variable that sets the same. */
const PARAMETERS = {
  MALLOC_TRIM_THRESHOLD_: -1,
  MALLOC_MMAP_THRESHOLD_: -3,
  MALLOC_ARENA_MAX: -8,
};

type Tuning = Partial<Record<keyof typeof PARAMETERS, number>>;

/** Each arena keeps its own free memory. The first match of the command line applies. */
const TUNINGS: readonly (readonly [RegExp, Tuning])[] = [
  // It runs beside others for months, so it returns memory rather than keep it for the next burst.
  [/^(coordinator start|zookeeper-server-start|zkServer\S* start)/, {
    MALLOC_ARENA_MAX: 1,
    MALLOC_MMAP_THRESHOLD_: 65536,
    MALLOC_TRIM_THRESHOLD_: 1048576,
  }],
  [/^(streams run|mirror start|backup )/, { MALLOC_ARENA_MAX: 1 }],
  [/^((broker|registry) start|sql |perf |kafka-server-start)/, {
    MALLOC_ARENA_MAX: 2,
  }],
];

/** Applies a command's tuning, except where the environment has its own value. */
export function tuneAllocator(args: readonly string[]): void {
  const command = `${args[0]?.split("/").at(-1)} ${args[1] ?? ""}`;
  const tuning = TUNINGS.find(([pattern]) => pattern.test(command))?.[1] ?? {};
  for (const [name, value] of Object.entries(tuning)) {
    if (Deno.env.get(name) !== undefined) continue;
    linux()?.mallopt(PARAMETERS[name as keyof Tuning], value);
  }
}

/** Returns the free pages inside the heap to the system, which malloc does only for its end. */
export function trimAllocator(): void {
  if (linux() === null) return;
  const library = Deno.dlopen("libc.so.6", {
    malloc_trim: { parameters: ["usize"], result: "i32", optional: true },
  });
  library.symbols.malloc_trim?.(0n);
  library.close();
}
