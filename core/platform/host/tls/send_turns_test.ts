import { deepStrictEqual } from "node:assert/strict";
import { TURN_MS } from "../turns.ts";
import { SendTurns } from "./send_turns.ts";

Deno.test("a round sends for one turn, and the senders that are left go first in the next", () => {
  const rounds: (() => void)[] = [];
  const turns = new SendTurns({ afterOthers: (run) => void rounds.push(run) });
  const sent: string[] = [];
  const take = (name: string) =>
    turns.take(() => {
      sent.push(name);
      turns.use(TURN_MS / 2);
    });
  for (const name of "abcde") take(name);
  deepStrictEqual([sent.join(""), rounds.length], ["ab", 1]);
  rounds.shift()!();
  take("a");
  deepStrictEqual([sent.join(""), rounds.length], ["abcd", 1]);
  rounds.shift()!();
  rounds.shift()!();
  deepStrictEqual([sent.join(""), rounds.length], ["abcdea", 0]);
});
