import { equal, ok } from "node:assert/strict";
import * as fc from "fast-check";
import { DurableEnd } from "./durable_end.ts";

const STEPS = [
  "journaled",
  "journaled",
  "unjournaled",
  "awaitAll",
  "nextRound",
  "roundEnded",
  "flushStarted",
  "flushEnded",
  "truncated",
] as const;

/** One record, and what has happened to it. */
interface Held {
  readonly sequence: number | null;
  isFlushing?: boolean;
  isFlushed?: boolean;
}

Deno.test("the durable end offset never passes a record that a power cut could take, and what it needs is enough", () => {
  const step = fc.tuple(fc.constantFrom(...STEPS), fc.nat(3));
  fc.assert(
    fc.property(fc.array(step, { maxLength: 60, size: "max" }), (steps) => {
      const end = new DurableEnd<{ sequence: number }>(0, 0);
      const records: Held[] = [];
      let round = { sequence: 1 }, lastDurable = 0, isFlushing = false;
      const flush = (): void => {
        end.flushStarted();
        end.flushEnded();
      };
      for (const [name, count] of steps) {
        if (name === "journaled" || name === "unjournaled") {
          const own = name === "journaled" ? round : null;
          for (let i = 0; i <= count; i++) {
            records.push({ sequence: own?.sequence ?? null });
          }
          end.appended(records.length, own);
        } else if (name === "awaitAll") end.awaitAll();
        else if (name === "nextRound") round = { sequence: round.sequence + 1 };
        else if (name === "roundEnded") {
          lastDurable = Math.min(lastDurable + 1, round.sequence - 1);
        } else if (name === "flushStarted" && !isFlushing) {
          for (const each of records) each.isFlushing = true;
          end.flushStarted();
          isFlushing = true;
        } else if (name === "flushEnded" && isFlushing) {
          for (const each of records) each.isFlushed ||= each.isFlushing;
          end.flushEnded();
          isFlushing = false;
        } else if (name === "truncated") {
          records.length = Math.max(0, records.length - count);
          end.truncated(records.length, true);
        }
        end.roundsEnded(lastDurable);
        const atRisk = records.findIndex(({ sequence, isFlushed }) =>
          !isFlushed && (sequence ?? Infinity) > lastDurable
        );
        const safeOffset = atRisk === -1 ? records.length : atRisk;
        ok(end.offset <= safeOffset);
        if (end.truncationCount === 0) equal(end.offset, safeOffset);
        equal(
          end.flushedOffset,
          records.filter(({ isFlushed }) => isFlushed).length,
        );
      }
      const needs = end.needs();
      if (needs.flushOffset !== null) flush();
      end.roundsEnded(needs.round?.sequence ?? 0);
      ok(end.offset >= end.awaitedOffset);
    }),
    { numRuns: 1000 },
  );
});

Deno.test("an acknowledgement does not wait for a later append", () => {
  const end = new DurableEnd<{ sequence: number }>(5, 5);
  const first = { sequence: 1 };
  end.appended(6, first);
  end.awaitAll();
  end.appended(7, null);
  end.appended(8, { sequence: 2 });
  equal(end.needs().round, first);
  equal(end.needs().flushOffset, null);
});

Deno.test("a truncation during a flush needs another flush", () => {
  const end = new DurableEnd(0, 10);
  end.flushStarted();
  end.truncated(4, true);
  end.appended(12, null);
  end.flushEnded();
  equal(end.offset, 4);
  ok(end.hasUnflushedTruncation);
  end.flushStarted();
  end.flushEnded();
  equal(end.offset, 12);
  ok(!end.hasUnflushedTruncation);
});
