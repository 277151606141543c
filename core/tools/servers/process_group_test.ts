// When a process that was ready is restarted, and when the group fails.

import { rejects, strictEqual } from "node:assert/strict";
import type { CommandContext } from "../cli/command.ts";
import { ProcessGroup } from "./process_group.ts";

Deno.test("three early errors in a row fail the group; kills and late errors do not", async () => {
  const early = { code: 1, afterMs: 999 };
  const exits = [
    ...[early, early, { code: 137, afterMs: 0 }],
    ...[early, early, { code: 1, afterMs: 1000 }],
    ...[early, early, early],
  ];
  let nowMs = 0;
  const startAnother = (_words: string[], print: (line: string) => void) => ({
    ended: Promise.resolve().then(() => {
      const { code, afterMs } = exits.shift()!;
      print("kq 1: application a ready on broker");
      nowMs += afterMs;
      print("kq streams run: bad record");
      return code;
    }),
  });
  const context = {
    host: { clock: { monotonicMs: () => nowMs } },
    process: { startAnother },
    note() {},
  } as unknown as CommandContext;
  const group = new ProcessGroup(context, { stableMs: 1000 });
  group.speak();
  await group.start({ name: "instance 1", words: [] });
  await rejects(group.failed, { message: "instance 1: bad record" });
  strictEqual(exits.length, 0);
});
