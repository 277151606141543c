// The three kinds of windows: what each stores, and which operator aggregates it.

import type {
  Emit,
  Fold,
  SessionWindows,
  SlidingWindows,
  Stored,
  TimeWindows,
} from "../api.ts";
import { aggregateSessions } from "../operators/aggregate_sessions.ts";
import { aggregateSliding } from "../operators/aggregate_sliding.ts";
import type { Folding, OldValues } from "../operators/aggregate_stream.ts";
import { aggregateWindows } from "../operators/aggregate_windows.ts";
import {
  sessionValues,
  type ValueSource,
  windowValues,
} from "../operators/value_source.ts";
import type { Processor } from "../processor.ts";
import type { Serde } from "../serde.ts";
import { serdes } from "../serdes.ts";
import { TopologyError } from "../topology/topology_error.ts";
import { checkOptions } from "./check_options.ts";
import type { Any } from "./parts.ts";
import type { WindowNeeds } from "./stored.ts";

export type AnyWindows = TimeWindows | SlidingWindows | SessionWindows;

const WINDOW_OPTIONS = [
  "sizeMs",
  "advanceMs",
  "differenceMs",
  "gapMs",
  "graceMs",
];

/** What an aggregate needs to know of its windows. */
export interface Windowing {
  readonly needs: WindowNeeds;
  /** How long after its end a window's results may still change, for `suppress`. */
  readonly graceMs: number;
  /** Whether Kafka Streams uses up an extra number for a count with store options. */
  readonly countTakesNumber: boolean;
  /** Keys of the results. */
  keys(key: Serde<Any>): Serde<Any>;
  values(store: string): ValueSource;
  make(
    folding: Folding<Any, Any, Any> & { readonly merge: Fold<Any, Any, Any> },
    old: OldValues,
  ): () => Processor<Any, Any, Any, Any>;
}

function expectTime(name: string, timeMs: number | undefined, min: number) {
  if (timeMs !== undefined && Number.isSafeInteger(timeMs) && timeMs >= min) {
    return;
  }
  throw new TopologyError(
    `${name}: expected whole milliseconds of at least ${min}, got ${timeMs}`,
  );
}

/** @throws {TopologyError} If the window durations are invalid. */
export function windowingOf(
  windows: AnyWindows,
  emit: Emit = {},
): Windowing {
  checkOptions("windowedBy", emit, ["emit", "name", "key", "value"]);
  checkOptions("windowedBy", windows, WINDOW_OPTIONS);
  expectTime("graceMs", windows.graceMs, 0);
  const isFinal = emit.emit === "close";
  if ("sizeMs" in windows) return timeWindowing(windows, emit, isFinal);
  if ("differenceMs" in windows) {
    return slidingWindowing(windows, emit, isFinal);
  }
  return sessionWindowing(windows, emit, isFinal);
}

function timeWindowing(
  windows: TimeWindows,
  emit: Emit,
  isFinal: boolean,
): Windowing {
  const { sizeMs, graceMs, advanceMs = sizeMs } = windows;
  expectTime("sizeMs", sizeMs, 1);
  expectTime("advanceMs", advanceMs, 1);
  if (advanceMs > sizeMs) {
    throw new TopologyError(
      `advanceMs is ${advanceMs}, more than sizeMs, ${sizeMs}: records between ` +
        "two windows would be in none",
    );
  }
  return {
    needs: {
      of: "window",
      windowMs: sizeMs,
      retentionMs: sizeMs + graceMs,
      isFinal,
      hasCache: true,
    },
    graceMs,
    countTakesNumber: true,
    keys: (key) => serdes.timeWindowed(key, sizeMs),
    values: windowValues,
    make: (folding, old) => aggregateWindows(windows, emit, folding, old),
  };
}

function slidingWindowing(
  windows: SlidingWindows,
  emit: Emit,
  isFinal: boolean,
): Windowing {
  const { differenceMs, graceMs } = windows;
  expectTime("differenceMs", differenceMs, 0);
  return {
    needs: {
      of: "window",
      windowMs: differenceMs,
      retentionMs: 2 * differenceMs + graceMs,
      isFinal,
      hasCache: !isFinal,
    },
    graceMs,
    countTakesNumber: false,
    keys: (key) => serdes.timeWindowed(key, differenceMs),
    values: windowValues,
    make: (folding, old) => aggregateSliding(windows, emit, folding, old),
  };
}

function sessionWindowing(
  windows: SessionWindows,
  emit: Emit,
  isFinal: boolean,
): Windowing {
  const { gapMs, graceMs } = windows;
  expectTime("gapMs", gapMs, 1);
  return {
    needs: {
      of: "session",
      windowMs: null,
      retentionMs: gapMs + graceMs,
      isFinal,
      hasCache: !isFinal,
    },
    graceMs: gapMs + graceMs,
    countTakesNumber: true,
    keys: serdes.sessionWindowed,
    values: sessionValues,
    make: (folding, old) => aggregateSessions(windows, emit, folding, old),
  };
}

/** Options of an aggregate, whichever windows it has. */
export type AnyAggregation = Stored<Any, Any> & {
  readonly from: () => Any;
  readonly add: Fold<Any, Any, Any>;
  readonly merge?: Fold<Any, Any, Any>;
};
