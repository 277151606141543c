import { deepStrictEqual, strictEqual as equal } from "node:assert/strict";
import type { Clock } from "./host.ts";
import { CROWDED_MS, Turn } from "./turns.ts";

function manualClock(): { clock: Clock; rounds: (() => void)[] } {
  const rounds: (() => void)[] = [];
  const clock: Clock = {
    monotonicMs: () => 0,
    wallMs: () => 0,
    after: () => () => {},
    afterOthers: (run) => void rounds.push(run),
  };
  return { clock, rounds };
}

Deno.test("a busy connection waits for a round, and a light one does not", async () => {
  const { clock, rounds } = manualClock();
  const [busy, light] = [new Turn(clock), new Turn(clock)];
  deepStrictEqual([1, 1, 1].map((ms) => busy.use(ms)), [false, false, true]);
  equal(light.use(0.02), false);
  const next = busy.next();
  rounds.pop()!();
  await next;
  equal(busy.use(1), false);
});

Deno.test("busy connections share one turn and one round", () => {
  const { clock, rounds } = manualClock();
  const turns = Array.from({ length: 5 }, () => new Turn(clock));
  deepStrictEqual(
    turns.map((turn) => turn.use(1)),
    [false, false, true, true, true],
  );
  for (const turn of turns) void turn.next();
  equal(rounds.length, 1);
});

Deno.test("a crowd of light connections waits for a round after its second requests", () => {
  const { clock } = manualClock();
  const crowd = Array.from({ length: CROWDED_MS * 64 }, () => new Turn(clock));
  const waitingCount = () => crowd.filter((turn) => turn.use(1 / 64)).length;
  deepStrictEqual([waitingCount(), waitingCount()], [0, crowd.length]);
  equal(new Turn(clock).use(1 / 64), false);
});

Deno.test("a crowded round lasts until a poll brings few requests", () => {
  const { clock, rounds } = manualClock();
  const busy = new Turn(clock);
  busy.use(CROWDED_MS);
  void busy.next();
  for (const requestCount of [128, 128, 3]) {
    equal(rounds.length, 1);
    for (let i = 0; i < requestCount; i++) new Turn(clock).use(0.01);
    rounds.pop()!();
  }
  equal(rounds.length, 0);
});
