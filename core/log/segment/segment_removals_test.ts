import { deepStrictEqual, strictEqual } from "node:assert/strict";
import type { Clock } from "../../platform/host/host.ts";
import { simHost } from "../../testing/sim/host.ts";
import type { LogDirectoryState } from "../directories/log_directory_state.ts";
import type { Segment } from "./segment.ts";
import { SegmentRemovals } from "./segment_removals.ts";

Deno.test("on a slow disk, a step renames the files of one segment", async () => {
  const RENAME_MS = 15;
  const sim = simHost(1);
  const plain = sim.host.clock;
  /** Simulated time passes only between steps. */
  const renames: { baseOffset: number; timeMs: number }[] = [];
  const clock: Clock = {
    wallMs: () => plain.wallMs(),
    monotonicMs: () => plain.monotonicMs() + renames.length * RENAME_MS,
    after: (delayMs, run) => plain.after(delayMs, run),
    afterOthers: (run) => plain.after(0.01, run),
  };
  const offsets = Array.from({ length: 20 }, (_, index) => index);
  const segments = offsets.map((baseOffset) => ({
    baseOffset,
    markDeleted: (): void =>
      void renames.push({ baseOffset, timeMs: plain.monotonicMs() }),
    unlink: () => Promise.resolve(),
  } as Segment));
  const endOffsets: number[] = [];
  await sim.run(() =>
    new Promise<void>((onUnlinked) =>
      new SegmentRemovals({
        clock,
        directory: {
          isOnline: true,
          guardWhole: (run) => run(),
        } as LogDirectoryState,
        syncFolder: () => Promise.resolve(),
        saveStart: () => Promise.resolve(),
        onRenamed: (endOffset) => endOffsets.push(endOffset),
        onUnlinked,
      }).leave(segments, 0)
    )
  );
  deepStrictEqual(renames.map(({ baseOffset }) => baseOffset), offsets);
  strictEqual(
    new Set(renames.map(({ timeMs }) => timeMs)).size,
    offsets.length,
  );
  deepStrictEqual(endOffsets, [...offsets.slice(1), Infinity]);
});
