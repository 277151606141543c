import { deepEqual, equal } from "node:assert/strict";
import * as fc from "fast-check";
import { type LongPoll, WaitingRequests } from "./waiting_requests.ts";

const POLLS_MAX = 4;

Deno.test("the oldest poll is evicted, whichever polls have ended before", async () => {
  await fc.assert(
    fc.property(fc.array(fc.nat(2 * POLLS_MAX), { minLength: 30 }), (steps) => {
      const waiting = new WaitingRequests(POLLS_MAX);
      const polls: LongPoll[] = [];
      for (const index of steps) {
        if (index < polls.length) waiting.deletePoll(polls.splice(index, 1)[0]);
        else {
          const poll: LongPoll = {
            countedBytes: 1,
            older: null,
            newer: null,
            evict() {
              deepEqual([polls.indexOf(poll), polls.length], [
                0,
                POLLS_MAX + 1,
              ]);
              waiting.deletePoll(polls.shift()!);
            },
          };
          polls.push(poll);
          waiting.addPoll(poll);
        }
        equal(waiting.sizeBytes, Math.min(polls.length, POLLS_MAX));
      }
    }),
  );
});
