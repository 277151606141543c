// The output of a command as the state of a screen.

import { useLayoutEffect, useRef, useState } from "preact/hooks";
import type { Call, CallFlags } from "../core/platform/base/command_call.ts";
import type { Preview } from "../core/platform/base/preview.ts";
import { NoResponseError, run } from "./api.ts";
import { moment } from "./format.ts";

export interface Output<T> {
  readonly rows: readonly T[];
  /** The length of each row's line. */
  readonly lengths: readonly number[];
  /** Standard error. */
  readonly notes: readonly string[];
  /** `null` while it runs for the first time. */
  readonly exitCode: number | null;
  /** The calls that reverse a change. */
  readonly undo?: readonly Call[];
  /** These three are as in the last `CallEvent`. */
  readonly preview?: Preview;
  readonly isOutdated?: boolean;
  readonly namedFlags?: CallFlags;
  /** When the command began; for `tail`, when the broker last sent data. */
  readonly asOfMs?: number;
  /** True while the next response is overdue. */
  readonly isStale?: boolean;
  /** When this command's first and last row arrived. */
  readonly firstRowMs?: number;
  readonly lastRowMs?: number;
  /** True if no row has arrived since the last note. */
  readonly endsWithNote?: boolean;
  /** True if the user has stopped the command. */
  readonly isStopped?: boolean;
  /** True if the request failed or broke off, so that the command's own result is unknown. */
  readonly isLost?: boolean;
}

export interface Called<T> extends Output<T> {
  readonly call: Call | null;
  readonly mode: Mode;
  again(): void;
  stop(): void;
}

/**
 * `again`: repeatedly while the page is visible. `minutely`: the same, once a minute. `once`: with
 * rows shown as they arrive. `tail`: the same, but only the last rows are kept, and the call is
 * restarted after an outage.
 */
type Mode = "again" | "minutely" | "once" | "tail";

export const NOTHING: Output<never> = {
  rows: [],
  lengths: [],
  notes: [],
  exitCode: null,
};
const EVERY_MS = 5000;
/** Slow calls are repeated less often: after this many times their duration, up to a limit. */
const REST_FACTOR = 100;
const REST_MAX_MS = 30_000;
/** A response that takes longer is overdue. */
const OVERDUE_MS = 10_000;
const PAINT_MS = 150;
const CHARACTERS_MAX = 50e6;
/** The rows kept from a command that never ends. */
export const TAIL_ROWS = 1000;

/** Runs a call, and reruns it when it changes. */
export function useCall<T>(
  call: Call | null,
  mode: Mode = "again",
): Called<T> {
  const key = JSON.stringify(call);
  const [state, setState] = useState({ key, output: NOTHING as Output<T> });
  const [round, setRound] = useState(0);
  const running = useRef<AbortController | undefined>(undefined);
  useLayoutEffect(() => {
    const own = running.current = new AbortController();
    const show = (output: Output<T>) => {
      if (running.current === own) setState({ key, output });
    };
    if (call === null || mode !== "again") show(NOTHING);
    if (call === null) return;
    if (mode === "again") void repeat(call, own.signal, show, EVERY_MS);
    else if (mode === "minutely") void repeat(call, own.signal, show, 60_000);
    else if (mode === "tail") void follow(call, own.signal, show);
    else void collect(call, own.signal, show).then(show);
    return () => own.abort();
  }, [key, round]);
  return {
    ...state.key === key ? state.output : NOTHING,
    call,
    mode,
    again: () => setRound(round + 1),
    stop: () => running.current?.abort(),
  };
}

/** Leaving the screen does not stop the command. */
export function runToEnd<T>(
  call: Call,
  showPart: (output: Output<T>) => void = () => {},
): Promise<Output<T>> {
  return collect(call, new AbortController().signal, showPart);
}

async function repeat<T>(
  call: Call,
  signal: AbortSignal,
  show: (output: Output<T>) => void,
  everyMs: number,
): Promise<void> {
  let output: Output<T> = NOTHING;
  for (let isFirst = true; !signal.aborted; isFirst = false) {
    const startMs = performance.now();
    // A tab that was hidden has old output from the start.
    const isOld = Date.now() - (output.asOfMs ?? Infinity) >
      everyMs + 2 * REST_MAX_MS;
    const overdue = setTimeout(
      () => show({ ...output, isStale: true }),
      isOld ? 0 : OVERDUE_MS,
    );
    output = await collect<T>(call, signal, () => {});
    clearTimeout(overdue);
    show(output);
    // The first may have waited for a process to start; health matters most when the
    // cluster is slow; and a call that has waited for an offline broker is not expensive.
    const isUrgent = isFirst || call.command === "cluster health" ||
      output.rows.some((row) =>
        (row as { isResponding?: boolean }).isResponding === false
      );
    const restMs = isUrgent ? 0 : (performance.now() - startMs) * REST_FACTOR;
    await new Promise((done) =>
      setTimeout(done, Math.max(Math.min(restMs, REST_MAX_MS), everyMs))
    );
    // A hidden tab gets no animation frames.
    await new Promise(requestAnimationFrame);
  }
}

