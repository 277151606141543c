// The send thread may sleep only if the next `wake` will notify it.

import { strictEqual } from "node:assert/strict";
import { SendRing, SUBMITTED } from "./send_ring.ts";

/** Whether `sleep` would block, if the main thread runs `meanwhile` just before the wait. */
function blocks(
  ring: SendRing,
  finished: number,
  meanwhile = () => {},
): boolean {
  const { wait } = Atomics;
  let isBlocked = false;
  Object.assign(Atomics, {
    wait(control: Int32Array, index: number, value: number): void {
      meanwhile();
      isBlocked = control[index] === value;
    },
  });
  try {
    ring.sleep(finished);
  } finally {
    Atomics.wait = wait;
  }
  return isBlocked;
}

Deno.test("the send thread sleeps only after it has finished all sends", () => {
  const ring = new SendRing();
  ring.control[SUBMITTED] = 1;
  ring.wake();
  strictEqual(blocks(ring, 0), false);
  strictEqual(blocks(ring, 1), true);
});

Deno.test("a late wake-up for a finished send does not leave the send thread asleep", () => {
  const ring = new SendRing();
  ring.control[SUBMITTED] = 1;
  strictEqual(blocks(ring, 1, () => ring.wake()), false);
});
