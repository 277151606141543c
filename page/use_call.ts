// The output of a command as the state of a screen.

import { useLayoutEffect, useRef, useState } from "preact/hooks";
import type { Call } from "../core/platform/base/command_call.ts";
import { run } from "./api.ts";

export interface Output<T> {
  readonly rows: readonly T[];
  /** The same rows as they were printed, with full precision. */
  readonly lines: readonly string[];
  /** Standard error. */
  readonly notes: readonly string[];
  /** `null` while it runs for the first time. */
  readonly exitCode: number | null;
  /** The calls that reverse a change. */
  readonly undo?: readonly Call[];
}

export interface Called<T> extends Output<T> {
  readonly call: Call | null;
  again(): void;
  stop(): void;
}

const NOTHING: Output<never> = {
  rows: [],
  lines: [],
  notes: [],
  exitCode: null,
};
const EVERY_MS = 5000;
/** Slow calls are repeated less often: after this many times their duration, up to a limit. */
const REST_FACTOR = 100;
const REST_MAX_MS = 30_000;
const PAINT_MS = 150;
const CHARACTERS_MAX = 50e6;
/** The rows kept from a command that never ends. */
export const TAIL_ROWS = 1000;

/**
 * Runs a call, and reruns it when it changes.
 *
 * @param mode `again`: repeatedly while the page is visible. `once`: with rows shown as
 * they arrive. `tail`: the same, but only the last rows are kept. `minutely`: like
 * `again`, once a minute.
 */
export function useCall<T>(
  call: Call | null,
  mode: "again" | "minutely" | "once" | "tail" = "again",
): Called<T> {
  const key = JSON.stringify(call);
  const [state, setState] = useState({ key, output: NOTHING as Output<T> });
  const [round, setRound] = useState(0);
  const running = useRef<AbortController>();
  useLayoutEffect(() => {
    const own = running.current = new AbortController();
    const show = (output: Output<T>) => {
      if (running.current === own) setState({ key, output });
    };
    if (call === null || mode !== "again") show(NOTHING);
    if (call === null) return;
    if (mode === "again") void repeat(call, own.signal, show, EVERY_MS);
    else if (mode === "minutely") void repeat(call, own.signal, show, 60_000);
    else void collect(call, own.signal, show, mode === "tail").then(show);
    return () => own.abort();
  }, [key, round]);
  return {
    ...state.key === key ? state.output : NOTHING,
    call,
    again: () => setRound(round + 1),
    stop: () => running.current?.abort(),
  };
}

export function runToEnd(call: Call): Promise<Output<unknown>> {
  return collect(call, new AbortController().signal, () => {}, false);
}

async function repeat<T>(
  call: Call,
  signal: AbortSignal,
  show: (output: Output<T>) => void,
  everyMs: number,
): Promise<void> {
  for (let isFirst = true; !signal.aborted; isFirst = false) {
    const startMs = performance.now();
    const output = await collect<T>(call, signal, () => {}, false);
    show(output);
    // The first may have waited for a process to start; and health matters most
    // when the cluster is slow.
    const isUrgent = isFirst || call.command === "cluster health";
    const restMs = isUrgent ? 0 : (performance.now() - startMs) * REST_FACTOR;
    await new Promise((done) =>
      setTimeout(done, Math.max(Math.min(restMs, REST_MAX_MS), everyMs))
    );
    // A hidden tab gets no animation frames.
    await new Promise(requestAnimationFrame);
  }
}

async function collect<T>(
  call: Call,
  signal: AbortSignal,
  showPart: (output: Output<T>) => void,
  isTail: boolean,
): Promise<Output<T>> {
  const rows: T[] = [], lines: string[] = [], notes: string[] = [];
  let exitCode: number | null = null;
  let undo: readonly Call[] | undefined;
  let size = 0;
  let hasNews = false;
  const output = () => ({
    rows: [...rows],
    lines: [...lines],
    notes: [...notes],
    exitCode,
    undo,
  });
  const painting = setInterval(() => {
    if (hasNews) showPart(output());
    hasNews = false;
  }, PAINT_MS);
  const add = (line: string) => {
    rows.push(JSON.parse(line));
    lines.push(line);
    size += line.length;
    while (isTail && (rows.length > TAIL_ROWS || size > CHARACTERS_MAX)) {
      rows.shift();
      size -= lines.shift()!.length;
    }
    if (size > CHARACTERS_MAX) {
      throw new Error("Stopped at 50 MB: the command below gives all of it.");
    }
  };
  try {
    for await (const event of run(call, signal)) {
      if ("out" in event) add(event.out);
      else if ("err" in event) notes.push(event.err.trim());
      else ({ exitCode, undo } = event);
      hasNews = true;
    }
  } catch (error) {
    notes.push(signal.aborted ? "Stopped." : (error as Error).message);
    exitCode = signal.aborted ? 0 : 1;
  }
  clearInterval(painting);
  return output();
}