/** A time for which a live view may lack records. */
interface Gap {
  readonly fromMs: number;
  readonly toMs?: number;
}

function gapWarning({ fromMs, toMs }: Gap): string {
  const time = toMs === undefined
    ? `after ${moment(fromMs)}`
    : `between ${moment(fromMs)} and ${moment(toMs)}`;
  return `warning: the live view was interrupted; records written ${time} may be missing`;
}

/** Restarts a command that never ends by itself, and notes each gap in its output. */
async function follow<T>(
  call: Call,
  signal: AbortSignal,
  show: (output: Output<T>) => void,
): Promise<void> {
  let earlier: Output<T> = NOTHING;
  // The cluster may have been unreachable long before the command gave up, and a new command
  // begins at a moment that only its first record shows.
  let completeUntilMs = Date.now();
  let gaps: readonly Gap[] = [];
  const withGaps = (output: Output<T>): Output<T> => {
    gaps = gaps.map(({ fromMs, toMs = output.firstRowMs }) => ({
      fromMs,
      toMs,
    }));
    return {
      ...output,
      notes: [...gaps.map(gapWarning), ...output.notes],
      endsWithNote: output.endsWithNote || gaps.some(({ toMs }) => !toMs),
    };
  };
  for (;;) {
    const startMs = performance.now();
    const output = await collect<T>(
      call,
      signal,
      (part) => show(withGaps(part)),
      earlier,
    );
    // A command that fails at once, such as for a permission, would fail again.
    const isOutage = output.isLost || performance.now() - startMs > EVERY_MS;
    const last = withGaps(output);
    if (output.exitCode === 0 || !isOutage) return show(last);
    completeUntilMs = output.lastRowMs ?? completeUntilMs;
    if (gaps.every(({ toMs }) => toMs)) {
      gaps = [...gaps, { fromMs: completeUntilMs }];
    }
    earlier = { ...output, notes: [] };
    show(withGaps({
      ...output,
      firstRowMs: undefined,
      exitCode: null,
      isStale: true,
    }));
    await new Promise((done) => {
      setTimeout(done, EVERY_MS);
      signal.addEventListener("abort", done, { once: true });
    });
  }
}

/** @param tailOf The output to continue. With it, only the last rows are kept. */
async function collect<T>(
  call: Call,
  signal: AbortSignal,
  showPart: (output: Output<T>) => void,
  tailOf?: Output<T>,
): Promise<Output<T>> {
  const earlier = tailOf ?? NOTHING;
  const rows: T[] = [...earlier.rows];
  const lengths = [...earlier.lengths];
  let notes = [...earlier.notes];
  const startMs = Date.now();
  let heardMs: number | undefined;
  let firstRowMs: number | undefined, lastRowMs: number | undefined;
  let endsWithNote = notes.length > 0;
  let isStale = false, isLost = false;
  let exitCode: number | null = null;
  let end: Partial<Output<T>> = {};
  let size = lengths.reduce((total, length) => total + length, 0);
  let hasNews = false;
  const output = () => ({
    ...end,
    rows: [...rows],
    lengths: [...lengths],
    notes: [...notes],
    exitCode,
    asOfMs: tailOf ? heardMs ?? tailOf.asOfMs : startMs,
    isStale: isStale && exitCode === null,
    firstRowMs,
    lastRowMs,
    endsWithNote,
    isStopped: signal.aborted,
    isLost,
  });
  const painting = setInterval(() => {
    const wasStale = isStale;
    isStale = Date.now() - (heardMs ?? startMs) > OVERDUE_MS;
    if (hasNews || isStale !== wasStale) showPart(output());
    hasNews = false;
  }, PAINT_MS);
  const add = (line: string) => {
    rows.push(JSON.parse(line));
    lengths.push(line.length);
    firstRowMs ??= heardMs;
    lastRowMs = heardMs;
    // A record shows that the wait has ended.
    if (tailOf && endsWithNote) {
      notes = notes.filter((note) => !note.startsWith("waiting"));
    }
    size += line.length;
    while (tailOf && (rows.length > TAIL_ROWS || size > CHARACTERS_MAX)) {
      rows.shift();
      size -= lengths.shift()!;
    }
    if (size > CHARACTERS_MAX) {
      throw new Error("Stopped at 50 MB: the command below gives all of it.");
    }
  };
  const onData = () => {
    // The first data after an outage ends the display of that outage.
    hasNews ||= heardMs === undefined;
    heardMs = Date.now();
  };
  try {
    for await (const event of run(call, signal, onData)) {
      if ("out" in event) add(event.out);
      else if ("err" in event) notes.push(event.err.trim());
      else ({ exitCode, isLost = false } = end = event);
      endsWithNote = !("out" in event);
      hasNews = true;
    }
  } catch (error) {
    notes.push(signal.aborted ? "Stopped." : (error as Error).message);
    exitCode = signal.aborted ? 0 : 1;
    isLost = !signal.aborted && error instanceof NoResponseError;
  }
  clearInterval(painting);
  notes = notes.filter((note) =>
    !/^waiting: .* has not answered yet$/.test(note)
  );
  return output();
}
