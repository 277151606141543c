// Reads the output of `strace -f -y`, and decides whether a response followed its sync. Pure.

/** A system call that has succeeded. Times are line numbers of the trace. */
export interface Call {
  readonly name: string;
  /** Its first argument, as `FD<PATH>`. */
  readonly file: string;
  readonly text: string;
  readonly beganAt: number;
  readonly endedAt: number;
  /** Whether its descriptor was opened with O_DSYNC or O_SYNC. */
  readonly isSynchronous: boolean;
}

/** What made a request's data durable before its response began. */
export type Verdict = "synchronous write" | "fsync" | "nothing" | "no response";

const UNFINISHED = " <unfinished ...>";

/** In the order of their ends. */
export function parseCalls(output: string): Call[] {
  const calls: Call[] = [];
  const unfinished = new Map<string, { text: string; beganAt: number }>();
  const synchronous = new Set<string>();
  for (const [at, line] of output.split("\n").entries()) {
    const [, thread, rest = ""] = /^(\d+) +(.*)$/.exec(line) ?? [];
    if (rest.endsWith(UNFINISHED)) {
      const text = rest.slice(0, -UNFINISHED.length);
      unfinished.set(thread, { text, beganAt: at });
      continue;
    }
    const start = rest.startsWith("<... ") ? unfinished.get(thread) : undefined;
    const text = (start?.text ?? "") + rest;
    const [, name, file] = /^(\w+)\(([^,)>]*>?)/.exec(text) ?? [];
    const result = /\) += (\d+(?:<[^>]*>)?)$/.exec(text.slice(-4096))?.[1];
    if (name === undefined || result === undefined) continue;
    if (name === "openat") {
      if (/\bO_D?SYNC\b/.test(text)) synchronous.add(result);
      else synchronous.delete(result);
      continue;
    }
    calls.push({
      name,
      file,
      text,
      beganAt: start?.beganAt ?? at,
      endedAt: at,
      isSynchronous: synchronous.has(file),
    });
  }
  return calls;
}

/**
 * @param tag Four letters: the bytes of the request's correlation id.
 * @param marker Text that only this request stores.
 */
export function verdictOf(
  calls: readonly Call[],
  tag: string,
  marker: string,
): Verdict {
  const response = calls.find(({ file, text }) =>
    file.includes("<socket:") && text.includes(tag)
  );
  if (response === undefined) return "no response";
  const before = calls.filter(({ endedAt }) => endedAt < response.beganAt);
  const writes = before.filter(({ file, text }) =>
    pathOf(file).startsWith("/") && text.includes(marker)
  );
  if (writes.some((write) => write.isSynchronous)) return "synchronous write";
  // An fsync that began during a write may not cover it.
  const isSynced = before.some(({ name, file, beganAt }) =>
    /^f(data)?sync$/.test(name) &&
    writes.some((write) =>
      pathOf(write.file) === pathOf(file) && write.endedAt < beganAt
    )
  );
  return isSynced ? "fsync" : "nothing";
}

function pathOf(file: string): string {
  return file.slice(file.indexOf("<") + 1, -1);
}
